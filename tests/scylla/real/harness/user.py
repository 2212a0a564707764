"""An administrator, who runs `group0-operator` and then the commands that it prints."""
import json
import os
import re
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from scylla.real.harness.cluster import SUPERUSER, Cluster, Node, until


@dataclass(frozen=True)
class Programs:
    old: str
    new: str | None
    binaries: Path
    scenes: Path | None
    via: tuple[str, ...] = ()
    checkpoints: Path | None = None
    founded: Path | None = None


class User:
    def __init__(self, name: str, cluster: Cluster, programs: Programs) -> None:
        self.name, self.cluster, self.programs = name, cluster, programs
        self.began, self.timeout = time.monotonic(), "30s"
        self.ssh = cluster.ssh

    def say(self, text: str) -> None:
        print(f"{self.name} {time.monotonic() - self.began:4.0f} s  {text}", flush=True)

    def command(self, name: str, *arguments: str, hosts: list[Node] | None = None) -> list[str]:
        nodes = hosts or [node for node in self.cluster.nodes if node.runs() and node.has_served]
        return [str(self.programs.binaries / "group0-operator"), name, "--hosts", ",".join(it.address for it in nodes),
                *self.cluster.access, *["--skip-name-check"] * self.cluster.has_tls, *self.ssh, "--timeout", self.timeout, *arguments]

    def run(self, name: str, *arguments: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(self.command(name, *arguments), capture_output=True, text=True, stdin=subprocess.DEVNULL)

    def check(self) -> dict[str, Any]:
        """Returns the report, with the exit code under `exit` and the findings by their code under `codes`."""
        result = self.run("check", "-o", "json")
        assert result.stdout, result.stderr
        report = json.loads(result.stdout)["clusters"][0]
        return report | {"exit": result.returncode, "codes": {it["code"]: it["message"] for it in report["findings"]}}

    def expect(self, exit_code: int, *codes: str) -> dict[str, Any]:
        """Checks until the verdict is exactly this one, because gossip takes a while."""
        last: dict[str, Any] = {}

        def matches() -> bool:
            last.update(self.check())
            return (last["exit"], set(last["codes"])) == (exit_code, set(codes))

        try:
            until("the verdict", matches, 180)
        except TimeoutError:
            raise AssertionError(f"expected exit code {exit_code} with {codes}, got {last}") from None
        self.say(f"check: exit code {exit_code} {' '.join(codes)}")
        return last

    def record(self, name: str, note: str) -> None:
        if self.programs.scenes:
            node = next(node for node in self.cluster.nodes if node.runs())
            release = re.split("[-~]", node.rest("GET", "/storage_service/scylla_release_version"))[0]
            self.cluster.record(self.programs.scenes / release / f"{name}.json.gz", note)

    def shell(self, line: str, node: Node | None = None) -> str:
        """Runs a printed command on the machine of a node. `cqlsh` gets the password on its input."""
        node = node or next(it for it in self.cluster.nodes if it.runs())
        result = subprocess.run(node.inside("bash", "-c", line), text=True,
                                input=SUPERUSER[1] + "\n", capture_output=True, start_new_session=True)
        assert result.returncode == 0, f"{line}\n{result.stdout}{result.stderr}"
        return result.stdout

    def shell_here(self, line: str, **variables: str) -> str:
        """Runs a printed command of this program on the administrator's computer."""
        path = f"{self.programs.binaries}:{os.environ['PATH']}"
        result = subprocess.run(["bash", "-c", line], cwd=self.cluster.folder, env=os.environ | variables | {"PATH": path},
                                text=True, stdin=subprocess.DEVNULL, capture_output=True)
        assert result.returncode == 0, f"{line}\n{result.stdout}{result.stderr}"
        return result.stdout
