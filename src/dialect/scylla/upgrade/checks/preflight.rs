//! Judges the machines of a roll: before the question, and again before each stop.

use super::{effect::INSPECT_EVERY, packages, rollback};
use crate::{
    dialect::scylla::{
        cluster::release::Release,
        gate::room::gigabytes,
        observation::answers::with_returned_gossip_key,
        procedure::runner::Wait,
        roll,
        roll::{Batch, diff, hazards::Change},
        settings::{values, values::Keys},
        upgrade::step::Context,
    },
    model::{
        guidance::Notice,
        journal::Job,
        observe::{Inspection, PodName, Service},
        outline::{Entry, Section, Short},
        request::{Goal, Request, Risk},
    },
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// A snapshot first flushes the memtables, which needs at least this much space.
const FREE_MIN: u64 = 256 << 20;

/// Fails unless this very observation has inspected these machines.
pub(crate) fn inspected(context: Context<'_>, nodes: BTreeSet<PodName>) -> Result<(), Wait> {
    let is_due = nodes.iter().any(|it| context.hosting().is_outdated(it, SignedDuration::ZERO));
    if is_due { Err(Wait::inspecting(nodes)) } else { Ok(()) }
}

/// Refuses a plan that would fail on one of these hosts.
pub(crate) fn check(context: Context<'_>, job: &Job, hosts: &Batch) -> Result<(), Wait> {
    inspected(context, context.all_nodes())?;
    let mut all = faults(context, job, hosts);
    all.extend(mistyped(context, job));
    if all.is_empty() { Ok(()) } else { Err(Wait::telling(Notice::Refused(all))) }
}

/// Fails if these hosts cannot have their turn now. Only a fault of ssh or of the service may pass by itself.
pub(crate) fn recheck(context: Context<'_>, job: &Job, hosts: &Batch) -> Result<(), Wait> {
    let all = faults(context, job, hosts);
    if all.is_empty() {
        return Ok(());
    }
    let may_pass = hosts
        .iter()
        .filter_map(|it| context.inspection(*it))
        .any(|it| it.fault.is_some() || matches!(it.service, Some(Service::Ended(_))));
    let notice = if may_pass { Notice::Held(all) } else { Notice::Refused(all) };
    Err(Wait::telling(notice).needing(context.nodes(hosts.iter().copied())).lasting(INSPECT_EVERY))
}

/// Returns the reasons for which these hosts cannot have their turn, each with its nodes.
fn faults(context: Context<'_>, job: &Job, hosts: &Batch) -> Vec<Entry> {
    let endangered: BTreeSet<_> = with_returned_gossip_key(context.input).collect();
    if context.by_spec() {
        return Vec::new();
    }
    let mut all = BTreeMap::<packages::Refusal, Vec<_>>::new();
    for &host in hosts {
        let Some((node, seen)) = context.node(host).zip(context.inspection(host)) else { continue };
        let machine = Machine { context, job, host, seen, request: context.orders };
        let returned_key = || {
            let key = context.gossip_key();
            let option = key.value().map_or_else(
                || format!("--unset {}", key.name()),
                |it| format!("--set {}={it}", key.name()),
            );
            (job.goal == Goal::Restart
                && endangered.contains(node)
                && !job.changes.settings.contains_key(key.name()))
            .then(|| {
                format!(
                    "the node runs without {}, but its scylla.yaml has that key, so it may not \
                     start again. Add {option}",
                    key.setting()
                )
            })
        };
        let faults = match machine.access() {
            Some(why) => vec![Some(why)],
            None => vec![
                returned_key(),
                machine.file().or_else(|| machine.settings()),
                machine.release(),
                machine.space(),
            ],
        };
        for why in faults
            .into_iter()
            .flatten()
            .map(|it| (it, Vec::new()))
            .chain(packages::refusal(context, job, host))
        {
            all.entry(why).or_default().push(&node.name);
        }
    }
    for (node, why) in other_packages(context, job) {
        all.entry((why, Vec::new())).or_default().push(&node.name);
    }
    for nodes in all.values_mut() {
        nodes.sort();
    }
    let each = all.into_iter().flat_map(|((why, commands), nodes)| {
        [Entry::Item(format!("{}: {why}", context.listed(&nodes)))]
            .into_iter()
            .chain(commands.into_iter().map(Entry::Command))
    });
    each.collect()
}

/// Finds the nodes that run the new release, but would start with another. After the last node, that start fails.
fn other_packages<'a>(context: Context<'a>, job: &Job) -> Vec<(&'a PodName, String)> {
    let Goal::Release(target) = job.goal else { return Vec::new() };
    let finished = context
        .facts()
        .filter(|it| job.goal.miss(it).is_none() && !context.accepts(Risk::OtherPackages));
    let each = finished.filter_map(|it| {
        let seen = context.inspection(it.host_id).filter(|it| it.age.is_zero())?;
        let installed = seen.release.as_ref()?.parse().ok().filter(|it| !target.is(*it))?;
        Some((
            context.node(it.host_id)?,
            format!(
                "the node runs {target}, but {installed} is installed now, so it may not start again. Lift the pin, or suspend the tool, that has done this. Then install {target} there again. If that report is wrong, add --accept {}",
                Risk::OtherPackages.name()
            ),
        ))
    });
    each.collect()
}

/// Names a key to remove that neither a server nor a file knows.
fn mistyped(context: Context<'_>, job: &Job) -> Option<Entry> {
    let seen = || context.hosting().homes.values().filter_map(|it| it.inspection.as_ref());
    let lacks = |it: &Inspection, key: &str| {
        it.in_effect.as_ref().zip(it.file()).is_some_and(|(server, file)| {
            let is_known = server.rows.get(values::top(key)).is_some_and(|[.., value]| {
                key.split('.').skip(1).all(|it| value.contains(&format!("\"{it}\"")))
            });
            !is_known && file.has(key, None)
        })
    };
    let mut removed = job
        .changes
        .settings
        .iter()
        .filter(|it| it.1.is_none() && job.goal == Goal::Restart && job.former.is_empty());
    let (key, _) =
        removed.find(|(key, _)| seen().next().is_some() && seen().all(|it| lacks(it, key)))?;
    Some(Entry::Item(format!(
        "Neither system.config nor any scylla.yaml has {key}. Check the spelling of --unset."
    )))
}

/// Each check returns why the node of this machine must not stop.
struct Machine<'a> {
    context: Context<'a>,
    request: &'a Request,
    job: &'a Job,
    host: Uuid,
    seen: &'a Inspection,
}

impl Machine<'_> {
    fn unless(&self, risk: Risk, why: &str) -> Option<String> {
        (!self.context.accepts(risk))
            .then(|| format!("{why}. To go on all the same, add --accept {}", risk.name()))
    }

    fn running(&self) -> Option<Release> {
        roll::release(self.context.view?, self.host)
    }

    fn access(&self) -> Option<String> {
        match &self.seen.service {
            _ if self.seen.fault.is_some() => self.seen.fault.clone(),
            _ if !self.job.changes.settings.is_empty() && !self.request.means.can_configure => {
                Some("its scylla.yaml must change. Add --ssh, or give --configure".into())
            }
            _ if self.job.changes.installs_packages() && self.request.means.has_hooks => Some(
                "apt and dnf need the built-in form, because --install would run on this \
                 computer. Give your own --install, or leave out --restart and --stop"
                    .into(),
            ),
            Some(Service::Ended(why)) if self.running().is_some() => Some(format!(
                "the node answers, but its machine reports this: {}. Name its systemd unit with \
                 --unit, or check your --restart and --is-running",
                why.lines().next().unwrap_or_default()
            )),
            _ => None,
        }
    }

    fn file(&self) -> Option<String> {
        let file = match self.seen.configuration.as_ref() {
            None => {
                return (self.job.undoes.is_some()
                    && !self.job.changes.settings.is_empty()
                    && self.request.means.can_restart)
                    .then(|| {
                        "a rollback must read scylla.yaml, to spare later edits. Add --show-config"
                            .into()
                    });
            }
            Some(Err(why)) => {
                return (!self.job.changes.is_empty() || !self.request.means.has_hooks).then(
                    || format!("{why}. If the file is elsewhere, name it with --config-file"),
                );
            }
            Some(Ok(file)) => file,
        };
        let invalid = file.invalid_line.and_then(|line| {
            self.unless(
                Risk::UnparsedFile,
                &format!(
                    "{} is no valid YAML at line {line}, so the node would not start. Correct it",
                    file.place
                ),
            )
        });
        invalid.or_else(|| {
            file.changed(self.job.settings(self.host))
                .err()
                .filter(|_| self.request.means.keeps_copy && !self.job.changes.is_empty())
        })
    }

    /// The former values of a rollback have worked before.
    fn settings(&self) -> Option<String> {
        if self.job.undoes.is_some() {
            return None;
        }
        let unknown = Keys::new();
        let change = Change::new(
            self.seen.file().map_or(&unknown, |it| &it.keys),
            &self.job.changes.settings,
        );
        let in_vain = self
            .seen
            .in_effect
            .as_ref()
            .and_then(|it| change.without_effect(it, self.job.changes.prepare.is_some()));
        in_vain.or_else(|| {
            change
                .risks(self.request.means.entrance, self.job.chosen.len() != 1)
                .filter_map(|(risk, why)| self.unless(risk, &why))
                .reduce(|all, next| format!("{all}. Also, {next}"))
        })
    }

    fn release(&self) -> Option<String> {
        if let Some(former) = self.job.restored_release_of(self.host) {
            let can = self.job.changes.install.is_some()
                || rollback::has_former_packages(self.context, self.job, self.host) == Some(true);
            return (!can).then(|| {
                format!(
                    "no command installs {former} again. Add --install apt, --install dnf, or \
                     --install with your own command, which gets $RELEASE"
                )
            });
        }
        let (installed, running): (Release, _) =
            (self.seen.release.as_ref()?.parse().ok()?, self.running()?);
        let is_expected = installed == running
            || matches!(self.job.goal, Goal::Release(it) if it.is(installed))
            || self.job.snapshots.contains(&self.host);
        (!is_expected).then(|| {
            format!(
                "the node runs {running}, but {installed} is installed, so a restart would change \
                 its release. Install {running} again. Only the last step of `upgrade --to` may \
                 change a release"
            )
        })
    }

    /// Compaction writes all data anew in the end, while the snapshot keeps the former files.
    fn space(&self) -> Option<String> {
        let free = self.seen.free_bytes.filter(|_| {
            matches!(self.job.goal, Goal::Release(_)) && !self.job.snapshots.contains(&self.host)
        })?;
        let kept = self
            .seen
            .data_bytes
            .filter(|_| !self.request.snapshots_only_system)
            .unwrap_or_default();
        let way = if free < FREE_MIN { "" } else { ", or add --snapshot system" };
        let why = format!(
            "its disk has {} of free space, and the snapshot can come to take {}. Free some \
             space{way}",
            gigabytes(free),
            gigabytes(kept + FREE_MIN)
        );
        self.unless(Risk::LittleSpace, &why).filter(|_| free < kept + FREE_MIN)
    }
}

/// Shows the change of `scylla.yaml`, once for all nodes on which it is the same.
pub(crate) fn diffs(context: Context<'_>, job: &Job, hosts: &Batch) -> Vec<Entry> {
    let mut all = BTreeMap::<_, Vec<_>>::new();
    for &host in hosts.iter().filter(|_| !job.changes.settings.is_empty()) {
        let lines = diff::lines(
            context.inspection(host).and_then(Inspection::file).map(|it| &it.keys),
            job.settings(host),
        );
        let foreign = job.former.get(&host).map(|it| it.foreign.clone()).unwrap_or_default();
        all.entry((lines, foreign)).or_default().extend(context.node(host).map(|it| &it.name));
    }
    let mut entries = Vec::new();
    for ((lines, foreign), mut nodes) in all {
        nodes.sort();
        entries.push(Entry::Heading(format!(
            "scylla.yaml of {}{}",
            context.listed(&nodes),
            if lines.is_empty() { " stays as it is." } else { " changes:" }
        )));
        entries.extend(lines.into_iter().map(Entry::Diff));
        entries.extend(foreign.iter().map(|it| {
            Entry::Item(format!(
                "Somebody else has changed {it} since the roll. That edit stays, and the restart \
                 puts it into effect."
            ))
        }));
    }
    entries
}

/// Describes the installed releases and the fullest disk, as far as the machines tell.
pub(crate) fn summary(context: Context<'_>, job: &Job, hosts: &Batch) -> Option<Section> {
    let nodes = context.nodes(hosts.iter().copied());
    let seen = || nodes.iter().filter_map(|it| Some((it, context.hosting().inspection(it)?)));
    let mut releases = BTreeMap::<_, Vec<_>>::new();
    for (node, release) in seen().filter_map(|(node, it)| Some((node, it.release.as_ref()?))) {
        releases.entry(release).or_default().push(&node.name);
    }
    let least = seen().filter_map(|(node, it)| Some((it.free_bytes?, node))).min();
    let snapshots = matches!(job.goal, Goal::Release(_)) && !context.orders.snapshots_only_system;
    let gap = |what, lacks: &dyn Fn(&Inspection) -> bool| {
        let nodes: Vec<_> = seen()
            .filter(|it| it.1.service.is_some() && lacks(it.1))
            .map(|it| &it.0.name)
            .collect();
        (!nodes.is_empty()).then(|| {
            let text = format!("{what} of {} cannot be read", context.listed(&nodes));
            Entry::Item(format!("{text}, and is not covered.")).in_short(Short::Gap(text + "."))
        })
    };
    let entries: Vec<_> = releases
        .iter()
        .map(|(release, nodes)| {
            Entry::detail(format!("Release {release} is installed on {}.", context.listed(nodes)))
        })
        .chain(least.map(|(bytes, node)| {
            Entry::Item(format!("{node} has the least free space for data: {}.", gigabytes(bytes)))
        }))
        .chain(gap("The installed release", &|it| it.release.is_none()))
        .chain(gap("The room for the snapshot", &|it| {
            snapshots && it.data_bytes.and(it.free_bytes).is_none()
        }))
        .collect();
    (!entries.is_empty())
        .then(|| Section::new("The machines report:", entries).in_short(Short::Omitted))
}
