//! Creates the ConfigMaps with the backup of a node's schema. The backup contains the schema rows
//! with their timestamps, one row per line. The text is compressed and split into as many
//! ConfigMaps as it needs.

use flate2::{Compression, write::GzEncoder};
use k8s_openapi::{ByteString, api::core::v1::ConfigMap};
use kube::api::ObjectMeta;
use std::{collections::BTreeMap, io::Write as _};

/// The key of the data in a ConfigMap.
const KEY: &str = "rows.gz";
/// The most bytes of data in one ConfigMap. The API server accepts a mebibyte, including names and
/// metadata.
const PART_BYTES: usize = 1_000_000;
/// The most ConfigMaps of one backup. No real schema needs so many.
const PARTS_MAX: usize = 32;

/// Returns the ConfigMaps of a schema backup. `name` is the name of the first ConfigMap. The others
/// are called `NAME-2`, `NAME-3` and so on. Their data, joined in this order, is one gzip file.
pub fn config_maps(name: &str, run_id: &str, rows: &[String]) -> Result<Vec<ConfigMap>, String> {
    let file =
        compressed(rows).map_err(|error| format!("its schema cannot be compressed: {error}"))?;
    let parts = parts(&file)?;
    let labels = |number: usize| {
        BTreeMap::from([
            ("group0.dev/run".to_owned(), run_id.to_owned()),
            ("group0.dev/part".to_owned(), format!("{number}-of-{}", parts.len())),
        ])
    };
    let map = |(number, part): (usize, &&[u8])| ConfigMap {
        metadata: ObjectMeta {
            name: Some(if number == 1 { name.to_owned() } else { format!("{name}-{number}") }),
            labels: Some(labels(number)),
            ..ObjectMeta::default()
        },
        binary_data: Some(BTreeMap::from([(KEY.to_owned(), ByteString(part.to_vec()))])),
        ..ConfigMap::default()
    };
    Ok((1..).zip(&parts).map(map).collect())
}

fn parts(file: &[u8]) -> Result<Vec<&[u8]>, String> {
    let parts: Vec<_> = file.chunks(PART_BYTES).collect();
    if parts.len() > PARTS_MAX {
        return Err(format!(
            "the node's schema is too large to back up: its {} compressed bytes do not fit into \
             {PARTS_MAX} ConfigMaps. Save the schema yourself with cqlsh -e 'DESCRIBE SCHEMA WITH \
             INTERNALS', then set spec.backup.enabled to false",
            file.len()
        ));
    }
    Ok(parts)
}

fn compressed(rows: &[String]) -> std::io::Result<Vec<u8>> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    for row in rows {
        writeln!(encoder, "{row}")?;
    }
    encoder.finish()
}

#[cfg(test)]
mod tests {
    use super::*;
    use flate2::read::GzDecoder;
    use std::io::Read as _;

    fn read_back(maps: &[ConfigMap]) -> Vec<String> {
        let parts = maps.iter().flat_map(|map| map.binary_data.as_ref().unwrap()[KEY].0.clone());
        let file: Vec<_> = parts.collect();
        let mut text = String::new();
        GzDecoder::new(file.as_slice()).read_to_string(&mut text).unwrap();
        text.lines().map(str::to_owned).collect()
    }

    /// Rows that cannot be compressed.
    fn noise(rows: usize) -> Vec<String> {
        let mut random = group0_core::random::Random::seeded(1);
        (0..rows).map(|_| (0..50).map(|_| random.uuid().simple().to_string()).collect()).collect()
    }

    #[test]
    fn a_large_backup_is_split_over_several_config_maps() {
        let rows = noise(2000);
        let maps = config_maps("copy", "run", &rows).unwrap();
        let names: Vec<_> = maps.iter().map(|map| map.metadata.name.as_deref().unwrap()).collect();
        assert_eq!(names, ["copy", "copy-2"]);
        assert_eq!(read_back(&maps), rows);
    }

    #[test]
    fn an_empty_schema_is_backed_up_to_one_config_map() {
        let maps = config_maps("copy", "run", &[]).unwrap();
        assert_eq!((maps.len(), read_back(&maps)), (1, Vec::new()));
    }

    #[test]
    fn a_backup_that_is_too_large_is_refused_with_a_remedy() {
        assert!(parts(&vec![0; PART_BYTES * PARTS_MAX]).is_ok());
        let why = parts(&vec![0; PART_BYTES * PARTS_MAX + 1]).unwrap_err();
        assert!(why.contains("set spec.backup.enabled to false"), "{why}");
    }
}
