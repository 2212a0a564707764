//! Writes the commands that lead on from a run, with the options that the user has given to it.

use super::{recover::RecoverArguments, roll::RollArguments, upgrade::UpgradeArguments};
use crate::{
    cli::{connection::args::CheckArguments, words},
    servers::host::hooks::Hooks,
    stored::{
        open_run::{OpenRun, RunCommand},
        request::{Origin, Target},
    },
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
    let line = |direction: Option<&str>| {
        let mut own = vec![command.name()];
        own.extend(direction);
        own.extend(options.iter().map(String::as_str));
        again(&own, &["hosts", "ssh"])
    };

    let direction = match command {
        RunCommand::Recover => None,
        _ if run.is_rollback => Some("--rollback"),
        _ => Some("--resume"),
    };
    [Some(line(direction)), run.can_roll_back.then(|| line(Some("--rollback")))]
}

pub(in crate::cli) fn recovery(survivors: &[String], dead: &[Uuid], has_hooks: bool) -> String {
    let hosts = survivors.join(",");
    let mut own = vec!["recover", "--hosts", &hosts];
    if !has_hooks || words::given().any(|word| word == "--ssh") {
        own.push("--ssh");
    }

    let lost: Vec<_> = dead.iter().map(Uuid::to_string).collect();
    format!("{} --lost {}", again(&own, &[]), lost.join(","))
}

/// Returns the command that does all that is left on the present release.
pub(in crate::cli) fn upgrade() -> String {
    again(&["upgrade", "--ssh"], &["hosts"])
}

pub(crate) fn rollback(origin: Origin) -> String {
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
    let mut given = words::given();
    let program = given.next();

    let mut line = Vec::from_iter(program);
    line.extend(own.iter().map(ToString::to_string));
    line.extend(connection(given, also));

    let quoted: Vec<_> = line.iter().map(|word| shell_word(word)).collect();
    quoted.join(" ")
}

/// Returns those words of a command line that say how to reach a node and its server, and `also` these options.
fn connection(words: impl Iterator<Item = String>, also: &[&str]) -> Vec<String> {
    const OTHERS: [&str; 6] = ["verbose", "hosts", "ssh", "save", "from", "output"];
    let shared = Hooks::augment_args(CheckArguments::augment_args(Command::new("")));
    let is_shared =
        |name: &str| shared.get_arguments().any(|option| option.get_long() == Some(name));

    options(words, |name| also.contains(&name) || (is_shared(name) && !OTHERS.contains(&name)))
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
    let find = |word: &str| {
        let name = word.strip_prefix("--")?.split('=').next()?;
        all.iter().flat_map(Command::get_arguments).find(|option| option.get_long() == Some(name))
    };

    let mut kept = Vec::new();
    while let Some(word) = words.next() {
        if let Some(option) = find(&word)
            && option.get_long().is_some_and(&is_wanted)
        {
            let value_follows = option.get_action().takes_values() && !word.contains('=');
            kept.push(word);
            if value_follows {
                kept.extend(words.next());
            }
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
