"""The kind cluster of tests/support/cluster, and the commands that reach it."""
import contextlib
import ctypes
import json
import os
import subprocess
import sys
import time

from support.paths import ROOT

SCRIPTS = ROOT / "tests/support/cluster"
OPERATOR_NAMESPACE = "group0-system"
WORKERS = ["group0-worker", "group0-worker2", "group0-worker3"]
# From linux/sched.h.
CLONE_NEWNET = 0x40000000
OWN_NETWORK = "/proc/thread-self/ns/net"
SHOW_ENVIRONMENT = "import json, os, sys; print(json.dumps(dict(os.environ)), flush=True); sys.stdin.read()"


def say(text):
    print(time.strftime("%T"), text, flush=True)


def run(*line, given=None):
    """Returns the output. A failure is an OSError, which `until` takes for "not yet"."""
    result = subprocess.run(line, input=given, capture_output=True, text=True)
    if result.returncode:
        raise OSError(f"{line}: {result.stdout}{result.stderr}")
    return result.stdout


def kubectl(namespace, *words, given=None):
    """`given` goes to the standard input as JSON."""
    return run("kubectl", "--namespace", namespace, *words, given=given and json.dumps(given))


def install_operator(values, *options, charts=ROOT / "charts"):
    # Without --reset-values, Helm could keep the values of an earlier test.
    run("helm", "upgrade", "--install", "--reset-values", "group0-operator", charts / "group0-operator", "--namespace", OPERATOR_NAMESPACE,
        "--create-namespace", "--wait", "--values", "-", *options, given=json.dumps(values))


def worker(action, name, *addresses):
    """Makes a Kubernetes node fail, or brings it back. The script explains the actions cut, part, kill, lose and back."""
    run(SCRIPTS / "machine", action, name, *addresses)


def second_name(image):
    """Gives an image of the workers a second repository, and returns it with the same tag."""
    repository, _, tag = image.rpartition(":")
    prefix = "" if "." in repository.partition("/")[0] else "docker.io/" if "/" in repository else "docker.io/library/"

    for name in WORKERS:
        run("docker", "exec", name, "ctr", "--namespace=k8s.io", "images", "tag", "--force", prefix + image, f"{prefix}{repository}-next:{tag}")
    return f"{repository}-next:{tag}"


@contextlib.contextmanager
def in_network(namespace):
    """Moves this thread into an open network namespace, and so all threads and processes that it starts."""
    def enter(target):
        # Only root may call setns, and a Docker engine of the host needs no call.
        if os.path.samestat(os.fstat(target.fileno()), os.stat(OWN_NETWORK)):
            return
        if ctypes.CDLL(None, use_errno=True).setns(target.fileno(), CLONE_NEWNET):
            raise OSError(ctypes.get_errno(), "cannot enter the network namespace")

    with open(OWN_NETWORK) as former:
        enter(namespace)
        try:
            yield
        finally:
            enter(former)


class Kind(contextlib.ExitStack):
    """Within the `with` block, this process has the environment and the network of `engine run`."""

    @staticmethod
    def is_up():
        return subprocess.run([SCRIPTS / "engine", "run", "true"], capture_output=True).returncode == 0

    def start(self, archives):
        """Loads the images. A cluster that has to be started for that is removed at the end."""
        if not self.is_up():
            self.callback(subprocess.run, [SCRIPTS / "down"], check=True)
        subprocess.run([SCRIPTS / "up", *archives], check=True)

    def enter(self, monkeypatch):
        line = [SCRIPTS / "engine", "run", sys.executable, "-c", SHOW_ENVIRONMENT]
        with subprocess.Popen(line, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as inside:
            assert inside.stdout
            environment = inside.stdout.readline()
            assert environment, "there is no cluster: run `make kind`"
            network = self.enter_context(open(f"/proc/{inside.pid}/ns/net"))

        for name, value in json.loads(environment).items():
            monkeypatch.setenv(name, value)
        self.host_network = self.enter_context(open(OWN_NETWORK))
        self.enter_context(in_network(network))

    def build(self, *line):
        """Runs a command in the host's network, because it may download something."""
        with in_network(self.host_network):
            subprocess.run(line, check=True)
