//! Turns a value of `--prepare` or `--install` into text for `sh`.

use crate::{
    client::ssh::shell::with_variables,
    scylla::release::version_upgrade,
    stored::request::{Changes, Target},
};

const APT: &str = include_str!("../../../packaging/install/apt.sh");
const DNF: &str = include_str!("../../../packaging/install/dnf.sh");

/// A command line, the name of a shipped script, or that of a local file whose text is in `changes`.
#[derive(Clone, Copy)]
pub(crate) struct Script<'a> {
    pub name: &'a str,
    pub changes: &'a Changes,
}

fn text(variables: &[(&str, &str)], script: &str) -> String {
    let bytes: Vec<_> = variables.iter().map(|(name, value)| (*name, value.as_bytes())).collect();
    String::from_utf8_lossy(&with_variables(&bytes, script)).into()
}

fn interpreter(script: &str) -> &str {
    script.lines().next().and_then(|line| line.strip_prefix("#!")).unwrap_or("sh -e")
}

impl<'a> Script<'a> {
    fn local(self) -> Option<&'a str> {
        self.changes.scripts.get(self.name).map(String::as_str)
    }

    /// Returns the text that runs it with `$RELEASE`. Only a script gets the `arguments`.
    pub fn run(self, release: Option<&str>, arguments: &str) -> String {
        let script = match self.name {
            _ if self.changes.package_manager() != Some(self.name) => self.local(),
            "apt" => Some(APT),
            "dnf" => Some(DNF),
            _ => self.local(),
        };
        let command = match script {
            Some(script) => {
                let variables = [
                    ("script", script),
                    ("interpreter", interpreter(script)),
                    ("arguments", arguments),
                ];
                text(&variables, include_str!("run-script.sh"))
            }
            None => self.name.into(),
        };

        let Some(release) = release else { return command };
        let mut variables = vec![("export RELEASE", release)];
        if let Ok(Target { series, .. }) = release.parse()
            && matches!(script, Some(APT | DNF))
        {
            variables.push(("export PRODUCT", version_upgrade::product(series)));
        }
        text(&variables, &command)
    }

    /// Returns the text that fails if it cannot run.
    pub(super) fn check(self) -> String {
        text(
            &[
                ("command", self.local().map_or(self.name, interpreter)),
                ("script", self.local().unwrap_or_default()),
            ],
            include_str!("check-command.sh"),
        )
    }
}

#[test]
fn a_command_that_cannot_run_is_noticed_without_running_it() {
    use std::{fs, os::unix::fs::PermissionsExt as _, process::Command};
    let folder = tempfile::tempdir().unwrap();
    for (name, text, mode) in [
        ("good", "#!/usr/bin/env bash\ntouch ran", 0o755),
        ("plain", "touch ran", 0o644),
        ("windows", "#!/bin/sh\r\n", 0o755),
        ("open", "#!/bin/sh\nif", 0o755),
    ] {
        fs::write(folder.path().join(name), text).unwrap();
        fs::set_permissions(folder.path().join(name), fs::Permissions::from_mode(mode)).unwrap();
    }
    let changes = Changes {
        scripts: [("@a".into(), "touch ran".into()), ("@b".into(), "#!/nowhere\n".into())].into(),
        ..Changes::default()
    };
    let passes = |name| {
        Command::new("sh")
            .args(["-c", &Script { name, changes: &changes }.check()])
            .current_dir(&folder)
            .output()
            .unwrap()
            .status
            .success()
    };
    for name in [
        "./good x",
        "sh -e plain",
        "@a",
        "touch ran; ./later",
        "$(touch ran)",
        "A='b c' ./good",
        "if true; then :; fi",
        "sh -c missing",
        "./missing || true",
        "cd /",
    ] {
        assert!(passes(name), "{name}");
    }
    for name in [
        "./missing",
        "A=b sudo '/missing' x",
        "bash missing",
        "./plain",
        "./windows",
        "./open",
        "echo '",
        "@b",
        "no-such-program && x",
        "set -x; cd / && ./good",
    ] {
        assert!(!passes(name), "{name}");
    }
    assert!(!folder.path().join("ran").exists());
}
