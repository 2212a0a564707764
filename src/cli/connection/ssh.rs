//! Turns the options for ssh into connections, and reports their failures.

use super::{args::CheckArguments, files::read};
use crate::{
    client::{
        route::Route,
        ssh::{
            Options, Ssh,
            error::{Cause, SshError},
        },
    },
    error::Error,
    text::listed,
};
use std::{
    collections::HashSet,
    mem::{Discriminant, discriminant},
};

/// Returns the connections that the options ask for.
pub(super) fn connections(arguments: &CheckArguments) -> Result<Option<Ssh>, Error> {
    let (config, user) = (arguments.ssh_config.clone(), arguments.ssh_user.clone());
    config.as_deref().map(read).transpose()?;
    Ok(arguments.ssh.then(|| Ssh::new(Options { config, user, limit: arguments.timeout })))
}

/// The failures of ssh that the user has seen.
#[derive(Default)]
pub(crate) struct Warnings(HashSet<(String, Discriminant<Cause>)>);

impl Warnings {
    /// Returns a line for each new kind of failure on these routes, with the remedy for the first.
    pub fn unseen<'a>(&mut self, routes: impl Iterator<Item = &'a Route>) -> Vec<String> {
        let mut kinds = Vec::<(SshError, Vec<&str>)>::new();
        for machine in routes.filter_map(Route::ssh) {
            let Some(why) = machine.failure() else { continue };
            let (host, kind) = (machine.host(), discriminant(&why.cause));
            if self.0.insert((host.to_owned(), kind)) {
                match kinds.iter_mut().find(|(known, _)| discriminant(&known.cause) == kind) {
                    Some((_, hosts)) => hosts.push(host),
                    None => kinds.push((why, vec![host])),
                }
            }
        }
        kinds.iter().map(|(why, hosts)| format!("{}: {why}.", listed(hosts))).collect()
    }
}
