//! Carries out the schema changes that clients request. Before the upgrade, a change spreads
//! through gossip. In the state `synchronize`, it is refused. After the upgrade, it goes through
//! group 0.
//!
//! Each schema change through group 0 is an [`Operation`]. This node validates the change and
//! proposes its command. The leader puts the commands of all nodes in order: see [`super::ordering`].

use super::{
    Node, Timer,
    agreement::{Agreement, Applied, Missing},
    barrier::Waiter,
    batch::Tip,
    boot::Boot,
    recovery::{Mode, RESTART_FIRST},
};
use crate::{
    cql::reply::{ClientReply, CqlError},
    group0::{
        Command, Mark, PreviousState, Proposal, Source,
        operation::{self, Action, Event, Operation},
    },
    ids::{HostId, Micros, TimeUuid},
    io::{ClientRequest, Reply, RequestId},
    raft::MAX_COMMAND_BYTES,
    schema::{
        Rows, Schema,
        ddl::{self, Change, DdlContext},
    },
    upgrade::{UpgradeState, machine},
};
use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet, VecDeque},
    sync::Arc,
    time::Duration,
};

/// The time after which a command is submitted again if this node has not seen it applied.
const RESUBMIT_AFTER: Duration = Duration::from_millis(500);

/// The maximum number of schema changes in progress at this node, over all connections.
const OPERATIONS_MAX: usize = 4_096;

/// The maximum number of commands that this node has proposed but not yet applied. Further changes
/// wait at this node, so that one node cannot fill the queue of the leader.
const IN_FLIGHT_MAX: usize = 64;

/// The maximum size, in bytes, of the encoded rows in a command that only merges schema rows. This
/// is half of the maximum size of a command. The other half is reserved for the command's other
/// fields, and as a margin because the size of the rows is an estimate.
const MERGE_BYTES_MAX: usize = MAX_COMMAND_BYTES / 2;

/// `system.group0_history` describes each change by its statement, cut to at most this many bytes.
/// Each row of that table is kept for a week and is part of every snapshot.
const DESCRIBED_BYTES_MAX: usize = 1_024;

/// How to reduce the size of a schema row that is too large for any command.
const MAKE_SMALLER: &str = "put a node that has this row into recovery (UPDATE \
                            system.scylla_local SET value = 'recovery' WHERE key = \
                            'group0_upgrade_state', then restart the node). ALTER or DROP the \
                            keyspace, table or type there. Then end the recovery (DELETE value \
                            FROM system.scylla_local WHERE key = 'group0_upgrade_state', then \
                            restart the node)";

/// The error of schema changes in `synchronize`.
const IN_SYNCHRONIZE: &str = "Cannot perform schema or topology changes during this time; the \
                              cluster is currently upgrading to use Raft for schema operations. \
                              If this error keeps happening, check the logs of your nodes to \
                              learn the state of upgrade. The upgrade procedure may get stuck if \
                              there was a node failure";

/// The schema changes in progress at this node.
#[derive(Debug, Default)]
pub struct Operations {
    open: BTreeMap<RequestId, Open>,
    /// The operations that wait for their turn, oldest first. Some may have ended meanwhile.
    queued: VecDeque<RequestId>,
    /// Whether the first queued operation waits for the outcome of all commands in flight.
    is_draining: bool,
    /// The operations whose commands are proposed and not applied yet.
    in_flight: BTreeMap<Mark, RequestId>,
    in_flight_bytes: usize,
    /// The operations that wait for the next read barrier.
    before_barrier: Vec<RequestId>,
    /// The operations that wait for the read barrier that is under way. Empty if none is.
    behind_barrier: Vec<RequestId>,
    /// The completed changes whose clients are not answered yet.
    pub agreements: BTreeMap<RequestId, Agreement>,
    last_internal: u64,
}

impl Operations {
    /// Whether the command of the oldest queued operation may be proposed now.
    pub(super) fn has_next(&self) -> bool {
        let is_full =
            self.in_flight.len() >= IN_FLIGHT_MAX || self.in_flight_bytes >= MAX_COMMAND_BYTES;
        !self.queued.is_empty() && !self.is_draining && !is_full
    }

    /// Returns the oldest queued operation if its command may be proposed now.
    pub(super) fn next(&mut self) -> Option<RequestId> {
        if self.has_next() { self.queued.pop_front() } else { None }
    }
}

#[derive(Debug)]
struct Open {
    operation: Operation,
    work: Work,
    submitted: Option<Submitted>,
    reply: ClientReply,
}

/// The command of an operation.
#[derive(Debug)]
struct Submitted {
    state: TimeUuid,
    proposal: Proposal,
    /// The name of the changed element, for the log. `None` for a merge of rows.
    subject: Option<String>,
}

#[derive(Clone, Debug)]
enum Work {
    /// A client's statement.
    Statement(Arc<ClientRequest>),
    /// Schema rows to merge. `is_from_upgrade` is set for rows that the upgrade procedure submits.
    Merge { rows: Rows, description: String, is_from_upgrade: bool },
}

impl Node {
    pub(super) fn schema_change(&mut self, id: RequestId, request: ClientRequest) {
        let refuse = |error| Reply::Client { id, reply: ClientReply::Error(error) };
        let upgrade_state = self.upgrade_state();
        if self.shutdown.has_begun() || !self.boot.is_completed() {
            let why = self.boot.waiting().unwrap_or_else(|| "the node is shutting down".into());
            self.effects.reply.push(refuse(CqlError::Server(format!(
                "this node accepts no schema changes now: {why}"
            ))));
        } else if self.is_leaving() {
            let why = "this node is leaving the cluster and accepts no schema changes any more. \
                       Use another node";
            self.effects.reply.push(refuse(CqlError::Server(why.into())));
        } else if self.operations.open.len() + self.operations.agreements.len() >= OPERATIONS_MAX {
            self.effects.reply.push(refuse(CqlError::Overloaded(format!(
                "this node is already processing {OPERATIONS_MAX} schema changes. Try again later"
            ))));
        } else if self.recovery.mode == Mode::Requested {
            self.effects.reply.push(refuse(CqlError::Server(RESTART_FIRST.into())));
        } else if upgrade_state == UpgradeState::Synchronize {
            self.effects.reply.push(refuse(CqlError::Server(IN_SYNCHRONIZE.into())));
        } else if upgrade_state == UpgradeState::PostRaft && request.text.len() > MAX_COMMAND_BYTES
        {
            // Refuse an oversized statement immediately. Otherwise the node would keep it in memory
            // while it waits for a majority, and then refuse it.
            self.effects.reply.push(refuse(too_large(request.text.len())));
        } else if upgrade_state == UpgradeState::PostRaft {
            self.open_operation(id, Work::Statement(Arc::new(request)));
        } else {
            self.change_by_gossip(id, &request);
        }
    }

    /// Merges the change locally and pushes it to live peers, in one step.
    fn change_by_gossip(&mut self, id: RequestId, request: &ClientRequest) {
        let at = self.next_timestamp(None);
        let change = match self.prepare(&self.schema.clone(), request, at, None) {
            Ok(Some(change)) => change,
            Ok(None) => {
                return self.effects.reply.push(Reply::Client { id, reply: ClientReply::Void });
            }
            Err(error) => {
                return self
                    .effects
                    .reply
                    .push(Reply::Client { id, reply: ClientReply::Error(error) });
            }
        };
        if let Some(cell) = oversized(&change.rows) {
            // Group 0 could not accept such a large row during the upgrade, so the change is
            // refused now.
            let error = CqlError::Invalid(format!(
                "{cell} is larger than the limit of {MERGE_BYTES_MAX} bytes. Nothing was changed"
            ));
            return self.effects.reply.push(Reply::Client { id, reply: ClientReply::Error(error) });
        }
        self.merge_rows(&change.rows);
        tracing::info!(target: "schema", "Altering {} version={}", change.subject.escape_debug(), self.schema_version());
        let live: BTreeSet<_> = self.cluster.live_peers().collect();
        self.await_agreement(id, success(&change), Missing::Pushes(live));
        self.push_rows(change.rows, id);
    }

    /// Validates a statement against `schema`. Returns `None` if the statement changes nothing.
    pub(super) fn prepare(
        &mut self,
        schema: &Schema,
        request: &ClientRequest,
        at: Micros,
        version: Option<TimeUuid>,
    ) -> Result<Option<Change>, CqlError> {
        let context = DdlContext {
            keyspace: request.keyspace.as_deref(),
            at,
            table_id: self.random.time_uuid(at).0,
            version: version.map(|state| state.0),
            data_centers: &self.data_centers(),
        };
        let change = ddl::prepare(schema, &request.statement, &context)?;
        if let Some(change) = &change {
            schema.check_size(&change.rows, 0)?;
        }
        Ok(change)
    }

    fn data_centers(&self) -> Vec<String> {
        let others = self.cluster.peers.rows().values().map(|peer| peer.data_center.clone());
        let all: BTreeSet<_> = others.chain([self.settings.data_center.clone()]).collect();
        all.into_iter().collect()
    }

    /// Returns the write timestamp for a schema change. It is later than the last change in
    /// group 0, every write timestamp in the schema, and the given lower bound (`after`). So the
    /// new change overrides all earlier ones, even if they come from a host whose clock is fast.
    pub(super) fn next_timestamp(&self, after: Option<Micros>) -> Micros {
        let last = self.history.last().map(TimeUuid::micros);
        let newest =
            [last, self.schema.newest(), after].into_iter().flatten().max().unwrap_or_default();
        self.now.wall.max(Micros(newest.0 + 1))
    }

    // Through group 0.

    fn open_operation(&mut self, id: RequestId, work: Work) {
        let open =
            Open { operation: Operation::new(), work, submitted: None, reply: ClientReply::Void };
        self.operations.open.insert(id, open);
        self.operations.queued.push_back(id);
        self.timers.set(
            Timer::OperationExpired(id),
            self.now.elapsed + self.settings.raft_operation_timeout,
        );
    }

    /// Proposes a command that adds missing schema rows to group 0. Unlike a client's schema
    /// change, such a command always takes effect, regardless of the commands before it.
    /// `missing_rows` is set if the upgrade procedure waits for the outcome.
    pub(super) fn propose_merge(
        &mut self,
        rows: Rows,
        description: &str,
        missing_rows: Option<()>,
    ) {
        for rows in rows.split(MERGE_BYTES_MAX) {
            self.operations.last_internal += 1;
            let id = RequestId(u64::MAX - self.operations.last_internal);
            let description = format!("merge: {description}");
            self.open_operation(
                id,
                Work::Merge { rows, description, is_from_upgrade: missing_rows.is_some() },
            );
        }
    }

    /// Proposes a row for the history that does not change the schema.
    pub(super) fn propose_history_row(&mut self, description: &str) {
        self.operations.last_internal += 1;
        let id = RequestId(u64::MAX - self.operations.last_internal);
        self.open_operation(
            id,
            Work::Merge {
                rows: Rows::default(),
                description: description.into(),
                is_from_upgrade: false,
            },
        );
    }

    pub(super) fn submit_missing_rows(&mut self, description: &str) {
        let rows = std::mem::take(&mut self.upgrade.missing_rows);
        self.propose_merge(rows, description, Some(()));
    }

    /// Proposes the queued schema changes to group 0, and starts a read barrier for the changes that
    /// need one. Returns whether anything has changed.
    pub(super) fn settle_operations(&mut self) -> bool {
        let mut has_changed = false;
        if self.operations.has_next() && !self.orders_own_changes() {
            while let Some(id) = self.operations.next() {
                self.take_turn(id, None);
            }
            has_changed = true;
        }

        let Operations { before_barrier, behind_barrier, open, .. } = &mut self.operations;
        if behind_barrier.is_empty() {
            behind_barrier.extend(before_barrier.drain(..).filter(|id| open.contains_key(id)));
            if !behind_barrier.is_empty() {
                self.barrier(Waiter::Operations);
                return true;
            }
        }
        has_changed
    }

    pub(super) fn operations_barrier(&mut self, outcome: &Result<(), String>) {
        for id in std::mem::take(&mut self.operations.behind_barrier) {
            match outcome {
                Ok(()) => drop(self.operation_event(id, Event::BarrierPassed)),
                Err(cause) => {
                    self.close_operation(id, ClientReply::Error(self.unavailable(cause.clone())));
                }
            }
        }
    }

    /// Validates a queued change, and proposes its command if it needs one. The leader passes the
    /// `tip` of its log, on which the command takes effect without a rebase.
    pub(super) fn take_turn(&mut self, id: RequestId, tip: Option<&Tip>) {
        let Some(work) = self.operations.open.get(&id).map(|open| open.work.clone()) else {
            return;
        };
        let (submitted, reply) = match tip.map(|tip| self.make_command(&work, tip)) {
            Some(made @ (Some(_), _)) => made,
            // An answer without a command must not depend on commands that are not committed.
            _ => self.make_command(&work, &self.applied_tip()),
        };

        let size = submitted.as_ref().map(|submitted| submitted.proposal.bytes.len());
        if let Some(size) = size.filter(|size| *size > MAX_COMMAND_BYTES) {
            return self.close_operation(id, ClientReply::Error(too_large(size)));
        }
        if submitted.is_none() && !self.operations.in_flight.is_empty() {
            // Validate the statement again later, because a command in flight may make it valid.
            // For example, a client can send CREATE TABLE before its CREATE KEYSPACE is answered.
            self.operations.is_draining = true;
            return self.operations.queued.push_front(id);
        }
        let turn = if self.has_quorum() { Event::Turn } else { Event::TurnWithoutQuorum };
        if self.operation_event(id, turn) == Some(Action::Prepare)
            && let Some(open) = self.operations.open.get_mut(&id)
        {
            let event = if submitted.is_some() { Event::Prepared } else { Event::Answered };
            (open.submitted, open.reply) = (submitted, reply);
            self.operation_event(id, event);
        }
    }

    /// Whether group 0 can probably commit a command now: a leader is known, and a majority of the
    /// voters is up.
    pub(super) fn has_quorum(&self) -> bool {
        self.group0.raft.as_ref().is_some_and(|(_, group)| {
            let is_up = |host: &HostId| *host == self.host || self.cluster.is_up(*host);
            group.role().leader.is_some() && group.configuration().is_majority(is_up)
        })
    }

    /// Returns the group 0 command for a schema change, if one is needed, and the client's reply.
    ///
    /// The command carries the state id of `base`, and takes effect only if that id is still the
    /// latest. If another command takes effect first, this command has no effect unless the leader
    /// rebases it (see [`super::ordering`]).
    fn make_command(&mut self, work: &Work, base: &Tip) -> (Option<Submitted>, ClientReply) {
        let at = self.timestamp_after(base);
        let (state, creator) = (self.random.time_uuid(at), self.host);
        let request = match work {
            Work::Statement(request) => request,
            Work::Merge { rows, description, .. } => {
                let (rows, description) = (rows.clone(), description.clone());
                let command = Command { rows, previous: None, state, creator, description };
                let proposal = Proposal::new(command, None);
                return (Some(Submitted { state, proposal, subject: None }), ClientReply::Void);
            }
        };

        let change = match self.prepare(&base.schema, request, at, Some(state)) {
            Ok(Some(change)) => change,
            Ok(None) => return (None, ClientReply::Void),
            Err(error) => return (None, ClientReply::Error(error)),
        };
        let reply = success(&change);

        let description = format!("CQL DDL statement: \"{}\"", beginning(&request.text));
        let previous = Some(PreviousState(base.last));
        let command = Command { rows: change.rows, previous, state, creator, description };
        let source = Source {
            text: request.text.clone(),
            keyspace: request.keyspace.clone(),
            applied: self.group0.applied(),
        };
        let proposal = Proposal::new(command, Some(source));
        (Some(Submitted { state, proposal, subject: Some(change.subject) }), reply)
    }

    /// Passes an event to the state machine of an operation and carries out the action, which is
    /// returned.
    fn operation_event(&mut self, id: RequestId, event: Event) -> Option<Action> {
        let open = self.operations.open.get_mut(&id)?;
        let (next, action) = operation::step(&open.operation, event);
        open.operation = next;
        match action {
            Some(Action::Answer) => {
                let reply = open.reply.clone();
                self.close_operation(id, reply);
            }
            Some(Action::Submit) => self.submit(id),
            Some(Action::Succeed) => self.operation_succeeded(id),
            Some(Action::ReportUnknown) => {
                let text = "it is unknown whether the schema change took effect, because \
                            system.group0_history does not go back far enough. Check the schema \
                            before you try again";
                self.close_operation(id, ClientReply::Error(CqlError::Unknown(text.into())));
            }
            Some(Action::TimeOut { submitted }) => self.operation_timed_out(id, submitted),
            Some(Action::Queue) => {
                self.forget_command(id);
                self.operations.queued.push_back(id);
            }
            Some(Action::Barrier) => self.operations.before_barrier.push(id),
            Some(Action::Prepare) | None => {}
        }
        action
    }

    fn submit(&mut self, id: RequestId) {
        let open = self.operations.open.get(&id);
        let Some(submitted) = open.and_then(|open| open.submitted.as_ref()) else { return };
        if self.operations.in_flight.insert(Mark::of(submitted.state), id).is_none() {
            self.operations.in_flight_bytes += submitted.proposal.bytes.len();
        }
        self.timers.set(Timer::OperationUnconfirmed(id), self.now.elapsed + RESUBMIT_AFTER);
        self.propose(submitted.proposal.clone());
    }

    fn forget_command(&mut self, id: RequestId) -> Option<Submitted> {
        self.timers.unset(Timer::OperationUnconfirmed(id));
        let submitted = self.operations.open.get_mut(&id)?.submitted.take()?;
        self.operations.in_flight.remove(&Mark::of(submitted.state));
        self.operations.in_flight_bytes -= submitted.proposal.bytes.len();
        self.operations.is_draining &= !self.operations.in_flight.is_empty();
        Some(submitted)
    }

    /// Submits the commands of this node again whose outcome is not known yet. The former leader may
    /// have lost them.
    pub(super) fn resubmit_commands(&mut self) {
        for id in self.operations.in_flight.values() {
            self.timers.set(Timer::OperationUnconfirmed(*id), self.now.elapsed);
        }
    }

    pub(super) fn operation_unconfirmed(&mut self, id: RequestId) {
        // Never repeat rows that a DROP has covered meanwhile. Other members may purge that deletion.
        if let Some(Work::Merge { rows, is_from_upgrade: false, .. }) =
            self.operations.open.get(&id).map(|open| &open.work)
            && let missing = rows.rows_missing_from(self.schema.rows())
            && missing != *rows
        {
            self.drop_operation(id);
            return self.propose_merge(missing, "schema rows from a node outside group 0", None);
        }
        self.operation_event(id, Event::Unconfirmed);
    }

    pub(super) fn operation_expired(&mut self, id: RequestId) {
        self.operation_event(id, Event::Expired);
    }

    /// Handles a command that was applied. Does nothing if another host made the command.
    pub(super) fn command_applied(&mut self, mark: Mark) {
        let Some(&id) = self.operations.in_flight.get(&mark) else { return };
        let open = self.operations.open.get_mut(&id);
        let Some(submitted) = open.and_then(|open| open.submitted.as_mut()) else { return };
        let event = match self.history.outcome_of(submitted.state) {
            Some(state) => {
                submitted.state = state;
                Event::Applied
            }
            None if self.history.reaches_back_to(submitted.state) => Event::Superseded,
            None => Event::OutcomeUnknown,
        };
        self.operation_event(id, event);
    }

    fn operation_succeeded(&mut self, id: RequestId) {
        let Some(Submitted { state, subject: Some(subject), .. }) = self.forget_command(id) else {
            return self.close_operation(id, ClientReply::Void);
        };
        tracing::info!(target: "schema", "Altering {} version={state}", subject.escape_debug());
        if let Some(open) = self.drop_operation(id) {
            let index = self.group0.applied();
            self.await_agreement(id, open.reply, Missing::Command(Applied { state, index }));
        }
    }

    fn operation_timed_out(&mut self, id: RequestId, submitted: bool) {
        let report = self.shutdown.reason().map_or_else(|| self.quorum_report(), ToOwned::to_owned);
        let error = if submitted {
            unknown(&report)
        } else {
            self.unavailable(format!("{report}. Nothing was changed"))
        };
        self.close_operation(id, ClientReply::Error(error));
    }

    fn unavailable(&self, message: String) -> CqlError {
        let (alive, voters) = self.count_voters();
        let count = |number: usize| i32::try_from(number).unwrap_or(i32::MAX);
        CqlError::Unavailable { message, required: count(voters / 2 + 1), alive: count(alive) }
    }

    fn drop_operation(&mut self, id: RequestId) -> Option<Open> {
        self.forget_command(id);
        self.timers.unset(Timer::OperationExpired(id));
        self.operations.open.remove(&id)
    }

    /// Ends an operation and sends `reply` to its client.
    fn close_operation(&mut self, id: RequestId, reply: ClientReply) {
        let Some(open) = self.drop_operation(id) else { return };
        match open.work {
            Work::Statement(_) => self.effects.reply.push(Reply::Client { id, reply }),
            Work::Merge { rows, is_from_upgrade: true, .. } => {
                self.upgrade_rows_ended(&explained(reply, &rows));
            }
            Work::Merge { rows, .. } => match explained(reply, &rows) {
                // The rows remain on the node that sent them. When that node next completes the
                // upgrade, it submits them again.
                ClientReply::Error(error @ CqlError::Invalid(_)) => {
                    tracing::error!(
                        target: "schema", %error,
                        "schema rows from a node outside group 0 are too large for group 0"
                    );
                }
                // The node has left or is shutting down, so it cannot propose the rows again.
                ClientReply::Error(_) if self.boot == Boot::Left || self.shutdown.has_begun() => {}
                ClientReply::Error(error) => {
                    tracing::warn!(
                        target: "schema", %error,
                        "schema rows from a node outside group 0 could not be added to group 0; \
                         trying again"
                    );
                    self.propose_merge(rows, "schema rows from a node outside group 0", None);
                }
                _ => {}
            },
        }
    }

    fn upgrade_rows_ended(&mut self, reply: &ClientReply) {
        let more = self
            .operations
            .open
            .values()
            .any(|open| matches!(open.work, Work::Merge { is_from_upgrade: true, .. }));
        match reply {
            ClientReply::Error(error) => {
                self.figures.progressed();
                self.upgrade_event(machine::Event::MissingRowsFailed(error.to_string()));
            }
            _ if !more => self.upgrade_event(machine::Event::MissingRowsCommitted),
            _ => {}
        }
    }

    pub(super) fn end_operations(&mut self, why: &str) {
        let open: Vec<_> = self.operations.open.keys().copied().collect();
        for id in open {
            self.operation_event(id, Event::Expired);
        }
        let agreements: Vec<_> = self.operations.agreements.keys().copied().collect();
        tracing::debug!(target: "schema", why, "ending {} operations", agreements.len());
        for id in agreements {
            self.agreement_expired(id);
        }
    }
}

fn too_large(bytes: usize) -> CqlError {
    CqlError::Invalid(format!(
        "the schema change takes {bytes} bytes in the log of group 0; at most {MAX_COMMAND_BYTES} \
         are allowed"
    ))
}

/// The part of a text that the history keeps.
fn beginning(text: &str) -> Cow<'_, str> {
    match text.floor_char_boundary(DESCRIBED_BYTES_MAX) {
        end if end < text.len() => format!("{}…", &text[..end]).into(),
        _ => text.into(),
    }
}

/// Names a cell that may be too large for a merge command, if there is one.
fn oversized(rows: &Rows) -> Option<String> {
    let (key, column) = rows.oversized(MERGE_BYTES_MAX)?;
    Some(format!(
        "column {column} of system_schema.{}, row {}",
        key.table.name(),
        key.parts.to_vec().join(".")
    ))
}

/// If no command can hold the rows, names the cell and the remedy in the error.
fn explained(reply: ClientReply, rows: &Rows) -> ClientReply {
    match &reply {
        ClientReply::Error(CqlError::Invalid(text)) => {
            let cell = oversized(rows).unwrap_or_default();
            let text = format!(
                "{cell} is too large for group 0: {text}. To make the row smaller, {MAKE_SMALLER}"
            );
            ClientReply::Error(CqlError::Invalid(text))
        }
        _ => reply,
    }
}

/// The error for a submitted change whose outcome is unknown.
fn unknown(why: &str) -> CqlError {
    CqlError::Unknown(format!(
        "{why}. It is unknown whether the schema change takes effect. Check the schema before you \
         try again"
    ))
}

fn success(change: &Change) -> ClientReply {
    change.events.first().cloned().map_or(ClientReply::Void, ClientReply::SchemaChange)
}
