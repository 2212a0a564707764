//! Judges the machines of a roll: before the question, and again before each stop.
//!
//! A fact that a machine does not show refuses nothing. The plan names it as not covered.

use super::{
    effect,
    inspections::{self, INSPECT_EVERY},
    packages,
    space::{self, FREE_MIN},
};
use crate::{
    scylla::{
        cluster::start::Start,
        coverage::Check,
        facts::{node::Facts, options::FileOptions},
        instance::{Inspection, Service},
        observation::answers::with_returned_gossip_key,
        release::Release,
        settings::values::{self, Keys},
        upgrade::{
            context::Context,
            reason::{
                CheckReason, Reason, command::CommandReason, server::ServerReason, wait::Wait,
            },
            roll::{self, Batch, hazards::Change},
        },
    },
    stored::{
        journal::Job,
        request::{Goal, Risk},
    },
};
use std::collections::BTreeSet;
use uuid::Uuid;

/// Refuses a plan that would fail on one of these hosts.
pub(crate) fn check(context: Context<'_>, job: &Job, hosts: &Batch) -> Result<(), Wait> {
    inspections::require(context, context.all_nodes())?;

    let obstacles = reasons(context, job, hosts).into_iter().chain(mistyped_key(context, job));
    Wait::on_all(obstacles.map(Reason::Refused)).into_result()
}

/// Fails if these hosts cannot have their turn now.
pub(crate) fn recheck(context: Context<'_>, job: &Job, hosts: &Batch) -> Result<(), Wait> {
    let Some(obstacle) = reasons(context, job, hosts) else {
        return Ok(());
    };

    // Only a fault of ssh or of the service may pass by itself.
    let may_pass = hosts.iter().filter_map(|host| context.inspection(*host)).any(|inspection| {
        inspection.fault.is_some() || matches!(inspection.service, Some(Service::Ended(_)))
    });
    let wait = if may_pass { Wait::held(obstacle) } else { Wait::refused(obstacle) };

    Err(wait.needing(context.nodes(hosts.iter().copied())).lasting(INSPECT_EVERY))
}

fn reasons(context: Context<'_>, job: &Job, hosts: &Batch) -> Option<CheckReason> {
    if !context.covers(Check::MachineAccess) {
        return None;
    }

    let with_gossip_key: BTreeSet<_> = with_returned_gossip_key(context.input).collect();
    let mut reasons = Vec::new();
    for &host in hosts {
        if let Some(node) = context.node(host)
            && let Some(inspection) = context.inspection(host)
        {
            let machine = Machine {
                context,
                job,
                host,
                inspection,
                has_gossip_key: with_gossip_key.contains(node),
            };
            reasons.extend(machine.reasons().into_iter().map(|fault| (node.name.clone(), fault)));
        }
    }

    for facts in context.facts() {
        if let Some(node) = context.node(facts.host_id) {
            let of_finished =
                [other_packages(context, job, facts), filled_disk(context, job, facts)];
            reasons
                .extend(of_finished.into_iter().flatten().map(|fault| (node.name.clone(), fault)));
        }
    }

    if reasons.is_empty() {
        return None;
    }
    Some(CheckReason::Servers { reasons, cluster_size: context.cluster_size() })
}

/// Finds a node that runs the new release, but would start with another. After the last node, that
/// start fails.
fn other_packages(context: Context<'_>, job: &Job, facts: &Facts) -> Option<ServerReason> {
    let target = job.target()?;
    if job.goal.miss(facts).is_some() || context.accepts(Risk::OtherPackages) {
        return None;
    }

    let installed = context.fresh_inspection(facts.host_id)?.release.as_ref()?.parse().ok()?;
    (!target.is(installed)).then_some(ServerReason::OtherPackages { target, installed })
}

/// Finds a node whose snapshot has grown until its disk is nearly full.
fn filled_disk(context: Context<'_>, job: &Job, facts: &Facts) -> Option<ServerReason> {
    // The fix of a node that is down comes first.
    if !job.snapshots.contains(&facts.host_id)
        || context.accepts(Risk::LittleSpace)
        || !context.every_member_answers()
    {
        return None;
    }

    let free = context.inspection(facts.host_id)?.free_bytes?;
    (free < FREE_MIN).then(|| ServerReason::FilledBySnapshot { free, tag: job.tag() })
}

/// Finds a key to remove that neither a server nor a file knows.
fn mistyped_key(context: Context<'_>, job: &Job) -> Option<CheckReason> {
    let inventory = context.inventory();
    let inspections: Vec<_> =
        inventory.names().filter_map(|name| inventory.inspection(name)).collect();
    if job.goal != Goal::Restart || !job.former.is_empty() || inspections.is_empty() {
        return None;
    }

    for (key, value) in &job.changes.settings {
        if value.is_none() && inspections.iter().all(|inspection| lacks_key(inspection, key)) {
            return Some(CommandReason::MistypedKey { key: key.clone() }.into());
        }
    }

    None
}

fn lacks_key(inspection: &Inspection, key: &str) -> bool {
    // An unread server or file may have the key.
    let (Some(server), Some(file)) = (&inspection.in_effect, inspection.file()) else {
        return false;
    };

    let is_in_server = server.rows.get(values::top(key)).is_some_and(|[.., value]| {
        key.split('.').skip(1).all(|inner| value.contains(&format!("\"{inner}\"")))
    });
    !is_in_server && file.has(key, None)
}

/// Each check returns why the node of this machine must not stop.
struct Machine<'a> {
    context: Context<'a>,
    job: &'a Job,
    host: Uuid,
    inspection: &'a Inspection,
    /// Whether its file keeps gossip, although its node runs without that.
    has_gossip_key: bool,
}

impl Machine<'_> {
    fn reasons(&self) -> Vec<ServerReason> {
        let mut reasons = Vec::new();
        if let Some(fault) = self.access() {
            reasons.push(fault);
        } else {
            reasons.extend(self.gossip_key());
            reasons.extend(self.file().or_else(|| self.settings()).or_else(|| self.start()));
            reasons.extend(self.release());
            reasons.extend(self.space());
        }

        reasons.extend(packages::fault(self.context, self.job, self.host));
        reasons
    }

    fn running(&self) -> Option<Release> {
        roll::release(self.context.view?, self.host)
    }

    fn access(&self) -> Option<ServerReason> {
        let access = &self.context.request.access;

        if let Some(error) = &self.inspection.fault {
            if self.running().is_none() {
                let is_seen_down = self.context.is_seen_down(self.host);
                return Some(ServerReason::Silent { error: error.clone(), is_seen_down });
            }
            return Some(ServerReason::Unreachable(error.clone()));
        }
        if !self.job.changes.settings.is_empty() && !access.can_configure {
            return Some(ServerReason::CannotConfigure);
        }
        if self.job.changes.installs_packages() && access.has_hooks {
            return Some(ServerReason::PackagesWithHooks);
        }
        if let Some(Service::Ended(error)) = &self.inspection.service
            && self.running().is_some()
        {
            return Some(ServerReason::WrongService(error.clone()));
        }

        None
    }

    fn gossip_key(&self) -> Option<ServerReason> {
        let key = self.context.gossip_key();
        let stays =
            self.job.goal == Goal::Restart && !self.job.changes.settings.contains_key(key.name());

        (self.has_gossip_key && stays).then_some(ServerReason::ReturnedGossipKey(key))
    }

    fn file(&self) -> Option<ServerReason> {
        let access = &self.context.request.access;
        let changes = &self.job.changes;

        let file = match &self.inspection.configuration {
            Some(Ok(file)) => file,
            Some(Err(_)) if changes.is_empty() && access.has_hooks => return None,
            Some(Err(error)) => return Some(ServerReason::UnreadableFile(error.clone())),
            None => {
                let undoes_settings = self.job.undoes.is_some() && !changes.settings.is_empty();
                return (undoes_settings && access.can_restart)
                    .then_some(ServerReason::RollbackNeedsFile);
            }
        };

        if let Some(line) = file.invalid_line
            && !self.context.accepts(Risk::UnparsedFile)
        {
            return Some(ServerReason::InvalidYaml { path: file.place.clone(), line });
        }
        if let Err(error) = file.check_undoing(self.job.settings(self.host)) {
            return Some(ServerReason::UneditableFile(error));
        }
        if access.keeps_copy
            && !changes.is_empty()
            && let Err(error) = file.changed(self.job.settings(self.host))
        {
            return Some(ServerReason::UneditableFile(error));
        }

        None
    }

    fn settings(&self) -> Option<ServerReason> {
        // The former values of a rollback have worked before.
        if self.job.undoes.is_some() {
            return None;
        }

        // If the file is unread, every new value counts as a change.
        let no_keys = Keys::new();
        let before = self.inspection.file().map_or(&no_keys, |file| &file.keys);
        let change = Change::new(before, &self.job.changes.settings);

        if let Some(server) = &self.inspection.in_effect
            && let Some(hazard) = change.without_effect(server, self.job.changes.prepare.is_some())
        {
            return Some(ServerReason::Settings(vec![hazard]));
        }

        let is_shared = self.job.chosen.len() != 1;
        let mut hazards = Vec::from_iter(change.lost_keys());
        if self.job.goal == Goal::Restart && self.job.changes.prepare.is_none() {
            hazards.extend(change.in_vain(self.running()));
        }
        hazards.extend(change.danger(self.context.request.access.connection, is_shared));
        hazards.retain(|hazard| !hazard.risk().is_some_and(|risk| self.context.accepts(risk)));

        if hazards.is_empty() { None } else { Some(ServerReason::Settings(hazards)) }
    }

    /// Asks the start conditions for the file and the release that the node gets.
    fn start(&self) -> Option<ServerReason> {
        let (view, job) = (self.context.view?, self.job);
        if job.undoes.is_some() || self.context.accepts(Risk::RiskySetting) {
            return None;
        }

        let facts = view.facts().find(|facts| facts.host_id == self.host)?;
        let mut start = Start::next(view, &self.context.node(self.host)?.name, facts)?;

        let running = view.cluster_facts.vitals.get(&self.host)?.options.as_ref();
        if let Some(running) = running {
            let file = self.inspection.file().and_then(FileOptions::of_file);
            start.options = running.on_machine(file.as_ref());
        }
        for (key, value) in job.settings(self.host) {
            start.options.change(key, value.as_deref());
        }

        let violation = start.with_release(job.target()).violations().into_iter().next()?;
        Some(ServerReason::RefusedStart(violation))
    }

    fn release(&self) -> Option<ServerReason> {
        let job = self.job;

        if let Some(former) = job.restored_release_of(self.host) {
            let is_restored =
                effect::has_former_packages(self.context, job, self.host) == Some(true);
            if is_restored || job.changes.install.is_some() {
                return None;
            }
            return Some(ServerReason::NoReinstall { former: former.into() });
        }

        let installed: Release = self.inspection.release.as_ref()?.parse().ok()?;
        let running = self.running()?;
        let is_expected = installed == running
            || job.target().is_some_and(|target| target.is(installed))
            || job.snapshots.contains(&self.host);

        (!is_expected).then_some(ServerReason::OtherRelease { running, installed })
    }

    fn space(&self) -> Option<ServerReason> {
        let takes_snapshot = self.job.installs()
            && !self.job.snapshots.contains(&self.host)
            && !self.context.accepts(Risk::NoSnapshot);
        if !takes_snapshot || self.context.accepts(Risk::LittleSpace) {
            return None;
        }

        let free = self.inspection.free_bytes?;
        // The flush needs its room also if the size of the data is unknown.
        let needed = match self.inspection.data_bytes {
            Some(data) => space::needed_bytes(self.context, self.job, data),
            None => FREE_MIN,
        };

        (free < needed).then_some(ServerReason::LittleSpace {
            free,
            needed,
            fits_system: free >= FREE_MIN,
        })
    }
}
