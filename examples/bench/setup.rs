//! The servers that are measured, and the folder with their data.

use crate::{
    Why,
    etcd::{self, Etcd},
    nodes::Nodes,
    turns::Targets,
};
use group0_examples::cluster::program;
use std::{fs, path::Path};
use tempfile::TempDir;

/// Everything that must be gone when this program ends.
pub struct Setup {
    folder: TempDir,
    nodes: Option<Nodes>,
    etcd: Option<Etcd>,
}

impl Setup {
    /// Creates a new folder in `parent`, by default in Cargo's build folder. The system's temporary
    /// folder is unsuitable: it is often in memory, where a write to disk costs nothing.
    pub fn new(parent: Option<&Path>) -> Result<Self, Why> {
        let parent = parent.map_or_else(|| program(""), |parent| Ok(parent.to_owned()))?;
        let made = fs::create_dir_all(&parent)
            .and_then(|()| parent.canonicalize())
            .and_then(|parent| tempfile::Builder::new().prefix("bench-").tempdir_in(parent));
        let folder = made.map_err(|error| format!("{}: {error}", parent.display()))?;
        Ok(Self { folder, nodes: None, etcd: None })
    }

    /// The folder with the data of all servers.
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// Prepares new nodes with their data in a folder of this name. Ends the former nodes.
    pub async fn new_nodes(&mut self, name: &str) -> Result<&mut Nodes, Why> {
        self.stop_nodes().await?;
        Ok(self.nodes.insert(Nodes::new(&self.folder.path().join(name))?))
    }

    /// The present nodes.
    pub fn nodes(&self) -> Result<&Nodes, Why> {
        self.nodes.as_ref().ok_or_else(|| "there are no nodes".into())
    }

    async fn stop_nodes(&mut self) -> Result<(), Why> {
        match &mut self.nodes {
            Some(nodes) => nodes.stop().await,
            None => Ok(()),
        }
    }

    /// Returns the servers to which clients can connect now. If etcd is installed, the first call
    /// starts it on the IP addresses of the nodes.
    pub async fn targets(&mut self) -> Result<Targets, Why> {
        if let (None, Ok(program)) = (&self.etcd, etcd::program()) {
            let (folder, addresses) = (self.folder().join("etcd"), self.nodes()?.addresses()?);
            self.etcd = Some(Etcd::start(&program, &folder, &addresses)?);
        }
        let members = match &self.etcd {
            Some(etcd) => etcd.leader_first().await?,
            None => Vec::new(),
        };
        Ok(Targets { nodes: self.nodes()?.leader_first().await?, members })
    }

    /// Ends all servers and removes their data.
    pub async fn stop(mut self) -> Result<(), Why> {
        let mut stopped = self.stop_nodes().await;
        if let Some(etcd) = &mut self.etcd {
            stopped = stopped.and(etcd.stop().await);
        }
        let folder = self.folder().display().to_string();
        let removed = self.folder.close().map_err(|error| format!("{folder}: {error}"));
        stopped.and(removed)
    }
}
