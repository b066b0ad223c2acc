"""Refuses a video that cannot be opened, for which older releases of sleap-nn save no poses."""

import sys

from ..upstream.availability import must_fit


def require_readable(path: str) -> None:
    if not must_fit("unreadable_video"):
        return
    from sleap_io import load_video
    from sleap_io.io.video_reading import MediaVideo

    if path.lower().endswith(MediaVideo.EXTS) and len(load_video(path)) == 0:
        sys.exit(f"Cannot read any frame of {path}. Check that it plays, or encode it again.")
