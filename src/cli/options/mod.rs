//! The options that several commands share, and those of the commands that change servers. Other
//! commands print the latter as next steps, with [`commands`].

pub(crate) mod commands;
pub(crate) mod recover;
pub(crate) mod roll;
pub(crate) mod stop_check;
pub(crate) mod upgrade;
pub(crate) mod values;

use clap::Arg;

/// Hides the options of `check` that mean nothing for a live cluster on servers.
fn on_servers(option: Arg) -> Arg {
    let others = ["namespace", "kubeconfig", "as_user", "as_groups", "credentials_secret", "from"];
    if others.contains(&option.get_id().as_str()) { option.hide(true) } else { option }
}
