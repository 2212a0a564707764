//! Judges a recovery once before the reconcile runs it. A refusal then comes at once, and each route
//! that the plan needs is tried before the question.
//!
//! So it asks the planner itself, with the first reading. The reconcile plans only under the lock, and stores
//! its result, which would replace the journal of the last recovery even after a refusal.

use super::{situation, space, version_upgrade};
use crate::{
    cli::{
        connection::source::{ClusterReading, Source},
        driver::end::{NOT_NEEDED, RECOVERY_REFUSED},
        options::recover::{LITTLE_SPACE, Lost, NO_SNAPSHOT, RecoverArguments, UNTESTED_FEATURES},
    },
    error::Error,
    observation::HostId,
    scylla::recovery::{
        RecoveryPlan, Situation,
        leader::{
            choices::{Files, afterwards},
            give_up,
        },
        refusal::RecoveryReason,
        remaining,
    },
    servers::{
        actions::{install::Installer, preflight},
        host::hooks::Hooks,
        journal::recovery::RecoveryJournal,
        progress::{End, Event, Events},
    },
    stored::{journal::RecoveryOutcome, request::Target},
    text::{
        listed,
        outline::{Entry, Section},
    },
};
use std::collections::BTreeSet;
use uuid::Uuid;

const WITHOUT_JOURNAL: &str = "The survivors have left the group 0 of the lost hosts, and this run has no journal of that. So the loss is not known here, nor whether the data was repaired. Give the journal of that recovery with --journal. Otherwise repair all data at the end, and restore from a backup the tables whose replicas were all lost.";

const OR_SHRINK: &str = "Each host that is replaced needs an empty server. For a plan with as few \
                         new nodes as possible, or to remove a lost data centre, add --shrink.";

/// One run of the command, after its first reading of the cluster.
pub(super) struct Review<'a> {
    pub arguments: &'a RecoverArguments,
    pub source: &'a Source,
    pub hooks: &'a Hooks,
    pub installer: &'a Installer,
    pub events: &'a Events,
    /// The journal of the last recovery, which may have ended.
    pub stored: Option<&'a RecoveryJournal>,
}

/// A recovery that the reconcile may run.
pub(super) struct Reviewed {
    pub lost: BTreeSet<Uuid>,
    pub to_replace: BTreeSet<Uuid>,
    pub changes_release: bool,
    /// Further sections for its plan.
    pub remarks: Vec<Section>,
}

impl Review<'_> {
    /// The inner error ends the command, and has been explained.
    pub async fn of(&self, cluster: &mut ClusterReading) -> Result<Result<Reviewed, End>, Error> {
        let situation = self.situation(cluster)?;
        let is_continued = situation.begun.is_some();

        let has_begun = situation.has_begun_with_leader()
            || (!situation.lost.is_empty() && situation.has_forgotten());
        if has_begun && self.stored.is_none() {
            self.events.say(WITHOUT_JOURNAL);
        }

        let new_release = version_upgrade::checked(self.arguments, &situation)?;
        let mut reviewed = Reviewed {
            lost: situation.lost.clone(),
            to_replace: situation.options.to_replace.clone(),
            changes_release: new_release.is_some(),
            remarks: Vec::new(),
        };

        let plan = match situation.plan() {
            Ok(plan) => plan,
            // A survivor may be restarting.
            Err(_) if is_continued => return Ok(Ok(reviewed)),
            Err(objections) => return Ok(Err(self.refuse(cluster, &objections))),
        };
        if !is_continued && situation.is_over() && !situation.names_leader() {
            self.events.say(
                "Group 0 is recovered, and only its journal would let this command finish the rest. \
                 `recovery-plan` with the same --lost prints what is left, such as the repair.",
            );
            return Ok(Err(RECOVERY_REFUSED));
        }

        let offer =
            if self.hooks.replace.is_none() { give_up::offer(&situation, &plan) } else { None };
        match self.routes(cluster, &plan, new_release).await {
            Ok(routes_used) => reviewed.remarks.push(routes_used),
            Err(refusal) => {
                self.events.show(vec![refusal]);
                return Ok(Err(RECOVERY_REFUSED));
            }
        }
        reviewed.remarks.extend(offer);
        reviewed.remarks.extend(self.needed_hosts(&plan));
        if !is_continued && !self.arguments.shrink && self.hooks.replace.is_none() {
            reviewed.remarks.push(Section::text(OR_SHRINK));
        }

        Ok(Ok(reviewed))
    }

    fn situation<'a>(&self, cluster: &'a ClusterReading) -> Result<Situation<'a>, Error> {
        let arguments = self.arguments;
        let begun = self.stored.and_then(RecoveryJournal::active);

        let mut lost = arguments.declared();
        if let Some(begun) = &begun
            && (begun.is_irreversible() || arguments.lost.is_empty())
        {
            lost.extend(begun.lost.iter().map(|host| host.0));
        }

        let declared = (!lost.is_empty()).then_some(Lost(lost));
        let mut situation = situation::of(cluster, declared.as_ref());
        let approved_release = self
            .stored
            .filter(|_| begun.is_some())
            .and_then(|object| object.recovery.to_release.as_ref()?.parse().ok());

        situation.begun = begun;
        situation.is_assumed_down = arguments.assume_down;
        situation.options.release = arguments.to.or(approved_release);
        situation.options.skips_repair = arguments.skip_repair;
        situation.options.skips_snapshots = arguments.accepts(NO_SNAPSHOT);
        situation.options.allows_untested_features = arguments.accepts(UNTESTED_FEATURES)
            || self.stored.is_some_and(|object| {
                situation.begun.is_some() && object.recovery.allow_untested_features
            });
        situation.options.replaces_minority = !arguments.lost.is_empty();
        situation.options.to_replace = self.to_replace(&situation)?;

        Ok(situation)
    }

    /// Returns the hosts that the user wants replaced. An approved choice stays unless an option changes it,
    /// and a replacement wins.
    fn to_replace(&self, situation: &Situation<'_>) -> Result<BTreeSet<Uuid>, Error> {
        let arguments = self.arguments;
        let mut replaced =
            situation::among_lost("--replace-host", &arguments.replace_host, &situation.lost)?;
        let removed =
            situation::among_lost("--remove-host", &arguments.remove_host, &situation.lost)?;

        let approved = situation.begun.as_ref().and_then(|begun| begun.led.as_ref());
        let has_shrunk = self
            .stored
            .is_some_and(|object| approved.is_some() && !object.recovery.replace_lost_nodes);
        for host in situation.lost.difference(&removed) {
            let fate = approved.and_then(|led| led.fates.get(&HostId(*host)));
            if !arguments.shrink && fate.map_or(!has_shrunk, |fate| fate.is_replaced) {
                replaced.insert(*host);
            }
        }

        Ok(replaced)
    }

    /// Says how the plan is carried out, or why it cannot be.
    async fn routes(
        &self,
        cluster: &mut ClusterReading,
        plan: &RecoveryPlan,
        new_release: Option<Target>,
    ) -> Result<Section, Section> {
        let space =
            space::of_removals(self.source, cluster, plan, self.arguments.accepts(LITTLE_SPACE))
                .await?;

        let routes = &cluster.found.routes;
        let nodes: Vec<_> = cluster
            .cluster_facts
            .nodes
            .iter()
            .filter_map(|node| Some((node, routes.get(&node.name)?)))
            .collect();
        let new_release = new_release.map(|target| (target, self.installer));

        let mut routes_used = preflight::try_routes(
            &self.source.settings.access,
            self.hooks,
            plan,
            &nodes,
            new_release,
        )
        .await?;
        routes_used.entries.extend(space.into_iter().map(Entry::Item));
        Ok(routes_used)
    }

    /// Names the hosts of `--shrink` and `--remove-host` that the plan replaces all the same.
    fn needed_hosts(&self, plan: &RecoveryPlan) -> Option<Section> {
        let fates = &plan.led.as_ref()?.fates;
        let is_replaced =
            |host: &&Uuid| fates.get(&HostId(**host)).is_some_and(|fate| fate.is_replaced);

        let RecoverArguments { shrink, remove_host, replace_host, .. } = self.arguments;
        let is_unwanted =
            |host: &&Uuid| (*shrink || remove_host.contains(host)) && !replace_host.contains(host);

        let lost = plan.lost.keys();
        let hosts: Vec<_> =
            lost.filter(is_unwanted).filter(is_replaced).map(Uuid::to_string).collect();
        if hosts.is_empty() {
            return None;
        }

        Some(Section::text(format!(
            "{} has no effect on {}: the survivors alone lack a node or a rack for the \
             replicas. Decommission a new node afterwards, if the cluster can do without it.",
            if *shrink { "--shrink" } else { "--remove-host" },
            listed(&hosts)
        )))
    }

    /// Prints a refusal. If no recovery is needed, also prints what the last one has left to do.
    fn refuse(&self, cluster: &ClusterReading, objections: &[RecoveryReason]) -> End {
        let commands = self.source.commands(cluster);
        self.events.emit(Event::Refused {
            text: situation::refusal_text(objections, &commands),
            reasons: None,
        });
        if !situation::is_needless(objections) {
            return RECOVERY_REFUSED;
        }

        if let Some(stored) = self.stored
            && let Some(ended) = stored.last()
            && let Some(led) = &ended.led
        {
            self.events.say(match ended.outcome() {
                Some(RecoveryOutcome::Complete) => {
                    "The last recovery is complete. It left this to do:"
                }
                _ => {
                    "The last recovery has ended before the cluster was fully restored. It left \
                     this to do:"
                }
            });

            let (skips_repair, files) = (stored.recovery.skip_repair, Files::after(&ended));
            let tasks = afterwards(ended.loss.as_deref(), led, skips_repair, &files);
            let tasks = tasks.into_iter().map(Section::text).collect();
            self.events.show(remaining::after(&ended, tasks, &commands));
        }

        NOT_NEEDED
    }
}
