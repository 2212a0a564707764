"""Starts one story, on machines or in kind."""
import asyncio
import contextlib
import os
import signal
from pathlib import Path

from catalogue import KIND, Next, Run
from servers import Servers

ROOT = Path(__file__).resolve().parents[3]


def command(run: Run, servers: Servers, work: Path) -> list[str]:
    """`work` has the program group0-operator."""
    if run.story.is_in_kind:
        return in_kind(run, servers, work)

    old, *later = (servers.programs[release] for release in run.releases)
    programs = [f"--old={old}", *(f"--via={it}" for it in later[:-1]), *(f"--new={it}" for it in later[-1:])]
    return [str(ROOT / "tests/scylla/real/run"), f"--binaries={work}", f"--founded={work / 'founded'}", *programs, run.story.name]


def in_kind(run: Run, servers: Servers, work: Path) -> list[str]:
    images = [servers.images[release] for release in run.releases]
    names = ["scylla", "patch", "next"] if run.story.further is Next.PATCH_AND_SERIES else ["scylla", "next"]
    options = [f"--{name}={image.name}" for name, image in zip(names, images, strict=False)]

    if (images[0].folder / "dist/docker").exists():
        options.append(f"--scylla-source={images[0].folder}")
    if servers.managing:
        operator, agent = servers.managing
        options += [f"--operator={operator.name}", f"--source={operator.folder}", f"--agent={agent.name}"]

    stories = run.story.name.removeprefix(KIND).split("+")
    runner = [str(ROOT / "tests/support/cluster/engine"), "run", str(ROOT / "tests/kubernetes/e2e/scylla/run")]
    return [*runner, f"--program={work / 'group0-operator'}", *options, *stories]


def kind_setup(servers: Servers) -> list[str]:
    return ["make", "-C", str(ROOT), "kind-scylla", f"ARCHIVES={' '.join(map(str, servers.archives()))}"]


async def exit_code(line: list[str], log: Path) -> int:
    """The story has a session of its own, so that Ctrl-C cannot look like its failure."""
    with log.open("w") as output:
        process = await asyncio.create_subprocess_exec(*line, stdin=asyncio.subprocess.DEVNULL, stdout=output, stderr=output, start_new_session=True)

    try:
        return await process.wait()
    except asyncio.CancelledError:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        await process.wait()
        raise
