"""Shares one control plane among the processes of pytest-xdist, and orders the tests."""
import time
from contextlib import ExitStack
from pathlib import Path

import pytest

from support.kube.plane import Plane, control_plane
from support.paths import built

PLANE = pytest.StashKey[Plane]()
# A test needs the most processor time for its setup.
SECONDS_BETWEEN_STARTS = 4
# The files with the longest tests come first, so that all processes end at about the same time.
ORDER = ["rollouts", "manual", "histories", "next_steps", "outages", "interruptions", "recoveries", "automatic", "moves", "helm", "diagnostics", "layouts", "evictions", "protection"]


def pytest_configure_node(node):
    """Runs in the main process, before each further one starts."""
    config = node.config
    if PLANE not in config.stash:
        stack = ExitStack()
        config.add_cleanup(stack.close)
        config.stash[PLANE] = stack.enter_context(control_plane(built(config.getoption("--bin"), "group0-operator")))

    plane = config.stash[PLANE]
    node.workerinput["plane"] = str(plane.folder), str(plane.kubeconfig), plane.process_id


@pytest.fixture(scope="session")
def plane(request, worker_id):
    shared = getattr(request.config, "workerinput", {}).get("plane")
    if not shared:
        return request.getfixturevalue("own_plane")

    time.sleep(SECONDS_BETWEEN_STARTS * int(worker_id.removeprefix("gw")))
    folder, kubeconfig, process_id = shared
    return Plane(Path(folder), Path(kubeconfig), process_id)


def pytest_collection_modifyitems(items):
    ranks = {Path(__file__).with_name(f"test_{name}.py"): rank for rank, name in enumerate(ORDER)}
    items.sort(key=lambda item: ranks.get(item.path, len(ORDER)))
