"""Regenerates the catalog of ScyllaDB's releases from the tags of a clone, and lists what a maintainer must check by hand."""
import argparse
from pathlib import Path

from scylla.knowledge import review
from scylla.knowledge.catalog import Catalog
from scylla.knowledge.checkout import Checkout
from scylla.knowledge.releases import Release
from support.paths import ROOT

FOLDER = ROOT / "src/scylla/release"


def main() -> None:
    parser = argparse.ArgumentParser(prog="make knowledge", description=__doc__)
    parser.add_argument("clone", type=Path, help="a clone of ScyllaDB's repository, with its tags")
    parser.add_argument("--up-to", type=Release.parse, metavar="RELEASE", help="read only the releases that existed when this one appeared")
    parser.add_argument("--catalog", type=Path, default=FOLDER / "catalog.json", help="the file to write")
    parser.add_argument("--rules", type=Path, default=FOLDER / "rules.toml", help="the table of rules")
    arguments = parser.parse_args()

    checkout = Checkout(arguments.clone)
    releases = checkout.releases_at(arguments.up_to) if arguments.up_to else list(checkout.dates)
    catalog = Catalog.of(checkout, releases)
    former = Catalog.parse(arguments.catalog.read_text()) if arguments.catalog.exists() else catalog

    missing = [str(release) for release in former.newest_patches if release not in checkout.dates]
    if missing:
        raise SystemExit(f"Nothing was written, because {checkout.path} lacks {', '.join(missing)}. Run `git fetch --tags` there.")

    rules = review.read_rules(arguments.rules.read_text())
    suspects = review.suspects(checkout, rules, former.newest_patches, releases)
    arguments.catalog.write_text(catalog.text())
    print(f"{arguments.catalog} now describes {len(releases)} releases, up to {releases[-1]}. The most recent one is of {catalog.date}.")

    if changes := catalog.changes_since(former):
        print("\nThese facts have changed:", *changes, sep="\n  ")

    if not suspects:
        print("\nNo source file of a rule has changed since the rule was last checked.")
        return

    print(f"\nThe source files of these rules have changed. Check each rule, and then raise its `checked` in {arguments.rules}:")
    for suspect in suspects:
        print(*(f"  {line}" for line in suspect.lines()), sep="\n")


if __name__ == "__main__":
    main()
