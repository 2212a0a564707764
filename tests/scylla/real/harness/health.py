"""Runs `health`, waits for its findings, and follows their remedies."""
import json
import threading
import time
from collections.abc import Callable
from typing import Any

from scylla.real.harness.cluster import Node, until
from scylla.real.harness.user import User


def health(user: User, *options: str) -> dict[str, Any]:
    result = user.run("health", "-o", "json", *options)
    assert result.stdout, result.stderr
    return json.loads(result.stdout) | {"exit": result.returncode}


def named(user: User, code: str, host: str, *options: str) -> dict[str, Any]:
    """Waits until a problem with this code names the host, and returns it."""
    last: dict[str, Any] = {}

    def problem() -> dict[str, Any] | None:
        last.update(health(user, *options))
        return next((it for it in last["findings"] if (it["code"], it["severity"]) == (code, "problem") and host in it["hosts"]), None)

    try:
        finding = until(code, problem, 150)
    except TimeoutError:
        raise AssertionError(f"expected {code} for {host}, got {last['findings']}") from None
    assert last["exit"] == 1
    user.say(f"{code}: {finding['evidence'][:200]}")
    return finding


def with_commands(user: User, code: str, host: str) -> dict[str, Any]:
    """At first, the remedy of some problems is only to wait."""
    return until("the remedy", lambda: (it := named(user, code, host))["commands"] and it or time.sleep(20))


def healthy(user: User) -> None:
    def is_at_rest() -> bool:
        report = health(user)
        return report["exit"] == 0 and not report["clusters"][0]["operations"]

    until("the cluster to be healthy", is_at_rest, 400)
    user.say("healthy")


def give_up_replicas(user: User) -> None:
    """Runs the statements that `health` prints after lost nodes were removed."""
    node = next(it for it in user.cluster.nodes if it.runs())
    for it in health(user)["findings"]:
        if it["code"] == "TooFewNodes" and it["severity"] == "problem":
            node.cql(it["remedy"].partition("cqlsh: ")[2])


def follow(user: User, finding: dict[str, Any]) -> None:
    """Runs the printed commands of a finding."""
    assert finding["commands"], finding
    for each in finding["commands"]:
        node = next(node for node in user.cluster.nodes if node.address == each["node"])
        user.shell(each["command"], node)


def in_background(work: Callable[[], object]) -> None:
    def quietly() -> None:
        try:
            work()
        except OSError:
            pass

    threading.Thread(target=quietly, daemon=True).start()


class Writer(threading.Thread):
    """Writes at QUORUM through nodes that serve, as a driver does, and keeps the server's errors."""

    def __init__(self, nodes: list[Node]) -> None:
        super().__init__(daemon=True)
        self.nodes, self.written, self.is_done = nodes, 0, False
        self.failures: list[str] = []

    def run(self) -> None:
        while not self.is_done:
            for node in [node for node in self.nodes if node.runs() and node.has_served]:
                try:
                    link = node.connect()
                    with link.link, link.file:
                        for keyspace in ["shop", "ring"] * 25:
                            answer = link.select(f"INSERT INTO {keyspace}.orders (id) VALUES ({self.written}) USING TIMEOUT 30s", "QUORUM")
                            self.failures += [answer["error"]] if "error" in answer else []
                            self.written += 1
                            time.sleep(0.1)
                except Exception:  # A driver tries the next node.
                    time.sleep(0.2)
