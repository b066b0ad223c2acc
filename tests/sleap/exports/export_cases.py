"""Writes each kind of pose file as `KIND/predictions.slp`. Arguments: FOLDER"""

import json
import sys
from pathlib import Path

import h5py
import numpy as np
import sleap_io as sio

RANDOM = np.random.default_rng(1)
ODD_NUMBERS = [0.0, -0.0, 3.0, 1e-4, 9.9e-5, 1e-7, 1e15, 1e16, -1.5e22, np.inf, np.nan, 0.1 + 0.2]
# None begins like a formula, which we escape and sleap-io does not.
ODD_NAMES = [
    "a,b",
    'say "nan"',
    "two\nlines",
    " ",
    "",
    "möuse 鼠",
    "1=1",
    "x],[y",
    "a\r",
    "🐭",
    "ｍ",
]


def predictions(frames, tracks=(), parts=("tail", "Head", "ear.l"), length=None, odd=False):
    """`frames` has the track numbers of each frame's animals, with -1 for none."""
    shape = {} if length is None else {"shape": (length, 8, 8, 1)}
    video = sio.Video("/w/a.mp4", backend_metadata=shape, open_backend=False)
    skeleton = sio.Skeleton(list(parts), edges=list(zip(parts, parts[1:]))[:2], name="mouse")
    labels = sio.Labels(videos=[video], skeletons=[skeleton], tracks=[*map(sio.Track, tracks)])
    labels.provenance["model"] = "/w/model"
    labels.provenance["args"] = {"b": [30.0, 1e-7, 2**70, None], "1": 'é, "{'}

    def animal(track):
        pose = sio.PredictedInstance.from_numpy(
            RANDOM.uniform(0, 1000, (len(parts), 2)).astype(np.float32),
            skeleton,
            RANDOM.random(len(parts)),
            score=RANDOM.choice(ODD_NUMBERS) if odd else RANDOM.random(),
            track=labels.tracks[track] if track >= 0 else None,
            tracking_score=RANDOM.choice([None, 0.7]),
        )
        if odd:
            pose.points["xy"] = RANDOM.choice(ODD_NUMBERS, (len(parts), 2))
        pose.points["visible"] = RANDOM.random(len(parts)) < 0.8
        return pose

    labels.labeled_frames = [
        sio.LabeledFrame(video, at, [*map(animal, frames[at])]) for at in frames
    ]
    return labels


def corrected(labels, step=1):
    for frame in labels.labeled_frames[::step]:
        source = frame.instances[0]
        points = RANDOM.choice([1.5, 2.0, np.nan], (len(labels.skeleton), 2))
        label = sio.Instance.from_numpy(
            points, labels.skeleton, source.track, from_predicted=source
        )
        label.points["visible"] = RANDOM.random(len(points)) < 0.8
        frame.instances.append(label)
    return labels


def changed(change):
    labels = predictions({0: [0, 1], 1: [1]}, TWO)
    change(labels)
    return labels


def add_video(labels):
    """Its frames lie between the others, and use only the second track."""
    other = sio.Video("/w/b.mp4", backend_metadata={"shape": (7, 8, 8, 1)}, open_backend=False)
    labels.videos.append(other)
    labels.labeled_frames.append(
        sio.LabeledFrame(labels.videos[0], 3, [labels[0].instances.pop(0)])
    )
    labels[1].video = other


def add_crop(path):
    with h5py.File(path, "r+") as file:
        file["video_crops"] = np.bytes_(json.dumps([{"video": 0, "crop": [1, 2, 4, 8], "fill": 0}]))


def list_images(labels):
    labels.video.backend_metadata.update(filename="/w/1.png", filenames=["/w/1.png", "/w/2.png"])


def store_video(path, backend):
    """Stores the video's entry as it is given, whereas sleap-io would tidy its paths."""
    with h5py.File(path, "r+") as file:
        del file["videos_json"]
        file["videos_json"] = [np.bytes_(json.dumps({"backend": backend}))]


def downgrade(path, version):
    """Stores the file as an early SLEAP on Windows did."""
    with h5py.File(path, "r+") as file:
        file["metadata"].attrs["format_id"] = version
        rows = file.pop("instances")[:]
        file["instances"] = rows[[name for name in rows.dtype.names if name != "tracking_score"]]
    store_video(path, {"filename": "C:/w/a.mp4"})


TWO = ["track_0", "track_1"]
CASES = {
    "tracked": predictions({0: [0, 1], 1: [1, 0], 2: [], 5: [1]}, TWO, length=9),
    "untracked": predictions({3: [-1], 4: [-1, -1, -1], 5: [], 6: [-1, -1]}, length=4),
    "one body part": predictions({0: [-1]}, parts=["centroid"]),
    "unused and absent tracks": predictions({0: [2], 1: [], 2: [0]}, "abc"),
    "odd numbers": predictions({at: [0, 1] for at in range(20)}, TWO, odd=True),
    "odd names": predictions({0: range(len(ODD_NAMES))}, ODD_NAMES, [*filter(None, ODD_NAMES)]),
    "several blocks, with broken tracks": predictions(
        {at: [at // 30 % 6, 6] if at % 11 else [] for at in [*range(7, 150), 400]},
        "abcdefg",
        [f"part {at}" for at in range(400)],
    ),
    "a long absence": predictions({at: [0] * (at in (1, 40_001)) for at in range(40_003)}, TWO),
    "frames out of order": predictions({2: [-1], 1: [-1]}),
    "corrected": corrected(predictions({at: [-1, -1] for at in range(9)})),
    "corrected and shuffled": corrected(
        predictions({int(at): [0, 1] for at in RANDOM.permutation(3_000)}, TWO), step=7
    ),
    "a crowd": predictions(
        {at: [-1] * 9 for at in range(220)}, parts=[f"p{at}" for at in range(400)]
    ),
    "tracks of one name": predictions({at: [at // 5] for at in range(10)}, "aa"),
    "a symmetry": changed(lambda labels: labels.skeleton.add_symmetry("ear.l", "tail")),
    "images": changed(list_images),
    "an unused skeleton": changed(lambda labels: labels.skeletons.append(sio.Skeleton(["corner"]))),
    "two videos": changed(add_video),
    "a crop": predictions({0: [0, 1]}, TWO, length=3),
    "format 1.0": corrected(predictions({0: [0, 1]}, TWO)),
    "format 1.1": corrected(predictions({0: [0, 1]}, TWO)),
    "no frames": predictions({}, length=5),
    "no animals": predictions({0: []}),
}
STORED_VIDEOS = {
    "a video on Windows": {"filename": "D:\\w\\day 1/a.mp4"},
    "a video on a share": {"filename": "\\\\server\\w\\a.mp4"},
    "an untidy video path": {"filename": "./w//./../a.mp4"},
    "images on Windows": {"filename": "w\\1.png", "filenames": ["w\\1.png", "w\\2.png"]},
}
CASES.update({case: predictions({0: [0, 1]}, TWO) for case in STORED_VIDEOS})

for case, labels in CASES.items():
    path = Path(sys.argv[1], case, "predictions.slp")
    path.parent.mkdir()
    labels.save(str(path))
    if case.startswith("format"):
        downgrade(path, float(case.split()[1]))
    if case == "a crop":
        add_crop(path)
    if case in STORED_VIDEOS:
        store_video(path, STORED_VIDEOS[case])
