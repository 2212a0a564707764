//! The released names of what a platform knows beside its nodes.

pub use super::{command_settings::Shell, platform_facts::PlatformFacts as Workplace};
