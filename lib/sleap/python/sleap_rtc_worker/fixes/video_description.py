"""Saves every video with its `backend`. Without that, sleap-io cannot load those of .seq files."""

from typing import Any

from ..upstream.availability import fits
from ..upstream.patching import Function, intercept, once_per_program


@once_per_program
def describe_every_video() -> None:
    if not fits("video_description"):
        return

    @intercept("sleap_io.io.slp:video_to_dict")
    def describe(plain: Function, video: Any, *args: Any, **options: Any) -> Any:
        entry = plain(video, *args, **options)
        if "backend" not in entry:
            facts = {name: getattr(video, name) for name in ("shape", "grayscale", "fps")}
            kind = type(video.backend).__name__
            entry["backend"] = {"type": kind, "filename": entry["filename"], **facts}
        return entry
