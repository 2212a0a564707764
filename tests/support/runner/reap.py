"""reap.py NICENESS COMMAND…: runs a command in a process group of its own, and waits for its orphans.

The kernel counts the processor time of a process only for a parent that waits for it. Control planes and test
machines outlive their parents. SIGTERM interrupts the whole group, as Ctrl-C would.
"""
import contextlib
import ctypes
import os
import signal
import sys
import time

PR_SET_CHILD_SUBREAPER = 36
ORPHAN_SECONDS = 5


def main() -> int:
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    os.nice(int(sys.argv[1]))
    defaults = signal.SIGINT, signal.SIGPIPE, signal.SIGXFSZ
    child = os.posix_spawnp(sys.argv[2], sys.argv[2:], os.environ, setpgroup=0, setsigdef=defaults)

    def interrupt(*_: object) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(child, signal.SIGINT)

    signal.signal(signal.SIGTERM, interrupt)
    # A terminal sends these to the runner, too, which answers with one SIGTERM.
    for number in signal.SIGINT, signal.SIGHUP:
        signal.signal(number, signal.SIG_IGN)
    while (ended := os.wait())[0] != child:
        pass
    deadline = time.monotonic() + ORPHAN_SECONDS
    with contextlib.suppress(ChildProcessError):
        while time.monotonic() < deadline:
            if not os.waitpid(-1, os.WNOHANG)[0]:
                time.sleep(0.05)
    return int(ended[1] != 0)


if __name__ == "__main__":
    sys.exit(main())
