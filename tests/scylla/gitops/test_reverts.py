"""The real controllers of Flux and Argo CD apply a bad commit, and then its revert.

Each test first shows that the waiting tool holds the revert back, and then follows the advice of the status.
"""
import re
import time

import pytest

from scylla.gitops.deployers import ArgoCd, Flux, FluxHelm
from scylla.gitops.kubelet import ABSENT
from scylla.gitops.rolling import commit, complete
from scylla.gitops.world import World, expect
from support.fake_scylla.node import RELEASE
from support.paths import ROOT

MANUAL = ROOT / "docs/operator/gitops.md"
NEXT_RELEASE = "2026.2.5"
# Each tool looks for a new commit every 2 or 3 seconds.
SECONDS_HELD = 20

pytestmark = pytest.mark.on_request


def deployed_by(deployer, box):
    class Deployed(World):
        git_type = deployer

    world = Deployed(box, {"rollout": {"enabled": True, "watchSeconds": 0}, "pacing": {"bakeSeconds": 1}})
    expect_deployed(world)
    return world


def expect_deployed(world):
    world.box.until("the tool's success", world.git.has_deployed_head, 300)
    assert image(world) == f"scylla:{RELEASE}"
    assert all(it.serves and it.release == RELEASE for it in world.database.members())
    complete(world)


def image(world):
    return world.box.call("GET", "statefulsets/db")["spec"]["template"]["spec"]["containers"][0]["image"]


def commit_and_revert(world, release, blocker):
    """Returns the message that the status had at the revert."""
    commit(world, release=release)
    message = world.blocked_by(blocker, 300)["status"]["message"]

    commit(world, release=RELEASE)
    return message


def expect_held(world, release):
    time.sleep(SECONDS_HELD)
    assert image(world) == f"scylla:{release}", "the revert has arrived without the advice"


def revert_through_flux(deployer, box):
    world = deployed_by(deployer, box)
    [option] = re.findall(r"`(--feature-gates=(\w+)=true)`", MANUAL.read_text())

    expect(commit_and_revert(world, NEXT_RELEASE, "AwaitingApproval"), option[1])
    expect_held(world, NEXT_RELEASE)
    world.git.restart_with(option[0])
    expect_deployed(world)

    # The restart has ended that wait by itself. Only these reverts show the effect of the option.
    for release, blocker in (NEXT_RELEASE, "AwaitingApproval"), (ABSENT, "RolloutHalted"):
        expect(commit_and_revert(world, release, blocker), option[1])
        expect_deployed(world)


def test_revert_through_a_kustomization(box):
    revert_through_flux(Flux, box)


def test_revert_through_a_helm_release(box):
    revert_through_flux(FluxHelm, box)


def test_revert_through_argo_cd(box):
    world = deployed_by(ArgoCd, box)

    for release, blocker in (NEXT_RELEASE, "AwaitingApproval"), (ABSENT, "RolloutHalted"):
        [command] = re.findall(r"`(argocd [^`]+)`", commit_and_revert(world, release, blocker))
        expect_held(world, release)
        world.git.run(command)
        expect_deployed(world)
