//! Runs a three-member etcd cluster with default settings. Also provides clients that write over
//! gRPC, as etcd's own clients do.

use crate::{Why, load::Client, schema::Row};
use std::{
    env,
    fs::{self, File},
    net::IpAddr,
    path::{Path, PathBuf},
    process::Stdio,
    sync::atomic::{AtomicU64, Ordering},
    time::Duration,
};
use tokio::{
    process::{Child, Command},
    time::{Instant, sleep},
};
use tonic::{
    Request,
    client::Grpc,
    codegen::http::uri::PathAndQuery,
    transport::{Channel, Endpoint},
};
use tonic_prost::ProstCodec;

/// The size of each value, in bytes.
pub const VALUE_BYTES: usize = 200;

/// The time limit for the members to elect a leader after their start.
const START_MAX: Duration = Duration::from_secs(30);
/// The pause between two attempts to reach a member that starts.
const PAUSE: Duration = Duration::from_millis(50);
/// The port for clients.
const CLIENT_PORT: u16 = 2379;
/// The port for other members.
const PEER_PORT: u16 = 2380;

/// The members, which are child processes.
pub struct Etcd {
    members: Vec<Child>,
    addresses: Vec<IpAddr>,
}

/// Returns the path of etcd, or an error with the command that builds it.
pub fn program() -> Result<PathBuf, Why> {
    let folder = |name, rest| env::var_os(name).map(|folder| PathBuf::from(folder).join(rest));
    let cache = folder("GROUP0_CACHE", "")
        .or_else(|| folder("XDG_CACHE_HOME", "group0"))
        .or_else(|| folder("HOME", ".cache/group0"));
    let program = cache.unwrap_or_default().join("cluster/bin/etcd");
    if program.exists() {
        return Ok(program);
    }
    Err(format!(
        "{} does not exist; get it with: tests/support/cluster/tools etcd",
        program.display()
    ))
}

impl Etcd {
    /// Starts one member on each of these addresses, with their data in this folder.
    pub fn start(program: &Path, folder: &Path, addresses: &[IpAddr]) -> Result<Self, Why> {
        let url = |address, port| format!("http://{address}:{port}");
        let cluster: Vec<_> =
            addresses.iter().map(|a| format!("{a}={}", url(a, PEER_PORT))).collect();
        let mut etcd = Self { members: Vec::new(), addresses: addresses.to_vec() };
        for address in addresses {
            let (client, peer) = (url(address, CLIENT_PORT), url(address, PEER_PORT));
            let data = folder.join(address.to_string());
            let log = fs::create_dir_all(&data).and_then(|()| File::create(data.join("log")));
            let log = log.map_err(|error| format!("{}: {error}", data.display()))?;
            let mut command = Command::new(program);
            for (name, _) in env::vars_os().filter(|(name, _)| is_setting(&name.to_string_lossy()))
            {
                command.env_remove(name);
            }
            command.args(["--name", &address.to_string(), "--data-dir"]).arg(data.join("data"));
            command.args(["--listen-client-urls", &client, "--advertise-client-urls", &client]);
            command.args(["--listen-peer-urls", &peer, "--initial-advertise-peer-urls", &peer]);
            command.args(["--initial-cluster", &cluster.join(",")]);
            command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log);
            // Ctrl-C in a terminal must reach only this program, which ends the others in order.
            let member = command.process_group(0).kill_on_drop(true).spawn();
            etcd.members.push(member.map_err(|error| format!("{}: {error}", program.display()))?);
        }
        Ok(etcd)
    }

    /// The addresses of the members, the leader first. Waits until there is a leader.
    pub async fn leader_first(&self) -> Result<Vec<IpAddr>, Why> {
        let since = Instant::now();
        loop {
            let mut why = "no member leads".to_owned();
            for address in &self.addresses {
                match leads(*address).await {
                    Ok(true) => {
                        let others = self.addresses.iter().filter(|other| *other != address);
                        return Ok([address].into_iter().chain(others).copied().collect());
                    }
                    Ok(false) => {}
                    Err(error) => why = error,
                }
            }
            if since.elapsed() > START_MAX {
                return Err(format!("etcd has not started: {why}"));
            }
            sleep(PAUSE).await;
        }
    }

    /// Kills all members.
    pub async fn stop(&mut self) -> Result<(), Why> {
        for member in &mut self.members {
            member.kill().await.map_err(|error| format!("etcd: {error}"))?;
        }
        Ok(())
    }
}

fn is_setting(variable: &str) -> bool {
    variable.starts_with("ETCD_")
}

async fn leads(address: IpAddr) -> Result<bool, Why> {
    let mut member = Member::connect(address).await?;
    let status: StatusResponse = member.call(STATUS, StatusRequest {}).await?;
    Ok(status.header.is_some_and(|header| header.member_id == status.leader))
}

/// A connection to one member.
struct Member(Grpc<Channel>);

impl Member {
    async fn connect(address: IpAddr) -> Result<Self, Why> {
        let endpoint = Endpoint::from_shared(format!("http://{address}:{CLIENT_PORT}"));
        let endpoint = endpoint.map_err(|error| error.to_string())?;
        let channel = endpoint.connect().await.map_err(|error| format!("{address}: {error}"))?;
        Ok(Self(Grpc::new(channel)))
    }

    async fn call<Q, A>(&mut self, method: &'static str, request: Q) -> Result<A, Why>
    where
        Q: prost::Message + Send + Sync + 'static,
        A: prost::Message + Default + Send + Sync + 'static,
    {
        self.0.ready().await.map_err(|error| error.to_string())?;
        let path = PathAndQuery::from_static(method);
        let codec = ProstCodec::<Q, A>::default();
        let answer = self.0.unary(Request::new(request), path, codec).await;
        answer.map(tonic::Response::into_inner).map_err(|status| status.message().to_owned())
    }
}

/// A client that writes new values to one key.
pub struct Putting {
    member: Member,
    key: String,
    value: Vec<u8>,
}

impl Putting {
    /// Connects `count` clients, each with a connection and a key of its own. They take the members
    /// in turn.
    pub async fn clients(addresses: &[IpAddr], count: usize) -> Result<Vec<Self>, Why> {
        let mut clients = Vec::new();
        for (number, address) in addresses.iter().cycle().take(count).enumerate() {
            let member = Member::connect(*address).await?;
            clients.push(Self {
                member,
                key: format!("bench/{number}"),
                value: vec![0; VALUE_BYTES],
            });
        }
        Ok(clients)
    }
}

impl Client for Putting {
    async fn act(&mut self) -> Result<(), Why> {
        if let Some(first) = self.value.first_mut() {
            *first = first.wrapping_add(1);
        }
        let request = PutRequest { key: self.key.clone().into(), value: self.value.clone() };
        self.member.call::<_, PutResponse>(PUT, request).await.map(drop)
    }
}

/// A client that writes the same rows under new keys, in one transaction each time.
pub struct Transacting {
    member: Member,
    rows: Vec<Row>,
}

impl Transacting {
    /// Connects `count` clients, which take the members in turn.
    pub async fn clients(
        addresses: &[IpAddr],
        count: usize,
        rows: &[Row],
    ) -> Result<Vec<Self>, Why> {
        let mut clients = Vec::new();
        for address in addresses.iter().cycle().take(count) {
            let member = Member::connect(*address).await?;
            clients.push(Self { member, rows: rows.to_vec() });
        }
        Ok(clients)
    }
}

impl Client for Transacting {
    async fn act(&mut self) -> Result<(), Why> {
        /// Makes the keys differ from those of all other transactions.
        static NUMBER: AtomicU64 = AtomicU64::new(0);
        let number = NUMBER.fetch_add(1, Ordering::Relaxed).to_be_bytes();
        let put = |(key, value): &Row| RequestOp {
            put: Some(PutRequest { key: [key, &number[..]].concat(), value: value.clone() }),
        };
        let request = TxnRequest { success: self.rows.iter().map(put).collect() };
        self.member.call::<_, PutResponse>(TXN, request).await.map(drop)
    }
}

// The parts of etcd's `rpc.proto` that this program needs. The numbers are those of the fields.

const PUT: &str = "/etcdserverpb.KV/Put";
const TXN: &str = "/etcdserverpb.KV/Txn";
const STATUS: &str = "/etcdserverpb.Maintenance/Status";

#[derive(Clone, PartialEq, prost::Message)]
struct PutRequest {
    #[prost(bytes = "vec", tag = "1")]
    key: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    value: Vec<u8>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct TxnRequest {
    #[prost(message, repeated, tag = "2")]
    success: Vec<RequestOp>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct RequestOp {
    #[prost(message, optional, tag = "2")]
    put: Option<PutRequest>,
}

/// The answer to a put or to a transaction. None of its fields is needed.
#[derive(Clone, PartialEq, prost::Message)]
struct PutResponse {}

#[derive(Clone, PartialEq, prost::Message)]
struct StatusRequest {}

#[derive(Clone, PartialEq, prost::Message)]
struct StatusResponse {
    #[prost(message, optional, tag = "1")]
    header: Option<ResponseHeader>,
    #[prost(uint64, tag = "4")]
    leader: u64,
}

#[derive(Clone, PartialEq, prost::Message)]
struct ResponseHeader {
    #[prost(uint64, tag = "2")]
    member_id: u64,
}
