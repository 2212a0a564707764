//! `upgrade`: shows the steps that are left, and carries out the first one until none is left.

use super::{
    args::UpgradeArguments,
    journal::Job,
    restarts::Restarts,
    session::{End, FORBIDDEN, STOPPED, Session, stopped, view},
    stall, text,
};
use crate::{
    cli::{
        check::source::{Cluster, Purpose},
        machines::{
            events::{instruct, say},
            request_move,
        },
    },
    dialect::scylla::{
        SETTLING,
        cluster::view::View,
        findings::{ANY_CHANGE, STUCK_AFTER},
        gate::answer::Objection,
        health::assess,
        placement::AUTH,
        roll::{
            self,
            terms::{GOSSIP_KEY, Goal, Terms},
        },
        upgrade::{self, Step, logins},
    },
    model::{
        error::Error,
        journal::TurnStage,
        outline::{command, item},
        text::listed,
    },
    platform::machines::{file, service::Changes},
};
use k8s_openapi::jiff::Timestamp;
use std::path::PathBuf;
use tokio::time::sleep;

const MEANWHILE: &str = "Until the end, nobody may change the schema, repair, or add, remove or restart nodes. \
     Suspend ScyllaDB Manager, and tools that write scylla.yaml.";

struct Upgrade<'a> {
    arguments: &'a UpgradeArguments,
    session: Session<'a>,
    began_at: Timestamp,
    /// The steps that may run without a further question.
    approved: Vec<Step>,
}

pub(super) async fn run(arguments: &UpgradeArguments) -> Result<(), End> {
    let is_dry = arguments.options.dry_run;
    if arguments.to.is_some() && arguments.install.is_none() && !is_dry {
        return Err(Error::mistake(
            "--to needs --install, the command that installs the release on a machine",
        )
        .into());
    }
    let session = Session::open(&arguments.options).await?;
    let mut run = Upgrade { arguments, session, began_at: Timestamp::now(), approved: Vec::new() };
    if run.session.journal.owes_repair && !is_dry {
        // Users may be locked out meanwhile. A node with a former replica still accepts the login.
        run.session.read(Purpose::Return).await?;
        run.repair().await?;
    }
    Restarts::resume(&mut run.session).await?;
    loop {
        let cluster = run.session.read(Purpose::Gate).await?;
        let view = view(&cluster)?;
        let mut steps =
            upgrade::steps(&view, &arguments.options.gate.ignore_keyspace, arguments.to);
        steps.retain(|it| *it != Step::RepairLogins || !run.session.journal.has_repaired);
        let obstacles = run.obstacles(&cluster, &view, &steps)?;
        match steps.first() {
            _ if !obstacles.is_empty() => run.session.hold(obstacles).await?,
            Some(Step::Follow) if !run.approved.is_empty() => run.follow().await?,
            Some(step) if !run.approved.contains(step) => run.propose(&cluster, steps).await?,
            None | Some(Step::Roll(Goal::Release(_))) if run.settle().await => {}
            Some(step) => run.carry_out(step, cluster).await?,
            None => return run.finish(&cluster),
        }
    }
}

impl Upgrade<'_> {
    /// Returns the outline of what forbids the next step. Ends the run if no wait can help.
    fn obstacles(
        &self,
        cluster: &Cluster,
        view: &View<'_>,
        steps: &[Step],
    ) -> Result<Vec<String>, End> {
        let dead = upgrade::stalled_by(view);
        if !dead.is_empty() {
            stall::explain(view, &dead);
            return Err(End::Exit(if self.approved.is_empty() { FORBIDDEN } else { STOPPED }));
        }
        let is_pending = self.session.journal.job.as_ref().is_some_and(|it| {
            it.roll.in_stage(TurnStage::Restarting).next().is_some()
                && !steps.contains(&Step::Roll(it.goal))
        });
        let refusal = self.arguments.to.and_then(|it| upgrade::refusal(view, it));
        if let Some(why) = refusal.or(is_pending.then(|| text::PENDING.into())) {
            return Err(self.session.refuse(vec![item(why)]));
        }
        let (commands, mut lines) = (self.session.source.commands(cluster), Vec::new());
        for finding in upgrade::obstacles(view, steps) {
            lines.push(item(finding.described()));
            lines.extend(finding.operations.iter().map(|(node, it)| {
                command(format!("{}  # on {node}", commands.remedy(node, it).join(" && ")))
            }));
        }
        let closed: Vec<_> = view
            .those(|it| it.failure.is_none() && it.mode.is_none())
            .iter()
            .map(|it| &it.node)
            .collect();
        if self.arguments.options.cluster.ssh && !closed.is_empty() && !steps.is_empty() {
            lines.push(item(format!(
                "The REST API of {} cannot be reached. Make --ssh work there, and check \
                 --api-port.",
                listed(&closed)
            )));
        }
        Ok(lines)
    }

    /// Returns the roll of the nodes that miss this goal. It keeps the tag and the records of an unfinished one.
    fn job(&self, view: &View<'_>, goal: Goal) -> Job {
        let changes = match goal {
            Goal::Release(_) => {
                Changes { install: self.arguments.install.clone(), ..Changes::default() }
            }
            _ => Changes { settings: [(GOSSIP_KEY.into(), None)].into(), ..Changes::default() },
        };
        // Each roll of one run needs a tag of its own.
        let began_at =
            self.began_at + std::time::Duration::from_secs(matches!(goal, Goal::Release(_)).into());
        let mut job =
            Job { began_at, ..Job::new(goal, changes, roll::of(view, &goal.missed_by(view))) };
        if let Some(earlier) = self.session.journal.job.clone().filter(|it| it.goal == goal) {
            (job.began_at, job.copies, job.snapshots) =
                (earlier.began_at, earlier.copies, earlier.snapshots);
            for turn in earlier.roll.turns {
                match (turn.stage, job.roll.turn(turn.host)) {
                    (TurnStage::Restarting, Some(open)) => *open = turn,
                    (TurnStage::Restarting | TurnStage::Done, None) => job.roll.turns.push(turn),
                    _ => {}
                }
            }
        }
        job
    }

    fn schema_file(&self, job: &Job) -> PathBuf {
        file::beside(&self.arguments.options.journal, &format!("schema-{}.cql", job.tag()))
    }

    async fn propose(&mut self, cluster: &Cluster, steps: Vec<Step>) -> Result<(), End> {
        // The gate judges each roll as if the steps before it were done.
        let mut placement = cluster.placement.clone();
        if let (Ok(placement), Some(Step::RaiseLogins(raised))) = (&mut placement, steps.first()) {
            placement.keyspaces.insert(AUTH.into(), raised.clone());
        }
        let view = View { placement: placement.as_ref().map_err(String::as_str), ..view(cluster)? };
        let plan = match self.plan(&view, &steps) {
            Ok(plan) => plan,
            // The gate refuses every stop during the move, which needs no approval to end.
            Err(_) if steps[0] == Step::Follow => return self.follow().await,
            Err(all) => return self.session.hold(self.session.objections(&all)).await,
        };
        for step in &steps {
            if let Step::Roll(goal) = step {
                self.session
                    .try_machines(&view, &goal.missed_by(&view), &self.job(&view, *goal).changes)
                    .await?;
            }
        }
        self.session.approve(&plan, "Carry this plan out?").await?;
        self.approved = steps;
        Ok(())
    }

    fn plan(&self, view: &View<'_>, steps: &[Step]) -> Result<Vec<String>, Vec<Objection>> {
        let (mut lines, mut promise) = (Vec::new(), None);
        for (number, step) in (1..).zip(steps) {
            let mut own = match step {
                Step::RaiseLogins(raised) => vec![
                    "Give system_auth more replicas, and repair it. Otherwise a restart \
                     locks users out."
                        .into(),
                    item(
                        "Logins and checks of permissions can fail for a moment, until the \
                         new replicas are filled.",
                    ),
                    command(logins::statement(raised)),
                ],
                Step::RepairLogins => vec![
                    "Repair system_auth, so that each of its replicas can serve logins.".into(),
                ],
                Step::Move => vec![
                    "Move the topology to Raft.".into(),
                    item("This cannot be undone. It needs every node."),
                ],
                Step::Follow => vec![
                    "Wait until topology, logins and views are on Raft, and then one more \
                     minute."
                        .into(),
                ],
                Step::SchemaVersion => vec![
                    "Give the schema a version from group 0, if it still has none.".into(),
                    command(ANY_CHANGE),
                ],
                Step::Roll(goal) => {
                    let (job, mut terms) =
                        (self.job(view, *goal), self.arguments.options.terms(*goal));
                    let installs = matches!(goal, Goal::Release(_));
                    if installs && number > 1 {
                        terms = Terms {
                            goal: Goal::Restart,
                            allowed: Terms::new(Goal::WithoutForcedGossip).allowed,
                            ..terms
                        };
                        terms.ignored.extend(steps.contains(&Step::Follow).then(|| AUTH.into()));
                    }
                    let order = roll::preview(&job.roll, view, &terms)?;
                    promise.get_or_insert_with(|| text::promise(view, &terms, &order));
                    let first = installs.then(|| {
                        item(format!(
                            "The schema is saved first, in {}. Have a backup, and drivers that \
                         support the release.",
                            self.schema_file(&job).display()
                        ))
                    });
                    text::plan(&job, view, &terms, &order).into_iter().chain(first).collect()
                }
            };
            own[0] = format!("{number}. {}", own[0]);
            lines.append(&mut own);
        }
        Ok([lines, promise.unwrap_or_default(), vec![MEANWHILE.into()]].concat())
    }

    async fn carry_out(&mut self, step: &Step, cluster: Cluster) -> Result<(), End> {
        let view = view(&cluster)?;
        let (route, access) =
            (self.session.route(view.reference.host_id)?, self.session.access().clone());
        match step {
            Step::RaiseLogins(raised) => {
                self.session.journal.owes_repair = true;
                self.session.save()?;
                say("give system_auth more replicas");
                let raised = access.raise_logins(&route, &logins::statement(raised)).await;
                // A statement without an answer may have taken effect.
                self.repair().await?;
                raised.map_err(|it| stopped(it.reason()))?;
            }
            Step::RepairLogins => self.repair().await?,
            Step::Roll(goal) => {
                let job = self.job(&view, *goal);
                let path = self.schema_file(&job);
                if matches!(goal, Goal::Release(_)) && !path.exists() {
                    say(&format!("save the schema in {}", path.display()));
                    let statements =
                        access.schema(&route).await.map_err(|it| stopped(it.reason()))?;
                    file::replace(&path, (statements.join("\n\n") + "\n").as_bytes())
                        .map_err(stopped)?;
                }
                Restarts::new(&mut self.session, job, self.arguments.options.terms(*goal))
                    .run()
                    .await?;
            }
            Step::Move => {
                self.note_move()?;
                let Some(why) = request_move(&mut self.session.source, cluster).await? else {
                    return self.note_move();
                };
                return self.session.hold(vec![item(why)]).await;
            }
            Step::Follow => return self.follow().await,
            Step::SchemaVersion => {
                say("give the schema a version from group 0");
                access
                    .change_schema(&route, ANY_CHANGE)
                    .await
                    .map_err(|it| stopped(it.reason()))?;
                return self
                    .session
                    .hold(vec![item("A node still lacks group0_schema_version.")])
                    .await;
            }
        }
        // If somebody undoes a step, it needs a new approval.
        self.approved.retain(|it| it != step);
        self.approved.push(Step::Follow);
        self.session.has_advanced();
        Ok(())
    }

    async fn repair(&mut self) -> Result<(), End> {
        say("repair system_auth");
        for host in self.session.journal.members.keys() {
            let route = self.session.route(*host)?;
            let repaired = self.session.access().repair_logins(&route).await;
            repaired.map_err(|it| {
                stopped(format!(
                    "system_auth is not repaired on {route}, so logins may fail: {}",
                    it.reason()
                ))
            })?;
        }
        (self.session.journal.owes_repair, self.session.journal.has_repaired) = (false, true);
        self.session.save()
    }

    fn note_move(&mut self) -> Result<(), End> {
        self.session.journal.moving_at = Some(Timestamp::now());
        self.session.save()
    }

    async fn follow(&mut self) -> Result<(), End> {
        self.note_move()?;
        self.session
            .hold(vec![item(
                "Topology, logins and views are still on their way to Raft. `check` says \
             more.",
            )])
            .await
    }

    /// Lets the cluster rest after its move. Returns whether time has passed.
    async fn settle(&mut self) -> bool {
        let age = self
            .session
            .journal
            .moving_at
            .take()
            .map(|at| Timestamp::now().duration_since(at).abs());
        let Some(age) = age.filter(|it| *it < SETTLING && !self.arguments.options.dry_run) else {
            return false;
        };
        say("Topology, logins and views are on Raft. The cluster now rests for a minute.");
        sleep((SETTLING - age).unsigned_abs()).await;
        self.session.has_advanced();
        true
    }

    fn finish(self, cluster: &Cluster) -> Result<(), End> {
        let summary = assess(&cluster.survey, None, STUCK_AFTER).readiness.summary;
        let release = view(cluster)?.reference.version.clone();
        say(&format!("The upgrade is complete, on release {release}. {summary}"));
        if let Some(job) =
            self.session.journal.job.as_ref().filter(|it| matches!(it.goal, Goal::Release(_)))
        {
            let text = "The snapshots take more and more space. Once you trust the release, run \
                 on every node:";
            instruct(text, &[format!("nodetool clearsnapshot -t group0-{}", job.tag())]);
        }
        self.session.close()
    }
}
