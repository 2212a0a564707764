//! `recover` and `move-topology`: the operator's engine on a ScyllaDB cluster on machines, with a
//! person at the terminal in place of the `Group0Upgrade`.

pub mod args;
pub(super) mod events;
mod routes;
mod run;
mod setback;

use super::{
    check::{
        args::{CheckArguments, Lost},
        recovery::{among_lost, refused, situation},
        source::{Cluster, Purpose, Source},
    },
    terminal::Output,
};
use crate::{
    dialect::{
        profile,
        scylla::recovery::{self, RecoveryInput},
    },
    model::{
        blocker::{Approval, Blocker},
        crd::{ConfirmedDead, Dialect, Group0Upgrade, Phase},
        error::Error,
        finding::RefusalCode,
        observe::HostId,
        text::printable,
    },
    platform::machines::{
        self,
        file::{JournalFile, beside},
        hooks::Hooks,
    },
};
use args::{MoveArguments, RecoverArguments};
use events::{say, show};
use k8s_openapi::jiff::Timestamp;
use run::Run;
use std::{
    collections::BTreeSet,
    path::Path,
    time::{Duration, Instant},
};
use uuid::Uuid;

/// Exit code: the person has not confirmed.
pub(super) const NOT_CONFIRMED: u8 = 3;

const ARE_OFF: &str = "Is every lost node off, so that it can never start again?";

/// Before the approval, a command ends if one reason holds it up for this time.
const GIVE_UP_AFTER: Duration = Duration::from_secs(30);

/// Recovers a cluster. Returns the exit code.
pub async fn recover(arguments: &RecoverArguments) -> Result<u8, Error> {
    let (file, stored) = open(&arguments.cluster, &arguments.journal)?;
    let journal = stored.as_ref().and_then(|it| it.status.as_ref()?.journal.as_deref());
    let begun = journal.and_then(|journal| journal.active_database_recovery());
    // Only the facts from before the first write show what was lost.
    let facts = begun
        .is_none()
        .then(|| beside(&arguments.journal, &format!("facts-{}", Timestamp::now().as_second())));
    let (mut source, mut cluster) =
        read(&arguments.cluster, stored.as_ref(), facts.as_deref()).await?;
    let (access, hooks) = (&source.settings.access, &arguments.hooks);
    routes::add_views(access, hooks, &mut cluster).await;
    source.write(std::slice::from_ref(&cluster))?;
    let mut lost: BTreeSet<_> =
        arguments.lost.iter().flat_map(|Lost(hosts)| hosts).copied().collect();
    lost.extend(
        begun
            .iter()
            .filter(|it| it.is_irreversible || arguments.lost.is_empty())
            .flat_map(|it| &it.lost)
            .map(|it| it.0),
    );
    let mut situation =
        situation(&cluster, Some(&Lost(lost)).filter(|it| !it.0.is_empty()), arguments.assume_down);
    situation.begun = begun.cloned();
    situation.skips_repair = arguments.skip_repair;
    situation.to_replace = to_replace(arguments, &situation)?;
    let ways = match recovery::plan(&situation) {
        Ok(plan) => match routes::of_recovery(access, hooks, &cluster, &plan).await {
            Ok(ways) => ways,
            Err(lines) => {
                drop(facts.map(std::fs::remove_file));
                show(&lines);
                return Ok(2);
            }
        },
        // A survivor may be restarting.
        Err(_) if begun.is_some() => Vec::new(),
        Err(refusals) => {
            drop(facts.map(std::fs::remove_file));
            let (code, text) = refused(&refusals, &source.commands(&cluster));
            events::refuse(&text);
            let ended = journal.and_then(|it| it.database_recovery.as_ref()).filter(|_| code == 1);
            if let Some((ended, led)) = ended.and_then(|it| Some((it, it.led.as_ref()?))) {
                say("The last recovery is complete. It left this to do:");
                show(&recovery::leader::afterwards(
                    ended.loss.as_deref(),
                    led,
                    stored.as_ref().is_some_and(|it| it.spec.recovery.skip_repair),
                ));
            }
            return Ok(code);
        }
    };
    let lost = situation.lost;
    if lost.is_empty() {
        return Err(Error::mistake(
            "no host is lost; `group0-operator recovery-plan --lost none` says what to do",
        ));
    }
    let mut object =
        stored.clone().filter(|_| begun.is_some()).unwrap_or_else(machines::new_object);
    let declared =
        |host: &Uuid| ConfirmedDead { host_id: host.to_string(), reason: "--lost".into() };
    (object.spec.recovery.confirm_dead, object.spec.recovery.carry_out) =
        (lost.iter().map(declared).collect(), true);
    object.spec.recovery.skip_repair = arguments.skip_repair;
    object.spec.recovery.allow_newer_release |= arguments.allow_newer_release;
    let journal = object.status.as_mut().and_then(|it| it.journal.as_mut());
    let mut begun = journal.and_then(|it| it.database_recovery.as_mut());
    let contradiction = begun.as_mut().and_then(|it| it.contradiction.take());
    if let Some(begun) = begun.filter(|it| arguments.retry == Some(it.retries + 1)) {
        begun.retry();
    }
    let mut hooks = arguments.hooks.clone();
    hooks.keeps_output_clean = arguments.cluster.output == Output::Json;
    let mut run = Run::new((Some(file), object), &mut source, cluster, hooks, arguments.yes);
    run.platform.is_assumed_down = arguments.assume_down;
    run.platform.to_replace = situation.to_replace;
    if contradiction.is_some() && !run.confirms(ARE_OFF).await {
        return Ok(NOT_CONFIRMED);
    }
    carry_out(run, &ways, facts.as_deref()).await
}

/// Returns the hosts that the user wants replaced. An approved choice stays unless an option names its host,
/// and a replacement wins.
fn to_replace(
    arguments: &RecoverArguments,
    situation: &RecoveryInput,
) -> Result<BTreeSet<Uuid>, Error> {
    let replaced = among_lost("--replace-host", &arguments.replace_host, &situation.lost)?;
    let removed = among_lost("--remove-host", &arguments.remove_host, &situation.lost)?;

    let approved =
        |host| Some(situation.begun.as_ref()?.led.as_ref()?.fates.get(&HostId(host))?.is_replaced);
    let by_default = situation
        .lost
        .difference(&removed)
        .filter(|it| approved(**it).unwrap_or(arguments.hooks.replaces()));
    Ok(by_default.copied().chain(replaced).collect())
}

/// Follows a recovery to its end. `ways` says how its steps are carried out, and `facts` is the file
/// with the facts from before.
async fn carry_out(mut run: Run, ways: &[String], facts: Option<&Path>) -> Result<u8, Error> {
    let mut watch = setback::Watch::default();
    loop {
        let plan = run.reconcile().await?;
        let shown = plan.report.database_recovery.as_ref();
        let lines = shown.map_or(&[][..], |shown| &shown.lines);
        if plan.journal.database_recovery.as_ref().is_some_and(|it| it.ended_at.is_some()) {
            say(
                "The recovery is complete. `group0-operator health` shows the cluster. Left to do:",
            );
            show(lines);
            return Ok(0);
        }
        let begun = plan.journal.active_database_recovery();
        let has_begun = begun.is_some();
        watch.name_causes(&plan);
        if watch.has_failed(&plan, &mut run.platform).await {
            return Ok(2);
        }
        match plan.report.blockers.first() {
            Some(Blocker::AwaitingApproval { of: Approval::DatabaseRecovery { hash, .. } }) => {
                // The last line repeats the loss, so it stands right before the question.
                let (steps, summary) = lines.split_at(lines.len().saturating_sub(1));
                let saved = facts.map(|path| format!("All facts are saved in {}.", path.display()));
                show(&[steps, ways, saved.as_slice(), summary].concat());
                if !run.confirms(ARE_OFF).await {
                    return Ok(NOT_CONFIRMED);
                }
                run.platform.object.spec.recovery.approved_plan_hash = Some(hash.clone());
            }
            Some(Blocker::RecoveryByHand { why }) if !has_begun => {
                show(lines);
                return Err(Error::mistake(format!("{why}. You can follow this plan by hand")));
            }
            Some(Blocker::RecoveryRefused { why, .. })
                if begun.is_some_and(|it| it.contradiction.is_some()) =>
            {
                say(why);
                return Ok(2);
            }
            Some(Blocker::RecoveryRefused {
                code: RefusalCode::NoView | RefusalCode::LostNodeAlive,
                ..
            }) => {
                let waited = run.wait(&plan).await;
                if waited >= GIVE_UP_AFTER {
                    say("The recovery has stopped. The same command continues it.");
                    return Ok(2);
                }
            }
            _ if run.wait(&plan).await >= GIVE_UP_AFTER && !has_begun && shown.is_none() => {
                return Ok(2);
            }
            _ => {}
        }
    }
}

/// Moves the topology of a cluster to Raft. Returns the exit code.
pub async fn move_topology(arguments: &MoveArguments) -> Result<u8, Error> {
    let (file, stored) = open(&arguments.cluster, &arguments.journal)?;
    let (mut source, cluster) = read(&arguments.cluster, stored.as_ref(), None).await?;
    let is_open = |it: &Group0Upgrade| {
        it.status
            .as_ref()
            .is_some_and(|it| it.point_of_no_return_at.is_some() && it.completed_at.is_none())
    };
    let stored = stored.filter(is_open);
    if let Some(why) =
        routes::against_move(&cluster, source.ssh.is_some()).filter(|_| stored.is_none())
    {
        say(&why);
        return Ok(1);
    }
    let object = stored.unwrap_or_else(machines::new_object);
    let mut run =
        Run::new((Some(file), object), &mut source, cluster, Hooks::default(), arguments.yes);
    loop {
        let plan = run.reconcile().await?;
        match plan.report.blockers.first() {
            _ if plan.report.phase == Phase::Complete => {
                say("The topology is on Raft. `group0-operator check` says what the next release \
                     needs.");
                return Ok(0);
            }
            Some(Blocker::AwaitingApproval { of: Approval::Topology { run_id } }) => {
                show(&[profile(Dialect::ScyllaDb).after_approval.to_owned()]);
                if !run.confirms("Move the topology now?").await {
                    return Ok(NOT_CONFIRMED);
                }
                run.platform.object.spec.approved_run_id = Some(run_id.clone());
            }
            _ if run.wait(&plan).await >= GIVE_UP_AFTER
                && plan.journal.point_of_no_return_at.is_none() =>
            {
                say("Nothing was changed. `group0-operator check` lists all that the move needs.");
                return Ok(1);
            }
            _ => {}
        }
    }
}

/// Requests the move as `move-topology` does, for a caller that has the approval and follows the move itself.
/// Returns when a node shows it, or with the reason that has held it up for a while.
pub(super) async fn request_move(
    source: &mut Source,
    cluster: Cluster,
) -> Result<Option<String>, Error> {
    let mut run = Run::new((None, machines::new_object()), source, cluster, Hooks::default(), true);
    let began = Instant::now();
    loop {
        let plan = run.reconcile().await?;
        run.platform.object.spec.approved_run_id = Some(plan.journal.run_id.clone());
        let is_pending = !plan.actions.is_empty()
            || matches!(plan.report.blockers.first(), Some(Blocker::TopologyRequested { .. }));
        if plan.report.phase != Phase::Preflight && !is_pending {
            return Ok(None);
        } else if began.elapsed() >= GIVE_UP_AFTER {
            return Ok(Some(plan.first_obstacle()));
        } else if matches!(plan.report.blockers.first(), Some(Blocker::NoProofOfLife { .. })) {
            // The proof always takes some seconds, which is no news.
            run.platform.changed(Duration::from_secs(1)).await;
        } else {
            run.wait(&plan).await;
        }
    }
}

fn open(
    arguments: &CheckArguments,
    journal: &Path,
) -> Result<(JournalFile, Option<Group0Upgrade>), Error> {
    if arguments.hosts.is_empty() {
        return Err(Error::mistake(
            "give the address of a node with --hosts; in Kubernetes, a Group0Upgrade does this",
        ));
    }
    events::choose(arguments.output);
    JournalFile::open(journal)
}

/// Finds the cluster, and makes sure that a stored journal is its own.
async fn read(
    arguments: &CheckArguments,
    stored: Option<&Group0Upgrade>,
    save: Option<&Path>,
) -> Result<(Source, Cluster), Error> {
    let mut source = Source::of(arguments).await?.saving(arguments.save.as_deref().or(save))?;
    let cluster = source.read(Purpose::Recovery).await?.swap_remove(0);
    let nodes = &cluster.survey.nodes;
    if let Some(Err(why)) = nodes.first().map(|it| &it.answer).filter(|_| cluster.name().is_none())
    {
        return Err(Error::mistake(printable(&format!(
            "no node can be read: {why}. If it is starting, try again"
        ))));
    }
    let journal = stored.and_then(|it| it.status.as_ref()?.journal.as_deref());
    let known: BTreeSet<_> =
        journal.iter().flat_map(|it| it.nodes.values()).filter_map(|it| it.host).collect();
    if !known.is_empty()
        && !nodes.iter().any(|node| known.iter().any(|host| node.host_id == Some(host.0)))
    {
        return Err(Error::mistake(
            "the journal belongs to another cluster; give another file with --journal",
        ));
    }
    Ok((source, cluster))
}
