"""The messages between a client, `warm_server.py` and its forks.

The server sends a client one byte when it is ready, and another once it has the request, with the
client's stdout and stderr. The client then sends one byte for each signal to pass on. The last
answer is the program's exit code, which is negative after a signal.

Like `warm_client.py`, this module avoids slow imports.
"""

import _signal
import _socket
import marshal
import os
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    import socket
    from collections.abc import Callable
    from typing import TypedDict

    from ..stage.stage_order import Reuse

    class Request(TypedDict):
        # Those after `python -c`.
        args: list[str]
        reuse: "Reuse | None"
        folder: str
        environment: dict[str, str]
        # What the fork first writes to each stream. The server fills it.
        preface: list[tuple[int, bytes]]


SIGNALS = (_signal.SIGINT, _signal.SIGTERM)
STREAMS = (1, 2)
# The streams, and the link to a follower.
DESCRIPTORS_MAX = 3
ANSWER_BYTES_MAX = 8
# A request begins with its length.
LENGTH_BYTES = 4
MEANWHILE_EVERY_S = 1


def send_request(link: _socket.socket, request: "Request", descriptors: list[int]) -> None:
    packed = b"".join(one.to_bytes(4, sys.byteorder) for one in descriptors)
    data = marshal.dumps(dict(request))
    length = len(data).to_bytes(LENGTH_BYTES, sys.byteorder)
    link.sendmsg([length], [(_socket.SOL_SOCKET, _socket.SCM_RIGHTS, packed)])
    link.sendall(data)


def receive_request(link: "socket.socket") -> "tuple[Request, list[int]] | None":
    """Returns None if the other side is gone."""
    from socket import recv_fds

    descriptors: list[int] = []
    try:
        length, descriptors, *_ = recv_fds(link, LENGTH_BYTES, DESCRIPTORS_MAX)
        with link.makefile("rb") as file:
            return marshal.loads(file.read(int.from_bytes(length, sys.byteorder))), descriptors
    except (ConnectionError, EOFError):
        for descriptor in descriptors:
            os.close(descriptor)
        return None


def connect(folder: str) -> "_socket.socket | None":
    """Waits until the server has finished its imports. Returns None if it has ended."""
    link = _socket.socket(_socket.AF_UNIX)
    own = os.getcwd()
    try:
        # A socket's path may have only about 100 bytes.
        os.chdir(folder)
        link.connect("socket")
        return link if link.recv(1) else None
    except (ConnectionError, FileNotFoundError):
        return None
    finally:
        os.chdir(own)


def forward_signal(link: _socket.socket, number: int) -> None:
    """Does nothing if the program has ended."""
    try:
        link.send(bytes([number]))
    except OSError:
        pass


def await_answer(link: _socket.socket, meanwhile: "Callable[[], None] | None") -> bytes:
    link.settimeout(meanwhile and MEANWHILE_EVERY_S)
    while True:
        try:
            return link.recv(ANSWER_BYTES_MAX)
        except _socket.timeout:
            if meanwhile is not None:
                meanwhile()


def run_in_fork(
    link: _socket.socket,
    args: list[str],
    reuse: "Reuse | None",
    *descriptors: int,
    meanwhile: "Callable[[], None] | None" = None,
) -> int:
    """Calls `meanwhile` at intervals while the program runs."""
    request: Request = {
        "args": args,
        "reuse": reuse,
        "folder": os.getcwd(),
        "environment": dict(os.environ),
        "preface": [],
    }
    try:
        send_request(link, request, [*STREAMS, *descriptors])
        # The server takes signals only after it has read the request.
        link.recv(1)
        _signal.pthread_sigmask(_signal.SIG_UNBLOCK, SIGNALS)
        answer = await_answer(link, meanwhile)
    except ConnectionError:
        answer = b""
    finally:
        link.close()
    # The kernel kills the fork when its server dies.
    return int(answer) if answer else -int(_signal.SIGKILL)
