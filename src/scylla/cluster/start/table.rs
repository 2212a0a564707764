//! The check of each start condition that can be known before a stop. `release/rules.toml` describes the conditions,
//! and says for which releases they hold.

use super::{Start, Violation, racks, release, security, settings};
use crate::scylla::release::rules::StartCondition;

/// How a refusal is known before the stop.
#[derive(Clone, Copy)]
pub(super) enum Check {
    /// A running server has passed it, so only a change of its options or its release can fail.
    Options(fn(&Start<'_>) -> Option<Violation>),
    /// It can begin to fail while the server runs.
    Keyspaces(fn(&Start<'_>) -> Vec<Violation>),
}

pub(super) static TABLE: [(StartCondition, Check); StartCondition::Location as usize + 1] = [
    (StartCondition::RackValidity, Check::Keyspaces(racks::validity)),
    (StartCondition::UnknownDataCenter, Check::Keyspaces(racks::unknown_place)),
    (StartCondition::RackLists, Check::Keyspaces(racks::rack_lists)),
    (StartCondition::MissingFeature, Check::Options(release::missing_feature)),
    (StartCondition::DisabledFeature, Check::Options(release::disabled_feature)),
    (StartCondition::RetiredExperimentalFeature, Check::Options(release::retired_feature)),
    (StartCondition::RemovedArgument, Check::Options(release::removed_argument)),
    (StartCondition::SecuritySetting, Check::Options(security::first_unusable)),
    (StartCondition::ClusterName, Check::Options(settings::cluster_name)),
    (StartCondition::Snitch, Check::Options(settings::snitch)),
    (StartCondition::WildcardAddress, Check::Options(settings::wildcard_address)),
    (StartCondition::NoTokens, Check::Options(settings::no_tokens)),
    (StartCondition::TokenCount, Check::Options(settings::token_count)),
    (StartCondition::JoinRing, Check::Options(settings::join_ring)),
    (StartCondition::Functions, Check::Options(settings::functions)),
    (StartCondition::TabletsOnGossip, Check::Options(settings::tablets_on_gossip)),
    (StartCondition::SeedThatReplaces, Check::Options(settings::seed_that_replaces)),
    (StartCondition::SeedAtListenAddress, Check::Options(settings::seed_at_listen_address)),
    (StartCondition::ReplaceAddress, Check::Options(settings::replace_address)),
    (StartCondition::RoleManager, Check::Options(settings::role_manager)),
    (StartCondition::Alternator, Check::Options(settings::alternator)),
    (StartCondition::MaintenanceMode, Check::Options(settings::maintenance_mode)),
    (StartCondition::Location, Check::Options(settings::location)),
];
