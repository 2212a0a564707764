"""The builds and suites. tests/README.md says what each shows. Of two that could start, the upper one goes first."""
from collections.abc import Sequence
from dataclasses import replace

from support.runner.job import Build, Depth, Job, Pytest, Slot, Tests

QUICK, CI, ALL = Depth
# Suites of real processes mostly wait, and have deadlines. All other work runs beside them at a low priority.
WAITS, COMPUTES = Slot("waits", 3), Slot("computes", 2)
# Cargo locks the folder of each profile.
DEV, FAST = Slot("dev"), Slot("fast")
# Two of these suites at once would make each other miss their deadlines on two cores.
HEAVY = Slot("heavy")


def build(name: str, profile: Slot, arguments: str, after: Sequence[str] = (), niceness: int = 10) -> Job:
    return Job(name, None, Build(f"{arguments} --profile {profile.name}"), after, [profile], niceness=niceness)


def waits(name: str, depth: Depth, work: Tests | Pytest | str, *after: str, slots: Sequence[Slot] = (), needs: str = "") -> Job:
    return Job(name, depth, work, after, [WAITS, *slots], needs=needs)


def computes(name: str, depth: Depth, work: Tests | Pytest | str, *after: str, slots: Sequence[Slot] = (COMPUTES,)) -> Job:
    # The jobs of one profile form a chain, which would otherwise end alone, on one core.
    return Job(name, depth, work, after, slots, niceness=10 if DEV in slots else 19)


def sample(job: Job) -> Job:
    return replace(job, is_sample=True)


def given(job: Job, **env: str) -> Job:
    return replace(job, env=env)


# With another selection than --workspace, dependencies have other features and are built again.
TESTS = "test --no-run --workspace"
# Too slow without optimisation.
SLOW_SCENES = ["scenes::properties::", "scenes::unread::", "scenes::sizes::"]
SEEDED = [f"sim::story::{it}" for it in ("leader::lost_majorities", "recovery::lost_majorities", "topology::clusters_move", "upgrade::clusters_reach")]
# The node's simulator is no libtest program.
COUNTED = "{sim}; echo 'test result: ok. 1 passed; 0 failed'"
WHOLE_NODES = "node::tests::"
MIXED = "released::mixed::"
DEV_TESTS = "build", "build-tests"
SAMPLES = "build", "build-samples"
FAST_SCYLLA = "build-fast", "build-fast-scylla"
DEEP_TESTS = "build-fast", "build-fast-node"

JOBS = [
    build("build", DEV, "build --workspace --bins --examples"),
    build("build-tests", DEV, f"{TESTS} --lib --bins --test plan --test sim", ["build"]),
    build("build-samples", DEV, f"{TESTS} --test scylla", ["build"]),
    build("build-project", DEV, f"{TESTS} --test project", ["build"]),
    # The longest chain of CI begins here. Late suites would wait beside idle cores.
    build("build-fast", FAST, "build --workspace --bins --test operator", niceness=2),
    build("build-fast-scylla", FAST, f"{TESTS} --test scylla", niceness=2),
    build("build-fast-node", FAST, f"{TESTS} --test node --test shell --test sim"),
    # With --workspace, this would compile the unit tests of all other crates, too.
    build("build-fast-core", FAST, "test --no-run --package group0-core --lib"),

    # ScyllaDB and Kubernetes.
    waits("ssh", CI, Pytest("tests/scylla/ssh", workers=2), "build", slots=[WAITS], needs="hosts"),
    # With more tests at once on two busy cores, the API server answers too late for the operators to keep their Leases.
    waits("gitops", CI, Pytest("tests/scylla/gitops", workers=7), "build-fast", slots=[HEAVY], needs="operator"),
    waits("cluster-chart", CI, Pytest("tests/kubernetes/chart"), "build-fast", needs="operator"),
    waits("recover", CI, Pytest("tests/scylla/recover", workers=3), "build-fast"),
    waits("operator", CI, Tests("operator"), "build-fast", slots=[HEAVY], needs="operator"),
    sample(given(waits("scenes", QUICK, Tests("scylla", ["scenes::"], SLOW_SCENES), *SAMPLES), GROUP0_SCENES="sample")),
    sample(waits("upgrade-and-recovery", QUICK, Tests("scylla", ["recovery_plan::"]), *SAMPLES)),
    waits("every-scene", CI, Tests("scylla", ["scenes::"]), *FAST_SCYLLA),
    waits("commands", CI, Tests("scylla", ["check::", "facts::", "recovery_plan::"]), *FAST_SCYLLA),
    computes("scylla-sim", CI, Tests("scylla", ["sim::"]), *FAST_SCYLLA),
    sample(given(computes("scylla-sim-sample", QUICK, Tests("scylla", SEEDED), *SAMPLES), GROUP0_SCYLLA_FIRST_SEED="300", GROUP0_SCYLLA_SEEDS="10")),

    # The whole project.
    waits("unit", QUICK, Tests("unit", skip=[WHOLE_NODES]), *DEV_TESTS),
    computes("tidy", CI, Tests("project", ["tidy::"]), "build-project"),
    computes("lint-scripts", CI, "make --keep-going format shellcheck python"),
    computes("runner", CI, Pytest("tests/support/runner")),
    computes("knowledge", CI, Pytest("tests/scylla/knowledge")),
    computes("qualify", CI, Pytest("tests/scylla/qualify")),
    computes("charts", CI, "make charts"),
    replace(computes("deny", CI, "make deny"), needs="deny", is_optional=True),
    computes("clippy", CI, "make lint", "build", slots=[DEV]),
    computes("rustdoc", CI, "make doc", "build", slots=[DEV]),
    waits("stored", CI, Tests("project", ["released::"], [MIXED]), "build", "build-project"),
    Job("build-releases", None, "tests/project/released/build", ["build"], [DEV], niceness=10, needs="released"),
    waits("mixed-releases", ALL, Tests("project", [MIXED]), "build", "build-project", "build-releases", slots=[HEAVY], needs="pytest"),
    computes("doctests", ALL, "cargo test --workspace --doc", "build", slots=[DEV]),

    # group0-node.
    computes("plan", QUICK, Tests("plan", skip=["property::"]), *DEV_TESTS),
    computes("plan-properties", ALL, Tests("plan", ["property::"]), *DEV_TESTS),
    computes("node-sim-sample", QUICK, f"for seed in 1001 1002 1003; do SEED=$seed {COUNTED}; done", *DEV_TESTS),
    computes("node-sim", ALL, COUNTED, *DEEP_TESTS),
    computes("whole-nodes", ALL, Tests("unit", [WHOLE_NODES]), "build-fast-core"),
    computes("operator-models", ALL, Tests("node", ["roll_model::", "recovery_model::"]), *DEEP_TESTS),
    computes("node-model", ALL, Tests("node", ["model::"]), *DEEP_TESTS),
    waits("shell", ALL, Tests("shell", skip=["failing_disk::"]), *DEEP_TESTS, slots=[HEAVY], needs="descriptors"),
    waits("failing-disk", ALL, Tests("shell", ["failing_disk::"]), *DEEP_TESTS, needs="failing_disk"),
    waits("processes", ALL, Tests("node", ["processes::", "standin::"]), *DEEP_TESTS, slots=[HEAVY]),
    waits("crash", ALL, Tests("node", ["crash::"]), *DEEP_TESTS),
    waits("linear", ALL, Tests("node", ["linear::"]), *DEEP_TESTS),
    waits("clients", ALL, Tests("node", ["clients::"]), *DEEP_TESTS, slots=[HEAVY], needs="clients"),

    Job("demo-kind", ALL, "make demo-kind", ["build"], needs="kind", is_optional=True, is_last=True),
    Job("kind", ALL, "make e2e PROFILE=dev", ["build"], needs="kind", is_optional=True, is_last=True),
]
