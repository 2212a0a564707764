//! Tells a fact that a node has not returned from one that it does not have.

use serde::{Deserialize, Serialize};

/// Saved facts have the known value itself, and null for an absent one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged)]
pub(crate) enum Fact<T> {
    /// The node was not asked, or does not offer it.
    #[default]
    Absent,
    /// The request has failed. No rule may take this for an empty answer.
    Unread {
        #[serde(rename = "unread")]
        why: String,
    },
    Known(T),
}

impl<T> Fact<T> {
    pub const fn known(&self) -> Option<&T> {
        if let Self::Known(value) = self { Some(value) } else { None }
    }

    pub fn failure(&self) -> Option<&str> {
        if let Self::Unread { why } = self { Some(why) } else { None }
    }

    pub const fn is_absent(&self) -> bool {
        matches!(self, Self::Absent)
    }
}

#[test]
fn a_saved_fact_keeps_its_kind() {
    let unread = Fact::Unread { why: "slow".into() };
    for (text, fact) in
        [("null", Fact::Absent), ("false", Fact::Known(false)), (r#"{"unread":"slow"}"#, unread)]
    {
        assert_eq!(serde_json::to_string(&fact).unwrap(), text);
        assert_eq!(serde_json::from_str::<Fact<bool>>(text).unwrap(), fact);
    }
}
