"""Serves a kubelet's logs, and its port-forwarding with the WebSocket protocol v4.channel.k8s.io."""
import base64
import hashlib
import re
import select
import socket
import ssl
import struct
from collections.abc import Callable

WEBSOCKET_GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
BINARY, CLOSE = 2, 8
DATA, ERRORS = b"\0", b"\1"


def read(link: ssl.SSLSocket, size: int) -> bytes:
    data = b""
    while len(data) < size:
        if not (part := link.recv(size - len(data))):
            raise ConnectionResetError
        data += part
    return data


def receive(link: ssl.SSLSocket) -> tuple[int, bytes]:
    first, second = read(link, 2)
    size = second & 127
    if size >= 126:
        size = int.from_bytes(read(link, 2 if size == 126 else 8))
    mask = read(link, 4)
    return first & 15, bytes(byte ^ mask[place % 4] for place, byte in enumerate(read(link, size)))


def send(link: ssl.SSLSocket, data: bytes, opcode: int = BINARY) -> None:
    size = bytes([len(data)]) if len(data) < 126 else struct.pack(">BH", 126, len(data))
    link.sendall(bytes([128 | opcode]) + size + data)


def relay(link: ssl.SSLSocket, target: socket.socket) -> None:
    poll = select.poll()
    for end in link, target:
        poll.register(end, select.POLLIN)
    while True:
        if link.pending() or link.fileno() in dict(poll.poll()):
            opcode, data = receive(link)
            if opcode == CLOSE:
                return
            target.sendall(data[1:])
        elif data := target.recv(60_000):
            send(link, DATA + data)
        else:
            return


def serve(tls: ssl.SSLContext, address_of: Callable[[str], str], plain: socket.socket, log_of: Callable[[str], str] = lambda _: "") -> None:
    with tls.wrap_socket(plain, server_side=True) as link:
        head = ""
        while not head.endswith("\r\n\r\n"):
            head += (read(link, 1) + read(link, link.pending())).decode()
        if (asked := re.match(r"GET /containerLogs/[^/]+/([^/]+)", head)) and (log := log_of(asked[1]).encode()):
            link.sendall(b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s" % (len(log), log))
            return
        if not (wanted := re.match(r"(?is)GET /portForward/[^/]+/([^?]+)\?ports?=(\d+).*Sec-WebSocket-Key: (\S+)", head)):
            link.sendall(b"HTTP/1.1 404 Not Found\r\nConnection: close\r\n\r\n")
            return
        pod, port, key = wanted.groups()
        proof = base64.b64encode(hashlib.sha1((key + WEBSOCKET_GUID).encode()).digest())
        link.sendall(b"HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                     b"Sec-WebSocket-Protocol: v4.channel.k8s.io\r\nSec-WebSocket-Accept: " + proof + b"\r\n\r\n")
        for channel in DATA, ERRORS:
            send(link, channel + struct.pack("<H", int(port)))
        try:
            with socket.create_connection((address_of(pod), int(port))) as target:
                relay(link, target)
        except ConnectionRefusedError:
            send(link, ERRORS + f"error forwarding port {port} to pod {pod}: connection refused".encode())
        send(link, b"", CLOSE)
