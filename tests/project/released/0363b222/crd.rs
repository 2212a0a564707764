//! Creates a `Group0Upgrade` from the types of the CRD.

use group0_operator::model::crd::{ClusterRef, Group0Upgrade, Group0UpgradeSpec};

pub fn upgrade() -> Group0Upgrade {
    Group0Upgrade::new("demo", Group0UpgradeSpec::new_for(ClusterRef::new(vec!["db".into()])))
}
