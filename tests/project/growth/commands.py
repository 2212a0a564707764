"""Measures the commands that read saved facts."""
import json
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

from project.growth import facts, process, table
from project.growth.facts import Cluster, Shape

USUAL = Shape()
SHAPES: dict[str, Callable[[int], Shape]] = {
    "nodes": lambda factor: replace(USUAL, nodes=USUAL.nodes * factor),
    "tokens": lambda factor: replace(USUAL, tokens=USUAL.tokens * factor),
    "tables and views": lambda factor: replace(USUAL, tables=USUAL.tables * factor, views=USUAL.views * factor, tablets=10_000),
    "tablets": lambda factor: replace(USUAL, tablets=USUAL.tablets * factor),
}
# Each of these exit codes is a verdict.
VERDICTS = 0, 1, 2


def lines_for(cluster: Cluster) -> dict[str, list[str]]:
    node = cluster.hosts[-1].address
    if cluster.lost:
        lost = ",".join(host.id for host in cluster.lost)
        return {"health without a majority": ["health"], "recovery-plan": ["recovery-plan", "--lost", lost]}

    return {
        "health": ["health"],
        "check": ["check"],
        "ok-to-stop": ["ok-to-stop", node],
        "ok-to-remove": ["ok-to-remove", node],
        "roll --dry-run": ["roll", "--dry-run"],
        "roll --dry-run --parallel": ["roll", "--dry-run", "--parallel"],
        "upgrade --dry-run": ["upgrade", "--dry-run"],
    }


def run(program: Path, folder: Path, seed: int) -> None:
    file = folder / "facts.json"
    for title, shape_at in SHAPES.items():
        costs: dict[str, list[table.Cost]] = {}
        for factor in table.FACTORS:
            for has_majority in True, False:
                cluster = facts.draw(shape_at(factor), seed, has_majority)
                file.write_text(json.dumps(cluster.facts, separators=(",", ":")))
                for name, line in lines_for(cluster).items():
                    command = [str(program), *line, "--from", str(file)]
                    costs.setdefault(name, []).append(process.measure(command, folder, file.stat().st_size, VERDICTS))

        table.heading(f"more {title}")
        for name, row in costs.items():
            table.row(name, row)
