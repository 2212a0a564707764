"""Fake ScyllaDB nodes on test servers, and an administrator who runs group0-operator against them."""
import os
import shlex
import shutil
import subprocess
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

from support.fake_scylla.node import RELEASE
from support.hosts.hosts import Machine, Network
from support.paths import TESTS

# As an editor on Windows saves it, with text that a shell must not read.
SETTINGS = b"\xef\xbb\xbf# J\xfcrgen's $(reboot) `id` %s \\n\r\ncluster_name: 'a b' # ours\r\nnum_tokens: 256"
SHARES = "--set", "compaction_static_shares=100"
UPGRADE = "upgrade", "--to", "2026.2", "--install"
INSTALL = 'echo "$RELEASE" >/etc/scylla/release'


def until(holds: Callable[[], object]) -> None:
    end = time.monotonic() + 120
    while not holds():
        assert time.monotonic() < end, "it does not happen"
        time.sleep(0.1)


class SshCluster(Network):
    def __init__(self, program: Path, number: int) -> None:
        # The user scylla may enter neither the checkout nor pytest's folders.
        super().__init__(Path(tempfile.mkdtemp(prefix="group0-")), number)
        self.program = program.resolve()
        self.yes = ["--yes", *self.ssh]
        # The servers that run a node, so no jump host.
        self.servers: list[Machine] = []
        self.processes = ExitStack()
        (self.folder / "tmp").mkdir()

        modules = self.folder / "tests"
        shutil.copytree(TESTS / "support", modules / "support", ignore=shutil.ignore_patterns("cluster", "kit"))
        shutil.copytree(TESTS / "scylla/scenes" / RELEASE, modules / "scylla/scenes" / RELEASE)
        self.scylla = modules / "scylla-server"
        self.scylla.write_text(f'#!/bin/sh\nPYTHONPATH={modules} exec /usr/bin/python3 -B -m support.fake_scylla.service "$@"\n')
        subprocess.run(["chmod", "-R", "a+rx", modules], check=True)

    def close(self) -> None:
        self.processes.close()
        super().close()
        # An agent of gpg removes its sockets at the same time.
        subprocess.run(["rm", "-rf", self.folder], check=True)

    # The servers

    def serve(self, recording: str, *numbers: int) -> list[Machine]:
        return [self.start(Machine(self, number), f"{RELEASE}/{recording}") for number in numbers]

    def serve_many(self, count: int) -> Machine:
        """Starts one server that has the addresses of all nodes."""
        server = Machine(self, 1)
        server.run(f"for n in $(seq 2 {count}); do ip address add {self.net}.$n/24 dev eth0; done")
        for number in range(2, count + 1):
            server.make_known(f"{self.net}.{number}")
        server.configure_sshd(f"MaxStartups {2 * count}")
        return self.start(server, str(count))

    def start(self, server: Machine, what: str) -> Machine:
        server.install(self.scylla, f"{server.address} {what}")
        (server.folder / "scylla.yaml").write_bytes(SETTINGS)
        server.run("systemctl start scylla-server")
        self.servers.append(server)
        return server

    def run_on_each(self, script: str) -> None:
        for server in self.servers:
            server.run(script)

    def write(self, name: str, text: str, restarts: bool = False) -> None:
        """Writes a file into /etc/scylla of each server."""
        for server in self.servers:
            (server.folder / name).write_text(text)
            if restarts:
                server.run("systemctl restart scylla-server")

    def restarts(self) -> list[int]:
        return sorted(server.whole_log().count("Stopping scylla-server") for server in self.servers)

    def releases(self) -> list[str]:
        return sorted(server.run("scylla --version").strip() for server in self.servers)

    def files(self) -> set[bytes]:
        return {(server.folder / "scylla.yaml").read_bytes() for server in self.servers}

    # The program

    def spawn(self, command: str, *arguments: str, host: str | None = None) -> subprocess.Popen[str]:
        line = [str(self.program), command, "--hosts", host or self.servers[0].address, "--gap", "0.2", *arguments]
        process = subprocess.Popen(line, cwd=self.folder, env=os.environ | {"TMPDIR": str(self.folder / "tmp")}, text=True,
                                   stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.processes.enter_context(process)
        self.processes.callback(process.kill)
        return process

    def run(self, *arguments: str, host: str | None = None) -> tuple[int, str]:
        """Returns the exit code, and the output as one line."""
        process = self.spawn(*arguments, host=host)
        text = process.communicate(timeout=180)[0]
        return process.returncode, " ".join(text.split())

    def expect(self, code: int, words: str, *arguments: str, host: str | None = None) -> str:
        result, text = self.run(*arguments, host=host)
        assert result == code and words in text, f"exit code {result}: {text}"
        return text

    def undo(self, text: str) -> None:
        """Runs the rollback with which this output ends."""
        line = shlex.split(text[text.rindex(str(self.program)):])
        result = subprocess.run([*line, "--yes"], cwd=self.folder, capture_output=True, text=True, timeout=180, check=False)
        assert result.returncode == 0 and "rollback is complete" in result.stdout, result.stdout + result.stderr

    def ssh_clients(self) -> list[str]:
        found = subprocess.run(["pgrep", "-f", f"^ssh .*{self.folder}"], capture_output=True, text=True, check=False)
        return found.stdout.split()

    def expect_nothing_left(self) -> None:
        until(lambda: not self.ssh_clients() and not any((self.folder / "tmp").iterdir()))
