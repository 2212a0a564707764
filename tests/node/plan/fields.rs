//! The fields of `Group0Upgrade`, rendered from the CRD as tables for the manual.

use group0_operator::testing::crd;
use serde_json::Value;
use std::fmt::Write as _;

/// The beginning of the description of fields that only former releases write.
const DEPRECATED: &str = "Deprecated:";
/// The name of the `status` field that contains the conditions. The manual's table of fields leaves
/// out the fields of a condition, because they are the same in every Kubernetes object.
const CONDITIONS: &str = "conditions";

/// The table of `spec`, which has defaults, or of `status`.
pub fn table(part: &str) -> String {
    let crd: Value = serde_saphyr::from_str(&crd::yaml().unwrap()).unwrap();
    let schema = &crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"][part];
    let has_defaults = part == "spec";
    let mut text = if has_defaults {
        "| field | type | default | meaning |\n|---|---|---|---|\n".to_owned()
    } else {
        "| field | type | meaning |\n|---|---|---|\n".to_owned()
    };
    rows(schema, "", has_defaults, &mut text);
    text
}

fn rows(schema: &Value, path: &str, has_defaults: bool, text: &mut String) {
    let required = schema["required"].as_array();
    for (name, field) in schema["properties"].as_object().into_iter().flatten() {
        let description = field["description"].as_str().unwrap_or_default();
        if description.starts_with(DEPRECATED) {
            continue;
        }
        let path = format!("{path}{name}");
        write!(text, "| `{path}` | {} | ", kind(field)).unwrap();
        if has_defaults {
            let is_required = required.is_some_and(|names| names.iter().any(|known| known == name));
            write!(text, "{} | ", default(field, is_required)).unwrap();
        }
        text.extend(description.split_whitespace().flat_map(|word| [word, " "]));
        for rule in field["x-kubernetes-validations"].as_array().into_iter().flatten() {
            write!(text, "({}) ", rule["message"].as_str().unwrap_or_default()).unwrap();
        }
        text.push_str("|\n");
        if name != CONDITIONS {
            rows(field, &format!("{path}."), has_defaults, text);
            rows(&field["items"], &format!("{path}[]."), has_defaults, text);
        }
    }
}

fn default(field: &Value, is_required: bool) -> String {
    match &field["default"] {
        _ if is_required => "**required**".into(),
        Value::Null | Value::Object(_) => String::new(),
        Value::String(text) => format!("`{text}`"),
        default => format!("`{default}`"),
    }
}

/// The type, or the values of an enumeration.
fn kind(field: &Value) -> String {
    if let Some(values) = field["enum"].as_array() {
        let values = values.iter().filter_map(Value::as_str).map(|value| format!("`{value}`"));
        return values.collect::<Vec<_>>().join(", ");
    }
    let pattern = field["pattern"].as_str().unwrap_or_default();
    match field["type"].as_str().unwrap_or("any") {
        "array" => format!("list of {}", kind(&field["items"])),
        "string" if field["format"] == "date-time" => "time".into(),
        "string" if pattern.contains("ms|s|m|h") => "duration".into(),
        kind => kind.into(),
    }
}
