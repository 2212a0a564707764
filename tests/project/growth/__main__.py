"""Measures how processor time and memory grow, at the usual size of each input and at 10 and 100 times that."""
import argparse
import tempfile
from pathlib import Path

from project.growth import clusters, commands, live, pods, statements


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=Path, help="the folder with group0-operator and group0-node")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--only", choices=["commands", "live", "pods", "statements", "clusters"])
    options = parser.parse_args()

    programs = options.programs.resolve()
    with tempfile.TemporaryDirectory() as folder:
        if options.only in (None, "commands"):
            commands.run(programs / "group0-operator", Path(folder), options.seed)
        if options.only in (None, "live"):
            live.run(programs / "group0-operator", Path(folder), options.seed)
        if options.only in (None, "pods"):
            pods.run(programs / "group0-operator", Path(folder), options.seed)
        if options.only in (None, "statements"):
            statements.run(programs / "group0-node", Path(folder), options.seed)
        if options.only in (None, "clusters"):
            clusters.run(programs / "group0-operator", Path(folder))


# The process of a replay imports this file, too.
if __name__ == "__main__":
    main()
