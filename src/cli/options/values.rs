//! Reads the values of options.

use crate::{
    cli::connection::args::seconds,
    error::Error,
    plan::finding::Code,
    stored::request::{Risk, is_setting_key},
    text::{meant, printable},
};
use clap::builder::{PossibleValuesParser, TypedValueParser};
use group0_api::{file, untyped::Untyped};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::{io::ErrorKind, path::Path, time::Duration};

/// A script travels as one argument of `sh`, which Linux limits to 128 KiB.
const SCRIPT_MAX: u64 = 64 << 10;

pub(in crate::cli) fn key(text: &str) -> Result<String, &'static str> {
    is_setting_key(text)
        .then(|| text.into())
        .ok_or("give KEY or MAP.KEY, with letters, digits, _ and -")
}

pub(in crate::cli) fn setting(text: &str) -> Result<(String, String), &'static str> {
    let (name, value) = text.split_once('=').ok_or("give KEY=VALUE")?;
    let parsed = serde_saphyr::from_str::<Untyped>(&format!("key: {value}"));
    if value.contains(char::is_control) || !parsed.is_ok_and(|it| !it.0["key"].is_null()) {
        return Err("the value must be one line of YAML, such as 16, \"a: b\" or [a, b]; --unset \
             removes a key");
    }
    Ok((key(name.trim())?, value.trim().into()))
}

pub(in crate::cli) fn command(text: &str) -> Result<String, &'static str> {
    (!text.trim().is_empty()).then(|| text.into()).ok_or("the command is empty")
}

/// A time of day alone would mean tomorrow to a retry that comes a minute late.
pub(in crate::cli) fn moment(text: &str) -> Result<Timestamp, &'static str> {
    let from_now = || Timestamp::now().checked_add(text.parse::<SignedDuration>().ok()?).ok();
    text.parse().ok().or_else(from_now).ok_or("give a time with its date and its offset, such as 2027-03-01T05:30+01:00, or a duration such as 4h")
}

pub(in crate::cli) fn risks() -> impl TypedValueParser<Value = Risk> {
    let of_machines = Risk::ALL.into_iter().filter(|risk| !risk.is_only_of_pods());

    PossibleValuesParser::new(of_machines.map(Risk::name))
        .try_map(|name| Risk::ALL.into_iter().find(|it| it.name() == name).ok_or("no such risk"))
}

/// Returns the text of a local script, as a shell needs it.
pub(in crate::cli) fn script(path: &str) -> Result<String, Error> {
    let wrong = |why: &str| Error::mistake(printable(&format!("the script {path} {why}")));
    let bytes = file::read(Path::new(path), SCRIPT_MAX).map_err(|why| match why.kind() {
        ErrorKind::FileTooLarge => wrong("has more than 64 KiB; put it on the servers"),
        _ => wrong(&format!("cannot be read: {why}")),
    })?;
    let text = str::from_utf8(&bytes)
        .ok()
        .filter(|it| !it.contains('\0'))
        .ok_or_else(|| wrong("is not UTF-8; save it so"))?;
    let text =
        text.trim_start_matches('\u{feff}').trim_start().replace("\r\n", "\n").replace('\r', "\n");
    if text.is_empty() { Err(wrong("is empty")) } else { Ok(text) }
}

pub(crate) fn code(text: &str) -> Result<Code, String> {
    let known =
        Code::ALL.iter().copied().find(|name| name.to_string().eq_ignore_ascii_case(text.trim()));
    let names = Code::ALL.iter().copied().map(|name| name.to_string());

    known.ok_or_else(|| format!("no finding has this code.{}", meant(text, names)))
}

/// Reads a duration that may be zero.
pub(crate) fn time(text: &str) -> Result<Duration, String> {
    if matches!(text, "0" | "0s") { Ok(Duration::ZERO) } else { seconds(text) }
}
