"""Starts pytest for one run. Each run has a process of its own, and so its own options, network and log."""
import asyncio
import contextlib
import os
import signal
import sys
from pathlib import Path

from scylla.qualify.catalogue import Next, Run
from scylla.qualify.servers import Servers
from support.paths import ROOT


def command(run: Run, servers: Servers, work: Path) -> list[str]:
    """`work` has the program group0-operator."""
    options = image_options(run, servers) if run.entry.is_in_kind else program_options(run, servers, work)
    return [sys.executable, "-B", "-m", "pytest", "--capture=no", "--exitfirst", f"--bin={work}", run.entry.test, *options]


def program_options(run: Run, servers: Servers, work: Path) -> list[str]:
    old, *later = (servers.programs[release] for release in run.releases)
    return [f"--founded={work / 'founded'}", f"--old={old}", *(f"--via={it}" for it in later[:-1]), *(f"--new={it}" for it in later[-1:])]


def image_options(run: Run, servers: Servers) -> list[str]:
    images = [servers.images[release] for release in run.releases]
    names = ["image", "patch-image", "next-image"] if run.entry.needs.further is Next.PATCH_AND_SERIES else ["image", "next-image"]
    options = [f"--{name}={image.name}" for name, image in zip(names, images, strict=False)]

    if (images[0].folder / "dist/docker").exists():
        options.append(f"--scylla-source={images[0].folder}")
    if servers.managing:
        operator, agent = servers.managing
        options += [f"--operator-image={operator.name}", f"--operator-source={operator.folder}", f"--agent-image={agent.name}"]
    return options


def kind_setup(servers: Servers) -> list[str]:
    return ["make", "-C", str(ROOT), "kind-scylla", f"ARCHIVES={' '.join(map(str, servers.archives()))}"]


async def exit_code(line: list[str], log: Path) -> int:
    """The test has a session of its own, so that Ctrl-C cannot look like its failure."""
    with log.open("w") as output:
        process = await asyncio.create_subprocess_exec(*line, cwd=ROOT, stdin=asyncio.subprocess.DEVNULL, stdout=output, stderr=output, start_new_session=True)

    try:
        return await process.wait()
    except asyncio.CancelledError:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        await process.wait()
        raise
