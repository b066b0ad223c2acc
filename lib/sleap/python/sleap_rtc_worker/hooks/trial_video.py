"""Reads the self-test's video, whose pictures show their frame's number.

A picture has four by four cells. The first eleven are the bits of the number, in Gray code. The last
is blue, except in the first frames, which are grey. Frames are dropped after the tenth, so a reader
that seeks by time gets other pictures. `tests/fixtures/generate.py` writes it.
"""

from typing import Any

import numpy as np

CELLS, NUMBER_BITS = 4, 11
# They need a jump in each direction.
PROBED_FRAMES = (700, 45)


def code_of(picture: Any, brightest: float) -> int:
    """Returns the number that an RGB or grey picture shows, with one more bit if it shows its blue."""
    rows, columns = (slice(side // CELLS // 2, None, side // CELLS) for side in picture.shape[:2])
    cells = picture[rows, columns].reshape(CELLS**2, -1) > brightest / 2
    bits = np.logical_xor.accumulate(cells[:NUMBER_BITS, 0][::-1])[::-1]
    is_blue = cells[-1, -1] and not cells[-1, 0]
    return int(np.append(bits, is_blue) @ (1 << np.arange(NUMBER_BITS + 1)))


def require_fixed_reads(video: Any) -> None:
    """Fails if sleap-io reads past our fixes, as for labels, flow and renderings."""
    singly = [code_of(video[frame], 255) for frame in PROBED_FRAMES]
    together = [code_of(picture, 255) for picture in video[list(PROBED_FRAMES)]]
    if any(code % 2**NUMBER_BITS != x for code, x in zip(singly + together, 2 * PROBED_FRAMES)):
        raise RuntimeError("sleap-io reads the wrong frames of a video with dropped frames")
    if min(singly) < 2**NUMBER_BITS:
        raise RuntimeError("sleap-io loses the colour of a video that starts grey")
