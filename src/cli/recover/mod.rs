//! `recover` runs the operator's recovery on a ScyllaDB cluster on machines, with a person at the
//! terminal in place of the `Group0Upgrade`.

pub(super) mod args;
pub(super) mod jump;
mod routes;
pub(super) mod space;

use super::{
    check::{
        args::Lost,
        recovery::{among_lost, refused, situation},
    },
    connection::source::{Cluster, Source},
    driver::{
        abandon::abandon,
        console::Console,
        drive,
        end::{NOT_CONFIRMED, NOT_NEEDED, RECOVERY_REFUSED, with_result},
        recovery::{ARE_OFF, Recovery},
    },
    machines::{demand_hosts, machines, read},
    terminal::Output,
};
use crate::{
    dialect::scylla::recovery::{
        self, RecoveryInput, RecoveryPlan, leader::give_up, net, refusal::Refusal,
    },
    model::{
        crd::{ConfirmedDead, Group0Upgrade},
        error::Error,
        journal::DatabaseRecovery,
        observe::HostId,
        outline::Section,
        progress::{End, Event, Events},
        text::listed,
    },
    platform::machines::{
        file::{JournalFile, beside},
        host::hooks::Hooks,
        record::{
            Recorded as _,
            keeper::{Keeper, Media},
            recovery::sanitized,
            store::{Opening, Store},
        },
        standin::new_object,
    },
};
use args::{LITTLE_SPACE, NO_SNAPSHOT, RecoverArguments};
use k8s_openapi::jiff::Timestamp;
use std::{collections::BTreeSet, path::PathBuf};
use uuid::Uuid;

const WITHOUT_JOURNAL: &str = "The survivors have left the group 0 of the lost hosts, and this run has no journal of that. So the loss is not known here, nor whether the data was repaired. Give the journal of that recovery with --journal. Otherwise repair all data at the end, and restore from a backup the tables whose replicas were all lost.";

/// Recovers a cluster. Returns the exit code.
pub async fn recover(arguments: &RecoverArguments) -> Result<u8, Error> {
    with_result(arguments.cluster.output, |events| start_recovery(arguments, events)).await
}

async fn start_recovery(arguments: &RecoverArguments, events: Events) -> Result<End, Error> {
    demand_hosts(&arguments.cluster)?;
    let is_needed = !arguments.dry_run || arguments.journal.exists();
    let (file, stored) = is_needed
        .then(|| JournalFile::open::<Group0Upgrade>(&arguments.journal))
        .transpose()?
        .unzip();
    let local = stored.flatten();
    // Only the facts from before the first write show what was lost.
    let is_new = local.as_ref().is_none_or(|it| it.open_runs().is_empty())
        && !arguments.dry_run
        && !arguments.abandon;
    let facts = is_new
        .then(|| beside(&arguments.journal, &format!("facts-{}", Timestamp::now().as_second())));
    let (source, cluster) =
        read((&arguments.cluster, &arguments.hooks), local.as_ref(), facts.as_deref()).await?;
    let console = Console::new(events.clone(), arguments.yes, cluster.title());
    let opening = Opening {
        command: "recover",
        file,
        is_dry_run: arguments.dry_run,
        copies: cluster.copies(),
        events,
    };
    let (mut keeper, unread) = Keeper::open(opening).await?;
    // Nothing that a recovery can do without may block it.
    if let Some(why) = unread {
        console.events.say(format!("Not covered: {why}."));
    }
    let stored = valid(local, &mut keeper)?;
    if arguments.abandon {
        let run = stored.and_then(|it| it.open_runs().pop()).map(|it| (it, new_object()));
        return abandon(run, (keeper, cluster.copies()), console).await;
    }
    Box::pin(plan_recovery(arguments, (keeper, stored), (source, cluster, facts), console)).await
}

/// Returns the journal with the last recovery: the local one, or that of the record.
pub(super) fn valid(
    local: Option<Group0Upgrade>,
    keeper: &mut Keeper<impl Media>,
) -> Result<Option<Group0Upgrade>, Error> {
    let local = local.filter(|it| last_recovery(it).is_some());
    let stored = keeper.newer(local.as_ref())?.or(local).map(sanitized);
    if stored.as_ref().is_none_or(|it| it.open_runs().is_empty()) {
        keeper.begin_anew();
    }
    Ok(stored)
}

fn last_recovery(object: &Group0Upgrade) -> Option<&DatabaseRecovery> {
    object.status.as_ref()?.journal.as_ref()?.database_recovery.as_ref()
}

async fn plan_recovery(
    arguments: &RecoverArguments,
    (keeper, stored): (Keeper<Store>, Option<Group0Upgrade>),
    (source, mut cluster, facts): (Source, Cluster, Option<PathBuf>),
    mut console: Console,
) -> Result<End, Error> {
    let begun = stored
        .as_ref()
        .and_then(|it| it.status.as_ref()?.journal.as_ref()?.active_database_recovery());
    let (access, events) = (&source.settings.access, console.events.clone());
    let hooks = &Hooks {
        replace: arguments.replace.clone(),
        nodetool: arguments.nodetool.clone(),
        keeps_output_clean: arguments.cluster.output == Output::Json,
        ..arguments.hooks.clone()
    };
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
    let has_begun = recovery::has_begun(&situation)
        || (!situation.lost.is_empty() && recovery::is_irreversible(&situation));
    if has_begun && stored.is_none() {
        events.say(WITHOUT_JOURNAL);
    }
    let open = stored.as_ref().filter(|_| begun.is_some());
    let target = jump::target(arguments, open, &situation)?;
    let installer = jump::installer(arguments)?;
    let mut outcome = recovery::plan_with(&situation, target, &cluster.survey);
    if let Ok(plan) = &mut outcome
        && arguments.accepts(NO_SNAPSHOT)
        && target.is_none()
    {
        net::remove(plan);
    }
    let has_leader = cluster.survey.facts().any(|it| it.recovery_leader.is_some());
    if begun.is_none() && outcome.is_ok() && recovery::is_over(&situation) && !has_leader {
        events.say("Group 0 is recovered, and only its journal would let this command finish the rest. `recovery-plan` with the same --lost prints what is left, such as the repair.");
        return Ok(RECOVERY_REFUSED);
    }
    let ways = match &outcome {
        Ok(plan) => {
            let (accepts, jump) = (arguments.accepts(LITTLE_SPACE), target.zip(Some(&installer)));
            routes::of_recovery(&source, hooks, &mut cluster, plan, accepts, jump).await.map_err(
                |lines| {
                    events.show(Section::read(&lines));
                    RECOVERY_REFUSED
                },
            )
        }
        // A survivor may be restarting.
        Err(_) if begun.is_some() => Ok(Vec::new()),
        Err(refusals) => Err(refuse(&events, refusals, (&source, &cluster), stored.as_ref())),
    };
    let mut remarks = match ways {
        Ok(it) => it,
        Err(code) => {
            drop(facts.map(std::fs::remove_file));
            return Ok(code);
        }
    };
    if hooks.replace.is_none() {
        remarks.extend(outcome.iter().flat_map(|it| give_up::offer(&situation, it)));
    }
    remarks.extend(outcome.iter().filter_map(|plan| needed_hosts(arguments, plan)));
    let lost = situation.lost;
    if lost.is_empty() {
        return Err(Error::mistake(
            "no host is lost; `group0-operator recovery-plan --lost none` says what to do",
        ));
    }
    remarks.extend(facts.map(|path| format!("All facts are saved in {}.", path.display())));
    let procedure = Recovery::with(
        remarks,
        !arguments.show_commands && arguments.cluster.output == Output::Text,
        arguments.dry_run,
    )
    .lacking_consent(target.is_some() && jump::lacks_consent(arguments, open));

    let (object, was_contradicted) = recovery_object(arguments, open.cloned(), &lost);
    let mut site = machines((keeper, object), &source, cluster, hooks.clone(), events);
    (site.is_assumed_down, site.to_replace) = (arguments.assume_down, situation.to_replace);
    site.metrics_port = arguments.metrics_port;
    site.installer = installer;
    if was_contradicted && !arguments.dry_run && !console.confirms(ARE_OFF).await {
        return Ok(NOT_CONFIRMED);
    }
    let awaits_nodes = begun.is_some_and(|it| it.led.is_none())
        && stored.is_some_and(|it| it.spec.recovery.add_nodes);
    if awaits_nodes && !arguments.add_nodes {
        console.events.say("This recovery was begun with --add-nodes. Without that option it gives the lost nodes up.");
        if !arguments.dry_run && !console.confirms("Give them up?").await {
            return Ok(NOT_CONFIRMED);
        }
    }
    drive(&mut site, procedure, console, source.warnings).await
}

/// Names the hosts of `--remove-host` that the plan replaces all the same.
fn needed_hosts(arguments: &RecoverArguments, plan: &RecoveryPlan) -> Option<String> {
    let fates = &plan.led.as_ref()?.fates;
    let is_replaced =
        |host: &&Uuid| fates.get(&HostId(**host)).is_some_and(|fate| fate.is_replaced);
    let hosts: Vec<_> =
        arguments.remove_host.iter().filter(is_replaced).map(Uuid::to_string).collect();

    (!hosts.is_empty()).then(|| {
        format!(
            "--remove-host has no effect on {}: the survivors alone lack a node or a rack for the \
             replicas. Decommission a new node afterwards, if the cluster can do without it.",
            listed(&hosts)
        )
    })
}

/// Prints a refusal. If no recovery is needed, also prints what the last one has left to do.
fn refuse(
    events: &Events,
    refusals: &[Refusal],
    (source, cluster): (&Source, &Cluster),
    stored: Option<&Group0Upgrade>,
) -> End {
    let commands = source.commands(cluster);
    let (code, text) = refused(refusals, &commands);
    events.emit(Event::Refused { text, reasons: None });
    let ended = stored.and_then(last_recovery).filter(|_| code == 1);
    if let Some((ended, led)) = ended.and_then(|it| Some((it, it.led.as_ref()?))) {
        events.say(if ended.is_incomplete() {
            "The last recovery has ended before the cluster was whole. It left this to do:"
        } else {
            "The last recovery is complete. It left this to do:"
        });

        let skips_repair = stored.is_some_and(|it| it.spec.recovery.skip_repair);
        let left = [
            ended.gaps().map(str::to_owned).collect(),
            net::to_load(ended, &cluster.survey, &commands),
            recovery::leader::afterwards(ended.loss.as_deref(), led, skips_repair),
            net::to_delete(ended, &cluster.survey, &commands),
        ];
        events.show(Section::read(&left.concat()));
    }
    if code == NOT_NEEDED.exit_code { NOT_NEEDED } else { RECOVERY_REFUSED }
}

/// Returns the object for these options, and whether ScyllaDB has called a lost host alive before.
pub(super) fn recovery_object(
    arguments: &RecoverArguments,
    begun: Option<Group0Upgrade>,
    lost: &BTreeSet<Uuid>,
) -> (Group0Upgrade, bool) {
    let mut object = begun.unwrap_or_else(new_object);
    let declared =
        |host: &Uuid| ConfirmedDead { host_id: host.to_string(), reason: "--lost".into() };
    (object.spec.recovery.confirm_dead, object.spec.recovery.carry_out) =
        (lost.iter().map(declared).collect(), true);
    object.spec.recovery.skip_repair = arguments.skip_repair;
    object.spec.recovery.skip_snapshot = arguments.accepts(NO_SNAPSHOT);
    object.spec.recovery.add_nodes = arguments.add_nodes;
    object.spec.recovery.allow_newer_release |= arguments.allow_newer_release;
    if let Some(target) = arguments.to {
        object.spec.recovery.to_release = Some(target.to_string());
    }
    let mut journal = object.status.as_mut().and_then(|it| it.journal.as_mut());
    // The person may have suspended another writer since.
    if let Some(it) = &mut journal {
        it.changes.clear();
    }
    let mut begun = journal.and_then(|it| it.database_recovery.as_mut());
    let contradiction = begun.as_mut().and_then(|it| it.contradiction.take());
    if let Some(begun) = begun.filter(|it| arguments.retry == Some(it.retries + 1)) {
        begun.retry();
    }
    (object, contradiction.is_some())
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
        .filter(|it| approved(**it).unwrap_or(arguments.add_nodes || arguments.replace.is_some()));
    Ok(by_default.copied().chain(replaced).collect())
}
