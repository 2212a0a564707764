//! Gives each command its examples, its page of the manual, and headings for its options. `--help`, the man pages
//! and the command reference all show the result.

use clap::{Arg, Command};

/// The name of a command, its page, and its examples without the name.
type Entry = (&'static str, &'static str, &'static [&'static str]);

#[rustfmt::skip]
const OPERATOR: [Entry; 14] = [
    ("health", "tasks/check-health", &["--hosts 10.0.0.1 --ssh", "--context prod --watch", "--context prod --save facts.json"]),
    ("ok-to-stop", "tasks/check-health", &["10.0.0.2 --hosts 10.0.0.1 --ssh", "--rack r1 --context prod --wait 10m"]),
    ("ok-to-remove", "tasks/check-health", &["10.0.0.3 --hosts 10.0.0.1 --ssh"]),
    ("explain", "README", &["QuorumLost", "upgrade", "scylladb/rollback"]),
    ("upgrade", "scylladb/upgrade", &["--hosts 10.0.0.1 --ssh --dry-run", "--context prod --to 2026.4 --install apt", "--context prod --rollback"]),
    ("check", "scylladb/upgrade", &["--hosts 10.0.0.1 --ssh", "--namespace scylla --credentials-secret db-ops"]),
    ("roll", "scylladb/roll", &["--hosts 10.0.0.1 --ssh", "--context prod --set compaction_static_shares=100", "--context prod --rollback"]),
    ("recover", "scylladb/recover", &["--hosts 10.0.0.1 --ssh", "--context prod --lost HOST_ID,HOST_ID --dry-run"]),
    ("recovery-plan", "scylladb/recover-reference", &["--hosts 10.0.0.1 --ssh --lost HOST_ID"]),
    ("snapshot", "scylladb/snapshots", &["save rows --hosts 10.0.0.1 --ssh", "load rows --hosts 10.0.1.1 --ssh", "load --name SNAPSHOT --table shop.orders --context prod", "list --context prod", "delete --name SNAPSHOT --context prod"]),
    ("kubectl", "operator/steer", &["status -n scylla"]),
    ("run", "operator/reference", &["--namespace scylla"]),
    ("crd", "operator/group0upgrade", &["--dir crds"]),
    ("local", "node/run-locally", &["-f examples/upgrade.yaml --dir demo"]),
];

#[rustfmt::skip]
const PLUGIN: [Entry; 20] = [
    ("status", "operator/steer", &["-n scylla --watch"]),
    ("plan", "operator/steer", &["-n scylla"]),
    ("approve", "operator/steer", &["-n scylla"]),
    ("pause", "operator/steer", &["db"]),
    ("resume", "operator/steer", &["db"]),
    ("cancel", "operator/steer", &["db --dry-run"]),
    ("retry", "operator/steer", &["db"]),
    ("recover", "tasks/recover-lost-majority", &["-n scylla --credentials-secret db-ops"]),
    ("decommission", "tasks/add-or-remove-node", &["db-3"]),
    ("snapshot", "scylladb/snapshots", &["save rows -n scylla", "load rows -n scylla-new", "list -n scylla"]),
    ("confirm-dead", "operator/members", &["db-2 --reason 'its disk is broken'"]),
    ("confirm-alive", "operator/members", &["db-2"]),
    ("override", "operator/guards", &["ClockOff --for 30m --reason 'NTP is repaired'"]),
    ("check", "tasks/upgrade-to-raft", &["-n scylla"]),
    ("health", "tasks/check-health", &["-n scylla"]),
    ("ok-to-stop", "tasks/check-health", &["db-0 -n scylla"]),
    ("ok-to-remove", "tasks/check-health", &["db-2 -n scylla"]),
    ("explain", "README", &["AwaitingApproval"]),
    ("report", "operator/steer", &["db --dry-run"]),
    ("completion", "operator/steer", &["bash"]),
];

/// Each heading with the long names of its options. All others stand first, under "Options".
#[rustfmt::skip]
const HEADINGS: [(&str, &[&str]); 9] = [
    ("Pacing", &["stop-after", "stop-before-last", "parallel", "pause", "return-within", "wait"]),
    ("Safety checks", &["check", "accept", "watch", "allow", "consistency", "ignore-keyspace", "assume-down"]),
    ("Lost nodes", &["lost", "shrink", "replace", "replace-host", "remove-host", "retry"]),
    ("Connection", &["context", "hosts", "ssh", "ssh-user", "ssh-config", "cql-port", "api-port", "metrics-port", "timeout", "gap"]),
    ("Kubernetes", &["namespace", "kubeconfig", "as", "as-group", "credentials-secret"]),
    ("Credentials", &["cqlshrc", "user", "password-file"]),
    ("TLS", &["ca", "cert", "key", "key-password-file", "skip-name-check", "server-name"]),
    ("Saved facts", &["save", "from"]),
    ("Output", &["output", "verbose", "show-commands", "details"]),
];

/// The options that `-h` shows for a command that reads a cluster.
#[rustfmt::skip]
const USUAL: [&str; 24] = [
    "to", "install", "set", "rack", "lost", "shrink", "replace", "fail-on", "dry-run", "yes", "rollback", "resume",
    "stop-before-last", "wait", "context", "hosts", "ssh", "namespace", "credentials-secret", "user", "password-file",
    "name", "table", "node",
];

/// Begins the last line of a command's help.
pub(super) const MANUAL: &str = "Manual: ";

pub(super) fn of_operator(command: Command) -> Command {
    let reads_cluster = command.get_arguments().any(|it| it.get_id() == "hosts");
    completed(
        if reads_cluster { command.mut_args(headed) } else { command },
        "group0-operator",
        &OPERATOR,
    )
}

pub(super) fn of_plugin(command: Command) -> Command {
    completed(command, "kubectl group0", &PLUGIN)
}

fn headed(option: Arg) -> Arg {
    let is_rare = option.get_long().is_some_and(|it| !USUAL.contains(&it));
    let option = option.hide_short_help(is_rare);
    match HEADINGS.iter().find(|it| option.get_long().is_some_and(|name| it.1.contains(&name))) {
        Some((heading, _)) => option.help_heading(*heading),
        None => option,
    }
}

fn completed(command: Command, program: &str, all: &[Entry]) -> Command {
    let Some((name, page, examples)) = all.iter().find(|it| it.0 == command.get_name()) else {
        return command;
    };
    let examples: Vec<_> = examples.iter().map(|it| format!("  {program} {name} {it}")).collect();
    let own = command.get_after_help().map_or_default(|it| format!("{it}\n\n"));
    command.after_help(format!(
        "Examples:\n{}\n\n{own}{MANUAL}{program} explain {page}",
        examples.join("\n")
    ))
}
