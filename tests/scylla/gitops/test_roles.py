"""Tests Kubernetes' own roles for users."""
from scylla.gitops.git import Git
from scylla.gitops.release import Release
from support.kube.sandbox import Sandbox


def expect_reader(box: Sandbox, role: str) -> None:
    path, user = box.path("group0upgrades"), f"user-with-{role}"
    assert box.plane.request("GET", path, user=user)[0] == 403
    box.call("POST", "rolebindings", {"metadata": {"name": role}, "roleRef": {"kind": "ClusterRole", "name": role}, "subjects": [{"kind": "User", "name": user}]})
    box.until(f"a list with the role {role}", lambda: box.plane.request("GET", path, user=user)[0] == 200)
    box.plane.run("kubectl-group0", "-n", box.name, "--as", user, "status", "db")


def test_view_and_edit_read(box):
    Release(box)
    Git(box, {"dryRun": True}).sync()
    for role in "view", "edit":
        expect_reader(box, role)
    assert box.plane.request("PATCH", box.path("group0upgrades/db"), {"spec": {"paused": True}}, user="user-with-view")[0] == 403
