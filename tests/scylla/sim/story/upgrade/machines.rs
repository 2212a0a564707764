//! An administrator runs `upgrade`, `roll` and `recover`, each again after a kill.

use super::{MOMENTS, Moment, Trap, Upgrade};
use crate::sim::{
    kubernetes::pod_name,
    observations::{add_setting, crash, failed_inspection, traffic},
    recorder,
    server::{
        Cluster, Family, Host, Millis, Role, SECOND, Topology,
        leader::KEY,
        machine::{self, GOSSIP_KEY, RAFT_KEY},
    },
    trace,
    world::World,
};
use futures::FutureExt as _;
use group0_operator::testing::{
    cli::simulation,
    observation::{HostId, NodeName},
    reconcile::act::Platform as _,
    scylla::{
        instance::{Inspection, Service},
        inventory::Server,
    },
    stored::journal::{Action, DatabaseTask, Failure, MaintenanceTask, Write},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    future::pending,
    sync::mpsc::channel,
    time::Duration,
};

pub const SETTING: &str = "compaction_static_shares";
pub const ROLL: &str = "roll --yes --set compaction_static_shares=100";
pub const INSTALL: &str = "upgrade --yes --to 2026.2 --install $RELEASE --pause 5s";

impl simulation::World for World<Upgrade> {
    fn time(&self) -> Timestamp {
        self.now()
    }

    fn wait(&mut self, pause: Duration) {
        let pause = Millis::try_from(pause.as_millis()).unwrap();
        self.pass(if pause < 100 { SECOND } else { pause.clamp(6 * SECOND, 30 * SECOND) });
    }

    fn look(&mut self) -> BTreeMap<NodeName, Server> {
        self.note_returns();
        let must_restart_first =
            self.survivors().any(|it| it.group().is_none() && it.machine.error.is_some());
        self.arm([(Trap::Stranded, must_restart_first)]);
        let server = |of, host: &Host| {
            let traffic = match self.story.errors {
                _ if self.story.lacks_metrics => Err("no metrics".to_owned()),
                Some(errors) => {
                    let errors = if host.machine.loaded.contains_key(SETTING) { errors } else { 2 };
                    Ok(traffic(5_000, 100, [("invalid", errors)]))
                }
                None => Ok(traffic(5_000, 0, [])),
            };
            Server {
                wants_replacement: self.lost.contains(&host.id),
                traffic: Some(traffic),
                ..Server::new(Some(HostId(host.id)), self.shown(of))
            }
        };
        self.cluster
            .hosts
            .iter()
            .enumerate()
            .filter(|it| it.1.has_pod)
            .map(|(of, it)| (pod_name(of), server(of, it)))
            .collect()
    }

    fn inspect(&self, node: &NodeName) -> Inspection {
        let of = node.ordinal as usize;
        let host @ Host { machine, .. } = &self.cluster.hosts[of];
        if self.is_lost(of) {
            return failed_inspection("no route");
        }
        let service = match &machine.error {
            Some(error) => Service::Ended(error.into()),
            None if host.ended.is_some() => Service::Busy,
            None => Service::Runs(self.precondition(of)),
        };
        let row = machine
            .loaded
            .get(SETTING)
            .map_or(["default", "float", "0"], |it| ["config", "float", it]);
        let mut inspection = Inspection {
            service: Some(service),
            start_failure: self.crashed_at(host).map(crash),
            shows_crashes_since: Some(machine.booted_at.unwrap_or(Timestamp::MIN)),
            process_token: self.process_token(of).into(),
            ..machine::inspection(&machine.file)
        };
        if host.is_normal(self.now) {
            add_setting(&mut inspection, self.started(of), SETTING, row);
        }
        inspection
    }

    async fn apply(&mut self, action: &Action) -> Result<(), Failure> {
        let of = action.pod().unwrap().ordinal as usize;
        self.story.actions += 1;
        trace::line(|| format!("action {} {action:?}", self.now));
        if self.is_ahead_of_record() {
            self.cluster.harm.push(format!("the record lacks the journal before: {action}"));
        }

        match action {
            Action::RemoveForcedGossip { .. } => self.configure(of, GOSSIP_KEY, None),
            Action::EnableRaftSchema { .. } => self.configure(of, RAFT_KEY, Some(&"true".into())),
            Action::UpgradeTopology { .. } => self.move_topology(of),
            Action::Maintain { task: MaintenanceTask::CompareMetadata, .. }
                if self.story.loses_role =>
            {
                return Err(Failure::Refused("role app is missing".into()));
            }
            Action::Maintain { task: MaintenanceTask::CompareViews, .. }
                if self.story.loses_view =>
            {
                return Err(Failure::Refused("view shop.by_item is not listed as built".into()));
            }
            Action::Maintain { task: MaintenanceTask::ReadKeyspaces, .. }
                if self.story.fails_reads =>
            {
                return Err(Failure::Refused("Reads at QUORUM fail in shop.".into()));
            }
            Action::Maintain { task, .. } => self.maintain(of, task),
            Action::RecoverDatabase { task, .. } => self.recover(of, task),
            other => self.cluster.harm.push(format!("no machine can {other}")),
        }
        self.survive(|| format!("{action:?}")).await;
        Ok(())
    }

    fn record(&self) -> Value {
        self.story.record.clone()
    }

    async fn keep(&mut self, record: Value) {
        let is_open =
            record["runs"].as_object().unwrap().values().any(|it| it["open"][0].is_object());
        self.story.record = record;
        if is_open {
            self.survive(|| "the record".into()).await;
        }
    }

    fn is_unlocked(&mut self) -> &mut bool {
        &mut self.story.is_unlocked
    }

    async fn store(&mut self, journal: Value) {
        let mut unmarked = journal.clone();
        unmarked["record"].take();
        let recovery =
            unmarked.get("status").map_or(&unmarked, |it| &it["journal"]["databaseRecovery"]);
        let step =
            self.story.killed_after.as_ref().map(|_| {
                recovery.to_string().replace(|it: char| it.is_ascii_digit() || it == '.', "")
            });
        // The command has said that it is complete, so nobody would run it again.
        let has_ended = journal["isOpen"] == false;
        recorder::keep(&journal);
        self.story.journal = journal;
        if !has_ended {
            self.survive(|| step.unwrap_or_default()).await;
        }
    }
}

impl World<Upgrade> {
    pub(super) fn crashed_at(&self, host: &Host) -> Option<Timestamp> {
        host.machine.crashed_at.map(|at| self.now() - SignedDuration::from_millis(self.now - at))
    }

    /// Whether the servers have an earlier state of the open roll than the local file.
    fn is_ahead_of_record(&self) -> bool {
        let (local, entry) = (&self.story.journal, &self.story.record["runs"]["roll"]);
        let is_recorded = local["isOpen"] == true && local["record"]["run"] == entry["mark"]["run"];
        let mut recorded = entry["journal"].as_object().into_iter().flatten();

        is_recorded && recorded.any(|(key, value)| local[key] != *value)
    }

    /// Never returns if the program is killed after this write.
    async fn survive(&mut self, write: impl FnOnce() -> String) {
        self.note_checkpoint();
        self.sleep_if_due();
        let is_new = self.story.killed_after.as_mut().is_some_and(|seen| seen.insert(write()));
        if is_new
            || (self.story.is_rough && self.dice.chance(20_000))
            || !self.cluster.harm.is_empty()
        {
            self.arm([(Trap::Killed, true)]);
            pending::<()>().await;
        }
    }

    pub(super) fn maintain(&mut self, of: usize, task: &MaintenanceTask) {
        match task {
            MaintenanceTask::RaiseLogins { statement } => {
                self.arm([(Trap::Logins, true)]);
                self.judge(
                    task,
                    &[(!statement.contains("'dc1': 3"), "that is no replication of 3")],
                );
                (self.cluster.auth_copies, self.cluster.has_empty_auth) = (3, true);
            }
            MaintenanceTask::CompareMetadata | MaintenanceTask::CompareViews => {
                let release = self.cluster.hosts[of].machine.release.unwrap_or(self.cluster.family);
                let has_moved = self.cluster.has_moved_views(self.now);
                self.judge(
                    task,
                    &[(release >= Family::V6_2 && !has_moved, "the views still move")],
                );
                self.story.has_compared_views |= has_moved;
            }
            MaintenanceTask::ReadKeyspaces
            | MaintenanceTask::TidySettings { .. }
            | MaintenanceTask::CheckSuperuser { .. } => {}
            MaintenanceTask::RepairLogins => self.cluster.has_empty_auth = false,
            MaintenanceTask::VersionSchema => self.cluster.lacks_schema_version = false,
            MaintenanceTask::SaveSchema { .. } => {
                // The install gives each node a new turn.
                if !std::mem::replace(&mut self.story.has_saved_schema, true)
                    && self.cluster.has_raft_feature.is_some()
                {
                    self.story.stopped.clear();
                }
            }
            MaintenanceTask::Prepare(work) => {
                for (key, value) in &work.settings {
                    self.configure(of, key, value.as_ref());
                }
                self.story.without_hints.extend(work.hinted.first().map(|_| of));
                self.story.snapshots.extend(work.snapshot.then_some(of));
            }
            MaintenanceTask::DeleteSnapshot { .. } => {
                let releases: BTreeSet<_> =
                    self.survivors().map(|host| host.machine.release).collect();
                self.judge(task, &[(releases.len() > 1, "a node still has the former release")]);
                self.story.deleted_snapshots.insert(of);
            }
            MaintenanceTask::Restart { nodes, install, .. } => {
                self.request(
                    &nodes.iter().map(|(node, it)| (node.ordinal as usize, it.clone())).collect(),
                    install.as_ref().map(|it| Family::of(&it.release)),
                );
            }
            other => self.cluster.harm.push(format!("no machine knows {other:?}")),
        }
    }

    /// Installs the release that the stored recovery names, as the machines' platform does.
    fn install_for_jump(&mut self, of: usize, task: &DatabaseTask) {
        let marks = &self.story.journal["status"]["journal"]["databaseRecovery"]["done"];
        let mut marks = marks.as_array().into_iter().flatten().filter_map(Value::as_str);
        let target = marks.find_map(|mark| mark.strip_prefix("release ")).map(Family::of);

        let host = &self.cluster.hosts[of];
        let present = host.machine.installed.unwrap_or(self.cluster.family);
        let next = target.unwrap_or(present);
        let has_snapshots = self.story.snapshots.len() == self.survivors().count();
        let is_led = !self.cluster.tablets.is_empty() && self.cluster.has_raft_feature.is_none();
        self.judge(
            task,
            &[
                (next != present && host.group().is_some(), "it has its former group"),
                (next != present && !has_snapshots, "a survivor has no snapshot"),
                (is_led && next < Family::V2026_1, "its release knows no leader"),
            ],
        );

        if next != present && !self.story.ignores_installs {
            self.cluster.hosts[of].machine.installed = Some(next);
        }
    }

    fn recover(&mut self, of: usize, task: &DatabaseTask) {
        let lacks_key = self.cluster.has_raft_feature.is_none()
            && !self.cluster.hosts[of].machine.file.contains_key(KEY);
        match task {
            DatabaseTask::Configure { key, value } => self.configure(of, key, value.as_ref()),
            DatabaseTask::RestartPod { .. } => {
                self.judge(task, &[(lacks_key, "that strands the survivor")]);
                self.install_for_jump(of, task);
                self.cycle(of, true);
            }
            DatabaseTask::Write { write, group } => {
                self.judge(
                    task,
                    &[(
                        *write == Write::ForgetMembership && lacks_key,
                        "a crash would strand the survivor",
                    )],
                );
                let facts = self.cluster.answer(of, self.now, false).unwrap().unwrap().facts;
                for statement in write.statements_for(&facts, group.0) {
                    self.cluster.execute(of, &statement);
                }
                self.has_written();
            }
            DatabaseTask::RemoveHost { host, .. } => {
                let _ = self.cluster.remove(of, host.0, &[], SECOND, self.now);
            }
            DatabaseTask::Exclude { hosts } => {
                self.cluster.excluded.extend(hosts.iter().map(|it| it.0));
            }
            DatabaseTask::Replace { host, .. } if self.is_lost(of) => {
                let rack = self.cluster.hosts[of].machine.rack;
                self.cluster.settings.insert("replace_node_first_boot".into(), host.0);
                self.cluster.empty_disk(of, SECOND, self.now);
                let release = self
                    .survivors()
                    .filter(|it| it.group().is_some() && it.role != Role::Empty)
                    .map(|it| it.machine.release)
                    .min()
                    .unwrap();
                let machine = &mut self.cluster.hosts[of].machine;
                (machine.rack, machine.installed, machine.release) = (rack, release, release);
            }
            DatabaseTask::Repair { .. }
            | DatabaseTask::RepairTable { .. }
            | DatabaseTask::Refill { .. } => {}
            other => self.cluster.harm.push(format!("{other:?} is not expected")),
        }
    }

    /// Runs a command once. Returns its exit code unless it is killed, and its events.
    pub(super) fn run(&mut self, line: &str) -> (Option<u8>, String) {
        let mut words: Vec<_> = line.split(' ').chain(["--hosts", "db-0", "--ssh"]).collect();
        words.extend((self.story.is_parallel && words[0] != "recover").then_some("--parallel"));
        let ((sender, events), journal) = (channel(), self.story.journal.clone());
        let code = Box::pin(simulation::run(&words, journal, self, sender))
            .now_or_never()
            .map(Result::unwrap);
        let events = events.try_iter().map(|it| it.to_string()).collect::<Vec<_>>().join("\n");
        trace::line(|| format!("command {line}: {code:?}\n{events}"));
        (code, events)
    }

    /// Kills a command after each new write, until the cluster is in this state.
    pub(super) fn run_until(&mut self, line: &str, holds: impl Fn(&Cluster) -> bool) {
        self.story.killed_after = Some([].into());
        while !holds(&self.cluster) {
            let (code, events) = self.run(line);
            assert_eq!((code, &self.cluster.harm[..]), (None, &[][..]), "{events}");
        }
        self.story.killed_after = None;
    }

    /// Runs a command until it says that it is complete, and demands that every member shows its effect then.
    pub(super) fn complete(&mut self, line: &str, shows: impl Fn(&Host) -> bool) {
        (self.story.stopped, self.story.readings) = Default::default();
        let mut consent = "";
        while self.cluster.harm.is_empty() {
            match self.run(&[line, consent].concat()) {
                (Some(0), _) => break,
                (None, _) => self.pass(SECOND),
                (Some(1 | 2), events) if self.story.excuses > 0 && !events.contains("audit") => {
                    self.story.excuses -= 1;
                    if events.contains("--accept crash") {
                        consent = " --accept crash";
                    }
                    self.repair_machines();
                }
                (Some(code), events) => {
                    self.cluster.harm.push(format!("{line} has ended with {code}: {events}"));
                }
            }
        }
        let is_shown = self.cluster.members().all(|it| shows(it.1));
        self.judge(&line, &[(!is_shown, "a node lacks its effect at the end")]);
        // The person corrects the source of the other writer.
        self.plan.clear();
        self.story.restored_after_write.clear();
        self.cluster.hosts.iter_mut().for_each(|it| it.machine.restored_in_stop = None);
        if line.starts_with("recover") {
            self.story.journal = Value::Null;
        }
    }

    pub(super) fn move_to_raft(&mut self) {
        self.complete("upgrade --yes", |it| {
            it.machine.file.is_empty() && it.machine.loaded.is_empty()
        });
        let has_rested =
            matches!(self.cluster.topology, Topology::Done(at) if self.now - at >= 60 * SECOND);
        self.judge(
            &"the end",
            &[(!has_rested || self.cluster.lacks_schema_version, "the move is unfinished")],
        );
    }

    pub(super) fn roll_setting(&mut self) {
        self.complete(ROLL, |it| {
            it.machine.file.contains_key(SETTING) && it.machine.loaded.contains_key(SETTING)
        });
    }

    /// Loses most voters. Returns the command that recovers the cluster.
    pub(super) fn lose_majority(&mut self) -> String {
        // The story `leader` has the crashes of a recovery.
        self.story.crashes = 0;
        self.repair_machines();
        for of in 0..=self.cluster.hosts.iter().filter(|it| it.votes()).count() / 2 {
            self.lose(of, self.now);
        }
        self.pass(60 * SECOND);
        self.arm([(Trap::Loss, true)]);
        let lost: Vec<_> = self.lost.iter().map(ToString::to_string).collect();
        let (code, events) = self.run(INSTALL);
        self.judge(
            &events,
            &[(
                code != Some(1) || lost.iter().any(|it| !events.contains(it)),
                "the upgrade must name the recovery",
            )],
        );
        self.story.journal = Value::Null;
        format!("recover --yes --lost {}", lost.join(","))
    }

    pub(super) fn lose_and_recover(&mut self) {
        let line = self.lose_majority();
        if self.story.is_rough {
            let moment = if self.dice.coin() { Moment::InStop } else { self.dice.pick(&MOMENTS) };
            self.story.reverts = [(self.story.changes, moment)].into();
        }
        self.complete(&line, |it| {
            it.key.is_none() && !it.machine.file.contains_key(KEY) && it.log.is_deleted
        });
        self.pass(30 * SECOND);
    }

    pub(super) fn journey(&mut self, has_setting: bool, has_loss: bool) {
        self.move_to_raft();
        if has_setting {
            self.story.errors = Some(2);
            self.roll_setting();
            self.story.errors = None;
            if self.dice.coin() {
                self.undo_setting();
            }
        }
        if has_loss && self.cluster.harm.is_empty() {
            self.lose_and_recover();
        }
        self.complete(INSTALL, |it| it.machine.release == Some(Family::V2026_2));
    }
}
