"""Gives sleap-nn's tracker the predictions of shards, without loading all their frames."""

import json
from collections.abc import Iterator

from ..poses.pose_tables import TABLES, create_tables
from ..stage.shard_record import Shard
from .prediction_spool import SPOOLED_FRAMES, PackedFrame


def create_without_frames(shards: list[Shard], video: str, path: str) -> None:
    import h5py
    import numpy as np

    with h5py.File(path, "w") as merged:
        with h5py.File(shards[0]["path"]) as first:
            for name in set(first) - {*TABLES, "videos_json"}:
                first.copy(name, merged)
            create_tables(merged, like=first)
        # Only the last shard knows if the video is longer than its header says.
        with h5py.File(shards[-1]["path"]) as last:
            # The shards name the video as its owner does, and tracking may have to open it.
            entry = json.loads(last["videos_json"][0])
            entry["filename"] = entry["backend"]["filename"] = video
            text = np.bytes_(json.dumps(entry, separators=(",", ":")))
            merged.create_dataset("videos_json", data=[text], maxshape=(None,))


def packed_blocks(path: str) -> Iterator[list[PackedFrame]]:
    """Reads a shard's frames. sleap-nn writes the animals and their points in order."""
    import h5py
    import numpy as np

    with h5py.File(path) as file:
        for start in range(0, len(file["frames"]), SPOOLED_FRAMES):
            frames = file["frames"][start : start + SPOOLED_FRAMES]
            first = int(frames["instance_id_start"][0])
            animals = file["instances"][first : int(frames["instance_id_end"][-1])]
            poses = []
            if len(animals) > 0:
                rows = slice(int(animals["point_id_start"][0]), int(animals["point_id_end"][-1]))
                points = file["pred_points"][rows].reshape(len(animals), -1)
                xy = np.stack([points["x"], points["y"]], axis=-1).tolist()
                scores = (points["score"].tolist(), animals["score"].tolist())
                poses = list(zip(xy, *scores, strict=True))
            columns = frames[["frame_idx", "instance_id_start", "instance_id_end"]].tolist()
            yield [(index, poses[begin - first : end - first]) for index, begin, end in columns]
