//! The Rust paths of the release `e0b12b8` that later code has renamed, for programs that were written
//! against it. Each module is re-exported, hidden, where its names were. New code must not use them.
#![allow(deprecated, missing_docs, reason = "frozen, and hidden from the documentation")]

pub mod bind {
    use crate::{
        cql::{bind, parse::Prepared, wire::UserTypes},
        io::ResultSet,
        value::CqlType,
    };

    #[deprecated(note = "use describe")]
    pub fn markers(prepared: &Prepared, columns: &[(String, CqlType)]) -> Vec<(String, CqlType)> {
        let table = ResultSet { columns: columns.to_vec(), ..ResultSet::default() };
        bind::typed_markers(prepared, &[&table], &UserTypes::new())
    }
}

pub mod feature {
    use super::upgrade::Stage;
    use crate::upgrade::feature::{JoinDecision, decide_join};

    #[deprecated(note = "use JoinDecision")]
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum Leave {
        OldWay,
        LacksFeature,
        Wait,
        Group,
    }

    #[deprecated(note = "use decide_join")]
    pub const fn leave(
        is_enabled: bool,
        stage: Stage,
        is_recorded: bool,
        advertises: bool,
    ) -> Leave {
        match decide_join(is_enabled, stage.today(), is_recorded, advertises) {
            JoinDecision::ByGossip => Leave::OldWay,
            JoinDecision::LacksFeature => Leave::LacksFeature,
            JoinDecision::Wait => Leave::Wait,
            JoinDecision::Group => Leave::Group,
        }
    }
}

pub mod io {
    pub use crate::io::InjectedFault as Strikes;
}

pub mod operation {
    #[deprecated(note = "a schema change is now repeated until its time limit")]
    pub const MAX_ATTEMPTS: u8 = 10;
}

pub mod recovery {
    #[deprecated(note = "use PlanState::name")]
    pub const fn name(state: group0_types::PlanState) -> &'static str {
        state.name()
    }
}

pub mod system {
    use crate::{cql::ast::Select, schema::Table, system::Part};

    #[deprecated(note = "use Part::of")]
    pub fn key_prefix(definition: &Table, select: &Select) -> Vec<String> {
        Part::of(definition, select).below
    }
}

pub mod upgrade {
    use group0_types::UpgradeState;
    pub use group0_types::UpgradeStep as Step;
    use serde::{Deserialize, Serialize};
    use std::fmt;

    #[deprecated(note = "use UpgradeState")]
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
    pub enum Stage {
        Recovery,
        UsePreRaft,
        Synchronize,
        UsePostRaft,
    }

    impl Stage {
        pub(super) const fn today(self) -> UpgradeState {
            match self {
                Self::Recovery => UpgradeState::Recovery,
                Self::UsePreRaft => UpgradeState::PreRaft,
                Self::Synchronize => UpgradeState::Synchronize,
                Self::UsePostRaft => UpgradeState::PostRaft,
            }
        }

        pub const fn name(self) -> &'static str {
            self.today().name()
        }

        pub fn parse(text: &str) -> Option<Self> {
            let all = [Self::Recovery, Self::UsePreRaft, Self::Synchronize, Self::UsePostRaft];
            all.into_iter().find(|stage| stage.name() == text)
        }
    }

    impl From<Stage> for UpgradeState {
        fn from(stage: Stage) -> Self {
            stage.today()
        }
    }

    impl fmt::Display for Stage {
        fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str(self.name())
        }
    }
}
