"""Keeps the axes of an HDF5 recording that labels describe as `channels_first`.

sleap-io forgets them whenever it opens a video again, as sleap-nn does to cache frames and to
predict. It would then take the channels for rows, and the rows for channels.
"""

from typing import Any

from ..upstream.availability import must_fit
from ..upstream.patching import Function, intercept, once_per_program


@once_per_program
def keep_hdf5_axes() -> None:
    if not must_fit("hdf5_axes"):
        return

    @intercept("sleap_io:Video.open")
    def open_with_axes(plain: Function, video: Any, *args: Any, **options: Any) -> None:
        plain(video, *args, **options)
        # A cropped video reads through another backend.
        backend = getattr(video.backend, "inner", video.backend)
        is_transposed = video.backend_metadata.get("input_format") == "channels_first"
        if is_transposed and hasattr(backend, "input_format"):
            backend.input_format = "channels_first"
