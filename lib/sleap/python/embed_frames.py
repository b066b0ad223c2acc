"""Saves labels as a package with their frames embedded. Arguments: SOURCE RELINKED TARGET FRAMES.

RELINKED is SOURCE with the paths that its videos have on this machine, as a worker would give it to
sleap-nn. FRAMES is sleap-io's `embed` option. Exits with 3 if this Python has no sleap-io, and with
4 if the package does not hold exactly the pictures of the videos.
"""

from __future__ import annotations

import hashlib
import inspect
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, NamedTuple

try:
    import sleap_io as sio
    from sleap_io.io import slp
    from sleap_io.io.video_reading import MediaVideo
except ImportError:
    sys.exit(3)

INEXACT = 4
# `cv2.CAP_PROP_POS_FRAMES`.
OPENCV_POSITION = 1
# As in `lost_colour.py`.
ROUNDING_LEVELS = 3
# A video's position in the labels, and a frame of it.
Place = tuple[int, int]


class Picture(NamedTuple):
    pixel_type: str
    shape: tuple[int, ...]
    # sleap-nn builds the network for the size and channels that the video states.
    stated_shape: tuple[int, ...]
    digest: str
    is_misplaced: bool


def load(source: str, frames: str) -> Any:
    if "lazy" not in inspect.signature(sio.load_slp).parameters:
        return sio.load_slp(source, open_videos=False)
    labels = sio.load_slp(source, open_videos=False, lazy=True)
    drawn = any(getattr(labels, kind, []) for kind in ("masks", "bboxes", "centroids", "rois"))
    if drawn or "user" not in frames:
        return labels.materialize()
    # Frames that only have predictions stay out: a day of them fills the memory.
    return sio.Labels(
        labeled_frames=labels.user_labeled_frames,
        videos=labels.videos,
        tracks=labels.tracks,
        skeletons=labels.skeletons,
        suggestions=labels.suggestions,
        provenance=labels.provenance,
    )


def open_videos(labels: Any, relinked: str) -> None:
    """sleap-io chooses how to pack a video by its reader, so each needs one from the start.

    Only a reader that it builds while loading has all the settings that the labels record.
    """
    readers = {}
    for video, found in zip(labels.videos, slp.read_videos(relinked)):
        if Path(str(found.filename)) == Path(relinked):
            video.open()
        else:
            readers[video] = found
    labels.replace_videos(video_map=readers)


def describe_every_video() -> None:
    """sleap-io saves a .seq video without its `backend`, and then cannot load the package."""
    plain = slp.video_to_dict

    def describe(video: Any, *args: Any, **options: Any) -> Any:
        return {"backend": video.backend_metadata, **plain(video, *args, **options)}

    slp.video_to_dict = describe


def keep_colour() -> None:
    """sleap-io would pack only the red channel of a video whose first frame is grey.

    The package still calls the video grey, and a worker gives its colour to models that take it.
    """
    # From sleap-io 0.10, this method reads grey frames without calling that of its base class.
    plain = MediaVideo.get_frame
    starts_grey: dict[str, bool] = {}

    def get_frame(backend: Any, frame: int, **options: Any) -> Any:
        is_whole = options.get("downscale", 1) == 1
        if not (is_whole and backend.has_frame(frame) and backend.grayscale):
            return plain(backend, frame, **options)
        if backend.filename not in starts_grey:
            first = MediaVideo(backend.filename, plugin=backend.plugin)
            starts_grey[backend.filename] = first.detect_grayscale()
        picture = backend._read_frame(frame)
        few = picture[::4, ::4].astype("int16")
        has_colour = abs(few[..., 1:] - few[..., :1]).max() > ROUNDING_LEVELS
        return picture if has_colour and starts_grey[backend.filename] else picture[..., [0]]

    MediaVideo.get_frame = get_frame


def has_fallen_short(backend: Any, frame: int) -> bool:
    """OpenCV ends a seek at a damaged frame, and returns the picture that it has reached."""
    reader = getattr(backend, "inner", backend)
    is_opencv = isinstance(reader, MediaVideo) and reader.plugin == "opencv" and reader.keep_open
    return bool(is_opencv and reader.reader.get(OPENCV_POSITION) <= frame)


def needed_places(labels: Any, frames: str) -> list[Place]:
    labelled = {"all": labels, "suggestions": []}.get(frames, labels.user_labeled_frames)
    suggested = [] if frames == "user" else labels.suggestions
    positions = {video: position for position, video in enumerate(labels.videos)}
    return sorted({(positions[one.video], int(one.frame_idx)) for one in (*labelled, *suggested)})


def read_pictures(videos: list[Any], places: list[Place]) -> list[Picture]:
    pictures = []
    for position, frame in places:
        video = videos[position]
        stated = tuple(int(side) for side in video.shape[1:])
        image = video[frame]
        # A video that is stated to be grey shows only its red channel.
        image = image[..., :1] if stated[-1] == 1 else image
        digest = hashlib.sha256(image.tobytes()).hexdigest()
        is_misplaced = has_fallen_short(video.backend, frame)
        pictures.append(Picture(image.dtype.name, image.shape, stated, digest, is_misplaced))
    return pictures


def difference(wanted: Picture, packed: Picture) -> str:
    if wanted.is_misplaced:
        return "the video is damaged there"
    if wanted.pixel_type != packed.pixel_type:
        return f"its {wanted.pixel_type} pixels would become {packed.pixel_type}"
    if (wanted.shape, wanted.stated_shape) != (packed.shape, packed.stated_shape):
        return "its size or its number of channels would change"
    return "its pixels would change"


def main(source: str, relinked: str, target: str, frames: str) -> None:
    labels = load(source, frames)
    open_videos(labels, relinked)
    describe_every_video()
    keep_colour()
    places = needed_places(labels, frames)
    names = [video.filename for video in labels.videos]
    # A copy of the labels would open the videos again, without those settings.
    can_copy = "embed_inplace" in inspect.signature(labels.save).parameters
    with ThreadPoolExecutor(1) as thread:
        # Decoding takes most of the time, so the second reading runs beside the first.
        wanted = thread.submit(read_pictures, slp.read_videos(relinked), places)
        labels.save(target, embed=frames, **({"embed_inplace": True} if can_copy else {}))
    packed = read_pictures(slp.read_videos(target), places)
    for (position, frame), one, other in zip(places, wanted.result(), packed):
        if one != other:
            name = names[position]
            subject = name[frame] if isinstance(name, list) else f"frame {frame} of {name}"
            print(f"{subject}: {difference(one, other)}", file=sys.stderr)
            sys.exit(INEXACT)


if __name__ == "__main__":
    main(*sys.argv[1:])
