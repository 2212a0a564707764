//! `kubectl group0 report`: writes one archive for a bug report. It contains the cluster's own
//! [`objects`] with the listed [`fields`], logs, and the status of each node. Free text passes a filter
//! ([`redact`]), which finds only what it knows.

mod collect;
mod fields;
mod objects;
mod redact;

use super::{args::ReportArguments, place::Cluster};
use crate::{
    cli::terminal::{self, text_width, wrapped},
    error::Error,
};
use collect::Collected;
use flate2::{Compression, write::GzEncoder};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt as _;
use redact::Redactor;
use std::{fmt::Write as _, fs::File, io, path::Path};

/// Collects the files, lists them, and then writes the archive.
pub async fn run(cluster: &Cluster, arguments: &ReportArguments) -> Result<u8, Error> {
    let object = cluster.find(&arguments.target).await?;
    let time = Timestamp::now().strftime("%Y%m%dT%H%M%SZ");
    let folder = format!("group0-report-{}-{time}", object.name_any());
    let path = arguments.file.clone().unwrap_or_else(|| format!("{folder}.tar.gz").into());
    if path.exists() {
        return Err(exists(&path));
    }
    let namespace = arguments.operator_namespace.as_deref();
    let Collected { mut files, missing, redactor } =
        collect::collect(cluster, &object, namespace).await;
    let version = env!("CARGO_PKG_VERSION");
    let lacks = if missing.is_empty() { "nothing".into() } else { missing.join("\n") };
    let about = format!("plugin {version}\n{}\n\nmissing:\n{lacks}\n", redactor.summary());
    files.insert(0, ("README.txt".into(), about));

    terminal::write(&listing(&path, &files, &missing, &redactor));
    if arguments.dry_run {
        terminal::write("Nothing was written, because of --dry-run.\n");
        return Ok(0);
    }
    write(&path, &folder, &files)?;
    terminal::write(&format!(
        "Written: {}\nRead it before you publish it. Logs and messages may still contain names of \
         tables, hosts and users, and secrets that the filter does not recognise.\n",
        path.display()
    ));
    Ok(0)
}

fn listing(
    path: &Path,
    files: &[(String, String)],
    missing: &[String],
    redactor: &Redactor,
) -> String {
    let width = text_width();
    let mut text = format!("{} gets these files:\n", path.display());
    for (name, content) in files {
        let _ = writeln!(text, "  {:>8} KB  {name}", content.len().div_ceil(1000));
    }
    if !missing.is_empty() {
        text += "Not included, because it cannot be read:\n";
        text.extend(missing.iter().map(|line| wrapped(line, "  - ", "    ", width)));
    }
    text + &wrapped(&redactor.summary(), "", "", width)
}

/// Writes the archive to a new file.
fn write(path: &Path, folder: &str, files: &[(String, String)]) -> Result<(), Error> {
    let file = File::create_new(path).map_err(|error| match error.kind() {
        io::ErrorKind::AlreadyExists => exists(path),
        _ => Error::failure(format!("{}: cannot be written: {error}", path.display())),
    })?;
    let written = || -> io::Result<()> {
        let mut archive = tar::Builder::new(GzEncoder::new(file, Compression::default()));
        for (name, text) in files {
            let mut header = tar::Header::new_gnu();
            header.set_size(u64::try_from(text.len()).unwrap_or(u64::MAX));
            header.set_mode(0o644);
            header.set_mtime(u64::try_from(Timestamp::now().as_second()).unwrap_or_default());
            archive.append_data(&mut header, format!("{folder}/{name}"), text.as_bytes())?;
        }
        archive.into_inner()?.finish()?.sync_all()
    };
    written().map_err(|error| {
        Error::failure(format!("{}: is incomplete, so delete it: {error}", path.display()))
    })
}

fn exists(path: &Path) -> Error {
    Error::mistake(format!(
        "{}: exists already and is not overwritten: choose another name with --file",
        path.display()
    ))
}
