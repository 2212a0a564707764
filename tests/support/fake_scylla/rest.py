"""Reads HTTP requests, and encodes their responses."""
from __future__ import annotations

import json
from collections.abc import Iterator
from typing import BinaryIO, NamedTuple
from urllib.parse import parse_qsl, urlsplit


class Request(NamedTuple):
    method: str
    # The path with the query string.
    target: str

    @property
    def path(self) -> str:
        return self.target.partition("?")[0]

    @property
    def route(self) -> str:
        """The method and the path. ScyllaDB ignores a last slash."""
        return f"{self.method} {self.path}".rstrip("/")

    @property
    def parameters(self) -> dict[str, str]:
        return dict(parse_qsl(urlsplit(self.target).query))


class Response(NamedTuple):
    status: int
    text: str = ""
    content_type: str = "application/json"

    def encode(self) -> bytes:
        body = self.text.encode()
        return f"HTTP/1.1 {self.status} -\r\nContent-Type: {self.content_type}\r\nContent-Length: {len(body)}\r\n\r\n".encode() + body


def ok(body: object = None) -> Response:
    return Response(200, "" if body is None else json.dumps(body))


def failure(status: int, message: str) -> Response:
    return Response(status, json.dumps({"message": message, "code": status}))


def requests(file: BinaryIO) -> Iterator[Request]:
    while len(words := file.readline().decode().split()) == 3:
        size = 0
        while header := file.readline().strip().lower():
            name, _, value = header.partition(b":")
            if name == b"content-length":
                size = int(value)

        file.read(size)
        yield Request(words[0], words[1])
