"""Plants additions in a small crate, and checks what api.py says about the real output of rustdoc."""

import json
import subprocess
import tempfile
import unittest
from pathlib import Path

import api

# Each comment marks a place for an addition.
RELEASED = """
/*root*/
pub mod former { pub use crate::model::Home; }
pub mod model {
    /*on struct*/ pub struct Home { pub name: u8, /*field*/ }
    pub struct Id(pub u8, /*tuple*/);
    pub struct Opaque { secret: u8, /*opaque*/ }
    pub struct Journal { /*journal*/ }
    /*on enum*/ pub enum State { /*on variant*/ Down { since: u8, /*in variant*/ }, /*variant*/ }
    pub trait Platform { /*trait*/ }
    impl Home { /*method*/ }
    pub mod crd {
        pub struct Group0Upgrade { pub spec: Option<Spec>, pub journal: super::Journal }
        pub struct Spec { pub mode: Mode, /*spec*/ }
        pub enum Mode { Automatic, /*mode*/ }
        pub struct Unstored { /*unstored*/ }
        impl Spec { /*spec method*/ }
    }
}
"""
REFUSED = [
    ("root", "pub fn new() {}", "::new is new"),
    ("root", "#[doc(hidden)] pub const NEW: u8 = 0;", "::NEW is new"),
    ("root", "pub mod new { pub struct Inner; }", "::new is new"),
    ("root", "pub use model::State;", "group0_operator::State is new"),
    ("field", "pub new: u8", "Home::new is new"),
    ("field", "pub(crate) new: u8", "Home of 1.0 has gained"),
    ("tuple", "pub u8", "Id::1 is new"),
    ("tuple", "u8", "Id of 1.0 has gained"),
    ("opaque", "pub new: u8", "Opaque::new is new"),
    ("variant", "New", "State::New is new"),
    ("in variant", "new: u8", "State::Down::new is new"),
    ("on struct", "#[non_exhaustive]", "Home of 1.0 has gained"),
    ("on enum", "#[non_exhaustive]", "State of 1.0 has gained"),
    ("on variant", "#[non_exhaustive]", "State::Down of 1.0 has gained"),
    ("trait", "fn new();", "Platform::new is new"),
    ("method", "pub fn new() {}", "Home::new is new"),
    ("method", "pub fn name() {}", "Home::name is new"),
    ("journal", "pub new: u8", "Journal::new is new"),
    ("unstored", "pub new: u8", "Unstored::new is new"),
    ("spec", "new: u8", "Spec of 1.0 has gained"),
    ("spec method", "pub fn new() {}", "Spec::new is new"),
    ("mode", "New", "Mode::New is new"),
]
ALLOWED = [("root", "pub(crate) fn new() {}"), ("opaque", "new: u8"), ("spec", "pub new: u8")]


def documented(source):
    with tempfile.TemporaryDirectory() as folder:
        arguments = ["-", "--edition=2024", "--crate-name=group0_operator", "--cap-lints=allow", "-o", folder]
        subprocess.run(["sh", "-c", api.RUSTDOC, "rustdoc", *arguments], input=source, text=True, check=True)
        return api.Api({"group0_operator": json.loads(Path(folder, "group0_operator.json").read_text())})


class Additions(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        entries = api.packed(documented(RELEASED).lines(only_paths=False))
        cls.recorded = [line for entry in entries for line in api.unpacked(entry)]

    def complaints(self, place, addition, *listed):
        self.assertIn(f"/*{place}*/", RELEASED)
        today = documented(RELEASED.replace(f"/*{place}*/", addition))
        return "\n".join([*api.losses(today, self.recorded, "1.0"), *api.additions(today, self.recorded, listed)])

    def test_each_addition_is_named(self):
        for place, addition, complaint in REFUSED:
            with self.subTest(place=place, addition=addition):
                self.assertIn(complaint, self.complaints(place, addition))

    def test_private_items_and_fields_of_the_crd_pass(self):
        for place, addition in ALLOWED:
            self.assertEqual(self.complaints(place, addition), "")

    def test_an_entry_covers_all_paths_of_a_field_and_the_members_of_an_item(self):
        self.assertEqual(self.complaints("field", "pub new: u8", "group0_operator::model::Home::new: why"), "")
        self.assertEqual(self.complaints("root", "pub enum New { A }", "group0_operator::New: why"), "")

    def test_the_list_is_short_current_and_has_reasons(self):
        self.assertIn("no reason", self.complaints("root", "pub struct New;", "group0_operator::New"))
        complaints = self.complaints("root", "", *["group0_operator::Gone: why"] * (api.ADDITIONS_MAX + 1))
        self.assertIn("is no addition", complaints)
        self.assertIn("more than", complaints)


if __name__ == "__main__":
    unittest.main()
