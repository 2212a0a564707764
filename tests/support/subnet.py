"""Reserves a /24 subnet of loopback that no other test uses."""
import os
import socket
from collections.abc import Iterator
from contextlib import contextmanager


@contextmanager
def reserve_subnet() -> Iterator[str]:
    """Yields the first three numbers. Takes the same lock as kit/src/subnet.rs, in a range that the Rust tests do not use."""
    for number in range(1, 251):
        net = f"127.{210 + os.getpid() % 30}.{number}"
        try:
            lock = socket.create_server((f"{net}.254", 7000))
        except OSError:
            continue

        with lock:
            yield net
        return
    raise AssertionError("no subnet is free")
