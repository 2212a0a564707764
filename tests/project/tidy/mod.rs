//! Tests the repository itself. The checks cover:
//! * file sizes, unused files and generated files
//! * the direction of dependencies, and forbidden imports in the core and the planner
//! * the patches that inject bugs for mutation testing
//! * the agreement between the documents and the programs
//!
//! [`source`] reads the files. Each other module checks one topic, and tests its checks on
//! deliberately faulty examples. A check returns one complaint for each error. The tests in this
//! file run all checks on this repository.

mod book;
mod circles;
mod code;
mod dead;
mod dependencies;
mod generated;
mod interface;
mod layers;
mod mutants;
mod prose;
mod purity;
mod shape;
mod source;
mod upgrade;
mod versions;
mod words;

use source::{Source, Sources};

/// The Grafana dashboard.
const DASHBOARD: &str = "charts/group0-operator/dashboard.json";

/// Fails if there are complaints, and prints one a line.
fn tidy(complaints: &[String]) {
    assert!(
        complaints.is_empty(),
        "{} complaint(s):\n  {}",
        complaints.len(),
        complaints.join("\n  ")
    );
}

/// The same for a check of the path and the text of each file.
fn each<'a, C: IntoIterator<Item = String>>(
    files: impl Iterator<Item = &'a Source>,
    check: impl Fn(&str, &str) -> C,
) {
    tidy(&files.flat_map(|file| check(&file.path, &file.text)).collect::<Vec<_>>());
}

#[test]
fn no_file_is_too_long() {
    each(Sources::read().rust(), shape::too_long);
}

#[test]
fn every_module_says_what_it_is_for() {
    each(Sources::read().rust(), shape::lacks_module_doc);
}

#[test]
fn nothing_is_left_undone() {
    each(Sources::read().rust(), shape::undone);
}

#[test]
fn nothing_refers_to_a_workplace() {
    each(Sources::read().all(), shape::foreign_reference);
}

#[test]
fn every_rust_file_is_compiled() {
    let sources = Sources::read();
    let roots = dependencies::Workspace::read().roots;
    tidy(&dead::unreachable(&sources.rust_map(), &roots));
}

#[test]
fn the_core_asks_nothing_of_the_machine() {
    each(Sources::read().under("node/core/src/"), purity::core);
}

#[test]
fn planning_knows_no_client() {
    let sources = Sources::read();
    let pure = [
        "src/text/",
        "src/observation/",
        "src/stored/",
        "src/crd/",
        "src/members/",
        "src/plan/",
        "src/group0_node/",
        "src/scylla/",
        "src/reconcile/",
    ];
    let files = pure.into_iter().flat_map(|folder| sources.under(folder));
    let files = files.filter(|file| !circles::is_test(&file.path));
    each(files, purity::plan);
}

#[test]
fn imports_point_one_way() {
    let files = Sources::read().rust_map();
    tidy(&[circles::imports("src/", &files), layers::wrong_way(&files)].concat());
}

#[test]
fn no_step_knows_its_caller() {
    each(Sources::read().under(upgrade::FOLDER), upgrade::complaints);
}

#[test]
fn dependencies_point_one_way() {
    tidy(&dependencies::wrong_way(&dependencies::Workspace::read().edges));
}

#[test]
fn generated_files_are_as_generated() {
    tidy(&generated::stale());
}

#[test]
fn mutants_apply() {
    tidy(&mutants::stale());
}

#[test]
fn code_in_documents_ends_on_its_line() {
    each(Sources::read().documents(), prose::broken_spans);
}

#[test]
fn the_manual_has_no_private_words() {
    let sources = Sources::read();
    each(sources.documents().filter(|file| words::is_for_users(&file.path)), words::private);
}

#[test]
fn links_in_documents_lead_somewhere() {
    let sources = Sources::read();
    let paths = sources.paths();
    let documents =
        sources.documents().map(|file| (file.path.as_str(), file.text.as_str())).collect();
    each(sources.documents(), |path, text| prose::dead_links(path, text, &documents, &paths));
}

#[test]
fn the_manual_is_one_book() {
    let sources = Sources::read();
    let paths = sources.paths();
    let leaving = sources.documents().flat_map(|file| book::leaving(&file.path, &file.text));
    let named = [
        ("src/plan/blocker.rs", ".how_to(\""),
        ("charts/group0-operator/alerts.yaml", "runbook_url: "),
    ];
    let missing = named
        .iter()
        .flat_map(|(path, label)| book::missing(path, sources.text(path), label, &paths));
    let unlisted = book::unlisted(sources.text(book::SUMMARY), &paths);
    let unlinked = prose::targets(sources.text(DASHBOARD))
        .filter(|(_, page)| {
            !paths.contains(&format!("docs/{}.md", page.split('#').next().unwrap_or(page)))
        })
        .map(|(line, page)| format!("{DASHBOARD}:{line}: the manual has no page {page}"));
    tidy(&unlisted.into_iter().chain(leaving).chain(missing).chain(unlinked).collect::<Vec<_>>());
}

#[test]
fn documents_name_only_rest_paths_that_there_are() {
    let sources = Sources::read();
    let routed: Vec<&str> = sources.under("node/src/http").map(|file| file.text.as_str()).collect();
    each(sources.documents(), |path, text| interface::unrouted(path, text, &routed));
}

#[test]
fn each_key_of_the_configuration_is_in_the_table() {
    let sources = Sources::read();
    let keys = sources.text("node/src/config/layers.rs");
    tidy(&interface::differing_keys(keys, sources.text(interface::KEYS)));
    tidy(&interface::differing_chart_keys(
        keys,
        sources.text("charts/group0-cluster/values.schema.json"),
    ));
}

#[test]
fn each_metric_and_alert_is_in_the_document() {
    const DOCUMENT: &str = "docs/operator/metrics.md";
    const ALERTS: &str = "docs/operator/troubleshooting.md";
    let sources = Sources::read();
    let (text, chart) =
        (sources.text(DOCUMENT), sources.text("charts/group0-operator/alerts.yaml"));
    let registered =
        [sources.text("src/kubernetes/metrics.rs"), sources.text("node/src/metrics.rs")];
    let metrics = interface::differing_metrics(&registered, DOCUMENT, text);
    let unknown = interface::unknown_metrics(DASHBOARD, sources.text(DASHBOARD), text);
    let alerts = interface::untold_alerts(chart, ALERTS, sources.text(ALERTS));
    tidy(&[metrics, alerts, unknown].concat());
}

#[test]
fn one_release_has_one_version() {
    let sources = Sources::read();
    let complain = |(path, label): (&str, &str)| {
        versions::differing(sources.text("Cargo.toml"), path, sources.text(path), label)
    };
    each(sources.documents(), |path, text| {
        versions::in_names(sources.text("Cargo.toml"), path, text)
    });
    tidy(&versions::NAMED.into_iter().filter_map(complain).collect::<Vec<_>>());
}
