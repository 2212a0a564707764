//! Checks that the version in `Cargo.toml` also appears in the manual, the Helm charts and the client of the
//! end-to-end tests. The charts use the version in their image names.

/// The files that contain the version, each with the text before the version.
pub const NAMED: [(&str, &str); 6] = [
    ("charts/group0-cluster/Chart.yaml", "version: "),
    ("charts/group0-cluster/Chart.yaml", "appVersion: "),
    ("charts/group0-operator/Chart.yaml", "version: "),
    ("charts/group0-operator/Chart.yaml", "appVersion: "),
    ("tests/kubernetes/e2e/client.yaml", "image: group0-e2e-client:"),
    ("tests/kubernetes/e2e/client/Cargo.toml", "version = "),
];

/// Returns a complaint if a file has another version than the manifest.
pub fn differing(manifest: &str, path: &str, text: &str, label: &str) -> Option<String> {
    let (wanted, named) = (value(manifest, "version = "), value(text, label));
    let differs = wanted.is_none() || wanted != named;
    differs.then(|| {
        let (wanted, named) = (wanted.unwrap_or("nothing"), named.unwrap_or("nothing"));
        format!("{path}: after '{label}' is {named}, and Cargo.toml has {wanted}")
    })
}

/// Returns complaints about names of packages and images in a document that have another version.
pub fn in_names(manifest: &str, path: &str, text: &str) -> Vec<String> {
    let wanted = value(manifest, "version = ").unwrap_or_default();
    let names =
        regex::Regex::new(r"(?:group0[a-z-]*|\$image)[-:](\d+\.\d+\.\d+)").expect("it is valid");
    let others = names.captures_iter(text).filter(|name| &name[1] != wanted);
    others.map(|name| format!("{path}: {} is not of version {wanted}", &name[0])).collect()
}

/// Returns the rest of the first line that begins with the label.
fn value<'a>(text: &'a str, label: &str) -> Option<&'a str> {
    text.lines()
        .find_map(|line| line.trim_start().strip_prefix(label))
        .map(|value| value.trim_matches('"'))
}

#[test]
fn another_version_is_found() {
    let manifest = "[workspace.package]\nversion = \"0.2.0\"\n";
    let found = |text: &str| differing(manifest, "Chart.yaml", text, "version: ").is_some();
    assert!(!found("apiVersion: v2\nversion: 0.2.0\nappVersion: 0.1.0\n"));
    assert!(found("apiVersion: v2\nversion: 0.1.0\n"));
    assert!(found("apiVersion: v2\n"));
    assert_eq!(in_names(manifest, "a.md", "group0-node:0.2.0 group0-operator:0.1.0").len(), 1);
}
