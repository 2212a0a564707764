"""A TCP port that drops its connections when it closes, as the end of a process does."""
from __future__ import annotations

import socket
import threading
from collections.abc import Callable
from contextlib import suppress
from typing import Any


def in_thread(function: Callable[..., object], *arguments: Any) -> None:
    threading.Thread(target=function, args=arguments, daemon=True).start()


class Listener:
    def __init__(self, address: tuple[str, int], serve: Callable[[socket.socket], None], background: Callable[..., None] = in_thread) -> None:
        """`background` starts the threads. `serve` may end with an OSError."""
        self.serve = serve
        self.background = background
        self.socket = socket.create_server(address)
        self.links: set[socket.socket] = set()
        background(self.accept)

    def accept(self) -> None:
        with suppress(OSError), self.socket:
            while True:
                link, _ = self.socket.accept()
                self.links.add(link)
                self.background(self.talk, link)

        for link in list(self.links):
            with suppress(OSError):
                link.shutdown(socket.SHUT_RDWR)

    def talk(self, link: socket.socket) -> None:
        with suppress(OSError), link:
            link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.serve(link)
        self.links.discard(link)

    def close(self) -> None:
        with suppress(OSError):
            self.socket.shutdown(socket.SHUT_RDWR)
