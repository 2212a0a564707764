"""Tests tools that wait for a commit: Helm 4, which asks kstatus. The chart has the set-up of operator/gitops.md."""
import json
import re

from scylla.gitops.git import Git
from scylla.gitops.kubelet import ABSENT
from scylla.gitops.rolling import complete
from scylla.gitops.world import World, expect
from support.fake_scylla.node import RELEASE, TIMEOUT_KEY
from support.paths import ROOT

MANUAL = ROOT / "docs/operator/gitops.md"
WAITING = ["--wait", "--rollback-on-failure", "--timeout=4m"]


class HelmGit(Git):
    """Its first sync installs the chart."""

    def chart(self):
        [revision] = set(re.findall(r"revision: (\{\{.*\}\})", MANUAL.read_text()))
        _, database, upgrade = manifests = self.manifests()
        manifests[0]["data"]["scylla.yaml"] = "FILE"
        database["spec"]["template"]["spec"]["containers"][0]["image"] = "IMAGE"
        database["spec"]["template"]["metadata"]["annotations"] = {"group0.dev/revision": "REVISION"}
        upgrade["spec"]["rollout"] = upgrade["spec"]["rollout"] | {"revision": "REVISION"}

        text = "\n---\n".join(json.dumps(it, indent=1) for it in manifests)
        for word, expression in ("FILE", "{{ toJson .Values.file }}"), ("IMAGE", "{{ toJson .Values.image }}"), ("REVISION", revision):
            text = text.replace(f'"{word}"', expression)

        folder = self.box.plane.folder / f"{self.box.name}-chart"
        (folder / "templates").mkdir(parents=True, exist_ok=True)
        (folder / "Chart.yaml").write_text("apiVersion: v2\nname: db\nversion: 1.0.0\n")
        (folder / "templates/all.yaml").write_text(text)
        return str(folder)

    def upgrade(self, *options):
        values = json.dumps({"file": self.file(), "image": f"scylla:{self.release}"})
        result = self.box.plane.attempt("helm4", "upgrade", "--install", "db", self.chart(), "-n", self.box.name, "-f", "-", *options, stdin=values)
        self.box.say(f"$ helm upgrade {' '.join(options)}: exit code {result.returncode} {result.stderr}")
        return result

    def sync(self, cause=""):
        assert self.upgrade().returncode == 0


class HelmWorld(World):
    git_type = HelmGit

    def timeouts(self):
        return [it.settings.get(TIMEOUT_KEY) for it in self.database.nodes]


def test_helm_fails_a_bad_change_and_keeps_its_revert(box):
    world = HelmWorld(box, {"rollout": {"enabled": True, "watchSeconds": 2}, "pacing": {"bakeSeconds": 1}})
    git = world.git
    complete(world)

    # A good change ends only when all pods have it.
    good = git.settings = f"{TIMEOUT_KEY}: 3000\n"
    assert git.upgrade(*WAITING).returncode == 0 and world.timeouts() == ["3000"] * 3

    # Helm rolls a bad one back by itself, and waits for that.
    git.settings = f"{TIMEOUT_KEY}: 0\n"
    result = git.upgrade(*WAITING)
    expect(result.stderr, "has been rolled back")
    assert result.returncode != 0 and world.timeouts() == ["3000"] * 3 and good in world.file()

    # The halt of an earlier commit does not fail its revert.
    git.settings, git.release = good, ABSENT
    git.sync()
    world.expect_verdicts(world.blocked_by("RolloutHalted"), "Failed", "Degraded")
    git.release = RELEASE
    assert git.upgrade(*WAITING).returncode == 0
    assert all(it.serves and it.release == RELEASE for it in world.database.nodes)
    world.expect_verdicts(box.call("GET", "group0upgrades/db"), "Current", "Healthy")
