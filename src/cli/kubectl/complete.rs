//! Completes commands and names of objects while a person types.
//!
//! kubectl runs the program `kubectl_complete-group0` with the words that were typed, the last of
//! which may be empty. kubectl expects one candidate per line, followed by a Cobra completion
//! directive. If a person types `kubectl-group0` or `group0-operator` instead, the shell asks the
//! typed program for the candidates.

use super::{
    COMPLETER, PROGRAM,
    args::{Place, Plugin, Shell},
    change, explain,
    place::Cluster,
};
use crate::{cli::terminal, crd::Group0Upgrade, error::Error, kubernetes::api::upgrades};
use clap::{Command, CommandFactory as _};
use clap_complete::{
    engine::{self, ArgValueCandidates, CompletionCandidate},
    env::{Bash, EnvCompleter, Fish, Zsh},
};
use k8s_openapi::api::core::v1::Namespace;
use kube::{Api, ResourceExt, api::ListParams};
use std::{
    env,
    ffi::{OsStr, OsString},
    time::Duration,
};
use tokio::{runtime::Builder, time::timeout};

/// The environment variable by which a shell asks for candidates.
pub const VARIABLE: &str = "GROUP0_COMPLETE";
/// How long names may take. A person waits for them.
const LIMIT: Duration = Duration::from_secs(3);
/// The directive of Cobra that forbids file names as further candidates.
const NO_FILES: &str = ":4";

/// Prints the candidates for the last word that was typed after `kubectl group0`.
pub fn answer_kubectl() {
    let words: Vec<OsString> =
        std::iter::once(PROGRAM.into()).chain(env::args_os().skip(1)).collect();
    let (last, folder) = (words.len() - 1, env::current_dir().ok());
    let found = engine::complete(
        &mut with_candidates(Plugin::command()),
        words.clone(),
        last,
        folder.as_deref(),
    );
    let line = |candidate: &CompletionCandidate| {
        let value = candidate.get_value().to_string_lossy().into_owned();
        let help = candidate.get_help().map_or_default(ToString::to_string);
        format!("{value}\t{}\n", help.lines().next().unwrap_or_default())
    };
    // kubectl offers flags only to a person who has begun one.
    let is_flag = |word: &OsStr| word.as_encoded_bytes().starts_with(b"-");
    let wants_flags = words.last().is_some_and(|word| is_flag(word));
    let found = found.unwrap_or_default();
    let wanted = found.iter().filter(|it| wants_flags || !is_flag(it.get_value()));
    let lines: String = wanted.map(line).collect();
    terminal::write(&format!("{lines}{NO_FILES}\n"));
}

/// Prints the script by which a shell completes both programs.
pub fn script(shell: Shell) -> Result<(), Error> {
    let shell: &dyn EnvCompleter = match shell {
        Shell::Bash => &Bash,
        Shell::Zsh => &Zsh,
        Shell::Fish => &Fish,
    };
    let mut text = format!(
        "# The shell completes `kubectl group0` if the program {PROGRAM} is also on the PATH with\n\
         # the name {COMPLETER}, for example by a symbolic link.\n"
    )
    .into_bytes();
    for program in [PROGRAM, "group0-operator"] {
        let written = shell.write_registration(VARIABLE, program, program, program, &mut text);
        written
            .map_err(|error| Error::failure(format!("the script cannot be written: {error}")))?;
    }
    terminal::write(&String::from_utf8_lossy(&text));
    Ok(())
}

/// The contexts of the kubeconfig.
pub fn contexts() -> Vec<CompletionCandidate> {
    let file = typed().choice().file().ok().flatten();
    let contexts = file.map_or_default(|file| file.contexts);
    candidates(contexts.into_iter().map(|context| context.name))
}

/// The namespaces of the cluster.
pub fn namespaces() -> Vec<CompletionCandidate> {
    candidates(ask(async |cluster| {
        let found = Api::<Namespace>::all(cluster.client).list(&ListParams::default()).await;
        found.map(|found| found.items.iter().map(ResourceExt::name_any).collect())
    }))
}

/// The upgrades of the chosen namespace.
pub fn upgrades() -> Vec<CompletionCandidate> {
    candidates(objects().iter().map(ResourceExt::name_any))
}

/// The hosts of the chosen namespace that show no sign of life.
pub fn lost_hosts() -> Vec<CompletionCandidate> {
    let statuses = objects().into_iter().filter_map(|object| object.status);
    let hosts = statuses.flat_map(|status| status.silent).filter(|host| !host.given_up);
    hosts
        .map(|host| CompletionCandidate::new(host.host_id).help(Some(host.pod_name.into())))
        .collect()
}

/// The guards that can be overridden.
pub fn guards() -> Vec<CompletionCandidate> {
    candidates(change::guards())
}

/// Everything that `explain` knows.
pub fn topics() -> Vec<CompletionCandidate> {
    candidates(explain::topics())
}

fn candidates(names: impl IntoIterator<Item = String>) -> Vec<CompletionCandidate> {
    names.into_iter().map(CompletionCandidate::new).collect()
}

fn objects() -> Vec<Group0Upgrade> {
    ask(async |cluster| {
        let listed = upgrades::list(&cluster.client, Some(&cluster.namespace)).await?;
        Ok(listed.into_iter().filter_map(|listed| listed.object.ok()).collect())
    })
}

/// Queries the API server for completions. Returns an empty list if there is no answer in time,
/// because an error message would disturb the person who is typing.
fn ask<T>(question: impl AsyncFnOnce(Cluster) -> Result<Vec<T>, kube::Error>) -> Vec<T> {
    let answer = async {
        let cluster = Cluster::connect(&typed()).await.ok()?;
        question(cluster).await.ok()
    };
    let runtime = Builder::new_current_thread().enable_all().build().ok();
    let answer = runtime.and_then(|it| it.block_on(async { timeout(LIMIT, answer).await.ok()? }));
    answer.unwrap_or_default()
}

/// The cluster and the namespace that were chosen by the words typed so far.
fn typed() -> Place {
    let words = env::args_os().map(|word| word.to_string_lossy().into_owned());
    place_in(&words.collect::<Vec<_>>())
}

fn place_in(words: &[String]) -> Place {
    let value = |names: &[&str]| {
        words.iter().enumerate().rev().find_map(|(at, word)| {
            let joined = |name: &&str| word.strip_prefix(*name)?.strip_prefix('=');
            names.iter().find_map(joined).map(str::to_owned).or_else(|| {
                let next = words.get(at + 1).filter(|_| names.contains(&word.as_str()));
                next.filter(|next| !next.is_empty()).cloned()
            })
        })
    };
    Place {
        namespace: value(&["-n", "--namespace"]),
        context: value(&["--context"]),
        kubeconfig: value(&["--kubeconfig"]).map(Into::into),
        as_user: value(&["--as"]),
        as_groups: Vec::from_iter(value(&["--as-group"])),
    }
}

/// Tells each argument of the plugin's command, and of its subcommands, which values it can have.
pub fn with_candidates(command: Command) -> Command {
    let is_confirm_dead = command.get_name() == "confirm-dead";
    let command = command.mut_args(|argument| {
        let candidates = match argument.get_id().as_str() {
            "namespace" => namespaces,
            "context" => contexts,
            "name" => upgrades,
            "host" if is_confirm_dead => lost_hosts,
            "guard" => guards,
            "topic" => topics,
            _ => return argument,
        };
        argument.add(ArgValueCandidates::new(candidates))
    });
    command.mut_subcommands(with_candidates)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_those_of_the_chosen_place() {
        let words = |text: &str| text.split(' ').map(str::to_owned).collect::<Vec<_>>();
        let place = place_in(&words("status -n db --context=prod --kubeconfig f x"));
        assert_eq!(place.namespace.as_deref(), Some("db"));
        assert_eq!(place.context.as_deref(), Some("prod"));
        assert_eq!(place.kubeconfig, Some("f".into()));
        assert_eq!(place_in(&words("status -n ")).namespace, None);
    }
}
