//! Writes the command that leads from a stalled upgrade to the recovery.

use crate::{
    cli::check::args::CheckArguments, model::text::shell_word,
    platform::machines::host::hooks::Hooks,
};
use clap::{Args as _, Command};
use uuid::Uuid;

pub(super) fn recovery(survivors: &[String], dead: &[Uuid], has_hooks: bool) -> String {
    let lost: Vec<_> = dead.iter().map(Uuid::to_string).collect();
    let ssh = (!has_hooks || std::env::args_os().any(|it| it == "--ssh")).then(|| "--ssh".into());
    let mut words = std::env::args_os().map(|it| it.to_string_lossy().into_owned());
    let own =
        [words.next().unwrap_or_default(), "recover".into(), "--hosts".into(), survivors.join(",")];
    let line = own
        .into_iter()
        .chain(ssh)
        .chain(connection(words))
        .chain(["--lost".into(), lost.join(",")]);
    line.map(|it| shell_word(&it)).collect::<Vec<_>>().join(" ")
}

/// Returns those words of a command line that say how to reach a node and its machine.
fn connection(mut words: impl Iterator<Item = String>) -> Vec<String> {
    const OTHERS: [&str; 5] = ["hosts", "ssh", "save", "from", "output"];
    let (known, mut kept) =
        (Hooks::augment_args(CheckArguments::augment_args(Command::new(""))), Vec::new());
    while let Some(word) = words.next() {
        let name = word
            .strip_prefix("--")
            .and_then(|it| it.split('=').next())
            .filter(|it| !OTHERS.contains(it));
        if let Some(option) =
            known.get_arguments().find(|it| name.is_some() && it.get_long() == name)
        {
            let has_value = option.get_action().takes_values() && !word.contains('=');
            kept.push(word);
            kept.extend(words.by_ref().take(has_value.into()));
        }
    }
    kept
}

#[test]
fn the_recovery_gets_the_login_but_no_confirmation() {
    let line = "upgrade --hosts a --skip-name-check --yes --user ops --ca=ca.crt --install x \
         --journal j -o json --ssh-user dba --unit db";
    assert_eq!(
        connection(line.split(' ').map(Into::into)).join(" "),
        "--skip-name-check --user ops --ca=ca.crt --ssh-user dba --unit db"
    );
}
