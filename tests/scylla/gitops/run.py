#!/usr/bin/env python3
"""Tests the operator beside Flux and drains, on a real API server with simulated ScyllaDB nodes.

    run.py PROGRAM [STORY...]

STORY is any part of a story's name. Most histories run only if they are named, and so do the stories of `make reverts`.
A failed story prints the end of its log. LOGS=FOLDER keeps all logs.
Needs `tests/support/cluster/tools kube helm helm4 gitops`.
"""
import os
import queue
import shutil
import sys
import threading
import time
import traceback
from collections.abc import Callable

sys.dont_write_bytecode = True
import clouds  # noqa: E402
import evictions  # noqa: E402
import helm  # noqa: E402
import histories  # noqa: E402
import layout_stories  # noqa: E402
import manual  # noqa: E402
import moves  # noqa: E402
import outages  # noqa: E402
import protection  # noqa: E402
import recoveries  # noqa: E402
import reverts  # noqa: E402
import roles  # noqa: E402
import rollouts  # noqa: E402
from plane import Plane, control_plane  # noqa: E402
from sandbox import Sandbox  # noqa: E402

# The longest stories come first.
STORIES = (rollouts.STORIES + manual.STORIES + helm.STORIES + histories.STORIES + moves.STORIES + outages.STORIES + recoveries.STORIES
           + layout_stories.STORIES + protection.STORIES + evictions.STORIES + roles.STORIES + clouds.STORIES)
KNOWN = STORIES + [it for it in histories.ALL if it not in STORIES] + reverts.STORIES
# A story needs the most processor time for its setup.
SECONDS_BETWEEN_STARTS = 4
# With more stories on two busy cores, the API server answers too late for the operators to keep their Leases.
SLOTS = threading.Semaphore(7)


def play(plane: Plane, story: Callable[[Sandbox], None], results: queue.Queue[bool]) -> None:
    name, began, failure = story.__name__.replace("_", "-"), time.monotonic(), ""
    try:
        with Sandbox(plane, name) as box:
            story(box)
            box.check()
    except Exception:
        log = plane.folder / f"{name}.log"
        failure = "\n".join(["", *(log.read_text().splitlines()[-40:] if log.exists() else []), traceback.format_exc()])
    print(f"test {story.__name__} ... {'FAILED' if failure else 'ok'} ({time.monotonic() - began:.0f} s){failure}", flush=True)
    SLOTS.release()
    results.put(not failure)


def main() -> int:
    names, began = sys.argv[2:], time.monotonic()
    usage = f"{__doc__}\nStories: {' '.join(it.__name__ for it in KNOWN)}"
    if len(sys.argv) < 2:
        sys.exit(usage)
    for name in names:
        if not any(name in it.__name__ for it in KNOWN):
            sys.exit(f"{usage}\n\nNo story has {name} in its name. Choose one of those above.")

    chosen = [it for it in KNOWN if any(name in it.__name__ for name in names)] if names else STORIES
    results: queue.Queue[bool] = queue.Queue()
    with control_plane(sys.argv[1]) as plane:
        for story in chosen:
            SLOTS.acquire()
            threading.Thread(target=play, args=(plane, story, results), daemon=True).start()
            time.sleep(SECONDS_BETWEEN_STARTS)
        failed = sum(not results.get() for _ in chosen)
        if kept := os.environ.get("LOGS"):
            os.makedirs(kept, exist_ok=True)
            for log in plane.folder.glob("*.log"):
                shutil.copy(log, kept)
    print(f"test result: {'FAILED' if failed else 'ok'}. {len(chosen) - failed} passed; {failed} failed; gitops in {time.monotonic() - began:.0f} s")
    return bool(failed)


if __name__ == "__main__":
    sys.exit(main())
