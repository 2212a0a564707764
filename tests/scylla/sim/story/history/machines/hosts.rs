//! The machines of a history, as `roll` and `upgrade` see them through ssh.

use crate::sim::{
    kubernetes::pod_name,
    observations::{crash, failed_inspection},
    server::{
        Millis, SECOND,
        machine::{File, inspection},
    },
    story::history::{
        Team,
        git::{Release, Revision, SETTING, TIMEOUT},
        rules::Rule,
        script::Flaw,
        servers::{Data, timestamp},
    },
    world::World,
};
use group0_operator::testing::{
    cli::simulation,
    observation::{HostId, NodeName},
    reconcile::act::Platform as _,
    scylla::{
        instance::{Inspection, Service, StartFailure},
        inventory::Server,
    },
    stored::journal::{Action, DatabaseTask, Failure, Install, MaintenanceTask},
};
use k8s_openapi::jiff::Timestamp;
use serde_json::Value;
use std::{collections::BTreeMap, future::pending, time::Duration};
use uuid::Uuid;

/// Stands for the memory of a server. A value of 0 lets none start.
const MEMORY: &str = "memtable_total_space_in_mb";
const LEAST_MEMORY: u32 = 100;
/// No history lasts so long.
const ENDS_WITHIN: Millis = 5 * 3_600 * SECOND;

#[derive(Clone, Default)]
pub struct Machine {
    pub file: File,
    /// The file that its process has read.
    loaded: File,
    pub installed: Release,
    pub next_start: Option<Millis>,
    /// When and why its server has ended, unless it was stopped in order.
    pub failure: Option<(Millis, &'static str)>,
    pub refuses_ssh: bool,
    /// The lost host whose place its empty node takes.
    replaces: Option<Uuid>,
    /// The restarts by a command.
    turns: u32,
}

/// Returns the `scylla.yaml` that a revision has on machines.
pub fn file_of(revision: &Revision) -> File {
    let memory =
        if revision.has(Flaw::CrashingServer) { 0 } else { LEAST_MEMORY + revision.memory };
    let timeout = if revision.has(Flaw::FailingWrites) { 0 } else { 2_000 };

    [(SETTING, 100 + revision.setting), (TIMEOUT, timeout), (MEMORY, memory)]
        .into_iter()
        .map(|(key, value)| (key.to_owned(), value.to_string()))
        .collect()
}

impl Machine {
    pub fn with(revision: &Revision) -> Self {
        let file = file_of(revision);
        Self { loaded: file.clone(), file, installed: revision.release, ..Self::default() }
    }

    pub fn has_file(&self, file: &File) -> bool {
        self.file == *file && self.loaded == *file
    }

    /// Returns the revision with which its server would start.
    fn revision(&self) -> Revision {
        let memory: u32 = self.file[MEMORY].parse().unwrap();
        let flaws = [
            (memory == 0).then_some(Flaw::CrashingServer),
            (self.file[TIMEOUT] == "0").then_some(Flaw::FailingWrites),
        ];

        Revision {
            release: self.installed,
            memory: memory.saturating_sub(LEAST_MEMORY),
            flaws: flaws.into_iter().flatten().collect(),
            ..Revision::default()
        }
    }
}

impl World<Team> {
    /// As with ScyllaDB's own unit, a server that refuses to start stays down.
    pub(in crate::sim::story::history) fn run_services(&mut self) {
        for of in 0..self.story.machines.len() {
            let machine = &mut self.story.machines[of];
            if machine.next_start.take_if(|at| *at <= self.now).is_none() {
                continue;
            }

            let (revision, replaces) = (machine.revision(), machine.replaces);
            let outcome = self.start_server(of, &revision, replaces);

            let machine = &mut self.story.machines[of];
            machine.failure = outcome.err().map(|error| (self.now, error));
            if outcome.is_ok() {
                machine.loaded = machine.file.clone();
            }
        }
    }

    pub(super) fn restart_service(&mut self, of: usize) {
        self.stop_server(of, true);
        self.story.servers[of].crashed_at = None;

        let machine = &mut self.story.machines[of];
        machine.failure = None;
        machine.next_start = Some(self.now + 2 * SECOND);
    }

    /// The person starts a new machine with the settings that the survivor with the oldest release runs.
    fn replace_machine(&mut self, of: usize, host: Uuid) {
        let survivors = (0..self.cluster.hosts.len()).filter(|other| self.serves(*other));
        let model =
            survivors.map(|other| &self.story.machines[other]).min_by_key(|it| it.installed);

        if let Some(model) = model.filter(|_| self.cluster.hosts[of].id == host) {
            let file = model.loaded.clone();
            self.story.machines[of] = Machine { replaces: Some(host), file, ..model.clone() };
            self.story.servers[of].needed_memory = 0;
            self.restart_service(of);
        }
    }

    fn precondition_of(&self, of: usize) -> String {
        format!("{} {:?}", self.cluster.hosts[of].process.since, self.story.machines[of].file)
    }

    fn claim_of(&self, of: usize) -> String {
        format!("any {}", self.story.machines[of].turns)
    }

    fn restart_for_command(&mut self, of: usize, precondition: &str, install: Option<&Install>) {
        let is_same_process = self.serves(of) && precondition == self.precondition_of(of);
        if self.story.machines[of].refuses_ssh
            || !(is_same_process || precondition == self.claim_of(of))
        {
            return;
        }

        self.demand_quorum(of, Self::serves);
        self.demand_containment(of, &self.story.machines[of].revision());
        self.restart_service(of);

        let machine = &mut self.story.machines[of];
        machine.turns += 1;
        if let Some(Install { release, .. }) = install {
            if let Some(known) = Release::ALL.into_iter().find(|known| known.version() == release) {
                machine.installed = known;
            } else {
                machine.next_start = None;
                machine.failure = Some((self.now, "the install has ended with code 100"));
            }
        }
    }

    /// Never returns once the person has ended the command.
    async fn obey_interrupt(&mut self) {
        if self.story.is_doomed || self.story.violation.is_some() {
            pending::<()>().await;
        }
    }
}

impl simulation::World for World<Team> {
    fn time(&self) -> Timestamp {
        self.now()
    }

    fn wait(&mut self, pause: Duration) {
        let last_lines = &self.story.log[self.story.log.len().saturating_sub(10)..];
        assert!(
            self.now < ENDS_WITHIN,
            "a command never ends: {}{last_lines:#?}",
            self.story.history
        );

        let pause = Millis::try_from(pause.as_millis()).unwrap();
        self.pass(if pause < 100 { SECOND } else { pause.clamp(10 * SECOND, 30 * SECOND) });
    }

    fn look(&mut self) -> BTreeMap<NodeName, Server> {
        let mut nodes = BTreeMap::new();
        for (of, host) in self.cluster.hosts.iter().enumerate() {
            let traffic = self.traffic(of, Duration::from_secs(10));
            let server = Server {
                wants_replacement: true,
                traffic: Some(traffic),
                ..Server::new(Some(HostId(host.id)), self.answer(of))
            };
            nodes.insert(pod_name(of), server);
        }
        nodes
    }

    fn inspect(&self, node: &NodeName) -> Inspection {
        let of = node.ordinal as usize;
        let machine = &self.story.machines[of];
        let Some(host) = self.cluster.hosts.get(of).filter(|_| !machine.refuses_ssh) else {
            return failed_inspection("ssh: connection refused");
        };

        let service = if self.serves(of) {
            Service::Runs(self.precondition_of(of))
        } else if host.ended.is_none() || machine.next_start.is_some() {
            Service::Busy
        } else {
            Service::Ended(machine.failure.map_or("it was stopped", |(_, error)| error).into())
        };

        let mut inspection = Inspection {
            service: Some(service),
            process_token: self.claim_of(of).into(),
            release: Some(machine.installed.version().to_owned()),
            shows_crashes_since: Some(Timestamp::MIN),
            start_failure: self.story.servers[of].crashed_at.map(timestamp).map(crash),
            ..inspection(&machine.file)
        };
        if let Some((at, error)) = machine.failure {
            inspection.start_failure =
                Some(StartFailure { at: timestamp(at), is_crash: false, text: error.into() });
        }
        if self.serves(of) {
            self.add_settings(&mut inspection, of, &machine.loaded);
        }

        inspection
    }

    async fn apply(&mut self, action: &Action) -> Result<(), Failure> {
        self.obey_interrupt().await;
        self.note(format!("command: {action}"));

        let of = action.pod().unwrap().ordinal as usize;
        match action {
            Action::Maintain { task: MaintenanceTask::Prepare(work), .. } => {
                let machine = &mut self.story.machines[of];
                if machine.refuses_ssh {
                    return Err(Failure::Refused("ssh: connection refused".into()));
                }
                for (key, value) in &work.settings {
                    machine.file.insert(key.clone(), value.clone().unwrap());
                }
            }
            Action::Maintain { task: MaintenanceTask::Restart { nodes, install, .. }, .. } => {
                for (node, precondition) in nodes {
                    self.restart_for_command(
                        node.ordinal as usize,
                        precondition,
                        install.as_deref(),
                    );
                }
            }
            Action::RecoverDatabase { task: DatabaseTask::Exclude { hosts }, .. } => {
                self.cluster.excluded.extend(hosts.iter().map(|host| host.0));
            }
            Action::RecoverDatabase { task: DatabaseTask::Replace { host, .. }, .. } => {
                let is_empty = self.story.servers[of].data == Data::Lost;
                self.demand(Rule::KeepsData, is_empty, || format!("db-{of} loses its data"));
                self.replace_machine(of, host.0);
            }
            _ => {}
        }

        Ok(())
    }

    async fn store(&mut self, journal: Value) {
        self.story.terminal.journal = journal;
        self.obey_interrupt().await;
    }

    fn record(&self) -> Value {
        self.story.terminal.record.clone()
    }

    async fn keep(&mut self, record: Value) {
        self.story.terminal.record = record;
    }

    fn is_unlocked(&mut self) -> &mut bool {
        &mut self.story.terminal.is_unlocked
    }
}
