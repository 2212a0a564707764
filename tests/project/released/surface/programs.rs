//! Command lines, configuration keys and environment variables, as the programs accept them.

use clap::{Arg, Command, CommandFactory as _};
use group0_node::config::{Config, Layers};
use group0_operator::cli::args::Arguments;
use group0_testkit::binary;
use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
};

type Items = BTreeSet<String>;

/// Prefixes of variables that belong to no argument and no configuration key.
const VARIABLES: [&str; 2] = ["GROUP0_", "RUST_LOG"];

pub fn groups() -> [(&'static str, Items); 4] {
    let (mut arguments, mut required, mut variables) =
        (node_arguments(), Items::new(), Items::new());
    let mut operator = Arguments::command();
    operator.build();
    command(&operator, "group0-operator", &mut arguments, &mut required, &mut variables);
    let keys = keys();
    variables.extend(
        keys.iter()
            .filter(|key| !key.contains('.'))
            .map(|key| format!("GROUP0_{}", key.to_uppercase())),
    );
    // A release has counted the variable of the simulator, which was then a part of src.
    variables.extend(literals(&["tests/scylla/sim"]).take("GROUP0_SCYLLA_SEEDS"));
    let named = literals(&["src", "node/src"]).into_iter();
    variables.extend(named.filter(|name| {
        VARIABLES.iter().any(|start| name.starts_with(start)) && is_word(name, char::is_uppercase)
    }));
    [
        ("command line", arguments),
        ("command line: required", required),
        ("configuration of a node", keys),
        ("environment", variables),
    ]
}

/// Reads the arguments from the help text, because their type is private to the program.
fn node_arguments() -> Items {
    let output = std::process::Command::new(binary::group0_node())
        .arg("--help")
        .output()
        .expect("the node's program starts");
    let text = String::from_utf8(output.stdout).expect("help is text");
    let words = text.split(|c: char| c.is_whitespace() || c == ',' || c == '[' || c == ']');
    words.filter(|word| word.starts_with('-')).map(|word| format!("group0-node {word}")).collect()
}

fn command(
    command: &Command,
    path: &str,
    arguments: &mut Items,
    required: &mut Items,
    variables: &mut Items,
) {
    for argument in command.get_arguments() {
        let names = names(argument);
        arguments.extend(names.iter().map(|name| format!("{path} {name}")));
        if argument.is_required_set() {
            required.extend(names.iter().map(|name| format!("{path} {name}")));
        }
        let values = argument.get_possible_values();
        arguments
            .extend(values.iter().map(|value| format!("{path} {} {}", names[0], value.get_name())));
        variables.extend(argument.get_env().map(|name| name.to_string_lossy().into_owned()));
    }
    for other in command.get_subcommands().filter(|other| other.get_name() != "help") {
        for name in [other.get_name()].into_iter().chain(other.get_all_aliases()) {
            arguments.insert(format!("{path} {name}"));
            self::command(other, &format!("{path} {name}"), arguments, required, variables);
        }
    }
}

fn names(argument: &Arg) -> Vec<String> {
    if argument.is_positional() {
        return vec![format!("<{}>", argument.get_index().unwrap_or_default())];
    }
    let long = argument
        .get_long_and_visible_aliases()
        .unwrap_or_default()
        .into_iter()
        .chain(argument.get_all_aliases().unwrap_or_default());
    let short = argument.get_short_and_visible_aliases().unwrap_or_default();
    let long: BTreeSet<String> = long.map(|name| format!("--{name}")).collect();
    long.into_iter().chain(short.into_iter().map(|name| format!("-{name}"))).collect()
}

/// Returns the configuration keys that a node accepts. Finds them by trial: each lowercase word
/// among the string literals in `node/src/config` is tried as a top-level key and as a nested key.
fn keys() -> Items {
    let words: Vec<_> = literals(&["node/src/config"])
        .into_iter()
        .filter(|word| is_word(word, char::is_lowercase))
        .collect();
    let mut keys = Items::new();
    for word in words.iter().filter(|word| is_known(&format!("{word}: "), word)) {
        keys.insert(word.clone());
        // Only a key that is a map complains of an unknown key inside it.
        let is_map = !is_known(&format!("{word}: {{nothing: }}"), &format!("{word}.nothing"));
        let within = words.iter().filter(|inner| {
            is_map && is_known(&format!("{word}: {{{inner}: }}"), &format!("{word}.{inner}"))
        });
        keys.extend(within.map(|inner| format!("{word}.{inner}")));
    }
    keys
}

fn is_known(yaml: &str, key: &str) -> bool {
    let config = Layers::parse(yaml).and_then(Config::read);
    config.is_ok_and(|config| !config.unknown.iter().any(|unknown| unknown == key))
}

fn is_word(text: &str, letter: impl Fn(char) -> bool) -> bool {
    !text.is_empty() && text.chars().all(|c| c == '_' || c.is_ascii_digit() || letter(c))
}

/// All string literals of the Rust files in these folders.
pub fn literals(folders: &[&str]) -> BTreeSet<String> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut left: Vec<PathBuf> = folders.iter().map(|folder| root.join(folder)).collect();
    let mut found = BTreeSet::new();
    while let Some(path) = left.pop() {
        if path.is_dir() {
            left.extend(
                fs::read_dir(path)
                    .expect("a folder of the source")
                    .flatten()
                    .map(|entry| entry.path()),
            );
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let text = fs::read_to_string(path).expect("a file of the source");
            found.extend(
                text.lines().flat_map(|line| line.split('"').skip(1).step_by(2)).map(str::to_owned),
            );
        }
    }
    found
}
