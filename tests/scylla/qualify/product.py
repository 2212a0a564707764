"""Identifies the code for which a result holds."""
import hashlib
import subprocess

from support.paths import ROOT

# What the program is built from.
SOURCES = ["src", "node", "Cargo.toml", "Cargo.lock", "charts", "crds"]


def git(*arguments: str) -> str:
    return subprocess.check_output(["git", "-C", str(ROOT), *arguments], text=True).strip()


def uncommitted() -> str:
    return git("status", "--porcelain", "--", *SOURCES)


def code() -> str | None:
    """Returns a hash of the committed sources, or None if they have further changes."""
    if uncommitted():
        return None
    return hashlib.sha256(git("ls-tree", "HEAD", "--", *SOURCES).encode()).hexdigest()[:8]
