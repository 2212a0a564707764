//! Reads the certificates that the configuration names. This happens before the node opens a
//! listener.

use crate::config::{ADMIN, CQL, Config, ConfigError, INTERNODE};
use group0_api::tls::{Client, Files, Identity, Server};

/// The TLS servers and clients of a node. Parts that are `None` use no TLS.
#[derive(Clone, Debug, Default)]
pub struct Tls {
    /// For connections from peers.
    pub peers: Option<Server>,
    /// For connections to peers.
    pub to_peers: Option<Client>,
    /// For connections to the Admin service.
    pub admin: Option<Server>,
    /// For connections from CQL clients.
    pub cql: Option<Server>,
    /// All identities, each once, to reload them when their files change.
    pub identities: Vec<Identity>,
}

impl Tls {
    /// Reads all certificates that the configuration names.
    pub fn read(config: &Config) -> Result<Self, ConfigError> {
        let (mut tls, mut read) = (Self::default(), Vec::new());
        if let Some(internode) = &config.internode {
            let identity = identity(&mut read, INTERNODE, &internode.files)?;
            tls.to_peers = Some(Client::new(identity.clone(), internode.server_name.clone()));
            tls.peers = Some(Server::new(identity));
        }
        if let Some(files) = &config.admin_files {
            tls.admin = Some(Server::new(identity(&mut read, ADMIN, files)?));
        }
        if let Some(options) = &config.cql_encryption {
            let identity = identity(&mut read, CQL, &options.files)?;
            tls.cql = Some(Server::for_cql(identity, options.must_prove));
        }
        tls.identities = read.into_iter().map(|(_, identity)| identity).collect();
        Ok(tls)
    }
}

/// Reads a certificate with its private key. Files that several listeners share are read only once,
/// so that an invalid file causes only one log message.
fn identity<'a>(
    read: &mut Vec<(&'a Files, Identity)>,
    key: &str,
    files: &'a Files,
) -> Result<Identity, ConfigError> {
    if let Some((_, same)) = read.iter().find(|(known, _)| *known == files) {
        return Ok(same.clone());
    }
    let identity = Identity::read(files.clone())
        .map_err(|error| ConfigError::bad(format!("{key}.{error}")))?;
    read.push((files, identity.clone()));
    Ok(identity)
}
