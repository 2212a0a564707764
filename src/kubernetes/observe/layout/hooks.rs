//! Finds out what a pod does to its node when it stops.

use super::command::{CommandLine, shell_words};
use crate::scylla::instance::{Reading, StopHook};
use k8s_openapi::api::core::v1::{Container, PodSpec};

/// The programs whose effect their arguments show.
const PLAIN_PROGRAMS: [&str; 10] =
    ["bash", "curl", "env", "kill", "nodetool", "pkill", "sh", "sleep", "supervisorctl", "true"];
const SCRIPT_ENDINGS: [&str; 3] = [".sh", ".bash", ".py"];

/// A sidecar reaches the node's REST API, too. So the hooks of all containers count.
pub(super) fn stop_hook(pod: &PodSpec, server: &Container) -> Reading<StopHook> {
    for container in pod.containers.iter().chain(pod.init_containers.iter().flatten()) {
        let script = CommandLine::of(container).text();
        let has_trap = script.lines().any(|line| line.contains("trap ") && decommissions(line));

        if has_trap || pre_stop(container).iter().any(|word| decommissions(word)) {
            return Ok(StopHook::Decommissions(container.name.clone()));
        }
    }

    let words = pre_stop(server);
    let is_unknown_program = |program: &&String| {
        let is_command = hook_command(server).is_some();
        is_command && !PLAIN_PROGRAMS.contains(&program.rsplit('/').next().unwrap_or(program))
    };
    let is_script = |word: &&String| {
        SCRIPT_ENDINGS.iter().any(|ending| word.trim_end_matches(';').ends_with(ending))
    };

    match words.iter().find(is_script).or(words.first().filter(is_unknown_program)) {
        Some(script) => Err(format!("the preStop hook runs {script}, which we cannot read")),
        None => Ok(StopHook::Harmless),
    }
}

fn decommissions(text: &str) -> bool {
    text.to_lowercase().contains("decommission")
}

fn hook_command(container: &Container) -> Option<&Vec<String>> {
    container.lifecycle.as_ref()?.pre_stop.as_ref()?.exec.as_ref()?.command.as_ref()
}

/// Returns the words of the hook's command without its comments, or the path of its request.
fn pre_stop(container: &Container) -> Vec<String> {
    if let Some(command) = hook_command(container) {
        return command.iter().flat_map(|element| shell_words(element)).collect();
    }

    let hook = container.lifecycle.as_ref().and_then(|lifecycle| lifecycle.pre_stop.as_ref());
    Vec::from_iter(hook.and_then(|hook| hook.http_get.as_ref()?.path.clone()))
}

#[test]
fn a_hook_is_harmless_decommissions_or_cannot_be_read() {
    use serde_json::{Value, json};

    let read = |hook: Value| {
        let container = json!({"name": "db", "lifecycle": {"preStop": hook}});
        let pod: PodSpec = serde_json::from_value(json!({"containers": [container]})).unwrap();
        stop_hook(&pod, &pod.containers[0])
    };
    let script = |text: &str| read(json!({"exec": {"command": ["/bin/sh", "-c", text]}}));
    let decommissions = Ok(StopHook::Decommissions("db".into()));

    assert_eq!(script("# no decommission here\nnodetool drain"), Ok(StopHook::Harmless));
    assert_eq!(read(json!({"sleep": {"seconds": 5}})), Ok(StopHook::Harmless));
    assert_eq!(script("PID=$(pidof scylla) && nodetool decommission"), decommissions);
    assert_eq!(read(json!({"httpGet": {"path": "/decommission", "port": 1}})), decommissions);
    assert!(script("sleep 1; /hooks/stop.sh").unwrap_err().contains("/hooks/stop.sh"));
    assert!(read(json!({"exec": {"command": ["/leave"]}})).is_err());
}
