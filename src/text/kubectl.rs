//! Makes each printed `kubectl` command reach the cluster that this program has reached.
//!
//! The operator writes commands into the status, and cannot know the context of their reader. So the
//! options are added when a text is printed.

use super::shell_word;
use regex::{Captures, Regex};
use std::sync::{LazyLock, OnceLock};

/// It is global, because every message of the process uses it.
static CHOSEN: OnceLock<Kubectl> = OnceLock::new();

/// The start of a command. The word alone, a file name or a string in JSON is none.
#[expect(clippy::expect_used, reason = "the pattern is constant, and a test uses it")]
static COMMAND: LazyLock<Regex> = LazyLock::new(|| {
    let verbs = "annotate|apply|cordon|create|delete|describe|drain|edit|exec|expose|get|label|logs|patch|\
                 port-forward|replace|rollout|scale|set|taint|uncordon|wait|-n";
    let pattern = format!(
        r"(?<head>(?:^|[\s`(])kubectl)(?:(?<plugin> group0 [a-z][a-z-]*)|(?<verb> (?:{verbs})\b))"
    );
    Regex::new(&pattern).expect("the pattern is valid")
});

/// The options with which a user has chosen the API server, the user and the namespace.
pub(crate) struct Kubectl {
    /// Words of a shell, each with a blank before it.
    pub options: String,
    pub namespace: Option<String>,
}

impl Kubectl {
    /// Call it before the first message. A process reaches one cluster, so the first call counts.
    pub fn choose(self) {
        let _ = CHOSEN.set(self);
    }

    fn complete(&self, text: &str) -> String {
        let completed = COMMAND.replace_all(text, |found: &Captures<'_>| {
            let (head, whole) = (&found["head"], found.get_match());
            let options = self.missing_in(arguments(&text[whole.start() + head.len()..]));

            // kubectl finds a plugin only if no option precedes its name.
            match (found.name("plugin"), found.name("verb")) {
                (_, Some(verb)) => format!("{head}{options}{}", verb.as_str()),
                _ => format!("{}{options}", whole.as_str()),
            }
        });
        completed.into_owned()
    }

    fn missing_in(&self, arguments: &str) -> String {
        let words: Vec<_> = arguments.split_whitespace().collect();
        if words.starts_with(&["group0", "explain"]) {
            return String::new();
        }

        let mut missing =
            if arguments.contains(&self.options) { String::new() } else { self.options.clone() };

        let is_of_cluster = matches!(words[..], [_, "node" | "nodes", ..]);
        let has_namespace = words.iter().any(|word| matches!(*word, "-n" | "-A" | "--namespace"));
        if let Some(namespace) = &self.namespace
            && !is_of_cluster
            && !has_namespace
        {
            missing = format!("{missing} -n {}", shell_word(namespace));
        }
        missing
    }
}

/// Returns the rest of a command that may stand in a sentence.
fn arguments(rest: &str) -> &str {
    let ends = ["`", "\n", " kubectl ", ". "].into_iter().filter_map(|end| rest.find(end));
    &rest[..ends.min().unwrap_or(rest.len())]
}

/// Adds the chosen options to each command in this text that lacks them.
pub(crate) fn completed(text: &str) -> String {
    match CHOSEN.get() {
        Some(kubectl) => kubectl.complete(text),
        None => text.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn in_prod(text: &str) -> String {
        Kubectl { options: " --context=prod".into(), namespace: Some("shop".into()) }.complete(text)
    }

    #[test]
    fn each_command_gets_what_it_lacks() {
        for (text, expected) in [
            (
                "Run `kubectl group0 recover --lost db-1`. Then kubectl logs -n a db-1",
                "Run `kubectl group0 recover --context=prod -n shop --lost db-1`. Then kubectl \
                 --context=prod logs -n a db-1",
            ),
            (
                "kubectl get pod | kubectl -n a create -f -",
                "kubectl --context=prod -n shop get pod | kubectl --context=prod -n a create -f -",
            ),
            ("run: kubectl delete node w1", "run: kubectl --context=prod delete node w1"),
        ] {
            assert_eq!(in_prod(text), expected);
        }
    }

    #[test]
    fn other_text_stays() {
        for text in [
            "as kubectl does, with kubectl-group0",
            r#"-p '{"reason":"kubectl group0 recover"}'"#,
            "kubectl group0 explain NodeDown",
            "kubectl group0 snapshot load -n a --context=prod",
        ] {
            assert_eq!(in_prod(text), text);
        }
    }

    proptest! {
        #[test]
        fn a_text_is_completed_once(text in "((kubectl|kubectl group0 status|get|status|-n|nodes|`|\\.|\\||\n) ){0,12}") {
            let once = in_prod(&text);
            prop_assert_eq!(in_prod(&once), once);
        }
    }
}
