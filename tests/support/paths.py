"""The folders that tests and their tools share."""
import os
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TESTS = ROOT / "tests"
SCENES = TESTS / "scylla/scenes"
CACHE = Path(os.environ.get("GROUP0_CACHE") or Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "group0")
# tests/support/cluster/tools installs the Kubernetes programs here.
TOOLS = CACHE / "cluster/bin"
# Cargo's output, as the Makefile chooses it.
TARGET = Path(os.environ.get("CARGO_TARGET_DIR") or (CACHE if os.environ.get("GROUP0_CACHE") else ROOT) / "target")


def built(folder: Path, program: str) -> Path:
    path = folder.absolute() / program
    assert path.exists(), f"{path} does not exist. Run `make build`, or name another folder with --bin=FOLDER."
    return path
