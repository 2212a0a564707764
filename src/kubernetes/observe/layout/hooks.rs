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
        let line = CommandLine::of(container);
        let is_in_hook = pre_stop(container).iter().any(|word| {
            decommissions(word)
                || variables_in(word).filter_map(|name| line.variable(name)).any(decommissions)
        });

        if is_in_hook || has_decommissioning_trap(&line.text()) {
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

/// The trap may call a function, which is on other lines.
fn has_decommissioning_trap(script: &str) -> bool {
    let lines = || script.lines().filter(|line| !line.trim_start().starts_with('#'));
    let is_request = |line: &str| {
        decommissions(line)
            && ["trap ", "nodetool", "storage_service"].iter().any(|sign| line.contains(sign))
    };

    lines().any(|line| line.contains("trap ")) && lines().any(is_request)
}

/// Returns the name in each `$NAME` and `${NAME}`.
fn variables_in(word: &str) -> impl Iterator<Item = &str> {
    word.split('$').skip(1).filter_map(|rest| {
        rest.trim_start_matches('{')
            .split(|it: char| !it.is_ascii_alphanumeric() && it != '_')
            .next()
    })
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

#[cfg(test)]
proptest::proptest! {
    #[test]
    fn no_script_hides_its_decommission(
        before in "((sleep 1|echo \"it's\"|# it's over|echo a#b|x=\\$\\{#y\\}|nodetool drain)\n){0,4}",
        request in "(nodetool( -h \\$IP)? |curl -X POST localhost:10000/storage_service/)decommission",
        form in 0..5_usize,
    ) {
        use serde_json::json;

        let hook = |script: String| json!({"preStop": {"exec": {"command": ["sh", "-c", script]}}});
        let entry = |script: String| json!({"name": "db", "command": ["sh", "-c", script]});
        let container = match form {
            0 => json!({"name": "db", "lifecycle": hook(format!("{before}{request}"))}),
            1 => json!({"name": "db", "lifecycle": hook(format!("{before}sh -c '{request}'"))}),
            2 => json!({"name": "db", "lifecycle": hook(format!("{before}${{LEAVE}}")),
                "env": [{"name": "LEAVE", "value": request}]}),
            3 => entry(format!("{before}trap '{request}' TERM")),
            _ => entry(format!("leave() {{\n{before}{request}\n}}\ntrap leave TERM")),
        };

        let pod: PodSpec = serde_json::from_value(json!({"containers": [container]})).unwrap();
        proptest::prop_assert_eq!(stop_hook(&pod, &pod.containers[0]), Ok(StopHook::Decommissions("db".into())));
    }
}
