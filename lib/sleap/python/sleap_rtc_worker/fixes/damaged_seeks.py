"""Refuses a frame that sleap-io would read from a damaged part of a video.

Labelled and suggested frames are found by seeking, as in SLEAP. A seek that meets a damaged packet
stops there, and sleap-io then returns that picture for every frame that it was asked for.
"""

import functools
import os
import threading
from importlib.util import find_spec
from typing import Any

from ..upstream.availability import must_fit
from ..upstream.patching import once_per_program
from .exact_frames import LAST_FRAME
from .frame_damage import UnknownPlace
from .replaced_reader import read_frames_with
from .video_decoders import DELAYED_MAX, HEARS_COMPLAINTS, Complaints
from .video_packets import list_packets

# A seek decodes from the key frame that is so many frames before its goal.
SEEK_LEAD_FRAMES = 18


@once_per_program
def refuse_damaged_seeks() -> None:
    if find_spec("av") is None or not must_fit("exact_frames"):
        return
    packets_of = functools.cache(lambda path: list_packets(path, LAST_FRAME))
    lock = threading.Lock()

    # A training reads each frame many times, and some sound videos cause a complaint at each seek.
    @functools.cache
    def require_sound(path: str, frame: int, frame_ms: float) -> None:
        packets = packets_of(path)
        if not (packets.codec and packets.times):
            return
        start, stop = ((frame + step) * frame_ms for step in (-SEEK_LEAD_FRAMES, DELAYED_MAX))
        packets.inspect(start, stop)
        is_after_gap = packets.gap_at is not None and packets.times[packets.gap_at - 1] <= stop
        if is_after_gap or any(start <= packets.times[at] <= stop for at in packets.spoiled()):
            raise UnknownPlace(
                f"{os.path.basename(path)} is damaged near frame {frame}, so that frame cannot be "
                "found. Restore the video from a backup, or remove that frame from the labels."
            )

    @read_frames_with
    def read(plain: Any, backend: Any, frame: int) -> Any:
        complaints = Complaints()
        try:
            return plain(backend, frame)
        finally:
            is_suspect = complaints.take() or not HEARS_COMPLAINTS
            if is_suspect and (fps := getattr(backend, "fps", None)):
                with lock:
                    require_sound(backend.filename, int(frame), 1000 / fps)
