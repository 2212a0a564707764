//! Reads the command line of a container, as far as its template spells that out.

use crate::scylla::instance::Arguments;
use k8s_openapi::api::core::v1::Container;
use std::collections::BTreeMap;

/// How many bytes the values of all `$(NAME)` may add. Linux starts no program with more. Variables
/// that name each other could otherwise double their size many times.
const EXPANDED_BYTES_MAX: usize = 2 << 20;

/// The command, the arguments and the variables of a container. `$(NAME)` is replaced where the
/// template has its value.
pub(in crate::kubernetes) struct CommandLine {
    elements: Vec<String>,
    /// A value from another object stays `$(NAME)`.
    variables: BTreeMap<String, String>,
}

impl CommandLine {
    pub fn of(container: &Container) -> Self {
        let mut variables = BTreeMap::new();
        let mut room = EXPANDED_BYTES_MAX;
        for variable in container.env.iter().flatten() {
            let value = match &variable.value {
                Some(value) => expanded(value, &variables, &mut room),
                None if variable.value_from.is_some() => format!("$({})", variable.name),
                None => String::new(),
            };
            variables.insert(variable.name.clone(), value);
        }

        let elements = container.command.iter().chain(&container.args).flatten();
        let elements = elements.map(|element| expanded(element, &variables, &mut room)).collect();
        Self { elements, variables }
    }

    pub fn variable(&self, name: &str) -> Option<&str> {
        self.variables.get(name).map(String::as_str)
    }

    /// Returns all of it as one text in lower case, with each variable as `name=value`.
    pub fn text(&self) -> String {
        let variables = self.variables.iter().map(|(name, value)| format!("{name}={value}"));
        let parts: Vec<_> = self.elements.iter().cloned().chain(variables).collect();
        parts.join(" ").to_lowercase()
    }

    /// Returns the word after each `name` in [`Self::text`]. A list is one word, also with blanks at its commas.
    pub fn values(&self, name: &str) -> Vec<String> {
        let text = self.text().split(',').map(str::trim).collect::<Vec<_>>().join(",");
        let words = text.split(name).skip(1).filter_map(|rest| {
            let value = rest.strip_prefix(['=', ' '])?.trim_start_matches([' ', '"', '\'']);
            value.split([' ', '\n', ';', '"', '\'']).next()
        });

        words.map(str::to_owned).collect()
    }

    /// Returns the user to whom the first `chown` gives its files, if that is spelled out.
    pub fn new_owner(&self) -> Option<String> {
        let text = self.text();
        let mut words = text.split_once("chown ")?.1.split_whitespace();

        let owner = words.find(|word| !word.starts_with('-') || word.starts_with("--reference"))?;
        let user = owner.trim_matches(['"', '\'']).split(':').next()?;
        (!is_dynamic(user) && !user.starts_with('-')).then(|| user.to_owned())
    }

    /// Returns each `--option`, also within a script or a variable. Those of other programs are
    /// among them, so ask only for keys that the server knows.
    pub fn arguments(&self) -> Arguments {
        let mut arguments = Arguments::default();

        for value in self.variables.values().filter(|value| value.contains("--")) {
            add_options(&shell_words(value), &mut arguments);
        }

        let mut words = Vec::new();
        let mut is_value = false;
        for element in &self.elements {
            let name = element.split('=').next().unwrap_or(element);
            let is_option = name.starts_with("--") && !name.contains(char::is_whitespace);

            // A single value may have blanks, but no further option.
            if (is_option || is_value) && !element.contains(" --") {
                words.push(element.clone());
            } else {
                words.extend(shell_words(element));
            }
            is_value = is_option && name == element;
        }
        add_options(&words, &mut arguments);

        arguments
    }
}

/// Whether only the running container knows this text.
pub(super) fn is_dynamic(text: &str) -> bool {
    text.contains(['$', '`', '{'])
}

/// Replaces each `$(NAME)` whose value is known, and fits into `room`.
fn expanded(text: &str, variables: &BTreeMap<String, String>, room: &mut usize) -> String {
    let mut parts = text.split("$(");
    let mut expanded = parts.next().unwrap_or_default().to_owned();

    for part in parts {
        let known =
            part.split_once(')').and_then(|(name, rest)| Some((variables.get(name)?, rest)));
        match known {
            Some((value, rest)) if value.len() <= *room => {
                *room -= value.len();
                expanded.extend([value, rest]);
            }
            _ => expanded.extend(["$(", part]),
        }
    }

    expanded
}

/// A script may use more syntax than `shlex` knows.
pub(super) fn shell_words(script: &str) -> Vec<String> {
    match shlex::split(script) {
        Some(words) => words,
        None => script.split_whitespace().map(str::to_owned).collect(),
    }
}

fn add_options(words: &[String], arguments: &mut Arguments) {
    for (position, word) in words.iter().enumerate() {
        let Some(option) = word.strip_prefix("--") else { continue };

        let (name, value) = match option.split_once('=') {
            Some((name, value)) => (name, Some(value)),
            None => (option, words.get(position + 1).map(String::as_str)),
        };
        let value = value.filter(|value| !value.starts_with("--") && !is_dynamic(value));
        let value = value.map(|value| value.trim_end_matches(';').to_owned());

        arguments.0.insert(name.replace('-', "_"), value);
    }
}

#[test]
fn options_are_found_in_arguments_scripts_and_variables() {
    use serde_json::json;

    for container in [
        json!({"args": ["--cluster-name", "My Shop", "--smp=2", "--listen-address", "$(IP)"]}),
        json!({"args": ["--cluster-name=My Shop", "--smp 2", "--listen-address=$(IP)"]}),
        json!({"command": ["sh", "-c", "exec scylla \\\n --cluster-name 'My Shop' \
            --listen-address $(hostname -i) --smp 2; echo ended"]}),
        json!({"env": [{"name": "NAME", "value": "My Shop"}, {"name": "FLAGS",
            "value": "--smp 2 --listen-address $IP"}], "args": ["--cluster-name", "$(NAME)"]}),
    ] {
        let line = CommandLine::of(&serde_json::from_value(container.clone()).unwrap());
        let expected =
            [("cluster_name", Some("My Shop")), ("listen_address", None), ("smp", Some("2"))];
        let expected = expected.map(|(key, value)| (key.into(), value.map(Into::into)));

        assert_eq!(line.arguments().0, expected.into(), "{container}");
    }
}

#[test]
fn variables_that_double_each_other_stay_small_and_count_as_unknown() {
    use serde_json::json;

    let doubled =
        |n: usize| json!({"name": format!("V{}", n + 1), "value": format!("$(V{n})$(V{n})")});
    let variables: Vec<_> =
        [json!({"name": "V0", "value": "1"})].into_iter().chain((0..60).map(doubled)).collect();
    let container = json!({"env": variables, "args": ["--smp", "$(V60)"]});

    let line = CommandLine::of(&serde_json::from_value(container).unwrap());
    assert!(line.text().len() < 2 * EXPANDED_BYTES_MAX);
    assert_eq!(line.arguments().0["smp"], None);
}

#[cfg(test)]
proptest::proptest! {
    #[test]
    fn an_option_is_read_whatever_surrounds_it_in_a_script(
        before in proptest::collection::vec("[a-z/$=;&|]{1,6}|'[ a-z\"]{0,5}'|--x[a-z]{0,3}", 0..5),
        value in "[A-Za-z0-9][A-Za-z0-9 .,:-]{0,9}[a-z]",
        separator in "[ =]",
        after in "(; echo [a-z]{1,4}| --x 1|\n)?",
    ) {
        let script = format!("{} scylla --cluster-name{separator}'{value}'{after}", before.join(" "));
        let container = serde_json::json!({"command": ["sh", "-c", script]});

        let arguments = CommandLine::of(&serde_json::from_value(container).unwrap()).arguments();
        proptest::prop_assert_eq!(arguments.0.get("cluster_name"), Some(&Some(value)));
    }

    #[test]
    fn no_command_line_causes_a_panic(words in proptest::collection::vec("[$()'\"\\\\ =;-]{0,6}(chown |seeds|İ)?.{0,6}", 0..6)) {
        let container = serde_json::json!({"env": [{"name": "A", "value": words.concat()}], "args": words});
        let line = CommandLine::of(&serde_json::from_value(container).unwrap());

        drop((line.arguments(), line.values("seeds"), line.new_owner()));
    }
}
