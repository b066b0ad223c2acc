"""Gives the requests of the clients of `warm_server.py` to its forks.

1. A fork runs one program at a time. Several forks may be busy: one on the GPU, others in CPU slots.
2. A fork is reused only after a success without a signal, and only while the worker allows it.
3. Any other fork is gone, with its process group, before its client gets the exit code.
4. At most one fork has the model. If it is idle, it ends before another fork may use the GPU.
"""

import contextlib
import os
import signal
import socket
from collections.abc import Collection
from typing import TYPE_CHECKING, NamedTuple

from .fork_roles import Role, choose_role
from .warm_fork import NEEDS_OWN_FORK, SUCCEEDED
from .warm_link import receive_request, send_request

if TYPE_CHECKING:
    from .warm_link import Request


class Fork(NamedTuple):
    pid: int
    link: socket.socket
    role: Role

    def send_signal(self, number: int) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.pid, number)

    def has_exited(self) -> bool:
        return os.waitid(os.P_PID, self.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT) is not None

    def end(self) -> int:
        """Returns its exit code."""
        self.send_signal(signal.SIGKILL)
        self.link.close()
        return os.waitstatus_to_exitcode(os.waitpid(self.pid, 0)[1])


class Client:
    def __init__(self, link: socket.socket) -> None:
        self.link = link
        self.request: Request | None = None
        self.descriptors: list[int] = []
        self.role = Role.SINGLE
        self.fork: Fork | None = None
        self.last_signal = 0

    def send(self, data: bytes) -> None:
        with contextlib.suppress(ConnectionError):
            self.link.sendall(data)

    def close(self) -> None:
        for descriptor in self.descriptors:
            os.close(descriptor)
        self.link.close()


def read_byte(link: socket.socket) -> bytes:
    try:
        return link.recv(1)
    except ConnectionError:
        return b""


class ForkPool:
    def __init__(self, printed: dict[int, bytes]) -> None:
        """`printed` is the output of the imports, by stream."""
        self._printed = printed
        self._clients: list[Client] = []
        self._idle: list[Fork] = []
        self._may_reuse = False

    @property
    def links(self) -> list[socket.socket]:
        """The sockets to wait for. There are none without a client."""
        links = [one.link for one in self._clients] + [one.link for one in self._busy]
        return [link for link in links if link.fileno() >= 0]

    @property
    def must_poll(self) -> bool:
        """Whether a fork has closed its socket, so that nothing announces its exit."""
        return any(fork.link.fileno() < 0 for fork in self._busy)

    @property
    def _busy(self) -> list[Fork]:
        return [client.fork for client in self._clients if client.fork is not None]

    def allow_reuse(self, is_allowed: bool) -> None:
        self._may_reuse = is_allowed
        if not is_allowed:
            self._end_idle(list(self._idle))

    def add_client(self, link: socket.socket) -> None:
        self._clients.append(Client(link))
        self._clients[-1].send(b".")

    def step(self, readable: Collection[object]) -> "Fork | None":
        """Returns None in the server. In a new fork, it returns that fork's link and role."""
        for client in list(self._clients):
            if client.link in readable:
                self._read_client(client)
        for client in list(self._clients):
            if client.fork is not None:
                self._check_fork(client, client.fork, client.fork.link in readable)
        for client in self._clients:
            if client.request is None or client.fork is not None:
                continue
            # A task without a GPU leaves its slot while it still tracks in the model's fork.
            if client.role is Role.MODEL and any(one.role is Role.MODEL for one in self._busy):
                continue
            fork = self._take_idle(client.role) or self._start_fork(client.role)
            if fork.pid == 0:
                return fork
            client.fork = fork
            # The next step finds a fork that has died.
            with contextlib.suppress(ConnectionError):
                send_request(fork.link, client.request, client.descriptors)
            client.request["preface"] = []
        return None

    def _read_client(self, client: Client) -> None:
        if client.request is None:
            self._read_request(client)
            return
        number = read_byte(client.link)
        client.last_signal = number[0] if number else signal.SIGKILL
        if client.fork is None:
            self._finish(client, -client.last_signal)
        elif number:
            client.fork.send_signal(client.last_signal)
        else:
            self._finish(client, client.fork.end())

    def _read_request(self, client: Client) -> None:
        received = receive_request(client.link)
        if received is None:
            self._finish(client, -signal.SIGKILL)
            return
        client.request, client.descriptors = received
        client.request["preface"] = list(self._printed.items())
        if self._may_reuse:
            client.role = choose_role(client.request["reuse"])
        client.send(b".")

    def _check_fork(self, client: Client, fork: Fork, is_readable: bool) -> None:
        answer = read_byte(fork.link) if is_readable else None
        if answer not in (SUCCEEDED, NEEDS_OWN_FORK):
            if is_readable:
                fork.link.close()
            if fork.has_exited():
                self._finish(client, fork.end())
            return
        if self._may_reuse and not client.last_signal:
            self._idle.append(fork)
        else:
            fork.end()
        if answer == SUCCEEDED:
            self._finish(client, 0)
        elif client.last_signal:
            self._finish(client, -client.last_signal)
        else:
            client.fork, client.role = None, Role.TRACKER

    def _finish(self, client: Client, code: int) -> None:
        client.send(f"{code}\n".encode())
        client.close()
        self._clients.remove(client)

    def _end_idle(self, forks: list[Fork]) -> None:
        for fork in forks:
            self._idle.remove(fork)
            fork.end()

    def _take_idle(self, role: Role) -> "Fork | None":
        self._end_idle([fork for fork in self._idle if fork.has_exited()])
        fork = next((fork for fork in self._idle if fork.role is role), None)
        if fork is not None:
            self._idle.remove(fork)
        return fork

    def _start_fork(self, role: Role) -> Fork:
        if role is Role.SINGLE:
            self._end_idle([fork for fork in self._idle if fork.role is Role.MODEL])
        ours, theirs = socket.socketpair()
        pid = os.fork()
        # Both sides do this, so that the group exists whichever runs first.
        os.setpgid(pid, pid)
        if pid > 0:
            theirs.close()
            return Fork(pid, ours, role)
        ours.close()
        for fork in [*self._idle, *self._busy]:
            fork.link.close()
        for client in self._clients:
            client.close()
        return Fork(0, theirs, role)
