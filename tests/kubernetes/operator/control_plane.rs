//! Runs a Kubernetes control plane on 127.0.0.1: etcd, an API server and controllers, as processes.
//! All tests of this test program share one control plane.

use kube::{
    Client, Config,
    config::{KubeConfigOptions, Kubeconfig},
};
use std::{
    env, fs,
    io::{BufRead as _, BufReader},
    path::{Path, PathBuf},
    process::{Child, ChildStdin, Command, Stdio},
    sync::OnceLock,
};

/// The control plane. It ends when its standard input closes, so it never outlives this process.
struct Running {
    kubeconfig: PathBuf,
    _process: Child,
    _stdin: ChildStdin,
}

/// The path of a kubeconfig with all rights.
pub fn kubeconfig() -> &'static Path {
    static RUNNING: OnceLock<Running> = OnceLock::new();
    &RUNNING.get_or_init(|| start(&tool("kube", "kube"))).kubeconfig
}

/// Returns a Kubernetes client with all rights. Each test needs its own client, because connections
/// end with the async runtime that created them, and each test has its own runtime.
pub async fn client() -> Client {
    let kubeconfig = Kubeconfig::read_from(kubeconfig()).unwrap();
    let mut config =
        Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await.unwrap();
    config.default_retry = false;
    Client::try_from(config).unwrap()
}

/// Returns a program that `tests/support/cluster/tools PACKAGE` provides, or else one from the `PATH`.
pub fn tool(name: &str, package: &str) -> PathBuf {
    let cache = env::var_os("GROUP0_CACHE").map(PathBuf::from);
    let cache =
        cache.or_else(|| Some(PathBuf::from(env::var_os("XDG_CACHE_HOME")?).join("group0")));
    let cache = cache.unwrap_or_else(|| env::home_dir().unwrap().join(".cache/group0"));
    let path = env::var_os("PATH").unwrap_or_default();
    let folders = [cache.join("cluster/bin")].into_iter().chain(env::split_paths(&path));
    let found = folders.map(|folder| folder.join(name)).find(|program| program.exists());
    found.unwrap_or_else(|| panic!("{name} is missing: run tests/support/cluster/tools {package}"))
}

fn start(program: &Path) -> Running {
    let dir = folder();
    let mut command = Command::new(program);
    command
        .arg("control-plane")
        .arg("--controllers")
        .arg(&dir)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped());
    let mut process = command.spawn().unwrap();
    let stdin = process.stdin.take().unwrap();
    let mut line = String::new();
    BufReader::new(process.stdout.take().unwrap()).read_line(&mut line).unwrap();
    assert!(
        !line.is_empty(),
        "the control plane has not come up: its logs are in {}",
        dir.display()
    );
    Running { kubeconfig: line.trim().into(), _process: process, _stdin: stdin }
}

/// Returns the folder for the control plane of this test process. Also removes the folders that
/// earlier test processes have left behind.
fn folder() -> PathBuf {
    let all = Path::new(env!("CARGO_TARGET_TMPDIR")).join("control-planes");
    fs::create_dir_all(&all).unwrap();
    for old in fs::read_dir(&all).unwrap().flatten() {
        if !Path::new("/proc").join(old.file_name()).exists() {
            let _ = fs::remove_dir_all(old.path());
        }
    }
    all.join(std::process::id().to_string())
}
