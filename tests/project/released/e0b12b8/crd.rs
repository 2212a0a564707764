//! Creates a `Group0Upgrade` from the types of the CRD.

use group0_operator::crd::{Group0Upgrade, Group0UpgradeSpec, Mode};

pub fn upgrade() -> Group0Upgrade {
    let cluster = serde_json::from_str(r#"{"statefulSets": ["db"]}"#).expect("it is valid");
    let spec = Group0UpgradeSpec { mode: Mode::Supervised, ..Group0UpgradeSpec::new_for(cluster) };
    Group0Upgrade::new("demo", spec)
}
