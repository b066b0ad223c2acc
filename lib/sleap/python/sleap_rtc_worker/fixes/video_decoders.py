"""Decodes a video in order with OpenCV or PyAV, and lists the times of its packets."""

import contextlib
from collections.abc import Iterator
from importlib.util import find_spec
from typing import Any

from ..stage.program_state import retire_process

# OpenCV reports a damaged packet as it does the end. So many in a row count as the end.
DAMAGED_MAX = 256
# The most frames that a decoder holds back, in H.264.
DELAYED_MAX = 16
# A decoder may have corrupted the memory of its process.
DAMAGED = "the video is damaged"


class OpenCvDecoder:
    """Times are in milliseconds, here and in `PyAvDecoder`."""

    def __init__(self, path: str) -> None:
        import cv2

        self._cv2, self._path, self._capture = cv2, path, cv2.VideoCapture(path)

    def claimed_frames(self) -> int:
        """Returns 0 if the header has no length, for which OpenCV gives a huge negative number."""
        return max(0, int(self._capture.get(self._cv2.CAP_PROP_FRAME_COUNT)))

    def packet_times(self, key_times: list[float]) -> Iterator[float]:
        """Adds the times of key frames to `key_times`."""
        cv2 = self._cv2
        packets = cv2.VideoCapture(self._path, cv2.CAP_FFMPEG, [cv2.CAP_PROP_FORMAT, -1])
        while self._advance(packets):
            time = packets.get(cv2.CAP_PROP_POS_MSEC)
            if packets.get(cv2.CAP_PROP_LRF_HAS_KEY_FRAME):
                key_times.append(time)
            yield time

    def grab(self) -> "float | None":
        """Decodes the next frame and returns its time, or None at the end."""
        is_read = self._advance(self._capture)
        return self._capture.get(self._cv2.CAP_PROP_POS_MSEC) if is_read else None

    def image(self) -> Any:
        return self._capture.retrieve()[1][..., ::-1]

    def seek(self, time: float, margin: int) -> None:
        estimate = round(time / 1000 * self._capture.get(self._cv2.CAP_PROP_FPS))
        self._capture.set(self._cv2.CAP_PROP_POS_FRAMES, max(0, estimate - margin))

    @staticmethod
    def _advance(capture: Any) -> bool:
        for failures in range(DAMAGED_MAX):
            if capture.grab():
                if failures > 0:
                    retire_process(DAMAGED)
                return True
        return False


class PyAvDecoder:
    """Decodes what OpenCV cannot, such as AV1."""

    def __init__(self, path: str) -> None:
        import av

        self._av, self._path, self._container = av, path, av.open(path)
        self._stream = self._container.streams.video[0]
        self._stream.thread_type = "AUTO"
        self._tick = float(self._stream.time_base * 1000)
        self._frames = self._decode()
        self._frame: Any = None

    def packet_times(self, key_times: list[float]) -> Iterator[float]:
        with self._av.open(self._path) as container:
            for packet in container.demux(video=0):
                if packet.size > 0:
                    time = (packet.pts or 0) * self._tick
                    if packet.is_keyframe:
                        key_times.append(time)
                    yield time

    def grab(self) -> "float | None":
        self._frame = next(self._frames, None)
        return None if self._frame is None else float(self._frame.pts or 0) * self._tick

    def image(self) -> Any:
        return self._frame.to_ndarray(format="rgb24")

    def seek(self, time: float, margin: int) -> None:
        earlier = time - margin * 1000 / float(self._stream.guessed_rate or 1)
        self._container.seek(max(0, round(earlier / self._tick)), stream=self._stream)
        self._frames = self._decode()

    def _decode(self) -> Iterator[Any]:
        for packet in self._container.demux(self._stream):
            try:
                yield from packet.decode()
            except self._av.error.InvalidDataError:
                retire_process(DAMAGED)


def shows_every_packet(path: str) -> bool:
    """Returns whether each packet is known to be one whole frame, which no edit list hides."""
    if find_spec("av") is None:
        return False
    import av

    try:
        with av.open(path, metadata_errors="ignore") as container:
            # Older codecs have packets without a picture.
            if container.streams.video[0].codec_context.name not in ("h264", "hevc"):
                return False
            return not any(
                packet.is_discard or packet.is_corrupt for packet in container.demux(video=0)
            )
    except (av.error.FFmpegError, AttributeError):
        # Only OpenCV reads it, or this PyAV lacks the flags.
        return False


def hidden_flags(path: str) -> Iterator[bool]:
    """Yields for each packet whether an edit list hides it, or nothing if PyAV cannot tell.

    Raises OSError if the disk fails. FFmpeg has the same error for a damaged file, so Python reads it.
    """
    if find_spec("av") is None or not path.lower().endswith((".mp4", ".mov")):
        return
    import av

    unknown = contextlib.suppress(av.error.FFmpegError, AttributeError)
    with open(path, "rb") as file, unknown, av.open(file, metadata_errors="ignore") as container:
        yield from (packet.is_discard for packet in container.demux(video=0))


def count_hidden_start(path: str) -> int:
    """A clip that was cut without encoding begins with the packets since the key frame before it."""
    hidden = 0
    for count, is_hidden in enumerate(hidden_flags(path), 1):
        hidden += is_hidden
        if hidden == 0 or count - hidden > DELAYED_MAX:
            break
    return hidden
