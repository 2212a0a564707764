"""A way to the API server that can hang, as an overloaded one does."""
import select
import socket
import threading

from support.kube.sandbox import Sandbox


class Relay:
    def __init__(self, box: Sandbox) -> None:
        self.box, self.is_open = box, threading.Event()
        self.is_open.set()
        # The server's certificate names only this address.
        host, port = box.listen(("127.0.0.1", 0), self.serve).socket.getsockname()
        self.address = f"{host}:{port}"

    def serve(self, link: socket.socket) -> None:
        host, _, port = self.box.plane.server.rpartition(":")
        with socket.create_connection((host, int(port))) as server:
            other, poll = {link.fileno(): (link, server), server.fileno(): (server, link)}, select.poll()
            for end in other:
                poll.register(end, select.POLLIN)
            while True:
                source, target = other[poll.poll()[0][0]]
                if not (data := source.recv(65536)):
                    return
                self.is_open.wait()
                target.sendall(data)
