"""A TCP port that drops its connections when it closes, as the end of a process does."""
import socket
from collections.abc import Callable
from contextlib import suppress

from sandbox import Sandbox


class Listener:
    def __init__(self, box: Sandbox, address: tuple[str, int], serve: Callable[[socket.socket], None]) -> None:
        self.box, self.serve, self.socket = box, serve, socket.create_server(address)
        self.links: set[socket.socket] = set()
        box.callback(self.close)
        box.background(self.accept)

    def accept(self) -> None:
        with suppress(OSError), self.socket:
            while True:
                self.links.add(link := self.socket.accept()[0])
                self.box.background(self.talk, link)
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
