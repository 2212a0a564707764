//! The facts of a platform that only this program reads.

use super::{
    command_settings::CommandSettings,
    members::Places,
    observe::{Layouts, PodName},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Debug,
    sync::Arc,
};

/// The private part of a [`Hosting`](super::observe::Hosting).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PlatformFacts {
    /// How printed commands connect. `None` if the spec says all that is known of that.
    pub(crate) commands: Option<CommandSettings>,
    /// How each pod runs its server. `None` outside of Kubernetes.
    pub(crate) layouts: Option<Arc<Layouts>>,
    /// Whether the readiness probes of each pod pass, or why they do not.
    pub(crate) readiness: BTreeMap<PodName, Result<(), String>>,
    /// The pods whose first reading by this process is still under way.
    pub(crate) unasked: BTreeSet<PodName>,
    /// The tool that applies the `Group0Upgrade`, and may wait for its health.
    pub(crate) deployer: Option<super::observe::Writer>,
    /// The rack that each StatefulSet names. It is read only while a host is declared lost.
    pub(crate) racks: BTreeMap<String, String>,
    /// The pods and volumes of the members. `None` outside of Kubernetes.
    pub(crate) places: Option<Arc<Places>>,
}

impl PlatformFacts {
    pub(crate) fn of_machines(commands: CommandSettings) -> Box<Self> {
        Box::new(Self { commands: Some(commands), ..Self::default() })
    }
}
