//! The start conditions that follow from the catalog: the features and the arguments that a release supports.

use super::{Start, Violation};
use crate::scylla::{
    facts::options::EXPERIMENTAL,
    release::{
        Behavior, Release,
        catalog::{self, Status},
    },
};

/// The way in which an option supports a feature of the cluster.
enum Support {
    /// The switch with this name and this default is on.
    Switch(&'static str, bool),
    /// The same for `enable_tablets`, which later releases read for another purpose.
    TabletsSwitch,
    Experimental(&'static str),
}

/// The option that each optional feature needs. The catalog says in which releases the feature is optional.
#[rustfmt::skip]
const OPTIONAL_FEATURES: [(&str, Support); 11] = [
    ("ALTERNATOR_STREAMS",                 Support::Experimental("alternator-streams")),
    ("FRAGMENTED_COMMITLOG_ENTRIES",       Support::Switch("commitlog_use_fragmented_entries", true)),
    ("KEYSPACE_STORAGE_OPTIONS",           Support::Experimental("keyspace-storage-options")),
    ("LOGSTOR",                            Support::Experimental("logstor")),
    ("STRONGLY_CONSISTENT_TABLES",         Support::Experimental("strongly-consistent-tables")),
    ("TABLETS",                            Support::Experimental("tablets")),
    ("TABLETS",                            Support::TabletsSwitch),
    ("TABLE_DIGEST_INSENSITIVE_TO_EXPIRY", Support::Switch("table_digest_insensitive_to_expiry", true)),
    ("UDF",                                Support::Switch("enable_user_defined_functions", false)),
    ("UUID_SSTABLE_IDENTIFIERS",           Support::Switch("uuid_sstable_identifiers_enabled", true)),
    ("VIEWS_WITH_TABLETS",                 Support::Experimental("views-with-tablets")),
];

pub(crate) fn is_optional_feature(name: &str) -> bool {
    OPTIONAL_FEATURES.iter().any(|(feature, _)| *feature == name)
}

impl Support {
    fn is_needed(&self, release: Release) -> bool {
        match self {
            Self::Switch(key, _) => !catalog::is_ignored(key, Some(release)),
            Self::TabletsSwitch => Behavior::TabletsNeedSwitch.holds(release),
            Self::Experimental(name) => {
                catalog::experimental_feature(release, name) == Some(Status::Used)
            }
        }
    }
}

/// An earlier release is a rollback, which has a rule of its own.
pub(super) fn missing_feature(start: &Start<'_>) -> Option<Violation> {
    if start.release <= start.running {
        return None;
    }

    let feature = start.vitals.features_missing_in(start.release).next()?;
    Some(Violation::of_options(
        format!("the cluster has enabled the feature {feature}, which {} lacks", start.release),
        "Choose the newest patch release of that feature release.",
    ))
}

pub(super) fn disabled_feature(start: &Start<'_>) -> Option<Violation> {
    OPTIONAL_FEATURES.iter().find_map(|(feature, support)| {
        let depends_on_option = start.vitals.optional_features.contains(*feature)
            && catalog::is_optional_feature(start.release, feature)
            && support.is_needed(start.release);
        if !depends_on_option {
            return None;
        }

        let switch = |key: &str, default| {
            Some((start.options.flag(key, default)?, format!("Set {key} to true again.")))
        };
        let (is_supported, remedy) = match support {
            Support::Switch(key, default) => switch(key, *default)?,
            Support::TabletsSwitch => switch("enable_tablets", false)?,
            Support::Experimental(name) => (
                start.options.lists(EXPERIMENTAL, name)?,
                format!("Add {name} to {EXPERIMENTAL} again."),
            ),
        };

        let cause = format!("the cluster has enabled {feature}, and the options switch it off");
        (!is_supported).then(|| Violation::of_options(cause, remedy))
    })
}

pub(super) fn retired_feature(start: &Start<'_>) -> Option<Violation> {
    let is_retired =
        |name: &&str| catalog::experimental_feature(start.release, name) == Some(Status::Retired);
    let name = start.options.items(EXPERIMENTAL)?.find(is_retired)?;

    Some(Violation::of_options(
        format!("{EXPERIMENTAL} has {name}, which ScyllaDB has removed"),
        format!("Remove {name} from {EXPERIMENTAL}."),
    ))
}

/// A script has the options of other programs, too. So only an option counts that the running release takes.
pub(super) fn removed_argument(start: &Start<'_>) -> Option<Violation> {
    let is_removed = |name: &&&str| {
        catalog::takes_argument(start.running, name)
            && !catalog::takes_argument(start.release, name)
    };
    let option = format!("--{}", start.arguments.iter().find(is_removed)?.replace('_', "-"));

    Some(Violation::of_options(
        format!("its command line has {option}, which the new release does not accept"),
        format!("Remove {option} from the arguments of the server."),
    ))
}
