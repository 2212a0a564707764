//! Simulates CQL clients. Each sends one request after another, and records the replies in the
//! history. What it sends is its [`Work`].

pub mod own;
pub mod shared;

use crate::process::{Answer, Arrival, Ask, Moment, Note, Outbox, Pid, Process};
use group0_core::{
    cql::{self, reply::ClientReply},
    io::{AdminReply, AdminRequest, CallError, ClientRequest},
    schema::Schema,
    upgrade::UpgradeState,
};
use group0_testkit::{
    dice::Dice,
    history::{Operation, OperationKind, Reply},
};
use std::{fmt::Debug, time::Duration};

/// The timeout of a change. As in drivers, it is longer than a node needs for a change.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(12);
/// The timeout of a status request.
const STATUS_TIMEOUT: Duration = Duration::from_secs(2);

/// The requests of one kind of client, and what it makes of the replies.
pub trait Work: Send + Sized {
    /// What the client remembers of a request until its reply.
    type Request: Clone + Debug + Send;
    /// The pause between two requests in milliseconds: the shortest, and the most that is added
    /// without and with faults.
    const PAUSE: [u64; 3];

    /// Returns the next request with its CQL text.
    fn next(client: &mut Client<Self>) -> (Self::Request, String);
    /// Takes the reply to a request.
    fn replied(client: &mut Client<Self>, exchange: Exchange<Self::Request>, out: &mut Outbox);
    /// Whether the next request may be sent at this time.
    fn is_ready(&self, _now: Duration) -> bool {
        true
    }
    /// Returns the pause after a node has not completed the upgrade, unless it is the usual one.
    fn wait(_: &mut Dice) -> Option<Duration> {
        None
    }
    /// Checks the schema at the end of a run.
    fn judge(&self, _: &Schema) -> Result<(), String> {
        Ok(())
    }
}

/// A request with its end.
pub struct Exchange<Request> {
    request: Request,
    requested_at: Duration,
    answered_at: Duration,
    reply: Result<ClientReply, CallError>,
}

pub struct Client<W: Work> {
    name: String,
    work: W,
    node: Pid,
    /// The number of nodes, if each request goes to a random one that has completed the upgrade.
    roams: Option<usize>,
    dice: Dice,
    /// The number of requests that must still succeed.
    left: u32,
    /// Whether the client's node is decommissioned in this run. Then the client need not make all
    /// its changes.
    is_left_alone: bool,
    doing: Doing<W::Request>,
    token: u64,
}

#[derive(Clone, Debug)]
enum Doing<Request> {
    Thinking(Duration),
    /// Asks whether the node has completed the upgrade.
    Asking,
    Waiting(Request, Duration),
}

impl<W: Work> Client<W> {
    const fn with(name: String, work: W, roams: Option<usize>, dice: Dice, left: u32) -> Self {
        let doing = Doing::Thinking(Duration::MAX);
        Self { name, work, node: 0, roams, dice, left, is_left_alone: false, doing, token: 0 }
    }

    fn think(&mut self, moment: Moment<'_>) {
        let [least, calm, faulty] = W::PAUSE.map(Duration::from_millis);
        let more = self.dice.short_time(if moment.faults_occur { faulty } else { calm });
        self.doing = Doing::Thinking(moment.now + least + more);
    }

    fn go_on(&mut self, moment: Moment<'_>, out: &mut Outbox) {
        if self.left == 0 {
            self.doing = Doing::Thinking(Duration::MAX);
        } else if !self.work.is_ready(moment.now) {
            self.doing = Doing::Thinking(moment.now + Duration::from_secs(1));
        } else if let Some(nodes) = self.roams {
            (self.node, self.doing) = (self.dice.index(nodes), Doing::Asking);
            self.ask(moment, Ask::Admin(AdminRequest::GetStatus), STATUS_TIMEOUT, out);
        } else {
            self.send(moment, out);
        }
    }

    fn ask(&mut self, moment: Moment<'_>, ask: Ask, within: Duration, out: &mut Outbox) {
        self.token += 1;
        out.ask(self.token, moment.addresses[self.node], ask, within);
    }

    fn send(&mut self, moment: Moment<'_>, out: &mut Outbox) {
        let (request, text) = W::next(self);
        let statement = cql::parse::parse(&text).expect("it is CQL");
        self.doing = Doing::Waiting(request, moment.now);
        let request = ClientRequest { statement, text, keyspace: None };
        self.ask(moment, Ask::Client(request), REQUEST_TIMEOUT, out);
    }

    fn answered(
        &mut self,
        moment: Moment<'_>,
        answer: Result<Answer, CallError>,
        out: &mut Outbox,
    ) {
        let reply = match (&self.doing, answer) {
            (Doing::Asking, Ok(Answer::Admin(AdminReply::Status(status))))
                if status.upgrade_state == UpgradeState::PostRaft =>
            {
                return self.send(moment, out);
            }
            (Doing::Asking, Ok(_)) => match W::wait(&mut self.dice) {
                Some(pause) => {
                    self.doing = Doing::Thinking(moment.now + pause);
                    return;
                }
                None => return self.think(moment),
            },
            (_, Ok(Answer::Client(reply))) => Ok(reply),
            (_, Ok(_)) => return,
            (_, Err(error)) => Err(error),
        };
        if let Doing::Waiting(request, requested_at) = self.doing.clone() {
            W::replied(
                self,
                Exchange { request, requested_at, answered_at: moment.now, reply },
                out,
            );
        }
        self.think(moment);
    }

    /// Adds an operation to the history.
    fn record<R>(
        &self,
        tag: String,
        exchange: &Exchange<R>,
        kind: OperationKind,
        out: &mut Outbox,
    ) {
        let (node, &Exchange { requested_at, answered_at, .. }) = (self.node, exchange);
        let operation = Operation { tag, node, requested_at, answered_at, kind, was_final: false };
        out.notes.push(Note::Operation(Box::new(operation)));
    }
}

/// Returns the outcome of a change as a value, and as text.
fn outcome(reply: &Result<ClientReply, CallError>, out: &mut Outbox) -> (Reply, String) {
    match reply {
        Ok(ClientReply::SchemaChange(event)) => (Reply::Changed, format!("{:?}", event.change)),
        Ok(ClientReply::Void) => (Reply::Nothing, "nothing to do".into()),
        Ok(ClientReply::Error(error)) => {
            if error.to_string().starts_with("Cannot perform schema") {
                out.event("schema change refused in synchronize");
            }
            (Reply::of(error), error.to_string())
        }
        Ok(other) => (Reply::Unknown, format!("{other:?}")),
        Err(error) => {
            let is_unsent = match error {
                CallError::Closed(why) => why == "connection refused",
                CallError::TimedOut { sent } | CallError::Aborted { sent } => !sent,
                CallError::Refused(_) => false,
            };
            (if is_unsent { Reply::NotDone } else { Reply::Unknown }, error.to_string())
        }
    }
}

impl<W: Work> Process for Client<W> {
    fn name(&self) -> &str {
        &self.name
    }

    fn start(&mut self, moment: Moment<'_>, _: &mut Outbox) {
        self.think(moment);
    }

    fn take(&mut self, moment: Moment<'_>, arrivals: Vec<Arrival>, out: &mut Outbox) {
        for arrival in arrivals {
            match arrival {
                Arrival::Wake => self.go_on(moment, out),
                Arrival::Answered { token, answer, .. } if token == self.token => {
                    self.answered(moment, Ok(answer), out);
                }
                Arrival::Failed(token, error) if token == self.token => {
                    self.answered(moment, Err(error), out);
                }
                _ => {}
            }
        }
    }

    fn wake_at(&self) -> Option<Duration> {
        match self.doing {
            Doing::Thinking(at) if at < Duration::MAX => Some(at),
            _ => None,
        }
    }

    fn is_done(&self) -> Result<(), String> {
        // While a change is in progress, its outcome is not known yet.
        let rests = self.is_left_alone && matches!(self.doing, Doing::Thinking(_));
        if self.left == 0 || rests {
            Ok(())
        } else {
            Err(format!("{} has {} requests to make: {:?}", self.name, self.left, self.doing))
        }
    }

    fn judge(&self, schema: &Schema) -> Result<(), String> {
        self.work.judge(schema)
    }
}
