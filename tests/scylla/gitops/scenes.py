"""Imports the replay of recorded scenes."""
import sys
from pathlib import Path

SCENES = Path(__file__).resolve().parent.parent / "scenes"
sys.path.insert(0, str(SCENES))
import replay  # noqa: E402
import scale  # noqa: E402

__all__ = ["SCENES", "replay", "scale"]
replay.report = lambda *_: None
