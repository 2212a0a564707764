//! The request of a run: from the options of `roll` or `upgrade`, or from the spec of a `Group0Upgrade`.

use super::coverage::Capability;
use crate::{
    crd::{
        ClusterRef, Consistency, Dialect, EvictionSpec, Group0UpgradeSpec, Pacing, Recovery,
        Restarts, Window,
    },
    plan::{
        finding::Code,
        timing::{answer_max, signed},
    },
    stored::request::{Changes, Intent, Origin, Risk, Target},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::{collections::BTreeSet, time::Duration};
use uuid::Uuid;

/// The default of `--wait` once the work has begun.
const WAIT: SignedDuration = SignedDuration::from_mins(10);

/// All that the user asks of the planner. The spec of a `Group0Upgrade` and the options of a command
/// both convert to it.
#[derive(Clone, Debug)]
pub(crate) struct PlanRequest {
    /// The options of `roll` or `upgrade`. Without them, the planner upgrades to Raft once that is approved.
    pub command: Option<Request>,
    pub recovery: Recovery,
    pub approved_run_id: Option<String>,
    /// Counts the changes of the request. A change lets the planner repeat what has failed.
    pub generation: i64,

    pub is_paused: bool,
    pub is_dry_run: bool,
    pub is_cancelled: bool,
    pub window: Option<Window>,

    /// An older answer of a node counts as none.
    pub answer_max: SignedDuration,
    /// The time without progress that counts as a stall.
    pub no_progress: Duration,

    /// The names of the racks. This and the following fields concern only pods.
    pub stateful_sets: Vec<String>,
    pub restarts: Restarts,
    pub client_needs: EvictionSpec,
    pub pacing: Pacing,
    pub pod_ready: SignedDuration,
    pub connection: ConnectionSettings,
}

impl EvictionSpec {
    /// Returns the findings that these needs accept.
    pub(crate) fn allowed(&self) -> Vec<Code> {
        Vec::from_iter(self.allow_downtime.then_some(Code::SingleNode))
    }
}

impl PlanRequest {
    pub fn of_spec(spec: &Group0UpgradeSpec, generation: i64) -> Self {
        let access = spec.cluster_ref.scylla.clone().unwrap_or_default();
        let has_certificate = spec.cluster_ref.tls_secret_ref.is_some();

        Self {
            command: None,
            recovery: spec.recovery.clone(),
            approved_run_id: spec.approved_run_id.clone(),
            generation,
            is_paused: spec.paused,
            is_dry_run: spec.dry_run,
            is_cancelled: spec.cancel,
            window: spec.window.clone(),
            answer_max: answer_max(spec),
            no_progress: spec.deadlines.no_progress.into(),
            stateful_sets: spec.cluster_ref.stateful_sets.clone(),
            restarts: spec.restarts(),
            client_needs: spec.client_needs(),
            pacing: spec.pacing.clone(),
            pod_ready: signed(spec.deadlines.pod_ready.into()),
            connection: ConnectionSettings {
                has_login: access.credentials_secret_ref.is_some(),
                has_tls: has_certificate || access.ca_config_map_ref.is_some(),
                has_certificate,
                cql_port: access.cql_port,
                api_port: access.api_port,
                ..ConnectionSettings::default()
            },
        }
    }

    /// Returns the request of a command. It has the defaults of a spec for all that no option says.
    pub fn of_options(command: Option<Request>, recovery: Recovery) -> Self {
        let cluster = ClusterRef { dialect: Dialect::ScyllaDb, ..ClusterRef::new(Vec::new()) };
        Self { command, recovery, ..Self::of_spec(&Group0UpgradeSpec::new_for(cluster), 1) }
    }

    pub fn approves(&self, run_id: &str) -> bool {
        self.approved_run_id.as_deref() == Some(run_id)
    }
}

/// The options of one run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Request {
    /// `false` for a plain roll.
    pub is_upgrade: bool,
    pub target: Option<Target>,
    /// Whether the topology stays on gossip in this run.
    pub postpones_move: bool,
    pub changes: Changes,
    /// The hosts to restart. Empty for all.
    pub chosen: BTreeSet<Uuid>,
    pub levels: Vec<Consistency>,
    /// The keyspaces that may become unavailable.
    pub ignored: Vec<String>,
    /// The findings that the restarts are meant to fix.
    pub allowed: Vec<Code>,
    pub is_parallel: bool,
    pub pause: Option<SignedDuration>,
    pub return_within: SignedDuration,
    /// How long a node may serve while its pod is not Ready.
    pub ready_within: SignedDuration,
    /// The least time from one eviction to the next.
    pub between_stops: SignedDuration,
    /// How long an obstacle may last, if the user has said so.
    pub wait: Option<SignedDuration>,
    pub is_dry_run: bool,
    /// The path of the journal, beside which the schema is saved.
    pub journal: String,
    pub access: HostAccess,
    /// The command whose work is undone. A rollback is a plain roll.
    pub undoes: Option<Origin>,
    pub accepted: BTreeSet<Risk>,
    /// The host that goes first.
    pub first: Option<Uuid>,
    /// The run ends when no node of this data centre is left.
    pub data_center: Option<String>,
    /// No node stops after this time.
    pub until: Option<Timestamp>,
    /// The run ends after so many restarts, in all its rolls together.
    pub stop_after: Option<usize>,
    pub before_last: BeforeLast,
    /// How long the first changed node must serve clients before a second one stops.
    pub bake_time: SignedDuration,
    /// Whether no second node stops before clients have tested the change, or a person has consented.
    pub requires_clients: bool,
    /// The user's command that judges a node.
    pub check: Option<String>,
    /// Whether snapshots leave the user's tables out.
    pub snapshots_only_system: bool,
    /// Whether the journal's [`Intent`] says what to change.
    pub resumes: bool,
    /// The options on pace and safety, as the user has written them.
    pub options: Vec<String>,
}

impl Request {
    /// Returns how long an obstacle may last before the run ends. `is_open` says whether its work has begun.
    pub const fn patience(&self, is_open: bool) -> SignedDuration {
        match self.wait {
            Some(wait) => wait,
            None if is_open && !self.is_dry_run => WAIT,
            None => SignedDuration::ZERO,
        }
    }

    pub fn origin(&self) -> Origin {
        self.undoes.unwrap_or(if self.is_upgrade { Origin::Upgrade } else { Origin::Roll })
    }

    /// Drops the pauses and the counts of clients, if the run is urgent. The pre-stop check stays as it is.
    pub fn with_urgency(mut self) -> Self {
        if self.accepted.contains(&Risk::Urgent) {
            self.pause = Some(SignedDuration::ZERO);
            self.between_stops = SignedDuration::ZERO;
            self.bake_time = SignedDuration::ZERO;
            self.accepted.extend([Risk::ClientErrors, Risk::Unwatched]);
        }

        self
    }

    pub fn intent(&self) -> Intent {
        Intent {
            origin: self.origin(),
            is_rollback: self.undoes.is_some(),
            target: self.target,
            postpones_move: self.postpones_move,
            snapshots_only_system: self.snapshots_only_system,
            changes: self.changes.clone(),
            chosen: self.chosen.clone(),
            options: self.options.clone(),
            has_hooks: self.access.has_hooks,
            has_check: self.check.is_some(),
        }
    }

    /// Asks for the same change again. A command runs here or on the machines, so the form must be the same, too.
    pub fn resume(&mut self, intent: Intent) -> Result<(), &'static str> {
        if intent.is_rollback {
            return Err("the unfinished run is a rollback; give --rollback in place of --resume");
        } else if (intent.has_hooks || self.access.has_hooks)
            && (intent.changes.prepare.is_some() || intent.changes.install.is_some())
        {
            return Err(
                "with your own restart, --prepare and --install run on this computer, so they are \
                 not taken from the state file; give the whole command in place of --resume",
            );
        } else if intent.has_check && self.check.is_none() {
            return Err("the unfinished run had a --check; give it again, or give --check true");
        }
        (self.target, self.changes, self.chosen) = (intent.target, intent.changes, intent.chosen);
        (self.postpones_move, self.snapshots_only_system) =
            (intent.postpones_move, intent.snapshots_only_system);
        Ok(())
    }
}

/// Says whether a run continues, asks or stops before it changes the last node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum BeforeLast {
    #[default]
    Continue,
    Ask,
    Stop,
}

/// How this program reaches the nodes. No change may cut that off.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct ConnectionSettings {
    pub has_login: bool,
    pub has_tls: bool,
    pub has_certificate: bool,
    pub cql_port: u16,
    pub api_port: u16,
    pub metrics_port: u16,
}

/// Describes for the plan how the machines are operated.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct HostAccess {
    /// Only a dry run can do without.
    pub can_restart: bool,
    pub can_configure: bool,
    /// Whether the user's hooks restart the nodes. All of the user's commands then run on this computer.
    pub has_hooks: bool,
    /// The name of the systemd unit.
    pub unit: String,
    /// Whether `scylla.yaml` is copied before its change.
    pub keeps_copy: bool,
    /// The capabilities that neither ssh nor a hook gives.
    pub missing: BTreeSet<Capability>,
    pub connection: ConnectionSettings,
}
