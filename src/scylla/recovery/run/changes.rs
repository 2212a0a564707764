//! Says how a plan differs from the one that a person has approved, so that nobody has to compare the two.

use crate::{
    observation::HostId,
    scylla::recovery::{
        RecoveryPlan, exposure,
        text::{CHANGED, of_fate},
    },
    stored::{
        journal::{Fate, RecoveryState, TableLoss},
        request::Target,
    },
    text::outline::{Entry, Section},
};

/// Each entry is one difference with its reason. Returns `None` if none of them is known.
pub(super) fn between(
    approved: &RecoveryState,
    plan: &RecoveryPlan,
    release: Option<Target>,
) -> Option<Section> {
    let mut changes = of_hosts(approved, plan);
    let has_further_loss = plan.lost.keys().any(|host| !approved.lost.contains(&HostId(*host)));

    if let (Some(before), Some(now)) = (&approved.led, &plan.led)
        && before.leader != now.leader
    {
        let reason = if plan.lost.contains_key(&before.leader.0) {
            "is lost"
        } else {
            "is no longer the survivor with the newest log"
        };
        changes
            .push(format!("Host {} leads, because host {} {reason}.", now.leader, before.leader));
    }

    if approved.new_release != release {
        changes.push(match release {
            Some(target) => format!("The survivors rejoin with {target}, as you now ask."),
            None => {
                "The survivors keep their release, because you no longer ask for another.".into()
            }
        });
    }

    if let (Some(before), Some(now)) = (&approved.loss, &plan.data) {
        changes.extend(of_loss(before, now, has_further_loss));
    }

    (!changes.is_empty()).then(|| Section::new(CHANGED, changes.into_iter().map(Entry::Item)))
}

fn of_hosts(approved: &RecoveryState, plan: &RecoveryPlan) -> Vec<String> {
    let mut changes = Vec::new();

    for (host, address) in &plan.lost {
        let host = HostId(*host);
        let before = approved.led.as_ref().and_then(|led| led.fates.get(&host));
        let now = plan.led.as_ref().and_then(|led| led.fates.get(&host));

        if !approved.lost.contains(&host) {
            let fate = now.map_or_default(|fate| format!(" It {}.", of_fate(fate)));
            changes.push(format!("Host {host} ({address}) is now declared lost, too.{fate}"));
        } else if let (Some(before), Some(now)) = (before, now)
            && before != now
        {
            let reason = reason_of_fate(before, now);
            changes
                .push(format!("Host {host} ({address}) now {}, because {reason}.", of_fate(now)));
        }
    }

    changes
}

fn reason_of_fate(before: &Fate, now: &Fate) -> &'static str {
    if before.is_replaced != now.is_replaced {
        "your options or the replication of a keyspace have changed"
    } else if before.node == now.node {
        "its pod has other PVCs than at the approval"
    } else {
        "its node has another name than at the approval"
    }
}

fn of_loss(before: &[TableLoss], now: &[TableLoss], has_further_loss: bool) -> Vec<String> {
    let (before, now) = (exposure::lines(before), exposure::lines(now));
    let only_in = |lines: &[String], others: &[String], prefix: &str| {
        let own = lines.iter().filter(|line| !others.contains(line));
        own.map(|line| format!("{prefix} {line}")).collect::<Vec<_>>()
    };

    let mut changes = [only_in(&before, &now, "Before:"), only_in(&now, &before, "Now:")].concat();
    if !changes.is_empty() {
        let reason = if has_further_loss {
            "a further host is lost"
        } else {
            "the survivors report other tables or replicas than at the approval"
        };
        changes.insert(0, format!("The loss differs, because {reason}."));
    }

    changes
}
