//! Checks `tests/node/scars.md`, the table of failures that other Kubernetes operators have
//! had.
//!
//! * No row is missing, and the numbers of the rows have no gap.
//! * Each row names a test of the planner, which is usually a transcript. It also names a test in
//!   the simulator, or gives the reason why there is none. Some rows must also name a test on
//!   Kubernetes.
//! * Every file that a row names exists, and every transcript in `scars/` is named.

use std::collections::BTreeSet;

/// The path of the table.
pub const TABLE: &str = "tests/node/scars.md";

const TRANSCRIPTS: &str = "tests/node/plan/testdata/";
/// The folder of the transcripts that were written for this table.
const OWN: &str = "scars/";
/// The beginning of a cell that gives the reason why the simulator does not test the row.
const NOT_THERE: &str = "not there: ";

/// The expected number of rows. Without it, a deleted row would go unnoticed if the later rows were
/// renumbered.
const ROWS: usize = 34;
/// The folder of the tests on Kubernetes.
const STORIES: &str = "tests/kubernetes/e2e/stories/";
/// The rows that need a test on Kubernetes. These failures come from real processes, machines,
/// networks and volumes, or from Kubernetes itself, so a simulation proves too little.
const ON_KUBERNETES: [usize; 17] = [1, 2, 4, 6, 8, 10, 12, 14, 15, 18, 24, 25, 28, 29, 30, 31, 34];

/// Returns what is wrong with the rows of the table. `paths` lists all files of the repository.
/// `simulator` is the simulator's source code, which is needed because rows quote the names of its
/// scenarios and events.
pub fn complaints(table: &str, paths: &BTreeSet<String>, simulator: &[&str]) -> Vec<String> {
    let rows: Vec<_> = table.lines().filter_map(row).collect();
    let numbers = rows.iter().map(|(number, _)| *number);
    let unnumbered = (!numbers.eq(1..=rows.len()))
        .then(|| format!("{TABLE}: the numbers of its rows have a gap"));
    let unshown = rows
        .iter()
        .filter_map(|(number, cells)| Some(format!("{TABLE}: row {number} {}", unshown(cells)?)));
    let quotes =
        rows.iter().flat_map(|(_, cells)| cells.get(3).into_iter().flat_map(|cell| quoted(cell)));
    let simulator: Vec<String> = simulator.iter().map(|text| on_one_line(text)).collect();
    let untrue =
        quotes.filter(|quote| !simulator.iter().any(|text| text.contains(&format!("\"{quote}\""))));
    let untrue = untrue.map(|quote| format!("{TABLE}: the simulator knows nothing of \"{quote}\""));
    let all: BTreeSet<_> =
        rows.iter().flat_map(|(_, cells)| cells.iter().flat_map(|cell| named(cell))).collect();
    let own = paths.iter().filter_map(|path| path.strip_prefix(TRANSCRIPTS)?.strip_suffix(".txt"));
    let untold = own.filter(|transcript| transcript.starts_with(OWN) && !all.contains(transcript));
    let untold = untold.map(|transcript| format!("{TABLE}: no row names {transcript}"));
    unnumbered
        .into_iter()
        .chain(unshown)
        .chain(untrue)
        .chain(untold)
        .chain(gone(TABLE, table, paths))
        .collect()
}

/// Joins strings that continue on the next line after a `\`, so that quotes can be found in the
/// source.
fn on_one_line(text: &str) -> String {
    let mut parts = text.split("\\\n");
    let first = parts.next().into_iter();
    first.chain(parts.map(str::trim_start)).collect()
}

/// Complains if the table has the wrong number of rows. Also complains about each row in
/// [`ON_KUBERNETES`] that names no test on Kubernetes.
pub fn incomplete(table: &str, paths: &BTreeSet<String>) -> Vec<String> {
    let rows: Vec<_> = table.lines().filter_map(row).collect();
    let miscounted =
        (rows.len() != ROWS).then(|| format!("{TABLE}: {} rows, and not {ROWS}", rows.len()));
    let has_story = |number: usize| {
        let cell =
            rows.iter().find(|(known, _)| *known == number).and_then(|(_, cells)| cells.get(4));
        cell.is_some_and(|cell| {
            named(cell).any(|name| name.starts_with(STORIES) && paths.contains(name))
        })
    };
    let untold = ON_KUBERNETES.into_iter().filter(|number| !has_story(*number));
    miscounted
        .into_iter()
        .chain(untold.map(|number| format!("{TABLE}: row {number} names no test on Kubernetes")))
        .collect()
}

/// Returns which test a row lacks, if any. The row's cells are, in order: another operator's
/// failure, how this operator avoids it, the planner tests, and the simulator tests.
fn unshown(cells: &[&str]) -> Option<&'static str> {
    let [_, _, planner, simulator, ..] = cells else { return Some("lacks columns") };
    let is_simulated = named(simulator).chain(quoted(simulator)).next().is_some()
        || simulator.starts_with(NOT_THERE);
    match (named(planner).next(), is_simulated) {
        (None, _) => Some("names no test of the planner"),
        (_, false) => Some("names no test in the simulator, and gives no reason"),
        _ => None,
    }
}

/// Returns a complaint for each file that the table names but that does not exist. A name is a path
/// from the root of the repository, or the name of a transcript without `.txt`.
pub fn gone(path: &str, table: &str, paths: &BTreeSet<String>) -> Vec<String> {
    let is_there = |name: &&str| {
        let transcript = format!("{TRANSCRIPTS}{name}.txt");
        paths.contains(&transcript)
            || paths.iter().any(|path| path == name || path.starts_with(&format!("{name}/")))
    };
    let names =
        table.lines().filter_map(row).flat_map(|(_, cells)| cells.into_iter().flat_map(named));
    names.filter(|name| !is_there(name)).map(|name| format!("{path}: no {name}")).collect()
}

/// Returns the number of a row, and its other cells.
fn row(line: &str) -> Option<(usize, Vec<&str>)> {
    let mut cells = line.strip_prefix('|')?.strip_suffix('|')?.split('|').map(str::trim);
    Some((cells.next()?.parse().ok()?, cells.collect()))
}

/// Returns the files, folders and transcripts that a cell names.
fn named(cell: &str) -> impl Iterator<Item = &str> {
    cell.split('`').skip(1).step_by(2).filter(|word| word.contains('/') && !word.contains(' '))
}

/// Returns the simulator's scenarios and events that a cell quotes.
fn quoted(cell: &str) -> impl Iterator<Item = &str> {
    cell.split('"').skip(1).step_by(2)
}

#[test]
fn a_row_that_nothing_shows_is_found() {
    let paths: BTreeSet<String> = [
        "tests/node/plan/testdata/scars/one.txt",
        "tests/node/plan/testdata/roll/two.txt",
        "tests/node/sim/kills.rs",
    ]
    .map(Into::into)
    .into();
    let found = |table: &str| complaints(table, &paths, &["let story = \"it \\\n    dies\";"]);
    let head = "| | wrong | right | the planner | in the simulator | on Kubernetes |\n";
    let first = "| 1 | x | y | `scars/one` | `tests/node/sim`, \"it dies\" | |\n";
    let second = "| 2 | x | y | `roll/two` | not there: z | `tests/node/sim/kills.rs` |";
    assert_eq!(found(&format!("{head}{first}{second}")), Vec::<String>::new());
    assert_eq!(found(&format!("{first}{}", second.replace("| 2", "| 3"))).len(), 1, "a gap");
    assert_eq!(
        found(&format!("{first}{}", second.replace("`roll/two`", "to come"))).len(),
        1,
        "no test of the planner"
    );
    assert_eq!(
        found(&format!("{first}{}", second.replace("not there: z", "z"))).len(),
        1,
        "no test in the simulator"
    );
    assert_eq!(
        found(&format!("{first}{}", second.replace("not there: z", "\"it lives\""))).len(),
        1,
        "there is no such story"
    );
    assert_eq!(
        found(&format!("{first}{}", second.replace("roll/two", "roll/three"))).len(),
        1,
        "there is no such transcript"
    );
    assert_eq!(found(&second.replace("| 2", "| 1")).len(), 1, "one transcript is told of nowhere");
}

#[test]
fn a_row_without_its_story_is_found() {
    let story = format!("{STORIES}it-dies");
    let paths = BTreeSet::from([story.clone()]);
    let line = |number: usize, story: &str| {
        format!("| {number} | x | y | `scars/one` | not there: z | `{story}` |\n")
    };
    let whole: String = (1..=ROWS).map(|number| line(number, &story)).collect();
    let found = |table: &str| incomplete(table, &paths).len();
    assert_eq!(found(&whole), 0);
    assert_eq!(found(&whole.replace(&line(3, &story), "")), 1, "a row is missing");
    assert_eq!(
        found(&whole.replace(&line(1, &story), &line(1, "scars/one"))),
        1,
        "one has no story"
    );
    assert_eq!(
        found(&whole.replace("it-dies", "it-lives")),
        ON_KUBERNETES.len(),
        "there is no such story"
    );
}
