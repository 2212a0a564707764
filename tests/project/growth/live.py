"""Measures the commands for servers, which read replayed nodes. Their input is the bytes that they receive."""
from dataclasses import replace
from pathlib import Path

from project.growth import process, replay, table
from project.growth.facts import Shape
from support.subnet import reserve_subnet

YES, NO = [0], [1]
# A dry run demands these routes, and changes nothing through them.
HOOKS = "--configure", "false", "--restart", "false", "--replace", "false"


def measure_all(program: Path, folder: Path, shape: Shape, seed: int) -> dict[str, table.Cost]:
    with reserve_subnet() as net, replay.started(shape, seed, net, shape.nodes) as nodes:
        def measure(codes: list[int], *line: str) -> table.Cost:
            # One Python process answers for all nodes, and encodes each answer on its first use.
            connection = ["--hosts", nodes.addresses[0], "--timeout", "120", "--gap", "1"]
            before = nodes.bytes_sent()
            cost = process.measure([str(program), *line, *connection], folder, 0, codes)
            return replace(cost, input=nodes.bytes_sent() - before)

        last = nodes.addresses[-1]
        costs = {
            "health": measure(YES, "health"),
            "check": measure(YES, "check"),
            "ok-to-stop": measure(YES, "ok-to-stop", last),
            "ok-to-remove": measure(YES + NO, "ok-to-remove", last),
            "roll --dry-run --parallel": measure(YES, "roll", "--dry-run", "--parallel"),
            "upgrade --dry-run --to": measure(YES, "upgrade", "--dry-run", "--to", "2026.2", "--install", "apt"),
        }

        nodes.lose_majority()
        lost = ",".join(nodes.lost.values())
        return costs | {
            "health without a majority": measure(NO, "health"),
            "recovery-plan": measure(YES, "recovery-plan", "--lost", lost),
            "recover --dry-run": measure(YES, "recover", "--dry-run", "--lost", lost, *HOOKS),
        }


def run(program: Path, folder: Path, seed: int) -> None:
    replay.tabulate("live", lambda shape: measure_all(program, folder, shape, seed))
