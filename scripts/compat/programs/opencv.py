"""A stand-in for `cv2` whose videos have 16 frames, no timestamps, and other pixels in each process.

Shards then run as usual, but their merge cannot show that they join, and predicts in one run. It
therefore needs no HDF5 library.
"""

import os

CAP_FFMPEG, CAP_PROP_FORMAT, CAP_PROP_FRAME_COUNT, CAP_PROP_POS_MSEC, CAP_PROP_LRF_HAS_KEY_FRAME = (
    range(5)
)
FRAMES = 16


class Image:
    def __getitem__(self, _index: object) -> "Image":
        return self

    def tobytes(self) -> bytes:
        return os.urandom(8)


class VideoCapture:
    def __init__(self, *_: object) -> None:
        self._grabbed = 0

    def read(self) -> tuple[bool, Image]:
        return True, Image()

    retrieve = read

    def grab(self) -> bool:
        self._grabbed += 1
        return self._grabbed <= FRAMES

    def get(self, _key: int) -> int:
        return FRAMES

    def release(self) -> None:
        pass
