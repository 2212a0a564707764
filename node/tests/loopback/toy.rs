//! A node with a scripted state machine. The state machine passes every input to the test. The test
//! controls the state machine's output: it sets the effects, and supplies a [`Replies`] function to
//! compute the replies.

use group0_core::{
    ids::{HostId, Incarnation, Now},
    io::{Destination, Effects, Header, Input, Reply, Send},
    status::Path,
};
use group0_node::{
    config::{Config, Layers},
    driver::Machine,
    node::{self, Running},
};
use std::{
    net::SocketAddr,
    path::Path as FilePath,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{sync::mpsc, time::timeout};

/// Computes the replies to an input.
pub type Replies = fn(&Input) -> Vec<Reply>;

struct Script {
    tell: mpsc::UnboundedSender<Input>,
    next: Arc<Mutex<Vec<Effects>>>,
    replies: Replies,
}

impl Machine for Script {
    fn step(&mut self, _: Now, input: Input) -> Effects {
        let handed: Vec<_> = self.next.lock().expect("no test panics with it").drain(..).collect();
        let reply = (self.replies)(&input);
        drop(self.tell.send(input));
        handed.into_iter().fold(Effects { reply, ..Effects::default() }, Effects::then)
    }
}

/// The configuration key that lets the operating system choose the port for CQL clients.
pub const ANY_CQL_PORT: &str = "native_transport_port: 0";

/// A running node, and the channels to its script.
pub struct Toy {
    /// The node.
    pub running: Running,
    inputs: mpsc::UnboundedReceiver<Input>,
    next: Arc<Mutex<Vec<Effects>>>,
}

impl Toy {
    /// Starts a node on this address, on any free port.
    pub async fn start(address: &str, workdir: &FilePath, replies: Replies) -> Self {
        Self::start_at(address, 0, workdir, replies).await
    }

    /// Starts a node on this address and port.
    pub async fn start_at(address: &str, port: u16, workdir: &FilePath, replies: Replies) -> Self {
        let keys = format!("storage_port: {port}, {ANY_CQL_PORT}");
        Self::start_with(address, &keys, workdir, replies).await
    }

    /// Starts a node on this address, with additional configuration keys. Tests that run
    /// concurrently on one address must include [`ANY_CQL_PORT`] in these keys, to avoid a port
    /// conflict.
    pub async fn start_with(
        address: &str,
        keys: &str,
        workdir: &FilePath,
        replies: Replies,
    ) -> Self {
        let text = format!(
            "{{listen_address: {address}, admin_port: 0, api_port: 0, prometheus_port: 0, \
             workdir: '{}', {keys}}}",
            workdir.display()
        );
        let config = Layers::parse(&text).and_then(Config::read).expect("a good configuration");
        let (tell, inputs) = mpsc::unbounded_channel();
        let next = Arc::new(Mutex::new(Vec::new()));
        let script = Script { tell, next: Arc::clone(&next), replies };
        let running = node::start(config, |_, _, _| Ok((script, Effects::default())))
            .await
            .expect("it starts");
        Self { running, inputs, next }
    }

    /// Makes the node's machine return these effects.
    pub fn hand(&self, effects: Effects) {
        self.next.lock().expect("no test panics with it").push(effects);
        self.running.port.tell(Input::Wake);
    }

    /// Makes the node's machine return these sends.
    pub fn send(&self, send: Vec<Send>) {
        self.hand(Effects { send, ..Effects::default() });
    }

    /// Makes the state machine return `send` as its next effects. Blocks the test until the driver
    /// loop of the node, which runs in another thread, has carried them out.
    pub fn send_and_block(&self, send: Vec<Send>) {
        self.send(send);
        self.block_until_taken();
        // The driver loop asks for the next effects only after it has carried out those of the
        // previous turn.
        self.send(vec![]);
        self.block_until_taken();
    }

    fn block_until_taken(&self) {
        while !self.next.lock().expect("no test panics with it").is_empty() {
            std::thread::yield_now();
        }
    }

    /// The next input that is not about time.
    pub async fn next(&mut self) -> Input {
        loop {
            let next = timeout(Duration::from_secs(10), self.inputs.recv()).await;
            match next.expect("something happens in ten seconds").expect("the driver runs") {
                Input::Wake | Input::Measured { .. } => {}
                input => return input,
            }
        }
    }

    /// The address for peers.
    pub fn destination(&self) -> Destination {
        Destination { address: self.running.addresses.peer }
    }
}

/// A header with arbitrary values.
pub fn header() -> Header {
    Header {
        cluster: "c".to_owned(),
        from: HostId::of(1),
        from_address: SocketAddr::from(([127, 0, 0, 1], 7000)),
        to: Some(HostId::of(2)),
        incarnation: Incarnation(0),
        path: Path { hops: 1, fsyncs: 2 },
    }
}

/// Never replies.
pub fn silent(_: &Input) -> Vec<Reply> {
    Vec::new()
}
