//! Reads the command line, and adds the options of its context.

use super::{
    args::Arguments,
    contexts::{self, Context},
    driver::end,
    terminal::Output,
    words,
};
use crate::{error::Error, text::printable};
use clap::{Arg, ArgMatches, Command, CommandFactory as _, Parser as _, parser::ValueSource};
use std::{env, ffi::OsString};

/// Returns the arguments of this process. Ends it with a message if they are wrong, or ask for help.
pub fn parse() -> Result<Arguments, Error> {
    let mut line: Vec<_> = env::args_os().collect();
    // An option may need another that only the context has, so this first reading checks nothing.
    let mut program = Arguments::command().ignore_errors(true);
    let first = program.try_get_matches_from_mut(&line).unwrap_or_default();
    let command =
        first.subcommand().and_then(|(name, given)| Some((program.find_subcommand(name)?, given)));
    let Some((command, given)) = command.filter(|it| option(it.0, "hosts").is_some()) else {
        return Ok(parsed(line));
    };
    let Some(context) = chosen(given).inspect_err(|it| end::with_error(output_of_run(), it))?
    else {
        return Ok(parsed(line));
    };
    let end = line.iter().position(|it| it == "--").unwrap_or(line.len());
    line.splice(end..end, additions(&context, command, given));
    Arguments::try_parse_from(line).map_err(|error| {
        if error.use_stderr() {
            eprintln!(
                "{}",
                printable(&format!(
                    "The context {} of {} has added its keys as options.",
                    context.name,
                    context.file.display()
                ))
            );
        }
        exit(&error)
    })
}

fn parsed(line: Vec<OsString>) -> Arguments {
    Arguments::try_parse_from(line).unwrap_or_else(|error| exit(&error))
}

fn exit(error: &clap::Error) -> ! {
    if error.use_stderr() {
        end::with_error(output_of_run(), error);
    }
    error.exit()
}

/// Returns JSON if the line asks a run for that. The parser cannot tell, because it stops at the first mistake.
fn output_of_run() -> Output {
    let words: Vec<_> = words::given().collect();
    let has = |any: &[&str]| words.iter().any(|word| any.contains(&word.as_str()));
    let wants_json = has(&["-ojson", "-o=json", "--output=json"])
        || words.windows(2).any(|pair| pair == ["-o", "json"] || pair == ["--output", "json"]);
    let is_run = has(&["roll", "upgrade", "recover"]) && !has(&["kubectl"]);
    if wants_json && is_run { Output::Json } else { Output::Text }
}

fn option<'a>(command: &'a Command, name: &str) -> Option<&'a Arg> {
    command.get_arguments().find(|it| it.get_long() == Some(name))
}

fn has(given: &ArgMatches, id: &str) -> bool {
    given.value_source(id) == Some(ValueSource::CommandLine)
}

/// The current context never applies beside `--hosts`, so that no other cluster gets its login.
fn chosen(given: &ArgMatches) -> Result<Option<Context>, Error> {
    match given.get_one::<String>("context") {
        _ if has(given, "namespace") || has(given, "from") => Ok(None),
        Some(name) => contexts::read(Some(name)),
        None if has(given, "hosts") => Ok(None),
        None => Ok(contexts::read(None)?.inspect(|it| words::imply_context(&it.name))),
    }
}

/// Returns the options of the context that this command has, and that no given option overrules.
fn additions(context: &Context, command: &Command, given: &ArgMatches) -> Vec<OsString> {
    const RIVALS: [(&str, &str); 4] = [
        ("user", "cqlshrc"),
        ("password-file", "cqlshrc"),
        ("skip-name-check", "server_name"),
        ("server-name", "skip_name_check"),
    ];
    let applies = |key: &str| {
        option(command, key).is_some_and(|it| !has(given, it.get_id().as_str()))
            && !RIVALS.iter().any(|it| it.0 == key && has(given, it.1))
    };
    context.options.iter().filter(|it| applies(it.0)).map(|it| it.1.clone()).collect()
}
