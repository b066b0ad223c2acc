"""Reads and changes the options on a command line of sleap-nn."""

from collections.abc import Sequence


def value_of(args: Sequence[str], option: str) -> "str | None":
    return args[args.index(option) + 1] if option in args else None


def parse_frames(text: str) -> Sequence[int]:
    first, dash, last = text.partition("-")
    return range(int(first), int(last) + 1) if dash else [int(one) for one in text.split(",")]


def with_frames(args: Sequence[str], frames: Sequence[int]) -> list[str]:
    is_range = isinstance(frames, range)
    text = f"{frames[0]}-{frames[-1]}" if is_range else ",".join(map(str, frames))
    at = args.index("--frames") if "--frames" in args else len(args)
    return [*args[:at], "--frames", text, *args[at + 2 :]]
