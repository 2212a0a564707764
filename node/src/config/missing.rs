//! Finds settings that would be dangerous to ignore:
//!
//! * Keys that ask for a ScyllaDB security or safety feature that this release lacks. Users would
//!   wrongly believe that clients need a password, or that a dead node is being replaced.
//! * An empty list of seeds, which would make a new node create its own cluster.

use super::keys::{ConfigError, Keys};

/// Returns one message for each key that asks for missing protection. Each message says what to do
/// instead.
pub fn protection(keys: &mut Keys) -> Result<Vec<String>, ConfigError> {
    let mut found = Vec::new();
    for (key, open) in
        [("authenticator", "AllowAllAuthenticator"), ("authorizer", "AllowAllAuthorizer")]
    {
        let class = keys.optional::<String>(key)?.unwrap_or_default();
        if !class.is_empty() && class.rsplit('.').next() != Some(open) {
            found.push(format!(
                "{key} is {class}, but this node does not support roles or passwords. Remove the \
                 key. Use a firewall, a NetworkPolicy or client certificates to restrict who can \
                 connect. To require certificates, set the options 'enabled' and \
                 'require_client_auth' of client_encryption_options to true"
            ));
        }
    }
    for key in ["replace_address_first_boot", "replace_address"] {
        if let Some(address) = keys.optional::<String>(key)? {
            found.push(format!(
                "{key} is {address}, but group0-node needs the host id of the dead node, not its \
                 address. Remove the key, and set replace_node_first_boot to that id. To find the \
                 id, send GET /storage_service/host_id to a live node"
            ));
        }
    }
    if keys.has_blank_seeds() {
        found.push(
            "seeds is empty, so a new node would create its own cluster. Set seeds to a \
             node of the existing cluster, or remove the key to create a new cluster"
                .into(),
        );
    }
    Ok(found)
}
