//! Runs scripts of actions on Kubernetes objects. The objects are a StatefulSet with three pods,
//! its disruption budget and a `Group0Upgrade`. Each script runs against the simulated Kubernetes
//! and against a real API server, and must have the same outcome on both.
//!
//! Each line consists of an action, `->` and the expected outcome (`done` or `refused`). The action
//! `see` reads all objects. The operator's later actions use the object versions and UIDs that
//! `see` has read. `settle` waits until all pods are Ready. `state -> …` checks the state of the
//! objects, including which pods were replaced since the last `see`.

use std::fmt;

/// An action.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Deed {
    /// The operator marks the StatefulSet as owned by its upgrade.
    Own,
    /// The operator removes that mark.
    Disown,
    /// The operator adds the Raft settings to the template.
    Flag,
    /// The operator removes the Raft settings from the template.
    Unflag,
    /// The operator writes the StatefulSet without a change that matters, which gives it a new
    /// version.
    TouchSet,
    /// The operator writes a pod without a change that matters.
    TouchPod(usize),
    /// The operator evicts a pod.
    Evict(usize),
    /// The operator writes the status of the upgrade.
    Write,
    /// A person deletes a pod.
    DeletePod(usize),
    /// A person changes the template.
    Template,
    /// A person changes the upgrade.
    Edit,
    /// A person deletes the upgrade.
    Delete,
    /// A person creates the upgrade.
    Create,
}

/// The state that scripts check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct State {
    /// Whether the template has the Raft settings.
    pub flag: bool,
    /// The owner of the StatefulSet: none, this upgrade, or a deleted one.
    pub owner: &'static str,
    /// For each pod, whether it was replaced since the last `see`.
    pub another: Vec<bool>,
}

impl fmt::Display for State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let pods: Vec<_> =
            self.another.iter().map(|another| if *another { "another" } else { "same" }).collect();
        write!(
            f,
            "flag {}, owner {}, pods {}",
            if self.flag { "yes" } else { "no" },
            self.owner,
            pods.join(" ")
        )
    }
}

/// A cluster on which a script can run.
#[expect(async_fn_in_trait, reason = "used with one type at a time, never across threads")]
pub trait Cluster {
    /// Reads versions and UIDs, for the operator's next actions.
    async fn see(&mut self);
    /// Waits until all pods are Ready.
    async fn settle(&mut self);
    /// Performs an action, or returns why it was refused.
    async fn attempt(&mut self, deed: Deed) -> Result<(), String>;
    /// The current state.
    async fn state(&mut self) -> State;
}

/// Runs a script. Returns the lines with another outcome than expected.
pub async fn play(cluster: &mut impl Cluster, script: &str) -> Vec<String> {
    let mut wrong = Vec::new();
    for line in
        script.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'))
    {
        let (step, expected) = line.split_once(" -> ").unwrap_or((line, ""));
        let actual = match step {
            "see" => {
                cluster.see().await;
                String::new()
            }
            "settle" => {
                cluster.settle().await;
                String::new()
            }
            "state" => cluster.state().await.to_string(),
            step => match cluster.attempt(deed(step)).await {
                Ok(()) => "done".into(),
                Err(why) => format!("refused, {why}"),
            },
        };
        if actual != expected && !(expected == "refused" && actual.starts_with("refused")) {
            wrong.push(format!("{line}: {actual}"));
        }
    }
    wrong
}

fn deed(step: &str) -> Deed {
    let (verb, pod) = step.split_once(' ').unwrap_or((step, "0"));
    let pod = pod.parse().expect("the number of a pod");
    match verb {
        "own" => Deed::Own,
        "disown" => Deed::Disown,
        "flag" => Deed::Flag,
        "unflag" => Deed::Unflag,
        "touch-set" => Deed::TouchSet,
        "touch-pod" => Deed::TouchPod(pod),
        "evict" => Deed::Evict(pod),
        "write" => Deed::Write,
        "delete-pod" => Deed::DeletePod(pod),
        "template" => Deed::Template,
        "edit" => Deed::Edit,
        "delete" => Deed::Delete,
        "create" => Deed::Create,
        other => unreachable!("no such deed: {other}"),
    }
}

/// All scripts, each with the path of its file.
pub fn scripts() -> Vec<(String, String)> {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../node/sim/scripts");
    let files = std::fs::read_dir(folder)
        .expect("the folder of scripts")
        .map(|file| file.expect("a file").path());
    let mut scripts: Vec<_> = files
        .map(|path| (path.display().to_string(), std::fs::read_to_string(&path).expect("text")))
        .collect();
    assert!(!scripts.is_empty(), "no script in {folder}");
    scripts.sort();
    scripts
}
