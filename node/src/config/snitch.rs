//! Determines the node's data center and rack from the configuration.

use super::{
    keys::{ConfigError, Keys},
    layers::read_text,
};
use std::path::Path;

/// The file that the property-file snitch reads, beside the configuration.
const PROPERTIES: &str = "cassandra-rackdc.properties";

/// Returns the data center and the rack of this node. The configuration keys `data_center` and
/// `rack` take precedence over the values from `endpoint_snitch`. Adds a message to `missing` if
/// a name is empty.
pub fn place(
    keys: &mut Keys,
    directory: &Path,
    missing: &mut Vec<String>,
) -> Result<(String, String), ConfigError> {
    let snitch: String = keys.take("endpoint_snitch", "SimpleSnitch".to_owned())?;
    let (data_center, rack) = match snitch.rsplit('.').next().unwrap_or_default() {
        "SimpleSnitch" => ("datacenter1".to_owned(), "rack1".to_owned()),
        "GossipingPropertyFileSnitch" => properties(&directory.join(PROPERTIES))?,
        other => {
            let known = "SimpleSnitch or GossipingPropertyFileSnitch";
            return Err(ConfigError::bad(format!("endpoint_snitch is {other}, expected {known}")));
        }
    };
    let is_blank = keys.is_blank("data_center");
    let (data_center, rack) = (keys.take("data_center", data_center)?, keys.take("rack", rack)?);
    if is_blank {
        missing.push("data_center is empty. Give it a name, or remove the key".into());
    }
    for (key, _) in [("dc", &data_center), ("rack", &rack)].iter().filter(|it| it.1.is_empty()) {
        missing.push(format!("{key} is empty in {PROPERTIES}. Give it a name"));
    }
    Ok((data_center, rack))
}

fn properties(path: &Path) -> Result<(String, String), ConfigError> {
    let text = read_text(path)?;
    let value = |name: &str| {
        let lines = text.lines().map(str::trim).filter(|line| !line.starts_with('#'));
        let mut pairs = lines.filter_map(|line| line.split_once('='));
        let found =
            pairs.find(|(key, _)| key.trim() == name).map(|(_, value)| value.trim().to_owned());
        found.ok_or_else(|| ConfigError::bad(format!("{} does not set {name}", path.display())))
    };
    Ok((value("dc")?, value("rack")?))
}
