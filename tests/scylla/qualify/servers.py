"""Reads the folder of servers. docs/contributing/testing.md describes its layout."""
import re
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

from scylla.qualify.catalogue import Release

OPERATOR, AGENT = "scylla-operator", "scylla-manager-agent"


@dataclass(frozen=True)
class Image:
    name: str
    folder: Path

    @property
    def archive(self) -> Path | None:
        """Without one, kind pulls the image."""
        path = self.folder / "image.tar"
        return path if path.exists() else None


@dataclass(frozen=True)
class Servers:
    programs: dict[Release, Path]
    images: dict[Release, Image]
    # The images of scylla-operator and of the agent, if the folder has both.
    managing: tuple[Image, Image] | None

    def archives(self) -> list[Path]:
        return [image.archive for image in [*self.images.values(), *(self.managing or ())] if image.archive]


def release_in(text: str, source: str) -> Release:
    if version := re.match(r"\d+\.\d+\.\d+", text):
        return Release.parse(version[0])
    sys.exit(f"{source} names no release, such as 2026.1.11. Correct it, or take it out of the folder of servers.")


def version_of(program: Path) -> str:
    try:
        return subprocess.check_output([program, "--version"], text=True)
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"{program} does not run: {error}. Correct it, or take it out of the folder of servers.")


def read(folder: Path) -> Servers:
    folder = folder.resolve()
    programs = {release_in(version_of(program), f"{program} --version"): program for program in sorted(folder.glob("*/scylla"))}

    named = {file.parent.name: Image(file.read_text(encoding="utf-8-sig").strip(), file.parent) for file in sorted(folder.glob("*/image"))}
    operator, agent = named.pop(OPERATOR, None), named.pop(AGENT, None)
    images = {release_in(image.name.rpartition(":")[2], f"The tag in {image.folder / 'image'}"): image for image in named.values()}

    if not programs and not images:
        sys.exit(f"{folder} has no server. Give each release a folder in it, with its program scylla, or a file image with the name of its image.")
    return Servers(programs, images, (operator, agent) if operator and agent else None)
