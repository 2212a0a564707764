//! A node of a test cluster: its process, its folder and its Admin service.

use super::{WAIT_MAX, binary, brief, encryption::Encryption};
use crate::running::{eventually, terminate};
use group0_api::v1::{
    GetSchemaRequest, GetStatusRequest, ProceedRequest, Status, WatchStatusRequest,
    admin_client::AdminClient,
};
use group0_node::cql::client::CqlClient;
use std::{
    fmt::Write as _,
    fs::{self, OpenOptions},
    future::Future,
    io,
    net::{Ipv4Addr, SocketAddr},
    os::unix::process::ExitStatusExt as _,
    path::{Path, PathBuf},
    process::ExitStatus,
    time::Duration,
};
use tokio::{
    process::{Child, Command},
    time::timeout,
};
use tonic::transport::{Channel, Endpoint};

/// The pause between attempts to connect. A node that does not listen yet refuses connections
/// immediately.
const RECONNECT_PAUSE: Duration = Duration::from_millis(20);
/// The number of log lines that a failed test prints.
const LOG_TAIL_LINES: usize = 40;
/// The number of SIGKILL, as `ExitStatus::signal` returns it.
const SIGKILL: i32 = 9;

/// The username of a node with [`Start::has_password`].
pub const USERNAME: &str = "tester";
/// Its password.
pub const PASSWORD: &str = "open: sésame";

/// How a node is started.
#[derive(Clone, Debug, Default)]
pub struct Start {
    /// Whether the node starts with the Raft flag (`consistent_cluster_management`) and the hold.
    /// The hold keeps the node from starting the upgrade until it receives `Proceed`.
    pub flag_and_hold: bool,
    /// The error injection that kills the process. Its name is `before_` or `after_`, followed by
    /// the name of an injection point in the node's code.
    pub injection: Option<String>,
    /// `replace_node_first_boot`: the id of the host that the node replaces.
    pub replaces: Option<String>,
    /// `scylla_release`: the release of ScyllaDB that the node imitates.
    pub scylla_release: Option<&'static str>,
    /// Whether CQL clients must use TLS, and whether they must present a certificate.
    pub cql_encryption: Option<bool>,
    /// Whether CQL clients must log in.
    pub has_password: bool,
    /// The program, if it is not the current `group0-node`.
    pub program: Option<PathBuf>,
}

impl Start {
    /// A start with the Raft flag and the hold.
    pub fn held() -> Self {
        Self { flag_and_hold: true, ..Self::default() }
    }
}

/// One node.
pub struct Node {
    address: Ipv4Addr,
    seed: Ipv4Addr,
    folder: PathBuf,
    encryption: Option<Encryption>,
    process: Option<Child>,
}

impl Node {
    /// Creates a node that is not started yet.
    pub fn new(
        address: Ipv4Addr,
        seed: Ipv4Addr,
        folder: PathBuf,
        encryption: Option<Encryption>,
    ) -> Self {
        fs::create_dir_all(folder.join("conf")).expect("the test's folder can be written");
        Self { address, seed, folder, encryption, process: None }
    }

    /// Returns the address on which the node listens.
    pub fn address(&self) -> Ipv4Addr {
        self.address
    }

    /// Returns the process id.
    pub fn pid(&self) -> u32 {
        self.process.as_ref().and_then(Child::id).expect("only a running node has a process")
    }

    /// Returns the address for CQL clients.
    pub fn cql(&self) -> SocketAddr {
        (self.address, 9042).into()
    }

    /// Returns a CQL client. A node opens its port a moment after it has reported that it is ready.
    pub async fn client(&self) -> CqlClient {
        eventually(async || CqlClient::connect(self.cql()).await).await
    }

    /// Starts the process. It is killed when this value is dropped.
    pub fn start(&mut self, start: &Start) {
        assert!(self.process.is_none(), "{} runs already", self.address);
        let config = self.folder.join("conf/scylla.yaml");
        fs::write(&config, self.config(start)).expect("the test's folder can be written");
        if start.has_password {
            for (file, text) in [("conf/username", USERNAME), ("conf/password", PASSWORD)] {
                fs::write(self.folder.join(file), text).expect("the test's folder can be written");
            }
        }
        let log = OpenOptions::new()
            .create(true)
            .append(true)
            .open(self.folder.join("log"))
            .expect("the test's folder can be written");
        let program: &Path =
            if let Some(program) = &start.program { program } else { binary::group0_node() };
        let mut command = Command::new(program);
        command.arg("--config").arg(&config).env_clear().current_dir(&self.folder);
        command
            .stdout(log.try_clone().expect("a file can be written by two"))
            .stderr(log)
            .kill_on_drop(true);
        if start.flag_and_hold {
            command
                .env("GROUP0_CONSISTENT_CLUSTER_MANAGEMENT", "true")
                .env("GROUP0_CONSISTENT_CLUSTER_MANAGEMENT_HOLD", "true");
        }
        self.process = Some(command.spawn().expect("the node's program starts"));
    }

    fn config(&self, start: &Start) -> String {
        let Self { address, seed, folder, encryption, process: _ } = self;
        let mut yaml =
            format!("cluster_name: crash test\nworkdir: {}\nseeds: [{seed}]\n", folder.display());
        yaml.push_str("enable_error_injections: true\n");
        for key in [
            "listen_address",
            "broadcast_address",
            "rpc_address",
            "admin_address",
            "api_address",
            "prometheus_address",
        ] {
            writeln!(yaml, "{key}: {address}").expect("a string takes text");
        }
        if let Some(encryption) = encryption {
            encryption.write_keys(&mut yaml);
        }
        if let (Some(must_prove), Some(encryption)) = (start.cql_encryption, encryption) {
            encryption.write_cql_keys(&mut yaml, must_prove);
        }
        if start.has_password {
            yaml.push_str("authenticator: PasswordAuthenticator\n");
            writeln!(yaml, "credentials_directory: {}", folder.join("conf").display())
                .expect("a string takes text");
        }
        if let Some(host) = &start.replaces {
            writeln!(yaml, "replace_node_first_boot: {host}").expect("a string takes text");
        }
        if let Some(release) = start.scylla_release {
            writeln!(yaml, "scylla_release: {release}").expect("a string takes text");
        }
        if let Some(point) = &start.injection {
            writeln!(yaml, "error_injections_at_startup: [{point}]").expect("a string takes text");
        }
        yaml
    }

    /// Stops the process with SIGTERM and checks that it exits with code 0.
    pub async fn stop(&mut self) {
        terminate(self.process.as_ref().expect("only a running node is stopped"));
        let status = self.ended("to end after SIGTERM").await;
        assert!(
            status.success(),
            "{} ended with {status} after SIGTERM\n{}",
            self.address,
            self.log_tail()
        );
    }

    /// Waits until an injection has killed the process.
    pub async fn killed(&mut self) {
        let status = self.ended("to kill itself at its injection point").await;
        assert_eq!(
            status.signal(),
            Some(SIGKILL),
            "{} ended with {status}, not by its injection\n{}",
            self.address,
            self.log_tail()
        );
    }

    /// Kills the process, unless it has ended already.
    pub async fn kill(&mut self) {
        if let Some(process) = &mut self.process {
            process.kill().await.expect("a child can be killed");
        }
        self.process = None;
    }

    /// Waits until the process exits by itself, and returns its exit code.
    pub async fn exited(&mut self) -> Option<i32> {
        self.ended("to end by itself").await.code()
    }

    /// Removes the data of the node, which must not be running.
    pub fn wipe(&self) {
        assert!(self.process.is_none(), "{} runs", self.address);
        for entry in fs::read_dir(&self.folder).expect("the test's folder can be read").flatten() {
            let path = entry.path();
            match path.file_name().and_then(|name| name.to_str()) {
                Some("conf" | "log") => {}
                _ if path.is_dir() => {
                    fs::remove_dir_all(path).expect("the test's folder can be written");
                }
                _ => fs::remove_file(path).expect("the test's folder can be written"),
            }
        }
    }

    /// Sends a POST request to the REST API. Returns status code and body.
    pub async fn post(&self, path: &str) -> (u16, String) {
        self.try_post(path).await.expect("the REST API answers")
    }

    /// The same as `post`, for a node that may die during the request.
    pub async fn try_post(&self, path: &str) -> io::Result<(u16, String)> {
        self.rest("POST", path).await
    }

    /// Sends a request to the REST API. Returns status code and body.
    pub async fn rest(&self, method: &str, path: &str) -> io::Result<(u16, String)> {
        let asked = crate::http::call(method, (self.address, 10_000).into(), path);
        timeout(WAIT_MAX, asked).await.expect("the REST API answers in time")
    }

    /// Enables an error injection, e.g. `before_group0_final`.
    pub async fn inject(&self, error: &str) {
        let answer = self.post(&format!("/v2/error_injection/injection/{error}")).await;
        assert_eq!(answer, (200, String::new()), "{error}");
    }

    async fn ended(&mut self, what: &str) -> ExitStatus {
        let process = self.process.as_mut().expect("only a running node ends");
        let Ok(status) = timeout(WAIT_MAX, process.wait()).await else { self.give_up(what, None) };
        self.process = None;
        status.expect("a child can be waited for")
    }

    /// Waits for a status that fulfils a condition, also across restarts of the node, and returns
    /// it.
    pub async fn until(&self, what: &str, holds: impl Fn(&Status) -> bool) -> Status {
        let mut last = None;
        let found = timeout(WAIT_MAX, async {
            loop {
                if let Ok(found) = self.watch(&mut last, &holds).await {
                    return found;
                }
                tokio::time::sleep(RECONNECT_PAUSE).await;
            }
        });
        match found.await {
            Ok(status) => status,
            Err(_) => self.give_up(what, last.as_ref()),
        }
    }

    /// Watches one stream of statuses until the condition holds or the stream ends.
    async fn watch(
        &self,
        last: &mut Option<Status>,
        holds: &impl Fn(&Status) -> bool,
    ) -> Result<Status, tonic::Status> {
        let mut updates =
            self.admin().await?.watch_status(WatchStatusRequest {}).await?.into_inner();
        while let Some(status) = updates.message().await? {
            if holds(&status) {
                return Ok(status);
            }
            *last = Some(status);
        }
        Err(tonic::Status::unavailable("the stream ended"))
    }

    fn give_up(&self, what: &str, last: Option<&Status>) -> ! {
        let last = last.map_or_else(|| "it never answered".to_owned(), brief);
        panic!(
            "{} {what}: not within {WAIT_MAX:?}\nlast status: {last}\n{}",
            self.address,
            self.log_tail()
        )
    }

    /// Returns the current status.
    pub async fn status(&self) -> Result<Status, tonic::Status> {
        within(async {
            Ok(self.admin().await?.get_status(GetStatusRequest {}).await?.into_inner())
        })
        .await
    }

    /// Calls `Proceed` of the Admin service, which lets a node begin the upgrade that it holds
    /// back.
    pub async fn proceed(&self) -> Result<(), tonic::Status> {
        within(async { self.admin().await?.proceed(ProceedRequest::default()).await.map(drop) })
            .await
    }

    /// Returns every row of the node's schema, with timestamps.
    pub async fn schema(&self) -> Result<Vec<String>, tonic::Status> {
        within(async {
            let mut parts = self.admin().await?.get_schema(GetSchemaRequest {}).await?.into_inner();
            let mut rows = Vec::new();
            while let Some(part) = parts.message().await? {
                rows.extend(part.rows);
            }
            Ok(rows)
        })
        .await
    }

    async fn admin(&self) -> Result<AdminClient<Channel>, tonic::Status> {
        let endpoint =
            Endpoint::from_shared(format!("http://{}:7001", self.address)).expect("an address");
        let connected = match &self.encryption {
            Some(encryption) => {
                endpoint.connect_with_connector(encryption.client().connector()).await
            }
            None => endpoint.connect().await,
        };
        connected
            .map(AdminClient::new)
            .map_err(|error| tonic::Status::unavailable(error.to_string()))
    }

    /// Returns the log of the node, since its first start.
    pub fn log(&self) -> String {
        fs::read_to_string(self.folder.join("log")).unwrap_or_default()
    }

    /// Returns the last lines of the log.
    pub fn log_tail(&self) -> String {
        let log = self.log();
        let lines: Vec<&str> = log.lines().collect();
        format!(
            "log of {}:\n{}",
            self.address,
            lines[lines.len().saturating_sub(LOG_TAIL_LINES)..].join("\n")
        )
    }
}

async fn within<T>(
    call: impl Future<Output = Result<T, tonic::Status>>,
) -> Result<T, tonic::Status> {
    timeout(WAIT_MAX, call)
        .await
        .unwrap_or_else(|_| Err(tonic::Status::deadline_exceeded("the node did not answer")))
}
