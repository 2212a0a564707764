"""`kubectl group0 recover` outlives its credentials, and a restart of the API server."""
import json
import socket
import subprocess
import sys
import time
from pathlib import Path

from scylla.gitops.recovering import WAITS, WorldWithoutOperator, expect_whole_cluster, recover
from scylla.gitops.world import expect
from support.kube.sandbox import Sandbox

EXEC_PLUGIN = Path(__file__).with_name("exec_plugin.py")


class SecondApiServer:
    """Shares etcd with the API server of the other tests, which must keep running. It also accepts client certificates."""

    def __init__(self, box: Sandbox, folder: Path) -> None:
        self.box, self.folder = box, folder
        with socket.create_server(("127.0.0.1", 0)) as listener:
            self.port = listener.getsockname()[1]

    def start(self, token: str) -> None:
        (self.folder / "tokens").write_text(f"{token},dba,dba,system:masters\n")
        own = [f"--secure-port={self.port}", f"--token-auth-file={self.folder}/tokens", f"--client-ca-file={self.folder}/ca.crt"]
        self.process = self.box.spawn([*self.box.plane.api_server_command(), *own], self.folder / "apiserver.log")

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()


def write_kubeconfig(box: Sandbox, folder: Path, port: int, context: str) -> None:
    cluster = {"server": f"https://127.0.0.1:{port}", "certificate-authority": str(box.plane.certificate)}
    plugin = {"apiVersion": "client.authentication.k8s.io/v1", "interactiveMode": "Never", "command": sys.executable, "args": [str(EXEC_PLUGIN), str(folder)]}
    (folder / "kubeconfig").write_text(json.dumps({
        "apiVersion": "v1", "kind": "Config", "current-context": context,
        "clusters": [{"name": "second", "cluster": cluster}],
        "contexts": [{"name": user, "context": {"cluster": "second", "user": user}} for user in ("dba", "nobody")],
        "users": [{"name": "dba", "user": {"exec": plugin}}, {"name": "nobody", "user": {"token": "wrong"}}]}))


def test_recovery_outlives_credentials_and_api_server(box):
    folder = box.plane.folder / box.name
    folder.mkdir()
    subprocess.run([sys.executable, EXEC_PLUGIN, folder, "--setup"], check=True)
    server = SecondApiServer(box, folder)
    server.start("first")

    world = WorldWithoutOperator(box, {"dryRun": True})
    world.lose_two_nodes()

    write_kubeconfig(box, folder, server.port, "dba")
    readyz = ["kubectl", "--kubeconfig", str(folder / "kubeconfig"), "get", "--raw", "/readyz"]
    box.until("the second API server", lambda: box.plane.attempt(*readyz).returncode == 0, 300, every=3)

    def expect_renewed_lease(what: str) -> None:
        def renewal() -> str:
            return str(box.call("GET", "leases/group0-recover-db")["spec"]["renewTime"])

        time.sleep(2)
        before = renewal()
        box.until(what, lambda: renewal() != before, 300)

    def disturb() -> None:
        box.until("the first replacement", lambda: "copied to db-" in world.line, 900)
        # A switch of the current context must not reach the running command.
        write_kubeconfig(box, folder, server.port, "nobody")

        (folder / "token").write_text("first")
        time.sleep(max(0.0, float((folder / "expiry").read_text()) - time.time()))
        expect_renewed_lease("the operator after the expiry of its certificate")

        server.kill()
        time.sleep(12)
        (folder / "token").write_text("second")
        server.start("second")
        expect_renewed_lease("the operator after the restart, which has revoked its token")
        world.servers.may_replace.set()
        # The server's process ends with the thread that has started it.
        box.ended.wait()

    world.servers.may_replace.clear()
    box.background(disturb)
    screens = recover(world, (WAITS,), KUBECONFIG=str(folder / "kubeconfig"))
    expect(screens[-1], "this command does its work", "keeps trying", "the API server answers again", "The recovery is complete")

    server.kill()
    world.release.start()
    expect_whole_cluster(world)
