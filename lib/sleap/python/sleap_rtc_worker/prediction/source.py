"""Opens a prediction's input, and lists the frames that `sleap-nn predict` would read."""

from __future__ import annotations

import bisect
import copy
import sys
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

import attrs
import numpy as np
import sleap_io as sio
from sleap_nn import cli
from sleap_nn.inference.providers import LabelsProvider, VideoProvider

from ..fixes.damaged_seeks import refuse_damaged_seeks
from ..fixes.exact_frames import ExactVideo, open_exactly
from ..fixes.replaced_reader import CountingReader, replace_reader
from ..poses.arrays import Integers
from .record_format import frame_keys
from .settings import SELECTIONS, Settings


@dataclass
class Source:
    # Those that the result names.
    videos: list[Any]
    # The video and the number of each frame, in the order of the result.
    keys: Integers
    # Set if the frames of its one video are counted. Otherwise sleap-io finds them.
    counted: CountingReader | None = None
    # Set for a model that starts from the labels of each frame.
    labelled: Any = None
    # Set for a shard: the frames of all shards.
    all_shards: Integers | None = None

    def with_labels(self, batch: Any, start: int) -> Any:
        """Adds the labels to a batch whose first frame has the position `start`."""
        if self.labelled is None:
            return batch
        part = copy.copy(self.labelled)
        part._labeled_frames = part._labeled_frames[start : start + len(batch.images)]
        part.batch_size = len(batch.images)
        return attrs.evolve(
            next(part._read_batches(lambda _frame: np.empty(0))), images=batch.images
        )


def open_counted(settings: Settings) -> ExactVideo | None:
    """Returns the one video whose frames are counted, if the input has such a video."""
    if settings.follows_labels:
        return None
    return open_exactly(
        settings.order.source, settings["video_index"] if settings.is_of_labels else None
    )


def limit_to(video: ExactVideo, settings: Settings) -> Sequence[int]:
    """Returns the wanted frames that the video has."""
    wanted = settings.wanted
    # SLEAP takes a video of another length for another video, so labels keep the header's.
    video.limit(min(wanted[-1] + 1, video.claimed) if settings.is_of_labels else wanted[-1] + 1)
    video.watch(wanted[0])
    if wanted[0] >= video.stop:
        sys.exit(f"--frames starts at {wanted[0]}, but the last frame is {video.stop - 1}")
    return wanted[: bisect.bisect_left(wanted, video.stop)]


def provider_of_labels(settings: Settings, frames: Any, predictor: Any) -> Any:
    labels, index = sio.load_slp(settings.order.source), settings["video_index"]
    filters = {name: settings[name] for name in (*SELECTIONS, "exclude_user_labeled")}
    needs_labels = predictor._needs_gt_instances()
    if index is None and not any(filters.values()):
        boxes = predictor._gt_box_fn(labels)
        return LabelsProvider(
            labels, frames=frames, only_labeled_frames=needs_labels, instance_box_fn=boxes
        )
    if index is not None:
        selection = cli._video_selection_from_kwargs(labels, index, {**filters, "frames": frames})
        if selection is not None:
            return selection.to_provider(needs_gt_instances=needs_labels)
        labels, _ = cli._scope_labels_to_video(labels, index, frames, synthesize_missing=True)
    return LabelsProvider(labels, **filters)


def keys_of(provider: Any) -> Integers:
    if isinstance(provider, VideoProvider):
        return frame_keys(0, provider._frame_indices)
    numbers = {id(video): at for at, video in enumerate(provider.videos)}
    frames = provider._labeled_frames
    return frame_keys([numbers[id(x.video)] for x in frames], [x.frame_idx for x in frames])


def open_source(settings: Settings, predictor: Any) -> Source:
    """Only labels need the `predictor`."""
    path, frames = settings.order.source, settings.frames
    needs_labels = settings.is_of_labels and predictor._needs_gt_instances()
    exact = None if needs_labels else open_counted(settings)
    counted = None if exact is None else replace_reader(exact, compares=True)
    if exact is None:
        refuse_damaged_seeks()
    else:
        frames = limit_to(exact, settings)
        if not settings.is_of_labels:
            return Source([sio.Video(path)], frame_keys(0, frames), counted)
    if settings.is_of_labels:
        provider = provider_of_labels(settings, frames, predictor)
        videos = provider.videos
    elif settings["video_dataset"] or settings["video_input_format"] != "channels_last":
        layout = {name: settings[f"video_{name}"] for name in ("dataset", "input_format")}
        provider = VideoProvider(path, frames=frames, **layout)
        videos = provider.videos
    else:
        provider, videos = VideoProvider(path, frames=frames), [sio.Video(path)]
    keys = keys_of(provider)
    firsts = np.sort(np.unique(keys, return_index=True)[1])
    if needs_labels and len(firsts) < len(keys):
        sys.exit("The labels list a frame twice. Open them in SLEAP, and merge those frames.")
    return Source(videos, keys[firsts], counted, provider if needs_labels else None)
