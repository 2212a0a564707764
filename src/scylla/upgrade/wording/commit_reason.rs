//! Words why a new template or `scylla.yaml` is refused.

use super::{audience::Audience, setting_reason};
use crate::{
    scylla::{
        cluster::layout_reasons::REMOVE_HOOK,
        upgrade::reason::{
            pod::{Account, CommitReason, OwnerChange, Spread, Undo},
            setting::SettingReason,
        },
    },
    stored::request::Risk,
    text::{listed, meant, shell_word},
};
use serde_json::json;

pub(crate) fn text(reason: &CommitReason, audience: Audience<'_>) -> String {
    const UNKNOWN_RELEASE: &str = "the new images do not all name one release. Give each \
                                   StatefulSet the same tag, such as 2026.4.2, or its pod \
                                   template the annotation group0.dev/release";

    match reason {
        CommitReason::UnknownRelease => UNKNOWN_RELEASE.into(),
        CommitReason::Downgrade { target, oldest, downgrade } => {
            let cause = downgrade.cause(*target, *oldest);
            if downgrade.is_open_to_consent() {
                audience.overrule(&cause, Risk::EarlierPatch)
            } else {
                format!("{cause}. Commit {oldest} again. Only a backup restores the former release")
            }
        }
        CommitReason::NoUpgradePath { why, releases } => format!("{why} Commit {releases}"),
        CommitReason::NewerRelease(why) => audience.overrule(why, Risk::NewerRelease),
        CommitReason::RollbackNeedsTables(target) => {
            let cause = format!(
                "ScyllaDB's guide restores the system tables in a rollback from {target}, and a \
                 revert does not"
            );
            audience.overrule(&cause, Risk::NoRollback)
        }
        CommitReason::RefusedStart(target, violation) => {
            let remedy = violation.remedy.trim_end_matches('.');
            let cause =
                format!("a pod would not start with {target}: {}. {remedy}", violation.cause);
            audience.overrule(&cause, Risk::RiskySetting)
        }
        CommitReason::Cancelled => {
            "spec.cancel is set. Unset it. To roll back, revert the commit".into()
        }
        CommitReason::MemberWithoutPod(node) => format!(
            "the member {node} runs in none of the pods. If you have lowered replicas, raise it \
             again, and decommission that node first. If it belongs to a new rack, add that to \
             spec.clusterRef.statefulSets. A rollout needs all data centres in one Group0Upgrade"
        ),
        CommitReason::NeedsMoveFirst => format!(
            "{MOVE_FIRST} Revert the image, approve the upgrade to Raft, and then commit the image \
             again"
        ),
        CommitReason::EndsGossip(key) => format!(
            "it would also end {}, which cannot be undone. Keep that setting for now",
            key.setting()
        ),
        CommitReason::StopHook { container, pods } => format!(
            "in {}, a stop hook of the container {container} decommissions the node, which then \
             never starts again. {REMOVE_HOOK}",
            listed(pods)
        ),
        CommitReason::NewStopHook(container) => format!(
            "the new template gives the container {container} a stop hook that decommissions the \
             node, which then never starts again. Let the hook run `nodetool drain` instead"
        ),
        CommitReason::OtherOwner(change) => of_owner(change, Some(audience)),
        CommitReason::BadConfiguration(finding) => finding.message.clone(),
        CommitReason::Setting { setting, file } => of_setting(setting, file.as_deref(), audience),
        CommitReason::AfterSpread(reason, spread) => after_spread(reason, spread, audience),
    }
}

const MOVE_FIRST: &str =
    "the new release needs an upgrade to Raft first, and that needs restarts on the present one.";

fn of_setting(reason: &SettingReason, file: Option<&str>, audience: Audience<'_>) -> String {
    let hint = match reason {
        SettingReason::UnknownKey { key, known } => meant(key, known.iter().cloned()),
        _ => String::new(),
    };
    let place = match file {
        Some(file) => format!("scylla.yaml in {file}"),
        None => "the arguments in the pod template".into(),
    };

    format!(
        "{}.{hint} Correct {place}, or {}",
        setting_reason::cause(reason),
        audience.accept(Risk::RiskySetting)
    )
}

/// Only an audience can accept the risk.
pub(crate) fn of_owner(change: &OwnerChange, audience: Option<Audience<'_>>) -> String {
    let OwnerChange { namespace, set, from, to, image, mounts } = change;
    let name = |account: &Account| match account {
        Account::Id(0) => "root".to_owned(),
        Account::Id(id) => id.to_string(),
        Account::Scylla => "scylla".to_owned(),
    };
    let origin =
        if *to == Account::Scylla { ", as in the official images after 2025.1" } else { "" };

    let mut command = vec!["chown".to_owned(), "-R".to_owned(), name(to)];
    command.extend(mounts.iter().map(|(_, path)| path.clone()));
    let mounts: Vec<_> =
        mounts.iter().map(|(name, path)| json!({"name": name, "mountPath": path})).collect();
    let container = json!({
        "name": "data-owner",
        "image": image,
        "command": command,
        "securityContext": {"runAsUser": 0, "runAsNonRoot": false},
        "volumeMounts": mounts,
    });
    let patch = json!({"spec": {"template": {"spec": {"initContainers": [container]}}}});

    let consent = audience.map_or_else(String::new, |audience| {
        format!(" If the user stays or owns the files, {}.", audience.accept(Risk::OtherUser))
    });

    format!(
        "the server's user changes from {} to {}{origin}, and ScyllaDB refuses files of another \
         owner. Keep the user with securityContext.runAsUser.{consent} \
         Or add this init container, also in Git: `kubectl patch -n {} statefulset/{set} -p {}`",
        name(from),
        name(to),
        shell_word(namespace),
        shell_word(&patch.to_string())
    )
}

/// The usual remedy of a refused release would downgrade the pods that have it already.
fn after_spread(reason: &CommitReason, spread: &Spread, audience: Audience<'_>) -> String {
    let Spread { pods, former, undo } = spread;
    let verb = if pods.len() == 1 { "has" } else { "have" };
    let state = format!("{} {verb} the new release already", listed(pods));

    let cause = match reason {
        CommitReason::NoUpgradePath { why, .. } => why,
        CommitReason::NeedsMoveFirst => MOVE_FIRST,
        _ => return format!("{state}, but {}", text(reason, audience)),
    };
    let remedy = match undo {
        Undo::Commit => format!("To roll that back, commit the tag {former}"),
        Undo::Impossible => format!(
            "scylla-operator cannot roll that back, so leave version as it is. The closed \
             readiness gate keeps the other pods on {former}. Take a backup, and ask ScyllaDB's \
             support. `kubectl group0 explain scylladb/hold` shows how to open the readiness gate"
        ),
    };

    format!("{cause} {state}. {remedy}")
}
