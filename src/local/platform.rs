//! Implements [`Platform`] for a local cluster: observes and changes the nodes on this machine.

use super::{
    folder::{Folder, Replacement},
    node::{Cluster, Node},
    object::LocalObject,
    set::LocalSet,
};
use crate::{
    client::group0_node::admin::Admin,
    crd::Group0UpgradeStatus,
    error::Error,
    group0_node::Observation,
    observation::{Environment, NodeName, Object, Part},
    plan::act::{Event, Order, Stored},
    reconcile::{act::Platform, database::Observed, status::journal},
    stored::journal::{Action, Failure},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::{collections::BTreeMap, fs, path::PathBuf, time::Duration};

/// The nodes of a local cluster, and its object.
#[derive(Debug)]
pub struct LocalPlatform {
    /// The folder of the cluster.
    pub folder: Folder,
    /// The nodes, by the names of their pods.
    pub nodes: BTreeMap<NodeName, Node>,
    /// The object with its status.
    pub object: LocalObject,
    /// The file that stands for the StatefulSet.
    pub set: LocalSet,
    /// The program that the nodes run.
    pub program: PathBuf,
    /// How long one call may take.
    pub limit: Duration,
}

impl LocalPlatform {
    /// Starts nodes again that have ended by themselves.
    pub fn restart_ended(&mut self) -> Result<(), Error> {
        self.nodes.values_mut().try_for_each(Node::restart_ended)
    }

    /// Leaves the nodes running, and marks them, so that later invocations of `local` leave them
    /// running, too.
    pub fn keep(&self) -> Result<(), Error> {
        self.nodes.values().try_for_each(Node::keep)
    }

    /// Stops, in parallel, the nodes started by this or an earlier invocation of `local`. Does not
    /// stop nodes that were left running because of `--keep-running`.
    pub async fn stop(&mut self) -> Result<(), Error> {
        let (left, mut ours): (Vec<_>, Vec<_>) =
            self.nodes.values_mut().partition(|node| node.keeps_running());
        for node in left {
            tracing::info!(
                node = %node.name(),
                "the node keeps running: it was started by another program, or left running \
                 because of --keep-running"
            );
        }
        for node in &ours {
            node.terminate();
        }
        let mut result = Ok(());
        for node in &mut ours {
            result = node.wait_until_ended().await.and(result);
        }
        result
    }

    /// Starts the nodes, or attaches to those that run. If one cannot be started, the others are
    /// ended again.
    pub async fn open_nodes(&mut self, count: u32, cluster: &Cluster) -> Result<(), Error> {
        let opened = self.try_open_nodes(count, cluster);
        if opened.is_err() { self.stop().await.and(opened) } else { opened }
    }

    fn try_open_nodes(&mut self, count: u32, cluster: &Cluster) -> Result<(), Error> {
        let stateful_set = self.set_name();
        for index in 0..count {
            let name = NodeName::new(0, &stateful_set, index);
            let node = Node::open(index, name.clone(), self.folder.node(index), cluster.clone())?;
            self.nodes.insert(name, node);
        }
        Ok(())
    }

    /// Applies an edit of `deadlines.rpc`.
    fn apply_time_limit(&mut self) {
        let limit = self.object.last().spec.deadlines.rpc.into();
        if limit != self.limit {
            self.limit = limit;
            self.nodes.values_mut().for_each(|node| node.set_limit(limit));
        }
    }

    fn set_name(&self) -> String {
        self.object.last().spec.cluster_ref.stateful_sets.first().cloned().unwrap_or_default()
    }

    fn node(&mut self, name: &NodeName) -> Result<&mut Node, Failure> {
        self.nodes
            .get_mut(name)
            .ok_or_else(|| Failure::Refused(format!("{name}: no such node in this folder")))
    }

    async fn admin(&self, name: &NodeName) -> Result<Admin, Failure> {
        let node = self
            .nodes
            .get(name)
            .ok_or_else(|| Failure::Refused(format!("{name}: no such node in this folder")))?;
        Admin::connect(node.admin(), self.limit, None).await.map_err(Failure::Refused)
    }

    fn change_set(
        &mut self,
        version: u64,
        change: impl FnOnce(&mut LocalSet),
    ) -> Result<(), Failure> {
        self.set.change(&self.folder.set(), version, change).map_err(Failure::Refused)
    }

    fn uid(&self) -> String {
        self.object.last().metadata.uid.clone().unwrap_or_default()
    }

    /// Writes every row of the node's schema to a file, including the row's timestamps. Each run of
    /// the upgrade uses separate files.
    async fn back_up(&self, node: &NodeName, run_id: &str) -> Result<(), Failure> {
        let admin = self.admin(node).await?;
        let folder = self.folder.path().join("backup").join(run_id);
        let unknown =
            |error: std::io::Error| Failure::Unknown(format!("{}: {error}", folder.display()));
        fs::create_dir_all(&folder).map_err(unknown)?;
        let path = folder.join(format!("{node}.rows"));
        let mut copy = Replacement::of(&path);
        let append = |rows: Vec<String>| copy.append((rows.join("\n") + "\n").as_bytes());
        admin.read_schema(append).await.map_err(Failure::Unknown)?;
        copy.finish().map_err(|error| Failure::Unknown(error.to_string()))
    }
}

impl Platform for LocalPlatform {
    fn now(&self) -> Timestamp {
        Timestamp::now()
    }

    async fn read(&mut self) -> Result<Option<Stored>, Failure> {
        Ok(Some(self.object.read()))
    }

    /// Writes the status of the `Group0Upgrade`. Syncs the file to disk only if the journal in the
    /// status has changed. All other values can be observed again after a crash, and frequent syncs
    /// would slow the nodes down.
    async fn write(
        &mut self,
        version: &str,
        status: &Group0UpgradeStatus,
    ) -> Result<String, Failure> {
        let journalled = |status: &Group0UpgradeStatus| {
            let mut journal = journal(status, self.nodes.keys());
            journal.progress = None;
            for node in journal.nodes.values_mut() {
                (node.pod_version, node.sequence) = (0, 0);
            }
            journal
        };
        let has_decided =
            self.object.last().status.as_ref().map(journalled) != Some(journalled(status));
        self.object.write(version, status, has_decided).map_err(Failure::Refused)
    }

    async fn observe(&mut self) -> Observed {
        self.apply_time_limit();
        let object = self.object.last();
        let set = self.set.observed(&self.set_name(), &self.program, &self.uid());
        let known = |value| Part::Known { value, age: SignedDuration::ZERO };
        Observed::Group0(Observation {
            environment: Environment::default(),
            object: Object {
                uid: self.uid(),
                namespace: String::new(),
                generation: object.metadata.generation.unwrap_or_default(),
                approvals: object.approvals(),
            },
            sets: vec![known(set)],
            budgets: Part::Known { value: vec!["local".into()], age: SignedDuration::ZERO },
            nodes: self.nodes.iter().map(|(name, node)| (name.clone(), node.view())).collect(),
        })
    }

    async fn act(&mut self, action: &Action, order: &Order) -> Result<(), Failure> {
        let uid = self.uid();
        match action {
            Action::Own { version, .. } => self.change_set(*version, |set| set.owner = uid),
            Action::Disown { version, .. } => self.change_set(*version, |set| set.owner.clear()),
            Action::TouchSet { version, .. } => self.change_set(*version, |_| {}),
            Action::SetTemplate { version, flag, .. } => {
                self.change_set(*version, |set| set.flag = *flag)
            }
            Action::TouchPod { node, uid } => self.node(node)?.touch(uid),
            Action::Recreate { node, uid, version } => {
                let flag = self.set.flag;
                self.node(node)?.recreate(uid, *version, flag).await
            }
            Action::Backup { node } => self.back_up(node, &order.run_id).await,
            Action::ClaimEpoch { node }
            | Action::Restart { node, .. }
            | Action::Proceed { node }
            | Action::RetryUpgrade { node }
            | Action::Recover { node, .. }
            | Action::RemoveHost { node, .. }
            | Action::UpgradeTopology { node }
            | Action::RemoveForcedGossip { node }
            | Action::EnableRaftSchema { node }
            | Action::Maintain { node, .. }
            | Action::RecoverDatabase { node, .. } => {
                self.admin(node).await?.perform(action, order).await
            }
            Action::Replace { node, uid } => {
                let flag = self.set.flag;
                self.node(node)?.replace(uid, flag)
            }
        }
    }

    async fn event(&mut self, event: &Event) {
        tracing::info!(reason = event.reason, pod = event.pod, "{}", event.message);
    }
}
