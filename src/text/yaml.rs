//! Reads and writes large types as YAML by way of JSON. Serde compiles a type once for each format,
//! and the YAML code of a `Group0Upgrade` would be larger than all functions of this crate.

use serde::{Serialize, de::DeserializeOwned};
use serde_json::Value;
use serde_saphyr::{SnippetMode, UserMessageFormatter};
use serde_transcode::Transcoder;

/// Keeps the order of the fields, which a [`Value`] would sort.
pub(crate) fn written(value: &impl Serialize) -> Result<String, String> {
    let json = serde_json::to_string(value).map_err(|error| error.to_string())?;
    of_json(&json).map_err(|error| error.to_string())
}

fn of_json(json: &str) -> Result<String, serde_saphyr::ser::Error> {
    serde_saphyr::to_string(&Transcoder::new(&mut serde_json::Deserializer::from_str(json)))
}

/// Gives parsed YAML its type. The places in the file are gone by now, so an error names the field.
pub(crate) fn typed<T: DeserializeOwned>(value: Value) -> Result<T, String> {
    serde_path_to_error::deserialize(value).map_err(|error| error.to_string())
}

/// Returns the error in one line, without the parser's advice to programmers.
pub(crate) fn in_words(error: &serde_saphyr::Error) -> String {
    let options = serde_saphyr::render_options! { formatter: &UserMessageFormatter, snippets: SnippetMode::Off };
    error.render_with_options(options).lines().next().unwrap_or_default().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crd::Group0Upgrade;
    use proptest::prelude::*;
    use serde_json::json;
    use std::{fs, path::Path};

    #[test]
    fn a_stored_object_is_written_again_byte_for_byte() {
        let folder =
            Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/project/released/12507bff/objects");
        for file in fs::read_dir(folder).unwrap() {
            let text = fs::read_to_string(file.unwrap().path()).unwrap();
            let stored = &text[text.find("apiVersion:").unwrap()..];
            let object: Group0Upgrade = typed(serde_saphyr::from_str(stored).unwrap()).unwrap();
            assert_eq!(written(&object).unwrap(), stored);
        }
    }

    #[test]
    fn an_error_names_its_field() {
        let why = typed::<Group0Upgrade>(json!({"status": {"epoch": "one"}})).unwrap_err();
        assert_eq!(why, "status.epoch: invalid type: string \"one\", expected i64");
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(3_000) })]

        /// Hashes and ids consist of such characters. Former releases wrote them with their type.
        #[test]
        fn a_text_stays_a_text_however_it_looks(
            text in "[0-9]{1,40}(e[0-9]{1,30})?|[-+]?[019eExob_.:]{0,6}|0[xob][01]{1,70}|[-+]?\\.?(?i-u:inf|infinity|nan|null|y|n|yes|no|on|off|true)|~|<<"
        ) {
            let stored = serde_saphyr::to_string(&json!({"key": text})).unwrap();
            prop_assert_eq!(&written(&json!({"key": text})).unwrap(), &stored);
            prop_assert_eq!(serde_saphyr::from_str::<Value>(&stored).unwrap(), json!({"key": text}));
        }
    }
}
