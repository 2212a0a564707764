//! Reads one kubeconfig. kube 5 refuses spellings that kubectl accepts or writes itself: `null` for an
//! empty field, and base64 with line breaks.

use crate::error::error_text;
use group0_api::{file, untyped::Untyped};
use group0_types::text::decode;
use kube::config::Kubeconfig;
use serde_json::Value;
use std::path::Path;

/// The keys whose values are paths, relative to the folder of the file.
const PATHS: [&str; 4] = ["certificate-authority", "client-certificate", "client-key", "tokenFile"];

/// A thousand clusters with their certificates take about a tenth of this.
const KUBECONFIG_BYTES_MAX: u64 = 64 << 20;

pub(super) fn read(path: &Path) -> Result<Kubeconfig, String> {
    let bytes = file::read(path, KUBECONFIG_BYTES_MAX)
        .map_err(|error| format!("cannot be read: {error}"))?;
    let (text, _) = decode(&bytes)?;

    // An excerpt of the file could show a token.
    let options = serde_saphyr::options! { strict_booleans: true };
    let documents: Vec<Untyped> = serde_saphyr::from_multiple_with_options(&text, options)
        .map_err(|error| match error.location() {
            Some(place) => format!("is not valid YAML at line {}", place.line()),
            None => "is not valid YAML".into(),
        })?;

    let mut all = Kubeconfig::default();
    for Untyped(mut document) in documents {
        normalize(&mut document, path.parent().unwrap_or(path));
        let more = serde_path_to_error::deserialize(document).map_err(|error| error.to_string())?;
        all = all.merge(more).map_err(|error| error_text(&error))?;
    }
    Ok(all)
}

fn normalize(value: &mut Value, folder: &Path) {
    if let Value::Array(items) = value {
        for item in items.iter_mut() {
            normalize(item, folder);
        }
    }
    let Value::Object(fields) = value else { return };

    // An empty text stands for a missing one, except as a name or as the value of a variable.
    fields
        .retain(|key, field| !field.is_null() && (field != "" || key == "value" || key == "name"));

    // An extension has the format of another program.
    for (key, field) in fields.iter_mut().filter(|(key, _)| *key != "extension") {
        match field {
            Value::String(text) if key.ends_with("-data") => {
                text.retain(|letter| !letter.is_whitespace());
            }
            Value::String(text)
                if PATHS.contains(&key.as_str()) || (key == "command" && text.contains('/')) =>
            {
                *text = folder.join(&text).to_string_lossy().into_owned();
            }
            // A name such as 2024 needs no quotes for kubectl.
            Value::Number(number) => *field = number.to_string().into(),
            _ => normalize(field, folder),
        }
    }
}

#[test]
fn the_spellings_of_kubectl_are_read() {
    let folder = tempfile::tempdir().unwrap();
    let text = "clusters:
- name: k
  cluster: {server: 'https://k', certificate-authority-data: \"YWJj\\nZGVm\\n\", certificate-authority: ''}
contexts: [{name: 2024, context: {cluster: k, user: u, namespace: n}}]
preferences: null
users:
- {name: former, user: {auth-provider: {name: gcp, config: null}}}
- {name: u, user: {tokenFile: token, exec: {command: aws, args: null, env: [{name: A, value: ''}]}}}
";
    std::fs::write(folder.path().join("config"), text).unwrap();
    let file = read(&folder.path().join("config")).unwrap();

    let cluster = file.clusters[0].cluster.as_ref().unwrap();
    assert_eq!(cluster.certificate_authority_data.as_deref(), Some("YWJjZGVm"));
    assert_eq!(cluster.certificate_authority, None);
    assert_eq!(file.contexts[0].name, "2024");
    assert_eq!(file.contexts[0].context.as_ref().unwrap().namespace.as_deref(), Some("n"));

    let user = file.auth_infos[1].auth_info.as_ref().unwrap();
    assert_eq!(user.token_file.as_deref(), folder.path().join("token").to_str());
    assert_eq!(user.exec.as_ref().unwrap().command.as_deref(), Some("aws"));
}
