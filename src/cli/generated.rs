//! Makes the man pages, the completions and the command reference from the definition of the command line.

use super::{
    args::Arguments,
    help::MANUAL,
    kubectl::{self, args::Plugin, complete::VARIABLE},
};
use crate::error::Error;
use clap::{Arg, Command, CommandFactory as _};
use clap_complete::env::{Bash, EnvCompleter, Fish, Zsh};
use std::{collections::BTreeMap, fmt::Write as _, fs, io, path::Path};

const OPERATOR: &str = "group0-operator";

/// Returns both programs. The plugin's commands are described once, under its own name.
fn programs() -> [Command; 2] {
    [Arguments::command(), Plugin::command().bin_name(kubectl::NAME)].map(|it| {
        let mut program = it.disable_help_subcommand(true);
        program.build();
        program
    })
}

/// Returns the commands under this one.
fn commands(parent: &Command) -> Vec<&Command> {
    let shown =
        parent.get_subcommands().filter(|it| !it.is_hide_set() && parent.get_name() != "kubectl");
    shown.flat_map(|it| [it].into_iter().chain(commands(it))).collect()
}

/// Writes the man pages and the completions under the folder `share` of a prefix.
pub fn write(share: &Path) -> Result<(), Error> {
    man_pages(&share.join("man/man1"))
        .and_then(|()| completions(share))
        .map_err(|why| Error::failure(format!("{} cannot be written: {why}", share.display())))
}

fn man_pages(folder: &Path) -> io::Result<()> {
    fs::create_dir_all(folder)?;
    for program in &programs() {
        for command in commands(program).into_iter().chain([program]) {
            let page = clap_mangen::Man::new(command.clone())
                .source(concat!("group0 ", env!("CARGO_PKG_VERSION")));
            let mut text = Vec::new();
            page.render(&mut text)?;
            fs::write(
                folder.join(page.get_filename()),
                String::from_utf8_lossy(&text).replace(".SH EXTRA\nExamples:\n", ".SH EXAMPLES\n"),
            )?;
        }
    }
    Ok(())
}

fn completions(share: &Path) -> io::Result<()> {
    for name in [OPERATOR, kubectl::PROGRAM] {
        // zsh loads its file at the first tab, which must complete, too.
        let shells: [(&dyn EnvCompleter, _, _, _); 3] = [
            (&Bash, "bash-completion/completions", name.to_owned(), String::new()),
            (&Zsh, "zsh/site-functions", format!("_{name}"), format!("$_comps[{name}] \"$@\"\n")),
            (&Fish, "fish/vendor_completions.d", format!("{name}.fish"), String::new()),
        ];
        for (shell, folder, file, end) in shells {
            let mut text = Vec::new();
            shell.write_registration(VARIABLE, name, name, name, &mut text)?;
            fs::create_dir_all(share.join(folder))?;
            fs::write(share.join(folder).join(file), [text, end.into()].concat())?;
        }
    }
    Ok(())
}

/// Returns the command reference as Markdown. An option that several commands share is described once.
#[doc(hidden)]
pub fn reference() -> String {
    let mut text = String::new();
    // Each row so far, with the command that has it in its table.
    let mut described = BTreeMap::<String, &str>::new();
    let programs = programs();

    for command in programs.iter().flat_map(commands) {
        let name = command.get_bin_name().unwrap_or_default();
        let about = command.get_about().cloned().unwrap_or_default();
        let _ = write!(text, "## {name}\n\n{about}.\n\n{}", ending(command));

        let mut tables = Vec::new();
        let mut shared = Vec::new();
        for option in command.get_arguments() {
            // The page says once that each command of the plugin takes these.
            let is_inherited = option.is_global_set() && name.starts_with(kubectl::NAME);
            if option.is_hide_set() || option.get_id() == "help" || is_inherited {
                continue;
            }

            let row = row(option);
            if let Some(first) = described.get(&row) {
                add_under(&mut shared, first, format!("`{}`", name_of(option)));
            } else {
                add_under(&mut tables, option.get_help_heading().unwrap_or("Options"), row.clone());
                described.insert(row, name);
            }
        }

        for (heading, rows) in tables {
            let _ = write!(text, "| {heading} | meaning |\n|---|---|\n{}\n", rows.concat());
        }
        for (first, options) in shared {
            let anchor = first.replace(' ', "-");
            let _ = write!(text, "As for [{first}](#{anchor}): {}.\n\n", options.join(", "));
        }
    }
    text
}

/// Returns the examples, the exit codes and the page.
fn ending(command: &Command) -> String {
    let paragraph = |text: &str| match text.strip_prefix("Examples:") {
        Some(lines) => format!("```sh{}\n```\n\n", lines.replace("\n  ", "\n")),
        None if text.starts_with(MANUAL) => {
            format!("{MANUAL}[{0}](../{0}.md)\n\n", text.rsplit(' ').next().unwrap_or_default())
        }
        None => text.replace("\n  ", "\n- ") + "\n\n",
    };
    command
        .get_after_help()
        .map_or_default(|it| it.to_string().split("\n\n").map(paragraph).collect())
}

/// Adds an item to its group. The groups keep the order of their first items.
fn add_under<'a>(groups: &mut Vec<(&'a str, Vec<String>)>, key: &'a str, item: String) {
    match groups.iter_mut().find(|(known, _)| *known == key) {
        Some((_, items)) => items.push(item),
        None => groups.push((key, vec![item])),
    }
}

/// Returns the name of an option without its value, or that of a positional argument.
fn name_of(option: &Arg) -> String {
    option.get_long().map_or_else(|| option.to_string(), |long| format!("--{long}"))
}

fn row(option: &Arg) -> String {
    let mut help = option.get_help().cloned().unwrap_or_default().to_string();
    let shown = option.get_possible_values().into_iter().filter(|value| !value.is_hide_set());
    let values: Vec<_> = shown.map(|value| value.get_name().to_owned()).collect();
    let defaults: Vec<_> =
        option.get_default_values().iter().map(|it| it.to_string_lossy().into_owned()).collect();
    for (label, all) in [("Values", values), ("Default", defaults)] {
        if option.get_action().takes_values() && !all.is_empty() {
            let _ = write!(help, ". {label}: `{}`", all.join("`, `"));
        }
    }
    let short = option.get_short().map_or_default(|it| format!("`-{it}`, "));
    format!("| {short}`{option}` | {} |\n", help.replace('|', "\\|"))
}
