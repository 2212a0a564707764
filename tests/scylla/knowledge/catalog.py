"""Builds the data file that the program embeds, and compares two versions of it."""
import json
from collections import defaultdict
from dataclasses import dataclass
from datetime import date

from scylla.knowledge import extract
from scylla.knowledge.checkout import Checkout
from scylla.knowledge.extract import Fact
from scylla.knowledge.releases import Release, newest_patches, spans

# The sections of the file, each with the words that the report uses for one of its entries.
SECTIONS = {"features": "cluster feature", "experimentalFeatures": "experimental feature", "imageOptions": "option of the image", "keys": "key"}


@dataclass(frozen=True)
class Catalog:
    # The date of the most recent release.
    date: date
    newest_patches: list[Release]
    # The spans of releases in which each fact holds.
    facts: dict[Fact, str]

    @staticmethod
    def of(checkout: Checkout, releases: list[Release]) -> Catalog:
        holders: dict[Fact, set[Release]] = defaultdict(set)
        for release in releases:
            try:
                facts = extract.facts(checkout.files(release, extract.PATHS))
            except extract.UnknownLayout as error:
                raise SystemExit(f"Nothing was written, because in ScyllaDB {release}, {error}. Adapt {extract.__file__}.") from None

            for fact in facts:
                holders[fact].add(release)

        ordered = sorted(holders, key=lambda fact: (fact.name, min(holders[fact])))
        facts_with_spans = {fact: spans(holders[fact], releases) for fact in ordered}
        return Catalog(max(checkout.dates[release] for release in releases), list(newest_patches(releases).values()), facts_with_spans)

    @staticmethod
    def parse(text: str) -> Catalog:
        document = json.loads(text)

        facts = {}
        for section in SECTIONS:
            for entry in document[section]:
                name, releases = entry.pop("name"), entry.pop("releases")
                facts[Fact(section, name, tuple(entry.items()))] = releases

        return Catalog(date.fromisoformat(document["date"]), [Release.parse(number) for number in document["newestPatches"]], facts)

    def text(self) -> str:
        """Returns JSON with one fact on each line, so that a diff shows what a release has changed."""
        parts = [f'"date": "{self.date}"', f'"newestPatches": {json.dumps([str(release) for release in self.newest_patches])}']

        for section in SECTIONS:
            entries = [{"name": fact.name, **dict(fact.properties), "releases": releases} for fact, releases in self.facts.items() if fact.section == section]
            parts.append(f'"{section}": [\n' + ",\n".join(map(json.dumps, entries)) + "\n]")

        return "{\n" + ",\n".join(parts) + "\n}\n"

    def changes_since(self, former: Catalog) -> list[str]:
        """Describes each fact that is new, or that holds in other releases than before."""
        lines = []
        for section, noun in SECTIONS.items():
            for fact, releases in self.facts.items():
                if fact.section == section and former.facts.get(fact) != releases:
                    properties = "".join(f", {key} {json.dumps(value)}" for key, value in fact.properties)
                    lines.append(f"{'changed' if fact in former.facts else 'new'} {noun} {fact.name}{properties}: {releases}")
        return lines
