"""Owns the resources of one test: a namespace, a subnet, threads, processes and a log."""
import socket
import subprocess
import threading
import time
import traceback
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any, TypeVar

from support.kube.plane import TIED, Json, Plane
from support.listener import Listener
from support.subnet import reserve_subnet

T = TypeVar("T")
GROUPS = {"statefulsets": "apps/v1", "group0upgrades": "group0.dev/v1alpha1", "poddisruptionbudgets": "policy/v1",
          "roles": "rbac.authorization.k8s.io/v1", "rolebindings": "rbac.authorization.k8s.io/v1", "leases": "coordination.k8s.io/v1"}


class Sandbox(ExitStack):
    def __init__(self, plane: Plane, name: str, log: Path) -> None:
        super().__init__()
        self.plane, self.name, self.began, self.ended = plane, name, time.monotonic(), threading.Event()
        self.log = log
        # Other threads cannot fail the test, so its next wait does that.
        self.failures: list[str] = []
        self.callback(self.ended.set)
        self.net = self.enter_context(reserve_subnet())
        plane.call("POST", "/api/v1/namespaces", {"metadata": {"name": name}})

    def path(self, resource: str, namespace: str = "") -> str:
        group = GROUPS.get(resource.partition("/")[0])
        return f"/{f'apis/{group}' if group else 'api/v1'}/namespaces/{namespace or self.name}/{resource}"

    def call(self, method: str, resource: str, body: Json | None = None) -> Json:
        return self.plane.call(method, self.path(resource), body)

    def say(self, text: str) -> None:
        with self.log.open("a") as file:
            file.write(f"{time.monotonic() - self.began:6.1f} {text.rstrip()}\n")

    def background(self, function: Callable[..., object], *arguments: Any) -> None:
        def run() -> None:
            try:
                function(*arguments)
            except Exception:
                self.failures.append(traceback.format_exc())

        threading.Thread(target=run, daemon=True).start()

    def listen(self, address: tuple[str, int], serve: Callable[[socket.socket], None]) -> Listener:
        listener = Listener(address, serve, self.background)
        self.callback(listener.close)
        return listener

    def watch(self, resource: str, notice: Callable[[str, Json], None]) -> None:
        def run() -> None:
            for kind, found in self.plane.watch(self.path(resource)):
                if self.ended.is_set():
                    return
                notice(kind, found)

        self.background(run)

    def spawn(self, command: list[str], output: Path, **variables: str) -> subprocess.Popen[bytes]:
        with output.open("a") as file:
            process = subprocess.Popen([*TIED, *command], stdin=subprocess.DEVNULL, stdout=file, stderr=file, env=self.plane.environment | variables)
        self.enter_context(process)
        self.callback(process.kill)
        return process

    def check(self) -> None:
        assert not self.failures, self.failures[0]

    def until(self, what: str, probe: Callable[[], T | None], seconds: float = 120, every: float = 0.5) -> T:
        deadline = time.monotonic() + seconds
        while not (found := probe()):
            self.check()
            assert time.monotonic() < deadline, f"waited {seconds} s for {what}"
            time.sleep(every)
        self.say(f"seen: {what}")
        return found
