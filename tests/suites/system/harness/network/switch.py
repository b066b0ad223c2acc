"""An Ethernet switch between network namespaces that loses, delays or blocks frames.

Usage: switch.py HOSTS PREFIX SUBNET [OWN_HOST]   (needs root)

Creates the namespaces PREFIX1 to PREFIXn with the addresses SUBNET.1 to SUBNET.n and prints
READY. The namespace of OWN_HOST is the one in which the switch runs. It then reads one JSON rule
per line, answers "ok" to each, and exits at the end of input:

    {"src": 1, "dst": "*", "loss": 0.05, "delay": 100, "block": false}
    {"host": 1, "unplugged": false, "rate": 4000}
    {"firewall": 1, "idle": 30}
    {"sever": [1, 2]}

The first rule applies to one direction between two hosts, and the second to a host's line. The third
starts a host's firewall anew, or removes it if `idle` is null. The last drops all further packets of
the connections between two hosts. The namespaces are deleted on exit. The switch runs in user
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
from typing import Any, NamedTuple

TUNSETIFF = 0x400454CA
IFF_TAP = 0x0002
IFF_NO_PI = 0x1000
FRAME_BYTES_MAX = 2048
FRAMES_PER_TURN = 64
DEVICE = "wire0"
# A slow line queues this much, and drops the rest.
QUEUE_BYTES = 16_384
QUEUE_SECONDS = 0.2
IPV4 = b"\x08\x00"
TCP = 6
UDP = 17
SYN = 0x02
ACK = 0x10


@dataclass(frozen=True)
class Fault:
    """What happens to frames in one direction. `delay` is in milliseconds."""

    loss: float = 0
    delay: float = 0
    block: bool = False


@dataclass(frozen=True)
class Line:
    """A host's connection to the switch. `rate` is in bytes a second, for each direction."""

    unplugged: bool = False
    rate: float | None = None


class Packet(NamedTuple):
    """`flow` is the same in both directions. Any UDP packet may open one, but only a SYN for TCP."""

    flow: tuple[int, frozenset[bytes]]
    is_syn: bool
    may_open: bool


def parse_packet(frame: bytes) -> Packet | None:
    """Returns None unless the frame has a TCP or UDP header."""
    is_later_fragment = int.from_bytes(frame[20:22], "big") & 0x1FFF
    if frame[12:14] != IPV4 or frame[23] not in (TCP, UDP) or is_later_fragment:
        return None
    header = frame[14 + 4 * (frame[14] & 0x0F) :]
    ends = frozenset({frame[26:30] + header[0:2], frame[30:34] + header[2:4]})
    is_syn = frame[23] == TCP and header[13] & (SYN | ACK) == SYN
    return Packet((frame[23], ends), is_syn, is_syn or frame[23] == UDP)


class Firewall:
    """Passes only the flows that its host has opened, and forgets those that are idle."""

    def __init__(self, idle_seconds: float) -> None:
        self.idle_seconds = idle_seconds
        self.expiries: dict[object, float] = {}

    def passes(self, packet: Packet, now: float, *, is_outbound: bool) -> bool:
        if self.expiries.get(packet.flow, 0) < now and not (is_outbound and packet.may_open):
            return False
        self.expiries[packet.flow] = now + self.idle_seconds
        return True


def ip(*args: str) -> None:
    subprocess.run(["ip", *args], check=True)


def mac_address(host: int) -> bytes:
    return bytes([2, 0, 0, 0, 0, host])


def create_tap(host: int, prefix: str, subnet: str) -> int:
    """Adds a tap device to a host's namespace and returns the device's descriptor."""
    namespace = f"{prefix}{host}"
    tap = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    request = fcntl.ioctl(tap, TUNSETIFF, struct.pack("16sH22x", b"slp%d", IFF_TAP | IFF_NO_PI))
    ip("link", "set", request[:16].rstrip(b"\0").decode(), "netns", namespace, "name", DEVICE)
    # Firewalls know only IPv4.
    ip("netns", "exec", namespace, "sysctl", "-eqw", f"net.ipv6.conf.{DEVICE}.disable_ipv6=1")
    ip("-n", namespace, "link", "set", "lo", "up")
    ip("-n", namespace, "link", "set", DEVICE, "address", mac_address(host).hex(":"))
    ip("-n", namespace, "addr", "add", f"{subnet}.{host}/24", "dev", DEVICE)
    ip("-n", namespace, "link", "set", DEVICE, "txqueuelen", "1000", "up")
    return tap


class Switch:
    """Forwards frames between the tap devices of numbered hosts."""

    def __init__(self, taps: dict[int, int]) -> None:
        self.taps = taps
        self.hosts = {mac_address(host): host for host in taps}
        self.faults = dict.fromkeys(itertools.product(taps, taps), Fault())
        self.lines = dict.fromkeys(taps, Line())
        self.busy_until: dict[tuple[int, str], float] = {}
        self.firewalls: dict[int, Firewall] = {}
        self.flows: dict[object, set[int]] = {}
        self.severed: set[object] = set()
        self.queue: list[tuple[float, int, int, bytes]] = []
        self.sequence = itertools.count()
        self.random = random.Random(1)

    def apply(self, rule: dict[str, Any]) -> None:
        if "host" in rule:
            host = rule.pop("host")
            self.lines[host] = replace(self.lines[host], **rule)
        elif "firewall" in rule and rule["idle"] is None:
            self.firewalls.pop(rule["firewall"], None)
        elif "firewall" in rule:
            self.firewalls[rule["firewall"]] = Firewall(rule["idle"])
        elif "sever" in rule:
            self.severed |= {flow for flow, ends in self.flows.items() if ends == {*rule["sever"]}}
        else:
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
        packet = parse_packet(frame)
        sent = self.cross(source, "out", frame, packet, time.monotonic())
        if sent is None or fault.block or self.random.random() < fault.loss:
            return
        if packet is not None:
            self.flows[packet.flow] = {source, target}
            if packet.is_syn:
                self.severed.discard(packet.flow)
            if packet.flow in self.severed:
                return
        due = self.cross(target, "in", frame, packet, sent + fault.delay / 1000)
        if due is not None:
            heapq.heappush(self.queue, (due, next(self.sequence), target, frame))

    def cross(
        self, host: int, way: str, frame: bytes, packet: Packet | None, start: float
    ) -> float | None:
        """Returns when a frame has passed a host's firewall and line, or None if it is dropped."""
        line = self.lines[host]
        firewall = self.firewalls.get(host)
        if line.unplugged:
            return None
        if firewall and packet and not firewall.passes(packet, start, is_outbound=way == "out"):
            return None
        if line.rate is None:
            return start
        free = max(start, self.busy_until.get((host, way), 0))
        if free - start > QUEUE_SECONDS + QUEUE_BYTES / line.rate:
            return None
        self.busy_until[host, way] = free + len(frame) / line.rate
        return self.busy_until[host, way]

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
    count, prefix, subnet, *own = sys.argv[1:]
    taps = {}
    with ExitStack() as namespaces:
        for host in range(1, int(count) + 1):
            if str(host) in own:
                ip("netns", "attach", f"{prefix}{host}", str(os.getpid()))
            else:
                ip("netns", "add", f"{prefix}{host}")
            namespaces.callback(ip, "netns", "delete", f"{prefix}{host}")
            taps[host] = create_tap(host, prefix, subnet)
        serve(taps)


if __name__ == "__main__":
    main()
