//! Leads from a stalled upgrade to the recovery. Only the user can say that a host is lost.

use crate::{
    cli::{check::args::CheckArguments, machines::events::instruct},
    dialect::scylla::cluster::{members::Member, view::View},
    model::text::{listed, shell_word},
};
use clap::{Args as _, Command};

pub(super) fn explain(view: &View<'_>, dead: &[&Member]) {
    let names: Vec<_> = dead.iter().map(|it| &it.node).collect();
    let effect = if view.is_quorum_lost() {
        "Group 0 has no majority"
    } else {
        "The move to Raft cannot end"
    };
    let text = format!(
        "{effect}, because these nodes are down: {}. Start them, and run this command \
         again. Do not remove or replace them. Only if they are permanently lost: switch \
         them off, recover the cluster, and then run this command again. The recovery shows \
         its loss and asks first:",
        listed(&names)
    );
    let survivors: Vec<_> =
        view.those(|it| it.failure.is_none()).iter().map(|it| it.node.as_str()).collect();
    let lost: Vec<_> = dead.iter().map(|it| it.host_id.to_string()).collect();
    let mut words = std::env::args_os().map(|it| it.to_string_lossy().into_owned());
    let own = [
        words.next().unwrap_or_default(),
        "recover".into(),
        "--hosts".into(),
        survivors.join(","),
        "--ssh".into(),
    ];
    let line = own.into_iter().chain(connection(words)).chain(["--lost".into(), lost.join(",")]);
    instruct(&text, &[line.map(|it| shell_word(&it)).collect::<Vec<_>>().join(" ")]);
}

/// Returns those words of a command line that say how to connect to a node.
fn connection(mut words: impl Iterator<Item = String>) -> Vec<String> {
    const OTHERS: [&str; 5] = ["hosts", "ssh", "save", "from", "output"];
    let (known, mut kept) = (CheckArguments::augment_args(Command::new("")), Vec::new());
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
         --journal j -o json --ssh-user dba";
    assert_eq!(
        connection(line.split(' ').map(Into::into)).join(" "),
        "--skip-name-check --user ops --ca=ca.crt --ssh-user dba"
    );
}
