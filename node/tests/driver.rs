//! Tests the order in which the driver carries out effects, and its behavior when the store fails.

use group0_core::{
    cql::{
        ast::Statement,
        reply::{ClientReply, ResultSet},
    },
    ids::Now,
    io::{
        AdminReply, AdminRequest, Apply, CallId, ClientRequest, Effects, Input, Order, Reply, Send,
    },
    store::{Persist, Table, Write},
};
use group0_node::{
    cost::RoundTrips,
    disk::DiskError,
    driver::{Clock, Driver, DriverIo, Machine, Outgoing, Store},
    health::Health,
    injection::Injections,
    metrics::Metrics,
    port::{self, Port, PortError},
};
use std::{
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{
    sync::{broadcast, mpsc},
    task::JoinHandle,
};
use tokio_util::sync::CancellationToken;

type Log = Arc<Mutex<Vec<&'static str>>>;

fn note(log: &Log, line: &'static str) {
    log.lock().expect("no test panics with it").push(line);
}

struct Recorded {
    log: Log,
    is_full: bool,
}

impl Store for Recorded {
    fn commit(&mut self, _: &Persist) -> Result<(), DiskError> {
        note(&self.log, "persist");
        if self.is_full { Err(DiskError::Full { path: "/x/group0.redb".into() }) } else { Ok(()) }
    }

    fn tidy(&mut self) -> Result<(), DiskError> {
        note(&self.log, "tidy");
        Ok(())
    }
}

impl Outgoing for Recorded {
    fn carry_out(&mut self, send: Send) {
        note(&self.log, if matches!(send, Send::Abort(_)) { "ahead" } else { "send" });
    }
}

fn transaction() -> Persist {
    Persist { writes: vec![Write::Delete(Table::Local, vec![1])], ..Persist::default() }
}

/// A simple state machine that replaces the core of the node. It answers `Proceed` with effects of
/// every kind, and `GetStatus` with only a reply and a wake-up time. It answers a client's query
/// with 6,000 rows.
struct Busy(Log);

impl Machine for Busy {
    fn step(&mut self, now: Now, input: Input) -> Effects {
        let done = |id| vec![Reply::Admin { id, reply: AdminReply::Done }];
        match input {
            Input::Admin { id, request: AdminRequest::Proceed(_) } => {
                let persist = transaction();
                Effects {
                    ahead: vec![Send::Abort(CallId(1))],
                    persist,
                    send: vec![Send::Resolve],
                    apply: vec![Apply::Ready(Ok(()))],
                    reply: done(id),
                    wake_at: None,
                }
            }
            Input::Admin { id, .. } => {
                note(&self.0, "asked");
                Effects {
                    reply: done(id),
                    wake_at: Some(now.elapsed + Duration::from_millis(30)),
                    ..Effects::default()
                }
            }
            Input::Wake => {
                note(&self.0, "woken");
                Effects::default()
            }
            Input::Client { id, .. } => {
                let rows = vec![vec![]; 6_000];
                let reply = Reply::Client {
                    id,
                    reply: ClientReply::Rows(ResultSet { rows, ..ResultSet::default() }),
                };
                let persist = transaction();
                Effects { persist, reply: vec![reply], ..Effects::default() }
            }
            _ => Effects::default(),
        }
    }

    fn read(&self, input: &Input, failure: &str) -> Option<Reply> {
        let Input::Client { id, .. } = input else { return None };
        note(&self.0, "read");
        Some(Reply::Client { id: *id, reply: ClientReply::SetKeyspace(failure.to_owned()) })
    }
}

struct World {
    log: Log,
    port: Port,
    health: Health,
    applied: mpsc::UnboundedReceiver<Apply>,
    stop: CancellationToken,
    driver: JoinHandle<()>,
}

fn world(is_full: bool) -> World {
    let (log, health, stop) = (Log::default(), Health::default(), CancellationToken::new());
    let (port, inbox) = port::open();
    let (apply, applied) = mpsc::unbounded_channel();
    let io = DriverIo {
        clock: Clock::start(),
        store: Recorded { log: Arc::clone(&log), is_full },
        outgoing: Recorded { log: Arc::clone(&log), is_full },
        inbox,
        applied: apply,
        events: broadcast::Sender::new(1),
        health: health.clone(),
        metrics: Metrics::default(),
        round_trips: RoundTrips::default(),
        injections: Injections::default(),
        stop: stop.clone(),
    };
    let driver = tokio::spawn(Driver::new(Busy(Arc::clone(&log)), io).run(Effects::default()));
    World { log, port, health, applied, stop, driver }
}

#[tokio::test]
async fn what_is_persisted_is_durable_before_anything_leaves() {
    let mut world = world(false);
    let mut asked =
        world.port.admin(AdminRequest::Proceed(Order::default())).expect("the driver runs");
    assert!(matches!(asked.next().await, Some(AdminReply::Done)));
    assert_eq!(*world.log.lock().expect("no panic"), ["ahead", "persist", "send"]);
    assert_eq!(world.applied.recv().await, Some(Apply::Ready(Ok(()))));
    world.stop.cancel();
    world.driver.await.expect("it ends");
}

#[tokio::test]
async fn after_a_failed_transaction_nothing_leaves_any_more() {
    let world = world(true);
    let mut asked =
        world.port.admin(AdminRequest::Proceed(Order::default())).expect("the driver runs");
    assert!(asked.next().await.is_none());
    assert_eq!(*world.log.lock().expect("no panic"), ["ahead", "persist"]);
    let reason = world.health.ready().expect_err("it is broken");
    assert!(reason.contains("no space left") && reason.contains("/x/group0.redb"), "{reason}");
    world.health.set(Ok(()));
    assert!(world.health.ready().is_err());
    assert!(
        world.port.admin(AdminRequest::GetStatus).expect("the driver runs").next().await.is_none()
    );
    assert_eq!(*world.log.lock().expect("no panic"), ["ahead", "persist"], "no step follows");
    world.stop.cancel();
    world.driver.await.expect("it ends");
    assert_eq!(
        world.port.admin(AdminRequest::GetStatus).expect_err("nobody listens"),
        PortError::Stopped
    );
}

#[tokio::test]
async fn after_a_failed_transaction_reads_go_on_and_are_told_why() {
    let world = world(true);
    let mut asked =
        world.port.admin(AdminRequest::Proceed(Order::default())).expect("the driver runs");
    assert!(asked.next().await.is_none());
    for _ in 0..2 {
        let statement = Statement::Use("ks".to_owned());
        let request = ClientRequest { statement, text: "USE ks".to_owned(), keyspace: None };
        let Ok(ClientReply::SetKeyspace(told)) = world.port.client(request).await else {
            unreachable!("an answer")
        };
        assert!(told.contains("no space left"), "{told}");
    }
    assert_eq!(*world.log.lock().expect("no panic"), ["ahead", "persist", "read", "read"]);
    world.stop.cancel();
    world.driver.await.expect("it ends");
}

/// Two answers of 6,000 rows exceed the limit of one turn. So ten answers must take five turns.
#[tokio::test]
async fn what_is_answered_at_length_takes_several_turns() {
    let world = world(false);
    let request = || ClientRequest {
        statement: Statement::Use("ks".to_owned()),
        text: "USE ks".to_owned(),
        keyspace: None,
    };
    let all = futures::future::join_all((0..10).map(|_| world.port.client(request()))).await;
    assert!(
        all.iter()
            .all(|answer| matches!(answer, Ok(ClientReply::Rows(set)) if set.rows.len() == 6_000)),
        "{all:?}"
    );
    assert_eq!(*world.log.lock().expect("no panic"), ["persist"; 5]);
    world.stop.cancel();
    world.driver.await.expect("it ends");
}

#[tokio::test(start_paused = true)]
async fn it_wakes_the_machine_when_asked_to() {
    let world = world(false);
    let mut asked = world.port.admin(AdminRequest::GetStatus).expect("the driver runs");
    asked.next().await;
    tokio::time::sleep(Duration::from_millis(20)).await;
    assert_eq!(*world.log.lock().expect("no panic"), ["asked"]);
    tokio::time::sleep(Duration::from_millis(20)).await;
    assert_eq!(*world.log.lock().expect("no panic"), ["asked", "woken"]);
    tokio::time::sleep(Duration::from_secs(20)).await;
    assert_eq!(*world.log.lock().expect("no panic"), ["asked", "woken"]);
}

#[tokio::test(start_paused = true)]
async fn the_store_is_tidied_once_after_a_second_without_a_transaction() {
    let world = world(false);
    let ask = async |request| world.port.admin(request).expect("the driver runs").next().await;
    let tidied = || world.log.lock().expect("no panic").iter().filter(|it| **it == "tidy").count();
    for _ in 0..3 {
        ask(AdminRequest::Proceed(Order::default())).await;
        tokio::time::sleep(Duration::from_millis(900)).await;
    }
    ask(AdminRequest::GetStatus).await;
    assert_eq!(tidied(), 0);
    for _ in 0..2 {
        tokio::time::sleep(Duration::from_secs(2)).await;
        ask(AdminRequest::GetStatus).await;
        assert_eq!(tidied(), 1);
    }
}
