//! Collects the diagnostics of a server whose node does not serve: its unit, its disk and its log.

use super::{Host, USUAL_FOLDER, systemd::Systemd};
use crate::{
    client::ssh::shell::User,
    crd::{Diagnostic, Level},
    observation::{Diagnostics, diagnostics},
    scylla::instance::Configuration,
};
use std::{collections::BTreeMap, time::Duration};
use tokio::time::timeout;

/// A server that is short of memory, or whose disk hangs, may never answer.
const READING_MAX: Duration = Duration::from_secs(10);

/// A start needs more than this for the segments of its commit log.
const FREE_MIB_MIN: u64 = 32;

/// So many failed starts in a row are a crash loop.
const FAILED_STARTS_MIN: usize = 2;

/// The values of `ExecMainCode` for a process that a signal has ended, without and with a core dump.
const BY_SIGNAL: [&str; 2] = ["2", "3"];

impl Host<'_> {
    /// Returns `None` without ssh. A failure of ssh is in the node's own error already.
    pub async fn diagnose(self) -> Option<Diagnostics> {
        let systemd = self.manager().filter(|systemd| systemd.server.failure().is_none())?;

        let lines = timeout(READING_MAX, read(systemd)).await.unwrap_or_else(|_| {
            let text = format!("the server has run no command within {READING_MAX:?}");
            vec![Diagnostic::new(Level::Error, "ssh", &text)]
        });
        Some(lines.into_iter().collect())
    }
}

async fn read(systemd: Systemd<'_>) -> Vec<Diagnostic> {
    let unread = |why: &str| vec![Diagnostic::new(Level::Info, "ssh", why)];
    let own = Systemd { user: User::Own, ..systemd };

    let file = match own.inspect().await {
        Ok((_, file)) => file.ok(),
        Err(failure) => return unread(failure.reason()),
    };
    let folder = file.as_ref().and_then(Configuration::data_folder).unwrap_or(USUAL_FOLDER);

    // Only some users may read the journal, and only some have sudo.
    let mut output = Systemd { user: User::Root, ..systemd }.diagnose(folder).await;
    if output.is_err() {
        output = own.diagnose(folder).await;
    }

    let mut lines = match output {
        Ok(output) => parse(&output, systemd.unit, folder),
        Err(failure) => unread(failure.reason()),
    };
    if let Some(Configuration { place, invalid_line: Some(line), .. }) = &file {
        let text = format!("{place} is not valid YAML at line {line}");
        lines.push(Diagnostic::new(Level::Error, "file", &text));
    }
    lines
}

fn parse(output: &str, unit: &str, folder: &str) -> Vec<Diagnostic> {
    let (head, log) = output.split_once("\n\n").unwrap_or((output, ""));
    let properties = Properties(head.lines().filter_map(|line| line.split_once('=')).collect());

    // Without its mount, the folder is on another disk than the data.
    let mut lines = Vec::from_iter(properties.dependency(unit).or_else(|| properties.disk(folder)));
    if properties.get("ActiveState") == "activating" {
        lines.extend(crash_loop(log));
    }
    lines.push(properties.unit(unit));
    if properties.get("ProcessState") == "T" {
        lines.push(Diagnostic::new(
            Level::Fault,
            "process",
            "a signal such as SIGSTOP has paused it",
        ));
    }

    let quotes = diagnostics::of_log("log", log);
    if quotes.is_empty() {
        let text = "the journal has no line of this unit that the user of ssh may read";
        lines.push(Diagnostic::new(Level::Info, "log", text));
    }
    lines.extend(quotes);
    lines
}

/// A unit that systemd starts again after each crash never has the state `failed`, so only its log shows the loop.
fn crash_loop(log: &str) -> Option<Diagnostic> {
    let since_success: Vec<_> =
        log.lines().rev().take_while(|line| !line.starts_with("Started ")).collect();
    let failures = since_success.iter().filter(|line| line.starts_with("Failed to start ")).count();
    if failures < FAILED_STARTS_MIN {
        return None;
    }

    let mut text = format!("at least {failures} starts in a row have failed");
    if let Some((_, end)) =
        since_success.iter().find_map(|line| line.split_once("Main process exited, "))
    {
        text = format!("{text}, the last one with {end}");
    }
    Some(Diagnostic::new(Level::Fault, "unit", &text))
}

struct Properties<'a>(BTreeMap<&'a str, &'a str>);

impl Properties<'_> {
    /// An earlier systemd lacks some properties.
    fn get(&self, name: &str) -> &str {
        self.0.get(name).copied().unwrap_or_default()
    }

    fn number(&self, name: &str) -> Option<u64> {
        self.get(name).parse().ok()
    }

    fn unit(&self, name: &str) -> Diagnostic {
        let line = |level, text: String| Diagnostic::new(level, "unit", &format!("{name} {text}"));
        match self.get("LoadState") {
            "loaded" => {}
            // The server may run in a container, or under another name.
            "not-found" => return line(Level::Info, "does not exist".into()),
            state => return line(Level::Error, format!("has the load state {state}")),
        }

        let state = self.get("ActiveState");
        let mut text = format!("is {state} ({})", self.get("SubState"));

        let result = self.get("Result");
        if result != "success" {
            let end =
                if BY_SIGNAL.contains(&self.get("ExecMainCode")) { "signal" } else { "exit code" };
            text = format!(
                "{text}, with the result {result} and {end} {}",
                self.get("ExecMainStatus")
            );
        }
        let restarts = self.number("NRestarts").filter(|count| *count > 0);
        text.extend(restarts.map(|count| format!("; automatic restarts: {count}")));
        if !self.get("StatusText").is_empty() {
            text = format!("{text}; its status is \"{}\"", self.get("StatusText"));
        }

        match state {
            "failed" => line(Level::Fault, text),
            _ if result != "success" || restarts.is_some() => line(Level::Error, text),
            _ => line(Level::Info, text),
        }
    }

    /// Returns the failed unit without which systemd does not start this one.
    fn dependency(&self, unit: &str) -> Option<Diagnostic> {
        let mut text =
            format!("{unit} needs {}, which has failed", self.0.get("FailedDependency")?);
        if !self.get("DependencyError").is_empty() {
            text = format!("{text}: {}", self.get("DependencyError"));
        }
        Some(Diagnostic::new(Level::Fault, "unit", &text))
    }

    fn disk(&self, folder: &str) -> Option<Diagnostic> {
        let free_mib = self.number("FreeKiB")? / 1024;
        let size_mib = self.number("SizeKiB")? / 1024;
        let has_inodes = self.number("FreeInodes") != Some(0);

        let mut text = format!("{folder} has {free_mib} of {size_mib} MiB free");
        if !has_inodes {
            text += ", but no free inode";
        }

        let is_full = free_mib < FREE_MIB_MIN || !has_inodes;
        Some(Diagnostic::new(if is_full { Level::Fault } else { Level::Info }, "disk", &text))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn worst(output: &str) -> Option<(Level, String)> {
        let output = format!("LoadState=loaded\nSizeKiB=1048576\n{output}");
        let all: Diagnostics = parse(&output, "scylla-server", "/data").into_iter().collect();
        all.worst().map(|line| (line.level, line.to_string()))
    }

    #[test]
    fn a_failed_unit_and_a_full_disk_are_faults_and_an_orderly_stop_is_none() {
        let failed = "ActiveState=failed\nSubState=failed\nResult=oom-kill\nExecMainCode=2\nExecMainStatus=9";
        let text = "unit: scylla-server is failed (failed), with the result oom-kill and signal 9";
        assert_eq!(worst(failed), Some((Level::Fault, text.into())));

        let starting = "ActiveState=activating\nResult=success\nFreeKiB=12\n\nERROR no space";
        assert_eq!(
            worst(starting),
            Some((Level::Fault, "disk: /data has 0 of 1024 MiB free".into()))
        );

        assert_eq!(
            worst("ActiveState=inactive\nResult=success\nFreeKiB=500000\n\nINFO done"),
            None
        );
    }

    #[test]
    fn a_failed_mount_is_a_fault_and_hides_the_space_of_the_root_disk() {
        let output = "ActiveState=inactive\nResult=success\nFreeKiB=0\nFailedDependency=data.mount\nDependencyError=no device";
        let text = "unit: scylla-server needs data.mount, which has failed: no device";
        assert_eq!(worst(output), Some((Level::Fault, text.into())));
    }

    #[test]
    fn starts_that_keep_failing_are_a_fault_until_one_succeeds() {
        let failure = "db.service: Main process exited, code=killed, status=6/ABRT\nFailed to start db.service.\n";
        let starting =
            |log: &str| worst(&format!("ActiveState=activating\nResult=success\n\n{log}"));

        let text = "unit: at least 2 starts in a row have failed, the last one with code=killed, status=6/ABRT";
        assert_eq!(starting(&failure.repeat(2)), Some((Level::Fault, text.into())));
        assert_eq!(starting(&format!("{failure}{failure}Started db.service.\n{failure}")), None);
    }

    proptest! {
        #[test]
        fn a_line_of_the_log_never_becomes_a_property(log in "(ActiveState=failed|FreeKiB=0|\n|.{0,9}){0,9}") {
            let level = worst(&format!("ActiveState=active\nResult=success\n\n{log}")).map(|worst| worst.0);
            prop_assert_ne!(level, Some(Level::Fault));
        }
    }
}
