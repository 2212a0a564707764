//! Makes the man pages, the completions and the command reference from the definition of the command line.

use super::{
    args::Arguments,
    help::MANUAL,
    kubectl::{self, args::Plugin, complete::VARIABLE},
};
use crate::model::error::Error;
use clap::{Arg, Command, CommandFactory as _};
use clap_complete::env::{Bash, EnvCompleter, Fish, Zsh};
use std::{fmt::Write as _, fs, io, path::Path};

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

/// Returns the command reference as Markdown. A group of options that several commands share stands once.
#[doc(hidden)]
pub fn reference() -> String {
    let (mut text, mut tables) = (String::new(), Vec::<(String, String)>::new());
    for command in programs().iter().flat_map(commands) {
        let name = command.get_bin_name().unwrap_or_default();
        let _ = write!(
            text,
            "## {name}\n\n{}.\n\n{}",
            command.get_about().cloned().unwrap_or_default(),
            ending(command)
        );
        for (heading, rows) in groups(command) {
            if let Some((_, first)) = tables.iter().find(|it| it.0 == rows) {
                let _ =
                    write!(text, "{heading}: as for [{first}](#{}).\n\n", first.replace(' ', "-"));
            } else {
                let _ = write!(text, "| {heading} | meaning |\n|---|---|\n{rows}\n");
                tables.push((rows, name.into()));
            }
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
        .map(|it| it.to_string().split("\n\n").map(paragraph).collect())
        .unwrap_or_default()
}

fn groups(command: &Command) -> Vec<(&str, String)> {
    let mut all = Vec::<(_, String)>::new();
    for option in command.get_arguments().filter(|it| !it.is_hide_set() && it.get_id() != "help") {
        let heading = option.get_help_heading().unwrap_or("Options");
        match all.iter_mut().find(|it| it.0 == heading) {
            Some((_, rows)) => *rows += &row(option),
            None => all.push((heading, row(option))),
        }
    }
    all
}

fn row(option: &Arg) -> String {
    let mut help = option.get_help().cloned().unwrap_or_default().to_string();
    let values: Vec<_> =
        option.get_possible_values().iter().map(|it| it.get_name().to_owned()).collect();
    let defaults: Vec<_> =
        option.get_default_values().iter().map(|it| it.to_string_lossy().into_owned()).collect();
    for (label, all) in [("Values", values), ("Default", defaults)] {
        if option.get_action().takes_values() && !all.is_empty() {
            let _ = write!(help, ". {label}: `{}`", all.join("`, `"));
        }
    }
    let short = option.get_short().map(|it| format!("`-{it}`, ")).unwrap_or_default();
    format!("| {short}`{option}` | {} |\n", help.replace('|', "\\|"))
}
