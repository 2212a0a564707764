//! The parts of a row in the table of reasons, and the macro that turns that table into types.

use super::remedy::Remedy;
use crate::{observation::NodeName, text::capitalized};

/// The way in which a wait ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Ends {
    /// A person decides when the wait ends. The wait is intended and never becomes a stall.
    ByDecision,
    /// The wait is intended, needs no action and never becomes a stall. It either ends by itself,
    /// or lasts while a setting such as `spec.dryRun` is set.
    AsSpecified,
    /// A person has to repair something.
    ByRepair,
    /// The cluster or the operator's next attempt ends the wait. If nothing moves, the wait becomes
    /// a stall.
    ByItself,
}

/// The values of a row besides its name.
pub(super) struct Row<'a> {
    pub text: String,
    pub node: Option<&'a NodeName>,
    pub page: Option<&'static str>,
    pub how_to: Option<&'static str>,
    pub refuses_recovery: bool,
    pub remedy: Option<Remedy>,
}

pub(super) fn row<'a>(text: impl Into<String>) -> Row<'a> {
    let text = text.into();
    Row { text, node: None, page: None, how_to: None, refuses_recovery: false, remedy: None }
}

impl<'a> Row<'a> {
    /// Sets the remedy, and ends the message with it.
    pub fn so(mut self, remedy: Remedy) -> Self {
        if self.text.ends_with('.') {
            self.text = format!("{} {}", self.text, capitalized(&remedy.text));
        } else {
            self.text = format!("{}: {}", self.text, remedy.text);
        }
        self.next(remedy)
    }

    /// Sets the remedy of a message that is complete already.
    pub fn next(mut self, remedy: Remedy) -> Self {
        self.remedy = Some(remedy);
        self
    }

    /// Sets the node that the reason concerns.
    pub const fn of(mut self, node: &'a NodeName) -> Self {
        self.node = Some(node);
        self
    }

    /// Marks a reason as part of a recovery. The manual explains it on the page of this step or
    /// stall class.
    pub const fn page(mut self, page: &'static str) -> Self {
        self.page = Some(page);
        self
    }

    /// Sets the page of the manual that says how to end the wait. The reasons of ScyllaDB have a `Runbook` instead.
    pub const fn how_to(mut self, page: &'static str) -> Self {
        self.how_to = Some(page);
        self
    }

    /// Marks the reason as a guard that forbids a recovery.
    pub const fn refuses_recovery(mut self, page: &'static str) -> Self {
        self.refuses_recovery = true;
        self.page(page)
    }
}

/// Defines `Blocker` from a table. Each row defines one reason for waiting: its doc comment,
/// name, fields, variant of [`Ends`] and message. Never rename a released reason, because users'
/// alerts and scripts may contain the name. The doc comment is copied into the manual and must
/// contain a sentence that begins with "Ends".
macro_rules! blockers {
    ($($(#[doc = $doc:literal])+ $name:ident $({ $($field:ident: $type:ty),+ $(,)? })?: $ends:ident => $row:expr,)+) => {
        /// One reason for which the operator waits.
        #[derive(Clone, Debug, PartialEq, Eq)]
        #[expect(missing_docs, reason = "the fields are explained by the text that shows them")]
        pub enum Blocker { $($(#[doc = $doc])+ $name $({ $($field: $type),+ })?,)+ }

        /// The kind of a [`Blocker`], for those who read it from `status.blockedBy`.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(crate) enum BlockerKind { $($name,)+ }

        impl BlockerKind {
            /// Returns `None` for no reason, and for one of a later release.
            pub(crate) fn of(code: &str) -> Option<Self> {
                match code { $(stringify!($name) => Some(Self::$name),)+ _ => None }
            }
        }

        impl Blocker {
            /// For the manual: code, who ends the wait, and what it means.
            pub const REFERENCE: &[(&str, Ends, &str)] = &[$((stringify!($name), Ends::$ends, concat!($($doc),+))),+];

            /// One word for conditions, columns and metrics. Released codes never change.
            pub const fn code(&self) -> &'static str {
                match self { $(Self::$name { .. } => stringify!($name),)+ }
            }

            /// The way in which the wait ends.
            pub const fn ends(&self) -> Ends {
                match self { $(Self::$name { .. } => Ends::$ends,)+ }
            }

            #[expect(unused_variables, reason = "a text need not show every field")]
            fn row(&self) -> Row<'_> {
                match self { $(Self::$name $({ $($field),+ })? => $row,)+ }
            }
        }
    };
}
pub(super) use blockers;
