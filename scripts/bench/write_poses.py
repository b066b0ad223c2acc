"""Writes tracked predictions of two animals that walk at random. Arguments: FILE FRAMES FORMAT [corrected]

FORMAT is 2 or 3. With `corrected`, a person has moved one pose in the middle frame.
"""

import json
import sys

import h5py
import numpy as np
import sleap_io as sio

ANIMALS, POINTS = 2, 13


def store_as_columns(file: h5py.File, nodes: list[str]) -> None:
    """Converts the file to format 3, which sleap-io writes only from 0.10."""
    for table, own_id in (
        ("frames", "frame_id"),
        ("instances", "instance_id"),
        ("points", None),
        ("pred_points", None),
    ):
        rows = file.pop(table)[:]
        columns = {name: rows[name] for name in rows.dtype.names if name != own_id}
        if own_id is None:
            columns.update(verified=columns.pop("complete"), labeled=np.ones(len(rows), bool))
        if table == "frames":
            columns["is_negative"] = np.zeros(len(rows), bool)
        for name, values in columns.items():
            wide = np.float64 if values.dtype.kind == "f" else np.int64
            file[f"{table}/{name}"] = values if values.itemsize == 1 else values.astype(wide)
    attributes = file["metadata"].attrs
    metadata = json.loads(attributes["json"])
    del metadata["skeletons"], metadata["nodes"]
    attributes.update(
        json=np.bytes_(json.dumps(metadata)), format_id=3.0, required_features=["skeletons_json"]
    )
    file["skeletons_json"] = np.bytes_(
        json.dumps([{"nodes": nodes, "edges": [], "symmetries": []}])
    )


path, count, version = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
random = np.random.default_rng(1)
shape = (count, 1_024, 1_024, 1)
video = sio.Video("video.mp4", backend_metadata={"shape": shape}, open_backend=False)
skeleton = sio.Skeleton([f"point{index}" for index in range(POINTS)])
poses = [
    sio.PredictedInstance.from_numpy(np.ones((POINTS, 2)), skeleton, track=sio.Track(f"track_{at}"))
    for at in range(ANIMALS)
]
sio.Labels([sio.LabeledFrame(video, 0, poses)]).save(path)
with h5py.File(path, "r+") as file:
    frames, instances, points = (
        np.tile(file.pop(name)[:], count) for name in ("frames", "instances", "pred_points")
    )
    frames["frame_id"] = frames["frame_idx"] = np.arange(count)
    frames["instance_id_start"] = frames["frame_id"] * ANIMALS
    frames["instance_id_end"] = frames["instance_id_start"] + ANIMALS
    instances["instance_id"] = np.arange(count * ANIMALS)
    instances["frame_id"] = instances["instance_id"] // ANIMALS
    instances["point_id_start"] = instances["instance_id"] * POINTS
    instances["point_id_end"] = instances["point_id_start"] + POINTS
    instances["score"], instances["tracking_score"] = random.random((2, len(instances)))
    # Models compute in single precision, which takes up to 17 digits as a double.
    for axis in "xy":
        steps = random.normal(0, 1, (count, ANIMALS * POINTS))
        points[axis] = np.abs(512 + steps.cumsum(axis=0)).astype(np.float32).ravel()
    points["score"] = random.random(len(points), np.float32)
    points["visible"] = random.random(len(points)) > 0.03
    if sys.argv[4:] == ["corrected"]:
        middle = count // 2
        source = middle * ANIMALS
        at = source + ANIMALS
        instances = np.insert(instances, at, instances[source])
        instances["instance_id"] = np.arange(len(instances))
        instances[["instance_type", "from_predicted", "point_id_start", "point_id_end"]][at] = (
            0,
            source,
            0,
            POINTS,
        )
        frames["instance_id_end"][middle:] += 1
        frames["instance_id_start"][middle + 1 :] += 1
        kind = file.pop("points").dtype
        moved = points[source * POINTS : (source + 1) * POINTS][list(kind.names)].astype(kind)
        moved["x"] += 5
        file["points"] = moved
    file.update(frames=frames, instances=instances, pred_points=points)
    if version == 3:
        store_as_columns(file, skeleton.node_names)
