"""An Ethernet switch between network namespaces that loses, delays or blocks frames.

Usage: switch.py HOSTS PREFIX SUBNET   (needs root)

Creates the namespaces PREFIX1 to PREFIXn with the addresses SUBNET.1 to SUBNET.n and prints
READY. It then reads one JSON rule per line, answers "ok" to each, and exits at the end of input:

    {"src": 1, "dst": "*", "loss": 0.05, "delay": 100, "block": false}

A rule applies to one direction. The namespaces are deleted on exit. The switch runs in user
space, so it also works on kernels without netem.
"""

from __future__ import annotations

import fcntl
import heapq
import itertools
import json
import os
import random
import select
import struct
import subprocess
import sys
import time
from contextlib import ExitStack, suppress
from dataclasses import dataclass, replace
from typing import Any

TUNSETIFF = 0x400454CA
IFF_TAP = 0x0002
IFF_NO_PI = 0x1000
FRAME_BYTES_MAX = 2048
FRAMES_PER_TURN = 64


@dataclass(frozen=True)
class Fault:
    """What happens to frames in one direction. `delay` is in milliseconds."""

    loss: float = 0
    delay: float = 0
    block: bool = False


def ip(*args: str) -> None:
    subprocess.run(["ip", *args], check=True)


def mac_address(host: int) -> bytes:
    return bytes([2, 0, 0, 0, 0, host])


def create_tap(host: int, prefix: str, subnet: str) -> int:
    """Adds a tap device to a host's namespace and returns the device's descriptor."""
    namespace, device = f"{prefix}{host}", f"{prefix}t{host}"
    tap = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(tap, TUNSETIFF, struct.pack("16sH22x", device.encode(), IFF_TAP | IFF_NO_PI))
    ip("link", "set", device, "netns", namespace)
    ip("-n", namespace, "link", "set", "lo", "up")
    ip("-n", namespace, "link", "set", device, "address", mac_address(host).hex(":"))
    ip("-n", namespace, "addr", "add", f"{subnet}.{host}/24", "dev", device)
    ip("-n", namespace, "link", "set", device, "txqueuelen", "1000", "up")
    return tap


class Switch:
    """Forwards frames between the tap devices of numbered hosts."""

    def __init__(self, taps: dict[int, int]) -> None:
        self.taps = taps
        self.hosts = {mac_address(host): host for host in taps}
        self.faults = dict.fromkeys(itertools.product(taps, taps), Fault())
        self.queue: list[tuple[float, int, int, bytes]] = []
        self.sequence = itertools.count()
        self.random = random.Random(1)

    def apply(self, rule: dict[str, Any]) -> None:
        source, target = rule.pop("src"), rule.pop("dst")
        for pair, fault in self.faults.items():
            if source in ("*", pair[0]) and target in ("*", pair[1]):
                self.faults[pair] = replace(fault, **rule)

    def receive(self, source: int) -> None:
        for _ in range(FRAMES_PER_TURN):
            try:
                frame = os.read(self.taps[source], FRAME_BYTES_MAX)
            except BlockingIOError:
                return
            if frame[0] & 1:  # broadcast or multicast
                for target in self.taps.keys() - {source}:
                    self.enqueue(source, target, frame)
            elif frame[:6] in self.hosts:
                self.enqueue(source, self.hosts[frame[:6]], frame)

    def enqueue(self, source: int, target: int, frame: bytes) -> None:
        fault = self.faults[source, target]
        if not fault.block and self.random.random() >= fault.loss:
            due = time.monotonic() + fault.delay / 1000
            heapq.heappush(self.queue, (due, next(self.sequence), target, frame))

    def deliver(self) -> float | None:
        """Sends the frames that are due and returns the seconds until the next one."""
        now = time.monotonic()
        while self.queue and self.queue[0][0] <= now:
            _, _, target, frame = heapq.heappop(self.queue)
            with suppress(OSError):  # A device that is down or full loses the frame.
                os.write(self.taps[target], frame)
        return self.queue[0][0] - now if self.queue else None


def serve(taps: dict[int, int]) -> None:
    switch = Switch(taps)
    control = sys.stdin.fileno()
    pending = b""
    print("READY", flush=True)
    while True:
        ready, _, _ = select.select([control, *taps.values()], [], [], switch.deliver())
        for host, tap in taps.items():
            if tap in ready:
                switch.receive(host)
        if control in ready:
            chunk = os.read(control, 65536)
            if not chunk:
                return
            *lines, pending = (pending + chunk).split(b"\n")
            for line in lines:
                switch.apply(json.loads(line))
                print("ok", flush=True)


def main() -> None:
    count, prefix, subnet = sys.argv[1:]
    taps = {}
    with ExitStack() as namespaces:
        for host in range(1, int(count) + 1):
            ip("netns", "add", f"{prefix}{host}")
            namespaces.callback(ip, "netns", "delete", f"{prefix}{host}")
            taps[host] = create_tap(host, prefix, subnet)
        serve(taps)


if __name__ == "__main__":
    main()
