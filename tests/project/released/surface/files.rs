//! Reads files to collect the names that users depend on. The files are the CRD, the charts, the
//! `.proto` files, and the reference tables under `docs/`.
//!
//! These tables can be trusted, because `tests/project/tidy` and `tests/node/plan` compare them with the source.

use group0_operator::model::journal::{StallClass, Step};
use serde_json::Value;
use std::{collections::BTreeSet, fs, path::Path};

type Items = BTreeSet<String>;

pub fn groups() -> Vec<(&'static str, Items)> {
    let crd = yaml("crds/group0upgrades.yaml");
    let (mut fields, mut required) = (Items::new(), Items::new());
    for version in crd["spec"]["versions"].as_array().into_iter().flatten() {
        let name = version["name"].as_str().unwrap_or_default();
        schema(&version["schema"]["openAPIV3Schema"], name, &mut fields, &mut required);
    }
    let names = &crd["spec"]["names"];
    let short = names["shortNames"].as_array().into_iter().flatten().chain([
        &names["kind"],
        &names["plural"],
        &names["singular"],
    ]);
    vec![
        ("custom resource: names", short.filter_map(Value::as_str).map(str::to_owned).collect()),
        ("custom resource: fields", fields),
        ("custom resource: required", required),
        ("charts", charts()),
        (
            "gRPC",
            ["admin", "peer", "upgrade"]
                .iter()
                .flat_map(|file| proto(&text(&format!("node/api/proto/group0/v1/{file}.proto"))))
                .collect(),
        ),
        ("codes: reasons", cells(&text("docs/operator/reasons.md"), "reason")),
        ("codes: guards", cells(&text("docs/operator/guards.md"), "guard")),
        ("codes: stalls and steps of a recovery", stalls_and_steps()),
        ("metrics: labels and their values", labels(&text("docs/operator/metrics.md"))),
        ("REST of the operator", operator_paths()),
        ("alerts", alerts(&text("charts/group0-operator/alerts.yaml"))),
    ]
}

fn text(path: &str) -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(path))
        .expect("a file of this repository")
}

fn yaml(path: &str) -> Value {
    serde_saphyr::from_str(&text(path)).expect("YAML")
}

/// Fields with their types, the values of enumerations, and the required fields.
fn schema(node: &Value, path: &str, fields: &mut Items, required: &mut Items) {
    let kind = node["type"]
        .as_str()
        .or(node["x-kubernetes-int-or-string"].as_bool().map(|_| "integer or string"))
        .unwrap_or("any");
    fields.insert(format!("{path}: {kind}"));
    fields.extend(
        node["enum"]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(Value::as_str)
            .map(|value| format!("{path} = {value}")),
    );
    let needed: Vec<_> =
        node["required"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
    for (name, field) in node["properties"].as_object().into_iter().flatten() {
        let path = format!("{path}.{name}");
        schema(field, &path, fields, required);
        if needed.contains(&name.as_str()) {
            required.insert(path);
        }
    }
    if node["items"].is_object() {
        schema(&node["items"], &format!("{path}[]"), fields, required);
    }
}

fn charts() -> Items {
    let mut items = Items::new();
    for chart in ["group0-cluster", "group0-operator"] {
        values(&yaml(&format!("charts/{chart}/values.yaml")), chart, &mut items);
    }
    items
}

fn values(value: &Value, path: &str, items: &mut Items) {
    for (name, value) in value.as_object().into_iter().flatten() {
        let path = format!("{path} {name}").replacen(' ', "/", 1).replace(' ', ".");
        items.insert(path.clone());
        if !is_foreign(name) {
            values(value, &path, items);
        }
    }
}

/// Whether this value contains keys of Kubernetes instead of keys of the chart.
fn is_foreign(name: &str) -> bool {
    ["resources", "operators", "clients", "metrics"].contains(&name)
}

/// Services and methods, fields with numbers and types, values of enumerations with numbers.
fn proto(text: &str) -> Items {
    let mut items = Items::new();
    let mut within: Vec<String> = Vec::new();
    for line in text.lines().map(|line| line.split("//").next().unwrap_or_default().trim()) {
        let words: Vec<_> = line
            .split(|c: char| c.is_whitespace() || "(){};".contains(c))
            .filter(|word| !word.is_empty())
            .collect();
        let path = within
            .iter()
            .filter(|name| !name.is_empty())
            .flat_map(|name| [name, "."])
            .collect::<String>();
        let opened = match words.as_slice() {
            ["service" | "message" | "enum", name, ..] => {
                items.insert(format!("{} {path}{name}", words[0]));
                (*name).to_owned()
            }
            ["rpc", name, signature @ ..] => {
                items.insert(format!("rpc {path}{name}: {}", signature.join(" ")));
                String::new()
            }
            [kind @ .., name, "=", number]
                if !kind.contains(&"option") && number.parse::<u32>().is_ok() =>
            {
                // `optional` does not change the encoding.
                let kind: Vec<_> =
                    kind.iter().filter(|word| **word != "optional").copied().collect();
                items.insert(
                    format!("{path}{name} = {number} {}", kind.join(" ")).trim_end().to_owned(),
                );
                String::new()
            }
            // Fields of a `oneof` belong to its message.
            _ => String::new(),
        };
        if line.ends_with('{') {
            within.push(opened);
        } else if line == "}" {
            within.pop();
        }
    }
    items
}

/// The first column of each table whose first heading is this word.
fn cells(text: &str, head: &str) -> Items {
    let mut items = Items::new();
    let mut is_in = false;
    for line in text.lines() {
        let cell = line.strip_prefix("| ").and_then(|rest| rest.split('|').next()).map(str::trim);
        is_in = cell == Some(head) || (is_in && line.starts_with('|'));
        items.extend(
            cell.filter(|cell| is_in && cell.starts_with('`'))
                .map(|cell| cell.trim_matches('`').to_owned()),
        );
    }
    items
}

fn stalls_and_steps() -> Items {
    let classes = StallClass::ALL.iter().map(ToString::to_string);
    let steps = Step::ALL.iter().copied().chain([Step::Withdraw]).map(Step::name);
    classes.chain(steps).collect()
}

/// The labels of each metric, and their values. A cell looks like this: `result`: `ok` or `error`;
/// `le`.
fn labels(text: &str) -> Items {
    let mut items = Items::new();
    for line in text.lines().filter(|line| line.starts_with("| `")) {
        let cells: Vec<_> = line.split('|').map(str::trim).collect();
        let metric = cells[1].trim_matches('`');
        items.insert(metric.to_owned());
        let quoted =
            |text: &str| text.split('`').skip(1).step_by(2).map(str::to_owned).collect::<Vec<_>>();
        let mut label = String::new();
        for part in cells[3].split(';').map(str::trim) {
            let (names, values) = part.split_once(':').unwrap_or((part, ""));
            // A part that does not begin with a name continues the values of the label before it.
            let (names, values) = if part.starts_with('`') {
                (quoted(names), quoted(values))
            } else {
                (Vec::new(), quoted(part))
            };
            items.extend(names.iter().map(|name| format!("{metric} {name}")));
            label = names.last().cloned().unwrap_or(label);
            items.extend(values.iter().map(|value| format!("{metric} {label}={value}")));
        }
    }
    items
}

/// Reads the paths from the source, because the operator serves them only in Kubernetes.
fn operator_paths() -> Items {
    // In other files, such a text is a JSON pointer or the path of a file.
    let servers = ["src/platform/kubernetes/serve.rs", "src/platform/kubernetes/webhook/server.rs"];
    super::programs::literals(&servers).into_iter().filter(|text| text.starts_with('/')).collect()
}

fn alerts(text: &str) -> Items {
    text.lines()
        .filter_map(|line| line.trim().strip_prefix("- alert: "))
        .map(str::to_owned)
        .collect()
}
