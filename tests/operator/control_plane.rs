//! Runs a Kubernetes control plane on 127.0.0.1: etcd, an API server and controllers, as processes.
//! All tests of this test program share one control plane.

use kube::{
    Client, Config,
    config::{KubeConfigOptions, Kubeconfig},
};
use std::{
    env, fs,
    io::{self, BufRead as _, BufReader, Write as _},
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

/// The path of a kubeconfig with all rights. `None` if the program of the control plane is missing.
pub fn kubeconfig() -> Option<&'static Path> {
    static RUNNING: OnceLock<Option<Running>> = OnceLock::new();
    RUNNING
        .get_or_init(|| program().map(|program| start(&program)))
        .as_ref()
        .map(|running| running.kubeconfig.as_path())
}

/// Returns a Kubernetes client with all rights. Each test needs its own client, because connections
/// end with the async runtime that created them, and each test has its own runtime.
pub async fn client() -> Option<Client> {
    let kubeconfig = Kubeconfig::read_from(kubeconfig()?).unwrap();
    let mut config =
        Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await.unwrap();
    config.default_retry = false;
    Some(Client::try_from(config).unwrap())
}

/// The program that `tests/cluster/tools kube` builds.
pub fn program() -> Option<PathBuf> {
    let cache = env::var_os("GROUP0_CACHE").map(PathBuf::from);
    let cache =
        cache.or_else(|| Some(PathBuf::from(env::var_os("HOME")?).join(".cache/group0")))?;
    let program = cache.join("cluster/bin/kube");
    if program.exists() {
        return Some(program);
    }
    assert!(
        env::var_os("GROUP0_NEED_CLUSTER").is_none(),
        "{} does not exist: run tests/cluster/tools kube",
        program.display()
    );
    // A test captures printed text, but not text that is written to standard error directly.
    let why = format!("{} does not exist (tests/cluster/tools kube builds it)", program.display());
    writeln!(io::stderr(), "operator: skipped: {why}").expect("standard error takes text");
    None
}

/// Helm, from the `PATH` or from `tests/cluster/tools helm`.
pub fn helm() -> Option<PathBuf> {
    let path = env::var_os("PATH").unwrap_or_default();
    let folders = env::split_paths(&path).chain(program()?.parent().map(Path::to_owned));
    let helm = folders.map(|folder| folder.join("helm")).find(|helm| helm.exists());
    if helm.is_none() {
        writeln!(
            io::stderr(),
            "operator: skipped: the policy, helm is missing (tests/cluster/tools helm)"
        )
        .expect("standard error takes text");
    }
    helm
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
