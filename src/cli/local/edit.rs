//! Implements `group0-operator local set`, which changes one field of spec in the user's file. All
//! other text of the file stays as it is, including comments.

use super::args::SetArguments;
use crate::{
    error::Error,
    local::{folder, object, validate},
    scylla::settings,
};
use group0_types::text::encode;

/// Fields that may be set.
const FIELDS: [&str; 7] = [
    "paused",
    "dryRun",
    "cancel",
    "mode",
    "approvedRunID",
    "recovery.mode",
    "recovery.approvedPlanHash",
];

/// Carries `local set` out.
pub fn set(arguments: &SetArguments) -> Result<(), Error> {
    let (text, encoding) = object::text(&arguments.file)?;
    let mistake = |why: String| Error::mistake(format!("{}: {why}", arguments.file.display()));
    validate::upgrade(&text).map_err(|error| mistake(error.to_string()))?;
    let field = arguments.field.as_str();
    // An approval is text, even if it looks like a number.
    let is_text = field.ends_with("approvedRunID") || field.ends_with("approvedPlanHash");
    let value = if is_text { &format!("{:?}", arguments.value) } else { &arguments.value };
    if !FIELDS.contains(&field) {
        return Err(Error::mistake(format!(
            "{field}: `local set` cannot change this field. Edit the file instead. `local set` \
             changes only {}",
            FIELDS.join(", ")
        )));
    }

    let edited = edit(&text, field, value)
        .map_err(|why| mistake(format!("{field}: {value}: {why}; nothing was changed")))?;
    validate::upgrade(&edited)
        .map_err(|error| mistake(format!("{field}: {value}: {error}; nothing was changed")))?;
    folder::replace(&arguments.file, encode(&edited, encoding))
}

/// Returns the text with this field of spec set.
fn edit(text: &str, field: &str, value: &str) -> Result<String, &'static str> {
    let document = validate::without_end_marker(text);
    let edited = settings::edited(document, &format!("spec.{field}"), Some(value))
        .map_err(|_| "the value is not plain YAML, or the file has a form that needs an editor")?;

    Ok(edited + &text[document.len()..])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_field_is_replaced_or_added_without_other_changes() {
        let text = "# mine\nspec:\n  # why\n  clusterRef:\n    statefulSets: [db]\n  paused: \
                    false\nother: 1\n---\n";
        let edit = |text: &str, field: &str| edit(text, field, "true").unwrap();
        assert_eq!(edit(text, "paused"), text.replace("paused: false", "paused: true"));
        assert_eq!(edit(text, "cancel"), text.replace("# why\n", "# why\n  cancel: true\n"));

        let nested = edit(text, "recovery.hash");
        assert_eq!(nested, text.replace("# why\n", "# why\n  recovery:\n    hash: true\n"));
        assert_eq!(edit(&nested, "recovery.hash"), nested);

        let another = edit(&nested, "recovery.mode");
        assert_eq!(another, nested.replace("recovery:\n", "recovery:\n    mode: true\n"));
    }

    #[test]
    fn line_ends_comments_and_quotes_are_preserved() {
        let text = "kind: X\r\nspec: # mine\r\n  mode: 'Automatic' # or Supervised\r\n  \
                    paused:\r\n  clusterRef: {statefulSets: [db]}";
        let edit = |field: &str, value: &str| edit(text, field, value).unwrap();
        assert_eq!(edit("mode", "Supervised"), text.replace("'Automatic'", "Supervised"));
        assert_eq!(edit("paused", "true"), text.replace("paused:", "paused: true"));
        assert_eq!(
            edit("approvedRunID", "\"1e3\""),
            text.replace("# mine\r\n", "# mine\r\n  approvedRunID: \"1e3\"\r\n")
        );
    }

    #[test]
    fn each_field_can_be_set_in_the_example() {
        let example = include_str!("../../../examples/upgrade.yaml");
        let values = ["true", "true", "true", "Supervised", "\"7\"", "Disabled", "\"1e3\""];

        for (field, value) in FIELDS.into_iter().zip(values) {
            validate::upgrade(&edit(example, field, value).unwrap()).unwrap();
        }
    }
}
