//! Compares `ok-to-stop` with what failed on a real ScyllaDB when those nodes stopped.
//! `test_real_stops` of `tests/scylla/real` writes each file in `stops`: saved facts, with the results of the stops.

use crate::scenes::{
    facts::{Facts, items, texts},
    scene::FOLDER,
};
use flate2::read::GzDecoder;
use std::{
    fs::{self, File},
    io::BufReader,
};

#[test]
fn no_yes_is_followed_by_a_failure_and_each_no_is() {
    let mut asked = 0;
    for entry in fs::read_dir(format!("{FOLDER}/stops")).unwrap() {
        let path = entry.unwrap().path();
        let facts = Facts::new(
            serde_json::from_reader(BufReader::new(GzDecoder::new(File::open(&path).unwrap())))
                .unwrap(),
        );
        let all = texts(&facts.value["keyspaces"]);
        for (number, stop) in items(&facts.value["stops"]).enumerate() {
            let (nodes, failing, new) =
                (texts(&stop["stop"]).join(","), texts(&stop["failing"]), texts(&stop["new"]));
            for (keyspace, level) in all.iter().flat_map(|it| {
                ["QUORUM", "LOCAL_QUORUM", "ONE", "LOCAL_ONE"].map(|level| (it, level))
            }) {
                let others: Vec<_> = all.iter().copied().filter(|it| it != keyspace).collect();
                let answer = facts.ask(&[
                    "ok-to-stop",
                    &nodes,
                    "--consistency",
                    level,
                    "--ignore-keyspace",
                    &others.join(","),
                ]);
                let has =
                    |list: &str, code: &str| items(&answer[list]).any(|it| it["code"] == code);
                let fails = |list: &[&str]| {
                    list.contains(&"login") || list.contains(&&*format!("{keyspace} {level}"))
                };
                let case = format!("{}: {keyspace} {level}: {stop} {answer}", path.display());
                if has("reasons", "Replicas") {
                    assert!(fails(&failing), "{case}");
                } else {
                    assert!(!fails(&new), "{case}");
                    assert_eq!(fails(&failing), has("notCovered", "Failing"), "{case}");
                }
                // ScyllaDB chooses other voters during a stop, so the facts have those of the first.
                assert!(
                    has("reasons", "Voters") == failing.contains(&"schema")
                        || failing.contains(&"login")
                        || number > 0,
                    "{case}"
                );
                assert_eq!(
                    answer["ok"],
                    !has("reasons", "Voters") && !has("reasons", "Replicas"),
                    "{case}"
                );
                asked += 1;
            }
        }
    }
    println!("{asked} questions");
    assert!(asked >= 60);
}
