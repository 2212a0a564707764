"""A client that keeps logging in, as the drivers of short-lived applications do. ScyllaDB audits each login by default."""
import threading
from collections.abc import Callable
from contextlib import suppress

from scylla.scenes import record

PAUSE_SECONDS = 1.5


class Logins(threading.Thread):
    """Logs in on one node until it is stopped. A node that does not serve yet, or is down, is asked again."""

    def __init__(self, connect: Callable[[], record.Cql]) -> None:
        super().__init__(daemon=True)
        self.connect = connect
        self.ended = threading.Event()

    def run(self) -> None:
        while not self.ended.wait(PAUSE_SECONDS):
            with suppress(OSError, record.LoginRefused):
                session = self.connect()
                session.file.close()
                session.link.close()
