//! The Rust paths of the releases `e0b12b8` and `dc952efb`, for programs that were written against
//! them. New code must not use this file. `tests/project/released` checks each path and signature.
//!
//! Most names are aliases. A type whose shape has changed stays here as it was, with conversions.
#![allow(
    deprecated,
    missing_docs,
    clippy::must_use_candidate,
    reason = "frozen, and hidden from the documentation"
)]

use crate::{
    cli,
    dialect::{Observed, group0, scylla as db},
    engine, model, platform,
};

/// Defines deprecated modules. Each names the module that has its items now. A name of this file, such
/// as `args`, is ambiguous in a glob, so a module must list it.
macro_rules! former {
    ($($name:ident: $successor:literal { $($item:item)* })+) => {$(
        #[deprecated(note = $successor)]
        pub mod $name {
            #[allow(unused_imports, clippy::wildcard_imports, reason = "the modules of today")]
            use super::*;
            $($item)*
        }
    )+};
}

former! {
    admin: "use dialect::group0::client::admin" {
        pub use group0::client::admin::{Admin, ErrorText, ErrorText as Why};
    }
    args: "use cli::args" {
        pub use cli::{args::*, check::args::*, local::args::*, terminal::Output};
        pub use platform::kubernetes::RunArguments;
    }
    check: "use cli::check" {
        pub use cli::check::{args, *};
        pub mod find {
            pub use crate::cli::check::find::*;
            use crate::cli::connection::{args::Host, find::locate};
            use crate::dialect::scylla::client::{ask::Access, sample::{Depth, Sampler}};
            use crate::dialect::scylla::readiness::verdict::Node;

            pub async fn from_hosts(access: &mut Access, hosts: &[Host]) -> Vec<Node> {
                let found = locate(&Sampler::new(access, Depth::Facts), hosts, None).await;
                found.into_iter().map(|(node, _)| node).collect()
            }
        }
        pub mod report {
            pub use crate::{cli::check::{report::{CheckReport as Report, *}, shell::Shell}, model::text::aligned};
        }
    }
    controller: "use engine::reconcile" {
        pub use reconcile::{Operator, Reconciled as Look};
    }
    crd: "use model::crd" {
        pub use model::crd::{FailedActionStatus as UndoneStatus, UnresponsiveHostStatus as SilentStatus, *};
    }
    error: "use model::error" {
        pub use model::error::Error;
    }
    journal: "use model::journal" {
        pub use model::journal::*;
    }
    kubectl: "use cli::kubectl" {

        pub use cli::kubectl::{args, check, *};
        pub mod change {
            pub use crate::cli::kubectl::change::{ChangeRefusal as Refusal, *};
        }
        pub mod view {
            pub use crate::cli::kubectl::view::{NodesDone as Progress, *};
        }
        pub mod screen {
            pub use crate::cli::{kubectl::screen::*, terminal::Layout as Look};
        }
    }
    kubernetes: "use platform::kubernetes" {
        pub use model::error::{api_error_text, error_text};
        pub use platform::kubernetes::*;
        pub mod verbs {
            pub use crate::platform::kubernetes::{requests::*, set::OWNED_BY};
        }
    }
    local: "use cli::local" {
        pub use cli::local::{run, set};
        pub use platform::local::Subnet;
    }
    look: "use engine::decision" {
        pub use reconcile::decision::{Decision, Start, StatusChange as News, decide, start};
    }
    manual: "use model::manual" {
        pub use model::manual::*;
    }
    readiness: "use dialect::scylla::readiness" {
        pub use db::readiness::*;
        pub mod facts {
            pub use crate::dialect::scylla::readiness::facts::{Migration as Progress, Query as Question, *};
        }
        pub mod verdict {
            pub use crate::dialect::scylla::readiness::{judge, verdict::{ReadFailure as Unanswered, *}};
            pub use crate::model::{finding::{Code, Finding, Outcome}, quorum::Quorum};
        }
    }
    scylla: "use dialect::scylla::client" {
        pub use db::client::*;
        pub mod cql {
            pub use crate::dialect::scylla::client::cql::{CqlFailure as Failure, *};
        }
    }
    terminal: "use cli::terminal" {
        pub use cli::terminal::*;
    }
    unique: "use model::unique" {
        pub use model::unique::*;
    }
    validate: "use engine::validate" {
        pub use engine::validate::{InvalidInput as Complaint, *};
    }
}

/// Evaluates an expression with the observation of either dialect.
macro_rules! with {
    ($observed:expr, |$it:ident| $body:expr) => {
        match &$observed {
            Observed::Group0($it) => $body,
            Observed::Scylla($it) => $body,
        }
    };
}

/// Builds a struct from the fields of another one that have the same names.
macro_rules! moved {
    ($from:expr => $($to:ident)::+ { $($field:ident),+ $(; $($more:tt)+)? }) => {{
        let from = $from;
        $($to)::+ { $($field: from.$field,)+ $($($more)+)? }
    }};
}

#[deprecated(note = "use engine::act")]
pub mod act {
    use super::{Observed, engine, model, observe::Observation};
    pub use Platform as World;
    use k8s_openapi::jiff::Timestamp;
    pub use model::act::{Event, Failure, Order, Stored};
    use model::{
        crd::{Dialect, Group0UpgradeStatus},
        journal::Action,
    };

    #[expect(async_fn_in_trait, reason = "used with one type at a time, never across threads")]
    pub trait Platform {
        fn now(&self) -> Timestamp;
        async fn read(&mut self) -> Result<Option<Stored>, Failure>;
        async fn write(
            &mut self,
            version: &str,
            status: &Group0UpgradeStatus,
        ) -> Result<String, Failure>;
        async fn observe(&mut self) -> Observation;
        async fn act(&mut self, action: &Action, order: &Order) -> Result<(), Failure>;
        async fn event(&mut self, event: &Event);
    }

    /// A former platform as one of today, with the dialect of the object that it has read.
    pub(super) struct Adapter<'a, P>(pub &'a mut P, pub Dialect);

    impl<P: Platform> engine::act::Platform for Adapter<'_, P> {
        fn now(&self) -> Timestamp {
            self.0.now()
        }
        async fn read(&mut self) -> Result<Option<Stored>, Failure> {
            let stored = self.0.read().await?;
            self.1 = stored.as_ref().map_or(self.1, |it| it.object.spec.cluster_ref.dialect);
            Ok(stored)
        }
        async fn write(
            &mut self,
            version: &str,
            status: &Group0UpgradeStatus,
        ) -> Result<String, Failure> {
            self.0.write(version, status).await
        }
        async fn observe(&mut self) -> Observed {
            self.0.observe().await.of(self.1)
        }
        async fn act(&mut self, action: &Action, order: &Order) -> Result<(), Failure> {
            self.0.act(action, order).await
        }
        async fn event(&mut self, event: &Event) {
            self.0.event(event).await;
        }
    }

    pub async fn perform(
        platform: &mut impl Platform,
        actions: &[Action],
        order: &Order,
        observed_at: Timestamp,
    ) -> Vec<Result<(), Failure>> {
        engine::act::perform(
            &mut Adapter(platform, Dialect::default()),
            actions,
            order,
            observed_at,
        )
        .await
    }
}

#[deprecated(note = "use model::observe, and the types of each dialect")]
pub mod observe {
    use super::{Observed, db, group0, model};
    pub use db::{Heartbeat, HeartbeatLog, HeartbeatPair, Heartbeats, MIN_READING_DISTANCE};
    use db::{
        readiness::{
            facts::{Facts, Migration as Progress},
            verdict::Api,
        },
        recovery::{rehearsal::Rehearsal, survivors::Details},
    };
    pub use group0::{Group, Peer, UpgradeTimes, UpgradeTimes as Figures};
    use k8s_openapi::jiff::SignedDuration;
    pub use model::observe::{KubernetesNode as Machine, *};
    use model::{crd::Dialect, observe as today};
    use std::{collections::BTreeMap, time::Duration};
    pub use {ObservedNode as NodeSeen, POLL_EVERY as ASK_EVERY};

    pub const POLL_EVERY: Duration = Dialect::Group0.poll_every();
    pub const POLL_DATABASE_EVERY: Duration = Dialect::ScyllaDb.poll_every();

    #[derive(Clone, Debug, PartialEq)]
    pub struct Observation {
        pub object: Object,
        pub sets: Vec<Part<Set>>,
        pub budgets: Part<Vec<String>>,
        pub nodes: BTreeMap<PodName, NodeView>,
    }

    #[derive(Clone, Debug, PartialEq)]
    pub struct NodeView {
        pub pod: Part<Pod>,
        pub node: Part<ObservedNode>,
    }

    #[derive(Clone, Debug, PartialEq)]
    pub struct Database {
        pub facts: Facts,
        pub api: Api,
        pub heartbeats: Option<HeartbeatPair>,
        pub under_way: Vec<String>,
        pub rehearsal: Option<Rehearsal>,
        pub details: Option<Details>,
    }

    #[derive(Clone, Debug, PartialEq)]
    pub struct ObservedNode {
        pub sequence: u64,
        pub host: HostId,
        pub generation: u64,
        pub release: String,
        pub clock_offset: SignedDuration,
        pub ready: Result<(), String>,
        pub bootstrapped: Result<(), String>,
        pub flag: bool,
        pub proceed: bool,
        pub held: bool,
        pub feature_enabled: bool,
        pub state: Result<UpgradeState, String>,
        pub procedure: Procedure,
        pub group: Option<Group>,
        pub schema_version: String,
        pub peers: BTreeMap<HostId, Peer>,
        pub upgrade_times: Option<UpgradeTimes>,
        pub epoch: u64,
        pub disk_free: Option<u64>,
        pub evidence: Evidence,
        pub database: Option<Box<Database>>,
    }

    macro_rules! node {
        ($from:expr => $($to:ident)::+ $({ $($more:tt)+ })?) => {
            moved!($from => $($to)::+ {
                sequence, host, generation, release, clock_offset, ready, bootstrapped, flag, proceed,
                held, feature_enabled, state, procedure, group, schema_version, peers, upgrade_times,
                epoch, disk_free, evidence $(; $($more)+)?
            })
        };
    }

    impl ObservedNode {
        pub fn is_older_than(&self, former: &Self) -> bool {
            self.host == former.host && self.sequence < former.sequence
        }
        pub fn is_leader(&self) -> bool {
            self.group.as_ref().is_some_and(|group| group.leader == Some(self.host))
        }
        pub fn differs_from(&self, former: &Self) -> bool {
            (self.host, self.sequence) != (former.host, former.sequence)
        }
        fn of(node: group0::ObservedNode) -> Self {
            node!(node => Self { database: None })
        }
        fn into_group0(self) -> group0::ObservedNode {
            node!(self => group0::ObservedNode)
        }
        fn into_scylla(self) -> Option<db::ScyllaNode> {
            let sequence = self.sequence;
            Some(
                moved!(*self.database? => db::ScyllaNode { facts, api, heartbeats, under_way, rehearsal, details; sequence, samples: db::Samples::default() }),
            )
        }
    }

    impl Observation {
        pub(super) fn of(&self, dialect: Dialect) -> Observed {
            match dialect {
                Dialect::Group0 => self.clone().map(|node| Some(node.into_group0())).into(),
                Dialect::ScyllaDb => self.clone().map(ObservedNode::into_scylla).into(),
            }
        }

        fn map<N>(self, convert: impl Fn(ObservedNode) -> Option<N>) -> today::Observation<N> {
            let part = |part| match part {
                Part::Known { value, age } => convert(value).map_or_else(
                    || Part::Unknown("it is no ScyllaDB node".into()),
                    |value| Part::Known { value, age },
                ),
                Part::Unknown(why) => Part::Unknown(why),
            };
            let view =
                |(name, NodeView { pod, node })| (name, today::NodeView { pod, node: part(node) });
            let Self { object, sets, budgets, nodes } = self;
            let nodes = nodes.into_iter().map(view).collect();
            today::Observation { object, sets, budgets, nodes, reach: Reach::default() }
        }
    }

    impl Database {
        pub fn into_node(self, sequence: u64) -> ObservedNode {
            let Facts { host_id, group, voters, members, .. } = &self.facts;
            let (host, generation) = (HostId(*host_id), |host| {
                self.heartbeats.as_ref()?.after.get(&host).map(|heard| heard.generation)
            });
            let mode =
                self.api.mode.clone().unwrap_or_else(|| "its REST API does not answer".into());
            let ready = if mode == "NORMAL" { Ok(()) } else { Err(mode) };
            let peers = members.iter().filter_map(|member| {
                let host = HostId(member.host_id?);
                let generation = generation(host).unwrap_or_default();
                Some((
                    host,
                    Peer {
                        up: member.up,
                        status: member.status.clone(),
                        generation,
                        pulled_from_generation: generation,
                    },
                ))
            });
            let group = group.map(|id| Group {
                id: GroupId(id),
                leader: self.api.leader.filter(|leader| !leader.is_nil()).map(HostId),
                voters: voters.iter().copied().map(HostId).collect(),
                learners: self.facts.non_voters.iter().copied().map(HostId).collect(),
                joint: self.facts.joint.is_some(),
                commit: 0,
                state_id: String::new(),
            });
            let state = match (&self.facts.schema, &self.facts.topology) {
                (Progress::Recovery, _) | (_, Progress::Recovery) => UpgradeState::Recovery,
                (_, Progress::NotYet | Progress::Absent | Progress::Unknown) => {
                    UpgradeState::PreRaft
                }
                (_, Progress::Moving(_)) => UpgradeState::Synchronize,
                (_, Progress::Raft) => UpgradeState::PostRaft,
            };
            ObservedNode {
                sequence,
                host,
                generation: generation(host).unwrap_or_default(),
                release: self.facts.version.clone(),
                clock_offset: SignedDuration::ZERO,
                bootstrapped: ready.clone(),
                ready,
                flag: false,
                proceed: false,
                held: false,
                feature_enabled: false,
                state: Ok(state),
                procedure: if state == UpgradeState::PostRaft {
                    Procedure::Done
                } else {
                    Procedure::Idle
                },
                group,
                schema_version: self
                    .facts
                    .schema_version
                    .map(|version| version.to_string())
                    .unwrap_or_default(),
                peers: peers.filter(|(peer, _)| *peer != host).collect(),
                upgrade_times: None,
                epoch: 0,
                disk_free: None,
                evidence: Evidence::default(),
                database: Some(Box::new(self)),
            }
        }
    }

    pub mod admin {
        pub use observed_node as node_seen;

        pub fn observed_node(
            status: &group0_api::v1::Status,
            now: k8s_openapi::jiff::Timestamp,
        ) -> Result<super::ObservedNode, String> {
            super::group0::client::status::observed_node(status, now).map(super::ObservedNode::of)
        }
    }

    pub mod follow {
        use super::{Duration, HostId, ObservedNode, Part, group0, today::NodeFacts};
        use crate::{admin::ErrorText, dialect::follow as today};
        use std::{iter::empty, net::SocketAddr, sync::Arc};
        use tokio::sync::Notify;

        pub trait StatusSource: Send + 'static {
            fn ask(&mut self) -> impl Future<Output = Result<ObservedNode, ErrorText>> + Send;
        }

        struct Source<S>(S);

        impl<S: StatusSource> today::StatusSource<ObservedNode> for Source<S> {
            type Error = String;

            async fn ask(&mut self) -> Result<ObservedNode, String> {
                self.0.ask().await
            }
        }

        /// A follower needs only the host and the sequence. No planner sees this type.
        impl NodeFacts for ObservedNode {
            fn host(&self) -> HostId {
                self.host
            }
            fn sequence(&self) -> u64 {
                self.sequence
            }
            fn has_joined(&self) -> bool {
                false
            }
            fn has_moved(&self) -> bool {
                false
            }
            fn peers(&self) -> impl Iterator<Item = (HostId, bool)> {
                empty()
            }
            fn voters(&self) -> impl Iterator<Item = HostId> {
                empty()
            }
            fn learners(&self) -> impl Iterator<Item = HostId> {
                empty()
            }
            fn heard(&self) -> impl Iterator<Item = (HostId, Duration)> {
                empty()
            }
        }

        #[derive(Debug)]
        pub struct Follow(Kind);

        #[derive(Debug)]
        enum Kind {
            Stream(today::Follow<group0::ObservedNode>),
            Poll(today::Follow<ObservedNode>),
        }

        impl Follow {
            pub fn start(
                address: SocketAddr,
                limit: Duration,
                tls: Option<group0_api::tls::Client>,
                changed: Arc<Notify>,
            ) -> Self {
                Self(Kind::Stream(group0::client::stream::follow(address, limit, tls, changed)))
            }
            pub fn poll(source: impl StatusSource, every: Duration, changed: Arc<Notify>) -> Self {
                Self(Kind::Poll(today::Follow::poll(Source(source), every, changed)))
            }
            pub fn last(&self) -> Part<ObservedNode> {
                match &self.0 {
                    Kind::Poll(follow) => follow.last(),
                    Kind::Stream(follow) => match follow.last() {
                        Part::Known { value, age } => {
                            Part::Known { value: ObservedNode::of(value), age }
                        }
                        Part::Unknown(why) => Part::Unknown(why),
                    },
                }
            }
            pub async fn first_answer(&self) {
                match &self.0 {
                    Kind::Poll(it) => it.first_answer().await,
                    Kind::Stream(it) => it.first_answer().await,
                }
            }
            pub fn ever_answered(&self) -> bool {
                match &self.0 {
                    Kind::Poll(it) => it.ever_answered(),
                    Kind::Stream(it) => it.ever_answered(),
                }
            }
        }
    }
}

#[deprecated(note = "use engine::plan, and the types in model")]
pub mod plan {
    use super::{Observed, crd::Group0UpgradeSpec, engine, group0, model, observe::Observation};
    pub use audit as check;
    pub mod guard {
        pub use super::group0::guard::{GuardResult as Verdict, *};
    }
    use k8s_openapi::jiff::Timestamp;
    pub use model::blocker::{
        Approval, Blocker, Blocker as WaitingFor, Blocker as Why, Ends, Remover,
    };
    pub use model::journal::{
        FailedAction as Undone, KnownNode as Remembered, Loss as Gone, LossEvidence as Proof,
        RecoveryPlan as FrozenPlan, RecoveryStep as RecoveryVerb, ReplanEvent as Event,
        ReplanReason as Because, UnresponsiveHost as Silent, *,
    };
    pub use model::plan::{RECONCILE_EVERY as LOOK_EVERY, *};

    pub fn plan(
        spec: &Group0UpgradeSpec,
        observed: &Observation,
        journal: &Journal,
        now: Timestamp,
    ) -> Plan {
        with!(observed.of(spec.cluster_ref.dialect), |it| engine::plan::plan(
            spec, it, journal, now
        ))
    }

    pub mod audit {
        use super::{Group0UpgradeSpec, Journal, Observation, Observed, Plan, Timestamp};

        pub fn audit(
            spec: &Group0UpgradeSpec,
            observed: &Observation,
            before: &Journal,
            plan: &Plan,
            now: Timestamp,
        ) -> Vec<String> {
            let observed = observed.of(spec.cluster_ref.dialect);
            with!(observed, |it| crate::engine::audit::audit(spec, it, before, plan, now))
        }
    }

    pub mod stall {
        pub use super::{Stall, StallClass as Class};
    }

    pub mod window {
        pub use crate::model::window::is_time_zone;
    }
}

#[deprecated(note = "use engine::reconcile and engine::decision")]
pub mod reconcile {
    use super::{
        act::{Adapter, Failure, Platform},
        crd::Dialect,
        engine,
    };
    pub use engine::reconcile::Reconciled;

    #[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
    pub struct Operator(engine::reconcile::Operator);

    impl Operator {
        pub async fn reconcile(
            &mut self,
            platform: &mut impl Platform,
            run_id: &str,
        ) -> Result<Reconciled, Failure> {
            self.0.reconcile(&mut Adapter(platform, Dialect::default()), run_id).await
        }

        pub async fn look(
            &mut self,
            platform: &mut impl Platform,
            run_id: &str,
        ) -> Result<Reconciled, Failure> {
            self.reconcile(platform, run_id).await
        }
    }

    pub mod decision {
        pub use crate::engine::decision::{Decision, Start, StatusChange};
        use crate::{
            crd::Group0Upgrade, dialect::Observed, engine::decision as today, journal::Journal,
            observe::Observation,
        };
        use k8s_openapi::jiff::Timestamp;

        pub fn start(
            epoch: Option<u64>,
            object: &Group0Upgrade,
            observed: &Observation,
            run_id: &str,
            now: Timestamp,
        ) -> Start {
            let observed = observed.of(object.spec.cluster_ref.dialect);
            with!(observed, |it| today::start(epoch, object, it, run_id, now))
        }

        pub fn decide(
            object: &Group0Upgrade,
            observed: &Observation,
            journal: &Journal,
            run_id: &str,
            now: Timestamp,
        ) -> Decision {
            let observed = observed.of(object.spec.cluster_ref.dialect);
            with!(observed, |it| today::decide(object, it, journal, run_id, now))
        }
    }
}

#[deprecated(note = "use engine::status")]
pub mod status {
    use super::{
        Observed,
        crd::{Dialect, Group0UpgradeStatus},
        engine,
        observe::Observation,
        plan::Plan,
    };
    pub use engine::status::{journal, waiting_for, write_journal};

    pub fn render(
        plan: &Plan,
        observed: &Observation,
        before: &Group0UpgradeStatus,
        now: k8s_openapi::jiff::Timestamp,
    ) -> Group0UpgradeStatus {
        // This function gets no spec, so the answers or the plan must show the dialect.
        let mut nodes = observed.nodes.values().filter_map(|view| view.node.known());
        let is_scylla = nodes.any(|node| node.database.is_some())
            || plan.journal.database_recovery.is_some()
            || plan.report.blockers.iter().any(|why| why.finding().is_some());
        let dialect = if is_scylla { Dialect::ScyllaDb } else { Dialect::Group0 };
        with!(observed.of(dialect), |it| engine::status::render(plan, it, before, now))
    }
}

#[deprecated(note = "use dialect::scylla::recovery")]
pub mod quorum_loss {
    use super::db::recovery as today;
    use serde::Serialize;
    use std::collections::BTreeMap;
    pub use today::{RecoveryInput as Situation, *};
    use uuid::Uuid;

    #[derive(Clone, Debug, Serialize)]
    #[serde(rename_all = "camelCase")]
    pub struct Plan {
        pub procedure: Procedure,
        pub group: Option<Uuid>,
        pub lost: BTreeMap<Uuid, String>,
        pub losses: Vec<losses::Loss>,
        pub steps: Vec<steps::Step>,
        pub afterwards: Vec<String>,
    }

    pub fn plan(situation: &Situation) -> Result<Plan, Vec<refusal::Refusal>> {
        let plan = today::plan(situation)?;
        let has_tasks = plan.procedure == Procedure::RecoveryState;
        let steps =
            plan.steps.iter().map(|step| steps::Step::of(step.clone(), has_tasks)).collect();
        Ok(moved!(plan => Plan { procedure, group, lost, losses, afterwards; steps }))
    }

    pub fn remaining_work(situation: &Situation, namespace: Option<&str>) -> Vec<String> {
        use crate::model::{journal::Completion, text::shell_word};
        use today::remaining::{Kubectl, Remaining};

        let kubectl = namespace
            .map(|name| Kubectl { program: "kubectl".into(), namespace: shell_word(name) });
        let Remaining { tasks, commands } =
            Remaining::of(&situation.situation(), kubectl.as_ref(), &Completion::default());
        [tasks, commands].concat()
    }

    pub mod refusal {
        pub use super::today::refusal::*;
        use crate::dialect::scylla::readiness::release::{Behavior, Release};
        pub use crate::model::finding::RefusalCode as Code;

        pub const RECOVERY_LEADER_FROM: Release = Behavior::RecoveryLeader.since();
    }

    pub mod survivors {
        pub use super::today::{
            losses::Location,
            survivors::{RecoveryStage as Reached, *},
        };
    }

    pub mod losses {
        pub use super::today::losses::{ReplicaLoss as Loss, *};
    }

    pub mod writes {
        pub use super::today::writes::*;
        pub use crate::model::journal::Write;
    }

    pub mod steps {
        use super::{
            Serialize, Uuid,
            today::steps as today,
            writes::{Write, removal_path},
        };
        pub use today::Request;

        #[derive(Clone, Debug, PartialEq, Eq)]
        pub enum Task {
            Write(Write),
            EnterRecovery,
            Join,
            Remove { host: Uuid, ignore: Vec<Uuid> },
        }

        #[derive(Clone, Debug, PartialEq, Eq, Serialize)]
        pub struct Order {
            pub node: String,
            pub request: Request,
            pub done: bool,
            #[serde(skip)]
            pub task: Option<Task>,
        }

        #[derive(Clone, Debug, PartialEq, Eq, Serialize)]
        pub struct Step {
            pub title: String,
            pub note: String,
            pub reversible: bool,
            pub orders: Vec<Order>,
        }

        impl Step {
            pub fn is_done(&self) -> bool {
                self.orders.iter().all(|order| order.done)
            }

            pub(super) fn of(step: today::RecoveryStep, has_tasks: bool) -> Self {
                let order = |today::NodeRequest { node, request, done }| {
                    let (request, task) = match request {
                        Request::Write { write, statements } => {
                            (Request::Cql(statements), Some(Task::Write(write)))
                        }
                        Request::Remove { host, ignore } => (
                            Request::Post(removal_path(&host, &ignore)),
                            Some(Task::Remove { host, ignore }),
                        ),
                        Request::Exclude(hosts) => {
                            (Request::Post(super::today::writes::exclusion_path(&hosts)), None)
                        }
                        Request::Repair { tablets } => (
                            Request::Nodetool(
                                crate::dialect::scylla::procedure::request::repair_arguments(
                                    tablets,
                                )
                                .into(),
                            ),
                            None,
                        ),
                        Request::Restart => (Request::Restart, Some(Task::EnterRecovery)),
                        Request::Rejoin => (Request::Restart, Some(Task::Join)),
                        other => (other, None),
                    };
                    Order { node, request, done, task: task.filter(|_| has_tasks) }
                };
                let orders = step.orders.iter().cloned().map(order).collect();
                moved!(step => Self { title, note, reversible; orders })
            }

            /// The kind is lost, which the text of a plan does not show.
            pub(super) fn for_text(&self) -> today::RecoveryStep {
                let order =
                    |it: &Order| moved!(it.clone() => today::NodeRequest { node, request, done });
                let (orders, kind) =
                    (self.orders.iter().map(order).collect(), today::StepKind::Done);
                moved!(self.clone() => today::RecoveryStep { title, note, reversible; orders, kind, setback: None, left: None })
            }
        }
    }

    pub mod summary {
        use super::{Plan, steps::Step, today};

        pub fn lines(plan: &Plan, namespace: &str) -> Vec<String> {
            let steps = plan.steps.iter().map(Step::for_text).collect();
            let plan = moved!(plan.clone() => today::RecoveryPlan { procedure, group, lost, losses, afterwards; steps, led: None, completion: None, later_steps: Vec::new(), strangers: Vec::new(), data: None });
            let commands = crate::dialect::scylla::procedure::commands::Commands::in_pods(
                namespace,
                "scylla",
                &crate::model::crd::ClusterRef::new(Vec::new()),
            );
            crate::model::outline::Section::lines(&today::text::open(&plan, &[], &commands))
        }
    }

    pub mod next {
        use super::{
            Plan,
            steps::{Order, Request, Step, Task},
        };

        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Next<'a> {
            Do { step: &'a Step, node: &'a str, task: &'a Task },
            Wait(&'a Step),
        }

        pub fn next(plan: &Plan, has_restarted: impl Fn(&str) -> bool) -> Option<Next<'_>> {
            let is_isolation =
                |step: &Step| step.orders.iter().all(|order| order.request == Request::Isolate);
            let step = plan.steps.iter().find(|step| !step.is_done() && !is_isolation(step))?;
            let is_joining =
                |node: &str, task: &Option<Task>| *task == Some(Task::Join) && has_restarted(node);
            let is_open = |order: &&Order| !(order.done || is_joining(&order.node, &order.task));
            let mut open = step.orders.iter().filter(is_open);
            let task =
                open.next().and_then(|order| Some((order.node.as_str(), order.task.as_ref()?)));
            Some(task.map_or(Next::Wait(step), |(node, task)| Next::Do { step, node, task }))
        }
    }
}

impl model::crd::ClusterRef {
    #[doc(hidden)]
    #[deprecated(note = "match on the field `dialect`")]
    pub fn moves_on_request(&self) -> bool {
        self.dialect == model::crd::Dialect::ScyllaDb
    }
}

#[doc(hidden)]
impl cli::check::pods::Namespace {
    #[deprecated]
    pub async fn connect(name: &str) -> Result<Self, model::error::Error> {
        Self::chosen(&platform::kubernetes::kubeconfig::Choice::default(), name).await
    }
}

#[doc(hidden)]
impl db::client::route::Route {
    #[deprecated]
    pub async fn connect(
        &self,
        port: u16,
        limit: std::time::Duration,
    ) -> Result<db::client::route::Stream, String> {
        self.open(port, limit).await.map_err(|why| why.to_string())
    }
}

#[doc(hidden)]
impl db::client::rest::Connection {
    #[deprecated]
    pub async fn open(
        stream: db::client::route::Stream,
        limit: std::time::Duration,
    ) -> Result<Self, String> {
        Self::start(stream, limit).await.map_err(|why| why.to_string())
    }

    #[deprecated]
    pub async fn get(&mut self, path: &str) -> Result<serde_json::Value, String> {
        self.read(path).await.map_err(|why| why.to_string())
    }

    #[deprecated]
    pub async fn post(&mut self, path: &str) -> Result<Option<String>, String> {
        match self.order(path).await {
            Ok(()) => Ok(None),
            Err(db::client::error::Error::Status { status, message, .. }) => {
                Ok(message.or(Some(format!("status {status}"))))
            }
            Err(why) => Err(why.to_string()),
        }
    }
}

#[doc(hidden)]
impl db::client::tls::Tls {
    #[deprecated]
    pub fn new(pem: &db::client::tls::Pem<'_>, server_name: Option<&str>) -> Result<Self, String> {
        let options = db::client::tls::Options { server_name, ..Default::default() };
        Self::with(pem, options).map_err(|why| why.to_string())
    }

    #[deprecated]
    pub async fn encrypt(
        &self,
        stream: db::client::route::Stream,
        names: &[String],
        limit: std::time::Duration,
    ) -> Result<db::client::route::Stream, String> {
        self.handshake(stream, names, limit).await.map_err(|why| why.to_string())
    }
}

#[doc(hidden)]
impl db::client::ask::Session {
    #[deprecated]
    pub async fn heartbeats(&mut self) -> Result<db::Heartbeats, String> {
        self.forget_gossip();
        self.last_heartbeats().await.map(|it| it.1).map_err(|why| why.to_string())
    }

    #[deprecated]
    pub async fn under_way(&mut self) -> Result<Vec<String>, String> {
        let facts = self.facts().await.map_err(|why| why.to_string())?;
        self.work(&facts).await.map_err(|why| why.to_string())
    }
}

#[doc(hidden)]
#[allow(non_upper_case_globals, reason = "these were variants")]
impl model::observe::KubernetesNode {
    pub const There: Self = Self::Exists;
    pub const OutOfServiceForItsVolume: Self = Self::VolumeOutOfService;
    pub const Gone: Self = Self::Deleted;
}
