//! Writes a `cqlsh` command with the port, the role and the certificates that this program uses. `cqlsh`
//! asks for the password, unless a cqlshrc has it.

use super::target::{Target, without_port};
use crate::{
    scylla::instance::command_settings::{CqlOptions, Role},
    text::shell_word,
};
use std::{fmt::Write as _, path::Path};

/// The port on this machine that is forwarded to a pod for `cqlsh`.
const FORWARDED_PORT: u16 = 29_042;

pub(super) fn command(options: &CqlOptions, target: &Target<'_>, statements: &[String]) -> String {
    let script = shell_word(&format!("{};", statements.join("; ")));
    let port = options.ports.get(target.node).copied().unwrap_or(options.port);
    let Some((kubectl, namespace, _)) = &target.pod else {
        return here(options, without_port(target.node), port, &script);
    };
    if options.has_identity {
        // The client's certificate is on this machine, not in the pod.
        let (pod, ports) = (shell_word(target.node), format!("{FORWARDED_PORT}:{port}"));
        let cqlsh = here(options, "127.0.0.1", FORWARDED_PORT, &script);
        return format!(
            "{kubectl} port-forward -n {namespace} pod/{pod} {ports} & sleep 3; {cqlsh}; kill \
                 $!"
        );
    }

    let user = options.role.as_ref().map(|role| match role {
        Role::Named(name) | Role::InCqlshrc(name) => user_option(name),
        Role::InSecret(name) => {
            let read = format!("{kubectl} get secret -n {namespace} {}", shell_word(name));
            format!(" --username=\"$({read} -o jsonpath={{.data.username}} | base64 -d)\"")
        }
    });

    // Within the pod, the connection does not leave the network namespace.
    let (env, tls) = if options.has_tls { ("env SSL_VALIDATE=false ", " --ssl") } else { ("", "") };
    let terminal = if user.is_some() { " -it" } else { "" };
    let user = user.unwrap_or_default();

    // ScyllaDB's image binds CQL to the address of this name, and not to the loopback address.
    let cqlsh = r#"bash -c 'exec cqlsh "$HOSTNAME" "$@"' cqlsh"#;
    target.inside(terminal, &format!("{env}{cqlsh} {port}{user}{tls} -e {script}"))
}

/// The same for a `cqlsh` on this machine.
fn here(options: &CqlOptions, host: &str, port: u16, script: &str) -> String {
    let CqlOptions { cqlshrc, role, identity, ca, .. } = options;
    let mut line = format!("cqlsh {} {port}", shell_word(host));
    if let Some(Role::Named(name)) = role {
        line += &user_option(name);
    }

    line += if options.has_tls { " --ssl" } else { "" };
    if let Some(ca) = ca {
        line = format!("SSL_CERTFILE={} {line}", path_word(ca));
    }

    match (identity, cqlshrc) {
        // cqlsh takes a client's certificate only from a file of settings.
        (Some((cert, key)), _) => {
            let (cert, key) = (path_word(cert), path_word(key));
            line = format!(
                "rc=$(mktemp) && printf '[ssl]\\nusercert = %s\\nuserkey = %s\\n' {cert} \
                     {key} > \"$rc\" && {line} --cqlshrc \"$rc\""
            );
        }
        (_, Some(path)) => drop(write!(line, " --cqlshrc {}", path_word(path))),
        _ => {}
    }

    format!("{line} -e {script}")
}

fn user_option(user: &str) -> String {
    // A name that begins with a hyphen would be taken for an option.
    let option = if user.starts_with('-') { "--username=" } else { "-u " };
    format!(" {option}{}", shell_word(user))
}

fn path_word(path: &Path) -> String {
    shell_word(&path.to_string_lossy())
}
