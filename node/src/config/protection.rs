//! Reads whether clients need a password, and refuses each request for a protection that the node
//! would not give. Its author would otherwise believe that the node is protected.

use super::{
    ADMIN, CQL, Config, INTERNODE,
    keys::{ConfigError, Keys},
};
use std::path::PathBuf;

/// The key of the folder with the username and the password.
pub const CREDENTIALS: &str = "credentials_directory";

/// Keys that choose a protection which the node lacks, each with the value that asks for none.
const UNSUPPORTED: [(&str, &str); 4] = [
    ("authorizer", "AllowAllAuthorizer"),
    ("network_authorizer", "AllowAllNetworkAuthorizer"),
    ("internode_authenticator", "AllowAllInternodeAuthenticator"),
    ("audit", "none"),
];

/// Maps whose option `enabled` asks for encryption at rest.
const AT_REST: [&str; 3] =
    ["system_info_encryption", "user_info_encryption", "transparent_data_encryption_options"];

/// Returns the folder with the credentials, or `None` if clients need no password.
pub fn credentials_directory(keys: &mut Keys) -> Result<Option<PathBuf>, ConfigError> {
    let authenticator = keys.optional::<String>("authenticator")?;
    let directory = keys.optional::<String>(CREDENTIALS)?;

    match (authenticator.as_deref().map(class_name), directory) {
        (None | Some("AllowAllAuthenticator"), None) => Ok(None),
        (Some("PasswordAuthenticator"), Some(directory)) => Ok(Some(directory.into())),
        (Some("PasswordAuthenticator"), None) => Err(ConfigError::bad(format!(
            "authenticator is PasswordAuthenticator, but {CREDENTIALS} is missing. Set it to a \
             folder with the files username and password"
        ))),
        (None | Some("AllowAllAuthenticator"), Some(_)) => Err(ConfigError::bad(format!(
            "{CREDENTIALS} is set, but clients would need no password. Set authenticator to \
             PasswordAuthenticator, or remove {CREDENTIALS}"
        ))),
        (Some(other), _) => Err(ConfigError::bad(format!(
            "authenticator is {other}, expected PasswordAuthenticator or AllowAllAuthenticator"
        ))),
    }
}

/// Returns an error if a key asks for permissions, an audit log or encryption at rest.
pub fn refuse_unsupported(keys: &mut Keys) -> Result<(), ConfigError> {
    for (key, none) in UNSUPPORTED {
        if let Some(value) = keys.optional::<String>(key)?
            && class_name(&value) != none
        {
            return Err(ConfigError::bad(format!(
                "{key} is {value}, but group0-node does not have this protection. To start \
                 without it, remove the key"
            )));
        }
    }

    for key in AT_REST {
        let options = keys.section(key)?;
        if options.optional("enabled")? == Some(true) {
            let why = "is true, but group0-node does not encrypt its files. Use an encrypted \
                       volume, and remove the key";
            return Err(options.bad("enabled", why));
        }
    }
    Ok(())
}

/// Returns an error if a key of a protection stands twice. The first value would hide the second.
pub fn refuse_repeated(key: &str) -> Result<(), ConfigError> {
    let of_listeners = ["authenticator", CREDENTIALS, ADMIN, CQL, INTERNODE];
    let of_their_maps = ["enabled", "internode_encryption", "require_client_auth"];
    let unsupported = UNSUPPORTED.map(|(key, _)| key);

    if [&of_listeners[..], &of_their_maps, &unsupported, &AT_REST].concat().contains(&key) {
        return Err(ConfigError::bad(format!(
            "the file has the key {key} twice, so it is unclear which protection it asks for. \
             Remove one of them"
        )));
    }
    Ok(())
}

/// Returns a warning for each listener by which other machines reach the schema without the password.
pub fn ways_around_password(config: &Config) -> Vec<String> {
    let mut warnings = Vec::new();
    if config.credentials_directory.is_none() {
        return warnings;
    }

    for (address, has_tls, key) in [
        (config.listen, config.internode.is_some(), INTERNODE),
        (config.admin, config.admin_files.is_some(), ADMIN),
    ] {
        if !has_tls && !address.ip().is_loopback() {
            warnings.push(format!(
                "the password does not protect {address}, where every client reaches the schema. \
                 Enable TLS in {key}, or restrict that port by a firewall"
            ));
        }
    }
    warnings
}

/// Returns the name of a Java class without its package.
fn class_name(class: &str) -> &str {
    class.rsplit('.').next().unwrap_or(class)
}
