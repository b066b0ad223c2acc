"""Chooses the batch size of a video on a GPU, if the job names none.

The size changes how a GPU rounds. It therefore follows only from the whole job's frames and the kind
of card, and never from free memory, cores, or the frames that one shard or attempt has to predict.
"""

import bisect
from collections.abc import Sequence

# Every size is a power of two between these. The first is sleap-nn's default.
BATCH_SIZE_MIN, BATCH_SIZE_MAX = 4, 64
# A shorter video keeps the default. Lower: its shards get very different numbers of frames.
ENLARGED_FRAMES_MIN = 4 * BATCH_SIZE_MAX
# Higher: hardly faster, and each decoder holds more memory.
BATCH_PIXELS_MAX = 2**24
# The card's memory for each pixel of a batch. The default models need under half of it.
BYTES_PER_PIXEL = 2**10


def common_multiple(wanted: Sequence[int], claimed: int) -> int:
    """Returns the largest size that any worker chooses, for a video whose header has `claimed` frames."""
    is_long = bisect.bisect_left(wanted, claimed) >= ENLARGED_FRAMES_MIN
    return BATCH_SIZE_MAX if is_long else BATCH_SIZE_MIN


def fitting_size(largest: int, pixel_count: int, card_bytes: int) -> int:
    size, pixels_max = largest, min(BATCH_PIXELS_MAX, card_bytes // BYTES_PER_PIXEL)
    while size > BATCH_SIZE_MIN and size * pixel_count > pixels_max:
        size //= 2
    return size
