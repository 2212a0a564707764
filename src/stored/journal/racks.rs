//! Keeps the journal true when `spec.clusterRef.statefulSets` changes. The journal names each pod
//! with the position of its StatefulSet in that list.

use super::Journal;
use crate::stored::names::NodeName;
use serde_json::Value;

impl Journal {
    /// Returns the journal in which each pod has the rack that this list gives it.
    pub(crate) fn for_racks(self, sets: &[String]) -> Self {
        if self.nodes.keys().all(|pod| moved(pod, sets).is_none()) {
            return self;
        }

        // Many parts of the journal name pods. In the stored form they all look alike, so none is missed.
        let renamed = serde_json::to_value(&self)
            .and_then(|stored| serde_json::from_value::<Self>(with_racks(stored, sets)));
        let Ok(mut journal) = renamed else { return self };

        // These hashes are in the former order. Without them, each new pod is checked.
        if let Some(rollout) = &mut journal.rollout {
            rollout.history.files.clear();
        }

        journal
    }
}

/// Returns the pod with its present rack, if that is another one.
fn moved(pod: &NodeName, sets: &[String]) -> Option<NodeName> {
    let (set, _) = pod.name.rsplit_once('-')?;
    let rack = sets.iter().position(|name| name == set)?;

    (rack != pod.rack).then(|| NodeName { rack, ..pod.clone() })
}

fn with_racks(stored: Value, sets: &[String]) -> Value {
    let renamed = |text: String| {
        let pod = NodeName::try_from(text.clone()).ok();
        pod.and_then(|pod| moved(&pod, sets)).map_or(text, String::from)
    };

    match stored {
        Value::String(text) => Value::String(renamed(text)),
        Value::Array(items) => items.into_iter().map(|item| with_racks(item, sets)).collect(),
        Value::Object(fields) => {
            fields.into_iter().map(|(key, value)| (renamed(key), with_racks(value, sets))).collect()
        }
        other => other,
    }
}

#[test]
fn a_pod_keeps_its_records_when_an_earlier_rack_goes() {
    let journal = |rack| {
        let pod = NodeName::new(rack, "db-b", 2);
        let mut journal = Journal { canary: Some(pod.clone()), ..Journal::default() };
        journal.nodes.entry(pod).or_default().restarts = 3;
        journal.nodes.entry(NodeName::new(0, "db-old", 0)).or_default();
        journal.overridden.push("db-b-2 was overruled".into());
        journal
    };

    assert_eq!(journal(1).for_racks(&["db-b".into()]), journal(0));
    assert_eq!(journal(1).for_racks(&["db-old".into(), "db-b".into(), "db".into()]), journal(1));
}
