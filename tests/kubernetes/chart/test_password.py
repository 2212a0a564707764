"""Tests the password and the NetworkPolicy of the chart group0-cluster, with Helm, a real API server and real nodes.

Nothing enforces the NetworkPolicy here. Needs `tests/support/cluster/tools kube helm helm4`.
"""
import base64
import json
import re
import subprocess

import pytest

from kubernetes.chart.pods import Pods
from support.paths import ROOT

CHART = str(ROOT / "charts/group0-cluster")
# The last release whose chart has no password.
FORMER = "8fab561a"


class Release:
    """The Helm release db, in the namespace of a test."""

    def __init__(self, box, helm):
        self.box, self.helm = box, helm

    def attempt(self, *options, chart=CHART):
        return self.box.plane.attempt(self.helm, "upgrade", "--install", "db", chart, "-n", self.box.name, *options)

    def upgrade(self, *options, chart=CHART):
        """Returns the notes."""
        result = self.attempt(*options, chart=chart)
        assert result.returncode == 0, result.stderr
        return result.stdout

    def install_former(self, *options):
        folder = self.box.plane.folder / FORMER
        folder.mkdir(exist_ok=True)
        archive = subprocess.run(["git", "-C", ROOT, "archive", FORMER, "charts/group0-cluster"], capture_output=True, check=True)
        subprocess.run(["tar", "-x", "-C", folder], input=archive.stdout, check=True)
        self.upgrade(*options, chart=str(folder / "charts/group0-cluster"))

    def find(self, path):
        status, found = self.box.plane.request("GET", path)
        assert status in (200, 404), found
        return found if status == 200 else None

    def credentials(self):
        secret = self.find(self.box.path("secrets/db-credentials"))
        return secret and {key: base64.b64decode(value).decode() for key, value in secret["data"].items()}

    def policy(self):
        return self.find(f"/apis/networking.k8s.io/v1/namespaces/{self.box.name}/networkpolicies/db")

    def template(self):
        """The pod template without its image."""
        template = self.box.call("GET", "statefulsets/db")["spec"]["template"]
        del template["spec"]["containers"][0]["image"]
        return template

    def asks_for_password(self):
        return {"name": "GROUP0_AUTHENTICATOR", "value": "PasswordAuthenticator"} in self.template()["spec"]["containers"][0]["env"]

    def plugin(self, *arguments):
        return self.box.plane.attempt("kubectl", "group0", *arguments, "-n", self.box.name)

    def follow(self, heading):
        """Returns the blocks of commands in a section of the manual's page, as functions that continue one shell session."""
        section = (ROOT / "docs/node/password.md").read_text().partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
        variables = self.box.plane.folder / f"{self.box.name}.sh"
        variables.write_text(f"NS={self.box.name}\n")

        def run(block):
            script = f'. {variables}\n{block}\n{{ declare -p NEW OLD; declare -f; }} >>{variables}'
            return lambda: self.box.plane.run("bash", "-eo", "pipefail", "-c", script)

        return [run(block) for block in re.findall(r"(?s)```sh\n(.*?)```", section)]


@pytest.fixture
def helm():
    """Helm 3, unless the test has this parameter."""
    return "helm"


@pytest.fixture
def release(box, helm):
    return Release(box, helm)


@pytest.fixture
def pods(box, node_program):
    return Pods(box, str(node_program))


def test_a_new_release_asks_for_a_password_that_the_plugin_finds(release, pods):
    notes = release.upgrade()
    credentials = release.credentials()
    assert len(credentials["password"]) == 32 and credentials["password"] not in notes
    [command] = re.findall(r"kubectl .* get secret .*", notes)
    assert release.box.plane.run("bash", "-c", command) == f"admin {credentials['password']}"

    senders = {rule["ports"][0]["port"]: rule["from"] for rule in release.policy()["spec"]["ingress"]}
    assert senders["cql"] == [{"podSelector": {}}] and "rest" not in senders
    assert senders["admin"] == [{"namespaceSelector": {}, "podSelector": {"matchLabels": {"app.kubernetes.io/name": "group0-operator"}}}]

    for name in "db-0", "db-1", "db-2":
        pods.start(name)
    assert pods.admits("db-2", **credentials) and not pods.admits("db-2") and not pods.admits("db-2", "admin", "wrong")

    def is_read():
        result = release.plugin("health")
        release.box.say(result.stdout + result.stderr)
        assert credentials["password"] not in result.stdout + result.stderr
        return result.returncode in (0, 1) and "cluster db" in result.stdout and "login" not in result.stdout

    release.box.until("the plugin to read the nodes", is_read, 30)
    release.box.plane.run("kubectl", "create", "-n", release.box.name, "-f", str(ROOT / "examples/tour.yaml"))
    assert is_read()

    # The address of a member without a pod may belong to anybody, who gets no password.
    release.box.call("PATCH", "statefulsets/db", {"spec": {"replicas": 2}})
    assert re.search(r"requires\s+authentication", release.plugin("health").stdout)

    for options in [], ["--reuse-values"], ["--reset-values"]:
        release.upgrade(*options)
        assert release.credentials() == credentials and release.policy() and release.asks_for_password()


@pytest.mark.parametrize("helm", ["helm", "helm4"])
def test_the_manual_changes_the_password_without_a_refusal(release, pods):
    release.upgrade("--set", "replicas=1")
    pods.start("db-0")
    old = release.credentials()["password"]
    add, swap, remove = release.follow("Change the password")

    add()
    new = release.credentials()["secondary-password"]
    pods.mount("db-0")
    release.box.until("the new password", lambda: pods.admits("db-0", "admin", new))
    assert pods.admits("db-0", "admin", old)

    swap()
    release.upgrade("--reuse-values")
    assert release.credentials() == {"username": "admin", "password": new, "secondary-password": old}

    remove()
    release.upgrade("--reuse-values")
    pods.mount("db-0")
    release.box.until("the end of the old password", lambda: not pods.admits("db-0", "admin", old))
    assert pods.admits("db-0", "admin", new) and release.credentials() == {"username": "admin", "password": new}


@pytest.mark.parametrize("helm", ["helm", "helm4"])
def test_an_existing_release_keeps_its_clients_until_it_is_switched(release, pods):
    release.install_former("--set", "replicas=1")
    pods.start("db-0")
    template = release.template()

    for options in ["--reuse-values"], ["--reset-then-reuse-values"], ["--reset-values", "--set", "replicas=1"], []:
        notes = release.upgrade(*options)
        assert release.template() == template and not release.credentials() and not release.policy(), options
        assert "--set auth.enabled=true" in notes and "--set networkPolicy.enabled=true" in notes
    pods.restart("db-0")
    assert pods.admits("db-0")

    release.upgrade("--reset-then-reuse-values", "--set", "auth.enabled=true")
    assert pods.admits("db-0") and not release.policy()
    pods.restart("db-0")
    assert pods.admits("db-0", **release.credentials()) and not pods.admits("db-0")

    # Forgotten values, or a deleted Secret, do not open the cluster again.
    release.upgrade("--reset-then-reuse-values", "--set", "networkPolicy.enabled=true")
    release.box.call("DELETE", "secrets/db-credentials")
    assert "WARNING" not in release.upgrade("--reset-values")
    assert release.asks_for_password() and release.credentials() and release.policy()


def test_an_ignored_authenticator_fails_the_upgrade_and_not_the_pods(release):
    release.install_former("--set", "config.authenticator=PasswordAuthenticator")
    assert "config.authenticator is PasswordAuthenticator" in release.attempt("--reset-then-reuse-values").stderr

    release.upgrade("--reset-then-reuse-values", "--set", "auth.enabled=true")
    assert json.dumps(release.template()).count("GROUP0_AUTHENTICATOR") == 1


@pytest.mark.parametrize("helm", ["helm4"])
def test_a_secret_of_the_user_is_mounted_and_none_is_generated(release, pods):
    release.box.call("POST", "secrets", {"metadata": {"name": "own"}, "stringData": {"username": "ann", "password": "word\n"}})
    release.upgrade("--set", "replicas=1,tls.enabled=false,auth.existingSecret=own")
    pods.start("db-0")

    assert pods.admits("db-0", "ann", "word") and not pods.admits("db-0")
    assert not release.credentials() and release.policy()


def test_the_operator_logs_in_to_nodes_that_imitate_scylladb(release, pods):
    box = release.box
    release.upgrade("--set", "consistentClusterManagement=true", "--set-string", "config.scylla_release=6.0.4")
    [senders] = [rule["from"] for rule in release.policy()["spec"]["ingress"] if rule["ports"] == [{"port": "cql", "protocol": "TCP"}]]
    assert "group0-operator" in json.dumps(senders)
    for name in "db-0", "db-1", "db-2":
        pods.start(name)

    cluster = {"dialect": "ScyllaDB", "statefulSets": ["db"], "scylla": {"credentialsSecretRef": "db-credentials"}}
    spec = {"clusterRef": cluster, "rollout": {"enabled": False}}
    box.call("POST", "group0upgrades", {"apiVersion": "group0.dev/v1alpha1", "kind": "Group0Upgrade", "metadata": {"name": "db"}, "spec": spec})
    box.spawn([box.plane.program, "run", "--namespace", box.name, "--http-address", f"{box.net}.252:8080"], box.log, POD_NAMESPACE=box.name, POD_NAME="operator")

    def status_with(reason):
        status = box.call("GET", "group0upgrades/db").get("status", {})
        return status if status.get("blockedBy") == reason else None

    waiting = box.until("the question", lambda: status_with("AwaitingApproval"))
    box.call("PATCH", "group0upgrades/db", {"spec": {"approvedRunID": waiting["runID"]}})
    assert box.until("the topology on Raft", lambda: status_with("TopologySettling"))["progress"] == "3/3"


def test_a_release_in_a_namespace_that_helm_creates_is_new(release):
    namespace = f"{release.box.name}-new"
    release.box.plane.run(release.helm, "install", "db", CHART, "-n", namespace, "--create-namespace", "--set", "tls.enabled=false")
    assert release.find(release.box.path("secrets/db-credentials", namespace))
