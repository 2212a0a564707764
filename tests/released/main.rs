//! Tests that the current programs are compatible with former releases. The programs must open the
//! data of a former release, and continue any upgrade that this release began. They must also
//! accept every name that the former release accepted, such as flags and configuration keys.
//!
//! Each former release has a folder here, named after its commit. The folder holds archived
//! clusters ([`stored`]), `Group0Upgrade` objects ([`objects`]) and a list of all names that users
//! depend on ([`surface`]). [`rust`] checks its Rust API.
//! [`mixed`] runs the programs of both releases in one cluster.
//! `tests/released/record` creates the folder of a new release, with the tests in [`record`].

mod archive;
#[expect(deprecated, reason = "it uses the names of former releases")]
mod dc952efb;
#[expect(deprecated, reason = "it uses the names of former releases")]
mod e0b12b8;
mod local;
mod mixed;
mod objects;
mod record;
mod release;
#[expect(deprecated, reason = "it uses the names of former releases")]
mod rust;
mod stored;
mod surface;

/// The file is from a real run of `recover`, with other addresses.
#[test]
fn a_journal_of_recover_opens_whole() {
    let stored: serde_json::Value =
        serde_json::from_str(include_str!("recover-journal.json")).unwrap();
    let object: group0_operator::model::crd::Group0Upgrade =
        serde_json::from_value(stored.clone()).unwrap();
    let recovery =
        |object: &serde_json::Value| object["status"]["journal"]["databaseRecovery"].clone();
    assert!(recovery(&stored)["loss"].is_array());
    assert_eq!(recovery(&serde_json::to_value(object).unwrap()), recovery(&stored));
}
