//! Tests that the contexts of a former release keep their meaning.

use crate::released::release::{Programs, Release};
use std::process::Command;

#[test]
fn each_released_context_leads_to_its_ports_and_files() {
    let files = Release::all().into_iter().map(|release| release.path("contexts.yaml"));
    let files: Vec<_> = files.filter(|file| file.exists()).collect();
    assert!(!files.is_empty());
    for file in files {
        let beside = |name| file.with_file_name(name).display().to_string();
        for (context, words) in [
            (None, "127.0.0.2".into()),
            (None, "port 1".into()),
            (Some("login"), "/nonexistent/secrets/password".into()),
            (Some("cqlsh"), beside("cqlshrc")),
            (Some("tls"), beside("ca.pem")),
            (Some("machines"), beside("ssh_config")),
        ] {
            let mut command = Command::new(Programs::today().operator);
            command.arg("check").args(context.map(|name| format!("--context={name}")));
            let output =
                command.env("GROUP0_CONTEXTS", &file).env("HOME", "/nonexistent").output().unwrap();
            let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
            assert!(text.contains(&words), "{context:?} must name {words}: {text}");
        }
    }
}
