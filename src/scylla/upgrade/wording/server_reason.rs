//! Words the reasons of servers, each once for all nodes that have it.

use super::{audience::Audience, machine_plan, setting_reason};
use crate::{
    scylla::{
        release::version_upgrade,
        stop_check::room::gigabytes,
        upgrade::{
            reason::{
                server::{PackageRemedy, ServerReason, SigningKey},
                setting::SettingReason,
            },
            roll::summary::STORE,
        },
    },
    stored::request::{Risk, Target},
    text::{first_line, listed, outline::Entry, shell_word},
};
use std::collections::BTreeMap;

const PACKAGES_WITH_HOOKS: &str = "apt and dnf need the built-in ssh restart, because --install \
                                   would run on this computer. Give your own --install, or leave \
                                   out --restart and --stop";

pub(crate) fn entries(reasons: &[(String, ServerReason)], cluster_size: usize) -> Vec<Entry> {
    let mut paragraphs = BTreeMap::<_, Vec<_>>::new();
    for (node, reason) in reasons {
        paragraphs.entry((text(reason), commands(reason))).or_default().push(node);
    }

    let mut entries = Vec::new();
    for ((text, commands), mut nodes) in paragraphs {
        nodes.sort();
        entries.push(Entry::Item(format!("{}: {text}", machine_plan::named(&nodes, cluster_size))));
        entries.extend(commands.into_iter().map(Entry::Command));
    }

    entries
}

fn text(reason: &ServerReason) -> String {
    let audience = Audience::Terminal;

    match reason {
        ServerReason::Unreachable(error) | ServerReason::UneditableFile(error) => error.clone(),
        ServerReason::Silent { error, is_seen_down } => {
            let advice = if *is_seen_down {
                "If the server is permanently lost, `recover --lost` replaces it"
            } else {
                "The other nodes do not see it down, so check the network path to it"
            };
            let error = error.trim_end().trim_end_matches('.');
            format!("{error}. Its node does not answer either. {advice}")
        }
        ServerReason::CannotConfigure => {
            "its scylla.yaml must change. Add --ssh, or give --configure".into()
        }
        ServerReason::PackagesWithHooks => PACKAGES_WITH_HOOKS.into(),
        ServerReason::WrongService(error) => format!(
            "the node answers, but its server reports this: {}. Name its systemd unit with --unit, \
             or check your --restart and --is-running",
            first_line(error)
        ),
        ServerReason::ReturnedGossipKey(key) => {
            let option = match key.value() {
                Some(value) => format!("--set {}={value}", key.name()),
                None => format!("--unset {}", key.name()),
            };
            format!(
                "the node runs without {}, but its scylla.yaml has that key, so it may not start \
                 again. Add {option}",
                key.setting()
            )
        }
        ServerReason::RollbackNeedsFile => {
            "a rollback must read scylla.yaml, to spare later edits. Add --show-config".into()
        }
        ServerReason::UnreadableFile(error) => {
            format!("{error}. If the file is elsewhere, name it with --config-file")
        }
        ServerReason::InvalidYaml { path, line } => {
            let cause = format!(
                "{path} is not valid YAML at line {line}, so the node would not start. Correct it"
            );
            audience.overrule(&cause, Risk::UnparsedFile)
        }
        ServerReason::Settings(hazards) => {
            hazards.iter().map(of_hazard).collect::<Vec<_>>().join(". Also, ")
        }
        ServerReason::RefusedStart(violation) => {
            let remedy = violation.remedy.trim_end_matches('.');
            let cause = format!("the node would not start again: {}. {remedy}", violation.cause);
            audience.overrule(&cause, Risk::RiskySetting)
        }
        ServerReason::NoReinstall { former } => format!(
            "no command installs {former} again. Add --install apt, --install dnf, or --install \
             with your own command, which gets $RELEASE"
        ),
        ServerReason::OtherRelease { running, installed } => format!(
            "the node runs {running}, but {installed} is installed, so a restart would change its \
             release. Install {running} again. Only the last step of `upgrade --to` may change a \
             release"
        ),
        ServerReason::OtherPackages { target, installed } => format!(
            "the node runs {target}, but {installed} is installed now, so it may not start again. \
             Remove the pin, or suspend the tool, that caused this. Then install {target} there \
             again. If that report is wrong, {}",
            audience.accept(Risk::OtherPackages)
        ),
        ServerReason::LittleSpace { free, needed, fits_system } => {
            let smaller = if *fits_system { ", or add --snapshot system" } else { "" };
            let cause = format!(
                "its disk has {} of free space, and the snapshot can grow to {}. Free some \
                 space{smaller}",
                gigabytes(*free),
                gigabytes(*needed)
            );
            audience.overrule(&cause, Risk::LittleSpace)
        }
        ServerReason::FilledBySnapshot { free, tag } => {
            let cause = format!(
                "its disk has only {} of free space left since its snapshot, and a full disk stops \
                 the node. Free some space. `nodetool clearsnapshot -t group0-{tag}` there deletes \
                 the snapshot",
                gigabytes(*free)
            );
            audience.overrule(&cause, Risk::LittleSpace)
        }
        ServerReason::OldProcessor { target, missing_flags } => format!(
            "{target} needs x86-64-v3, and the processor lacks {missing_flags}. Give the server a \
             newer type of processor, or replace it"
        ),
        ServerReason::UnequalPatches { own, least } => {
            format!("it would get {own}, but others {least}. Name the patch release in --to")
        }
        ServerReason::CannotInstall { remedy: PackageRemedy::Trust(key), .. } => of_key(key),
        ServerReason::CannotInstall { error, remedy } => {
            format!("{error}. {}", of_packages(remedy))
        }
        ServerReason::RollbackNeedsTables(target) => format!(
            "ScyllaDB's guide restores the system tables in a rollback from {target}, and \
             --rollback restores only packages. To do that part by hand if you need it, {}",
            audience.accept(Risk::NoRollback)
        ),
        ServerReason::NoFormerPackages { former, remedy } => format!(
            "the packages of {former} are not available for a rollback. To continue without them, \
             {}. Otherwise: {}",
            audience.accept(Risk::NoRollback),
            of_packages(remedy)
        ),
    }
}

fn of_hazard(reason: &SettingReason) -> String {
    let mut text = setting_reason::cause(reason);
    if let Some(remedy) = setting_reason::remedy_in_command(reason) {
        text = format!("{text}. {remedy}");
    }

    match reason.risk() {
        Some(risk) => Audience::Terminal.overrule(&text, risk),
        None => text,
    }
}

fn of_packages(remedy: &PackageRemedy) -> String {
    let quoted = |log: &Option<String>| match log {
        Some(line) => format!(". The package manager says: {line}"),
        None => String::new(),
    };

    match remedy {
        PackageRemedy::Mend => "Fix that, or give your own --install".into(),
        PackageRemedy::AddRepository { log } => {
            format!("Add a repository with that release{}", quoted(log))
        }
        PackageRemedy::ChooseRelease(releases) => {
            let names: Vec<_> = releases.iter().map(ToString::to_string).collect();
            format!("Give --to one of {}", listed(&names))
        }
        PackageRemedy::UsePackages => {
            "install ScyllaDB from packages, or let --install use $RELEASE".into()
        }
        PackageRemedy::Copy { names, release, log } => {
            format!("copy {} to {STORE}/{release}{}", listed(names), quoted(log))
        }
        PackageRemedy::Trust(key) => of_key(key),
    }
}

/// The id comes from the repository, so it is compared with that of the guide.
fn of_key(key: &SigningKey) -> String {
    let state = if key.has_expired { "has expired" } else { "is missing" };
    let series = Target { series: key.series, patch: None };
    let origin = match version_upgrade::signing_key(key.series) {
        Some(known) if key.id.ends_with(known) => "ScyllaDB's guide names that key".into(),
        Some(known) => format!("ScyllaDB's guide names {known}, so find out whose key this is"),
        None => "Compare it with ScyllaDB's guide".into(),
    };

    format!(
        "the signing key {} of {series} {state}. {origin}. To trust it beside the other keys, run \
         there:",
        key.id
    )
}

/// Returns the commands that fix the fault on its machine.
fn commands(reason: &ServerReason) -> Vec<String> {
    let (ServerReason::CannotInstall { remedy, .. }
    | ServerReason::NoFormerPackages { remedy, .. }) = reason
    else {
        return Vec::new();
    };
    let PackageRemedy::Trust(SigningKey { id, is_for_rpm, keyring, .. }) = remedy else {
        return Vec::new();
    };

    let keyring = keyring.as_deref().unwrap_or("/etc/apt/trusted.gpg.d/scylladb.asc");
    let file = shell_word(keyring);
    let trust = if *is_for_rpm {
        format!("gpg --export --armor {id} >{id}.asc && sudo rpm --import {id}.asc")
    } else if keyring.rsplit('.').next() == Some("asc") {
        format!("gpg --export --armor {id} | sudo tee -a {file} >/dev/null")
    } else {
        format!("gpg --export {id} | sudo gpg --no-default-keyring --keyring {file} --import")
    };

    vec![format!("gpg --keyserver hkps://keyserver.ubuntu.com --recv-keys {id}"), trust]
}
