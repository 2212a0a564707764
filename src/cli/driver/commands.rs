//! Writes the commands that lead on from a run, with the options that the user has given to it.

use crate::{
    cli::{
        connection::args::CheckArguments, recover::args::RecoverArguments,
        roll::args::RollArguments, upgrade::args::UpgradeArguments, words,
    },
    scylla::request::{Origin, Target},
    servers::host::hooks::Hooks,
    stored::open_run::{OpenRun, RunCommand},
    text::shell_word,
};
use clap::{Args as _, Command};
use uuid::Uuid;

/// The options that a record may pass on to another person. None is a secret, a command, a consent or a limit.
const PASSED_ON: [&str; 12] = [
    "consistency",
    "ignore-keyspace",
    "allow",
    "parallel",
    "pause",
    "watch",
    "wait",
    "return-within",
    "metrics-port",
    "unit",
    "config-file",
    "skip-repair",
];

pub(in crate::cli) fn passed_on(words: impl Iterator<Item = String>) -> Vec<String> {
    let is_wanted = |name: &str| PASSED_ON.contains(&name);
    let mut kept = options(words, is_wanted);

    // A record could pass any other option on in the place of a value.
    kept.retain(|word| match word.strip_prefix("--") {
        Some(option) => option.split('=').next().is_some_and(is_wanted),
        None => !word.starts_with('-'),
    });
    kept
}

/// Returns the command that continues a run, and the one that undoes it.
pub(in crate::cli) fn next_steps(run: &OpenRun) -> [Option<String>; 2] {
    let Some(command) = run.command else { return [None, None] };
    let options = passed_on(run.options.iter().cloned());
    let with = |direction: Option<&str>| {
        let own =
            [command.name()].into_iter().chain(direction).chain(options.iter().map(String::as_str));
        again(&own.collect::<Vec<_>>(), &["hosts", "ssh"])
    };
    let direction = if run.is_rollback { "--rollback" } else { "--resume" };
    [
        Some(with((command != RunCommand::Recover).then_some(direction))),
        run.can_roll_back.then(|| with(Some("--rollback"))),
    ]
}

pub(in crate::cli) fn recovery(survivors: &[String], dead: &[Uuid], has_hooks: bool) -> String {
    let lost: Vec<_> = dead.iter().map(Uuid::to_string).collect();
    let ssh = (!has_hooks || words::given().any(|it| it == "--ssh")).then_some("--ssh");
    let hosts = survivors.join(",");
    let own: Vec<_> = ["recover", "--hosts", &hosts].into_iter().chain(ssh).collect();
    format!("{} --lost {}", again(&own, &[]), lost.join(","))
}

/// Returns the command that does all that is left on the present release.
pub(in crate::cli) fn upgrade() -> String {
    again(&["upgrade", "--ssh"], &["hosts"])
}

pub(super) fn rollback(origin: Origin) -> String {
    const ALSO: [&str; 7] =
        ["hosts", "ssh", "journal", "consistency", "ignore-keyspace", "return-within", "allow"];
    again(&[if origin == Origin::Roll { "roll" } else { "upgrade" }, "--rollback"], &ALSO)
}

pub(in crate::cli) fn plan_of_upgrade(to: Target) -> String {
    const ALSO: [&str; 7] =
        ["hosts", "ssh", "from", "journal", "consistency", "ignore-keyspace", "postpone-move"];
    again(&["upgrade", "--dry-run", "--to", &to.to_string()], &ALSO)
}

/// Returns a command of this program with these words, the user's connection, and `also` these of the user's options.
fn again(own: &[&str], also: &[&str]) -> String {
    let mut words = words::given();
    let line = words
        .next()
        .into_iter()
        .chain(own.iter().map(ToString::to_string))
        .chain(connection(words, also));
    line.map(|it| shell_word(&it)).collect::<Vec<_>>().join(" ")
}

/// Returns those words of a command line that say how to reach a node and its machine, and `also` these options.
fn connection(words: impl Iterator<Item = String>, also: &[&str]) -> Vec<String> {
    const OTHERS: [&str; 6] = ["verbose", "hosts", "ssh", "save", "from", "output"];
    let shared = Hooks::augment_args(CheckArguments::augment_args(Command::new("")));
    options(words, |name| {
        also.contains(&name)
            || (!OTHERS.contains(&name)
                && shared.get_arguments().any(|it| it.get_long() == Some(name)))
    })
}

/// Returns the wanted options of a command line, with their values.
fn options(
    mut words: impl Iterator<Item = String>,
    is_wanted: impl Fn(&str) -> bool,
) -> Vec<String> {
    let all = [
        RecoverArguments::augment_args(Command::new("")),
        RollArguments::augment_args(Command::new("")),
        UpgradeArguments::augment_args(Command::new("")),
    ];
    let mut kept = Vec::new();
    while let Some(word) = words.next() {
        let Some(name) = word.strip_prefix("--").and_then(|it| it.split('=').next()) else {
            continue;
        };
        let Some(option) =
            all.iter().flat_map(Command::get_arguments).find(|it| it.get_long() == Some(name))
        else {
            continue;
        };
        if is_wanted(name) {
            let value = (option.get_action().takes_values() && !word.contains('='))
                .then(|| words.next())
                .flatten();
            kept.extend([word].into_iter().chain(value));
        }
    }
    kept
}

#[test]
fn the_recovery_gets_the_login_but_no_confirmation() {
    let line = "upgrade --hosts a --skip-name-check --yes --user ops --ca=ca.crt --install x \
                --journal j -o json --ssh-user dba --unit db";
    assert_eq!(
        connection(line.split(' ').map(Into::into), &[]).join(" "),
        "--skip-name-check --user ops --ca=ca.crt --ssh-user dba --unit db"
    );
}

#[test]
fn a_record_passes_no_command_and_no_consent_on() {
    let line = "--pause 5s --check x --unit --restart=x --wait -y";
    assert_eq!(passed_on(line.split(' ').map(Into::into)).join(" "), "--pause 5s --unit --wait");
}
