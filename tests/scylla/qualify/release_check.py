"""The scenarios that a release must pass: each job of the README, on servers and in kind, on each release where it differs."""
from dataclasses import dataclass

from scylla.qualify.catalogue import Release, Run
from scylla.qualify.results import Result

REAL, KIND = "tests/scylla/real", "tests/kubernetes/e2e/scylla/test_statefulset.py"
# The scenarios must leave 20 minutes of the three hours for the builds, and for the start of kind.
SECONDS_MAX = 2 * 3600 + 40 * 60


@dataclass(frozen=True)
class Scenario:
    job: str
    # Feature releases, separated by blanks. The cluster begins with the first.
    releases: str
    subject: str
    test: str

    @property
    def place(self) -> str:
        return "kind" if self.test.startswith(KIND) else "servers"

    def matches(self, test: str, chain: str) -> bool:
        """Any patch release stands for its feature release."""
        def feature_releases(text: str) -> list[tuple[int, int]]:
            return [Release.parse(it).series for it in text.split()]

        return test == self.test and feature_releases(chain) == feature_releases(self.releases)

    def run_among(self, runs: list[Run]) -> Run | None:
        return next((it for it in runs if self.matches(it.entry.test, it.chain)), None)

    def last_seconds(self, results: list[Result]) -> int:
        """Until the test has run on these releases, its last run on others stands in."""
        own = [it for it in results if it.test == self.test]
        if not own:
            raise LookupError(f"{self.test} has no result. Run the release check, and commit its results.")
        return ([it for it in own if self.matches(it.test, it.releases)] or own)[-1].seconds


THREE_NODES = f"{REAL}/health/test_ok_to_stop.py::test_three_nodes"
ONE_OF_THREE = f"{REAL}/recovery/test_majority.py::test_one_of_three"

SCENARIOS = [
    Scenario("upgrade, recovery", "5.4 6.0", "schema and topology to Raft, a rollback, and the state `recovery`",
             f"{REAL}/upgrade/test_runbooks.py::test_runbooks"),
    Scenario("upgrade", "2026.1 2026.4", "topology to Raft, and the next release", f"{REAL}/upgrade/test_next_release.py::test_from_gossip"),
    Scenario("health", "6.0", "`ok-to-stop` agrees with real stops", THREE_NODES),
    Scenario("health", "2025.1", "`ok-to-stop` agrees with real stops", THREE_NODES),
    Scenario("health", "2026.4", "`ok-to-stop` agrees with real stops", THREE_NODES),
    Scenario("recovery", "2025.1 2026.1", "a newer release for the survivors", f"{REAL}/recovery/test_newer_release.py::test_rejoin"),
    Scenario("recovery", "2026.1", "`recovery_leader`", ONE_OF_THREE),
    Scenario("recovery", "2026.4", "`recovery_leader`", ONE_OF_THREE),

    Scenario("upgrade", "5.4 6.0", "a rollout, with schema and topology to Raft", f"{KIND}::test_rollout"),
    Scenario("upgrade", "2026.1 2026.4", "a rollout, with the topology to Raft", f"{KIND}::test_rollout"),
    Scenario("health, recovery", "6.0", "a crash, and the state `recovery`", f"{KIND}::TestEntryPoint"),
    Scenario("health, recovery", "2026.1", "a crash, and `recovery_leader`", f"{KIND}::TestEntryPoint"),
    Scenario("recovery", "2025.1 2026.1", "a newer image for the survivors", f"{KIND}::test_rejoin_with_next_image[three]"),
    Scenario("recovery", "2026.4", "a lost seed, and a crash of the leader", f"{KIND}::test_lost_seed"),
]


def estimated_seconds(results: list[Result]) -> int:
    """Two scenarios on servers run at once, which needs 10 GiB. Those in kind follow one at a time."""
    lanes = [0, 0]
    for scenario in SCENARIOS:
        if scenario.place == "servers":
            lanes = [max(lanes), min(lanes) + scenario.last_seconds(results)]

    return max(lanes) + sum(it.last_seconds(results) for it in SCENARIOS if it.place == "kind")


def choose(runs: list[Run]) -> tuple[list[Run], list[Scenario]]:
    """Returns the runs of the release check, and its scenarios for which `runs` has none."""
    found = [(scenario, scenario.run_among(runs)) for scenario in SCENARIOS]
    return [run for _, run in found if run], [scenario for scenario, run in found if not run]
