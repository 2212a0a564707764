//! Creates a `Group0Upgrade` from the types of the CRD.

use group0_operator::crd::{ClusterRef, Dialect, Group0Upgrade, Group0UpgradeSpec, Mode};

pub fn upgrade() -> Group0Upgrade {
    let cluster = ClusterRef { dialect: Dialect::ScyllaDb, ..ClusterRef::new(vec!["db".into()]) };
    assert!(cluster.moves_on_request());
    let spec = Group0UpgradeSpec { mode: Mode::Supervised, ..Group0UpgradeSpec::new_for(cluster) };
    Group0Upgrade::new("demo", spec)
}
