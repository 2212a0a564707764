"""A distant part of a test network. Threads delay the frames, because not every kernel has netem."""
import fcntl
import os
import queue
import struct
import threading
import time

from support.hosts.hosts import Machine, Network, output

# From linux/if_tun.h.
TUNSETIFF, IFF_TAP, IFF_NO_PI = 0x400454CA, 0x0002, 0x1000


def tap(bridge: str) -> int:
    device, name = os.open("/dev/net/tun", os.O_RDWR), f"{bridge}-tap"
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TAP | IFF_NO_PI))
    output("ip", "link", "set", name, "master", bridge, "txqueuelen", "10000", "up")
    return device


def carry(source: int, target: int, seconds: float) -> None:
    frames: queue.SimpleQueue[tuple[float, bytes]] = queue.SimpleQueue()

    def receive() -> None:
        while frame := os.read(source, 2048):
            frames.put((time.monotonic() + seconds, frame))

    def deliver() -> None:
        while True:
            due, frame = frames.get()
            if (early := due - time.monotonic()) > 0:
                time.sleep(early)
            os.write(target, frame)

    for work in receive, deliver:
        threading.Thread(target=work, daemon=True).start()


class Site:
    """A second switch. The administrator stays at the first."""

    def __init__(self, network: Network, round_trip_seconds: float) -> None:
        self.bridge = f"{network.bridge}-far"
        output("ip", "link", "add", self.bridge, "up", "type", "bridge")
        near, far = tap(network.bridge), tap(self.bridge)
        carry(near, far, round_trip_seconds / 2)
        carry(far, near, round_trip_seconds / 2)

    def take(self, machine: Machine) -> None:
        output("ip", "link", "set", machine.cable, "master", self.bridge)
