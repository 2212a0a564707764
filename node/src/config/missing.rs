//! Finds settings that would be dangerous to ignore at the first boot of a node:
//!
//! * The address of a node to replace. Users would wrongly believe that it is being replaced.
//! * An empty list of seeds, which would make a new node create its own cluster.

use super::keys::{ConfigError, Keys};

/// Returns one message for each such setting. Each message says what to do instead.
pub fn for_first_boot(keys: &mut Keys) -> Result<Vec<String>, ConfigError> {
    let mut found = Vec::new();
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
