"""Two drawn animals that walk across a few pictures, for trainings that take seconds.

    animals.py draw FOLDER   writes animals.mp4, two.pkg.slp (both animals, with their identities, and
                             masks where sleap-io knows them) and one.pkg.slp (the first alone)
    animals.py tell FILE     prints of predictions: frames, instances, identities
    animals.py clips FOLDER COUNT FRAMES   writes clip1.mp4, clip2.mp4, ...
    animals.py dump FILE...  prints the frames, points and tracks of each file of predictions
"""

import json
import sys
from pathlib import Path

import numpy as np
import sleap_io as sio

SIZE, FRAMES = 96, 12
# The row of each animal, and how bright it is.
ANIMALS = ((28, 1.0), (68, 0.6))


def pose(step: int):
    """Returns a picture, and each animal's points and mask."""
    y, x = np.mgrid[:SIZE, :SIZE]
    head = 24 + 4 * step
    # Bent, so that the box around one has an area.
    points = [
        np.array([(head, row), (head - 8, row + 5), (head - 16, row)], float)
        for row, _ in ANIMALS
    ]
    glow = [
        shade * sum(
            (1 - part / 4) * np.exp(-((x - px) ** 2 + (y - py) ** 2) / 14)
            for part, (px, py) in enumerate(body)
        )
        for body, (_, shade) in zip(points, ANIMALS)
    ]
    picture = (20 + 220 * sum(glow)).clip(0, 255).astype(np.uint8)
    return picture, [(body, light > 0.2) for body, light in zip(points, glow)]


def write_video(path: Path, steps):
    pictures, bodies = zip(*map(pose, steps))
    sio.save_video(np.stack(pictures)[..., None].repeat(3, axis=-1), str(path))
    return bodies


def clips(folder: Path, count: int, frames: int) -> None:
    """The animals walk back and forth, at another speed in each video."""
    last = FRAMES - 1
    for number in range(1, count + 1):
        walked = np.arange(frames) * (0.3 + number / (2 * count))
        write_video(folder / f"clip{number}.mp4", abs(walked % (2 * last) - last))


def draw(folder: Path) -> None:
    skeleton = sio.Skeleton(["head", "body", "tail"], edges=[("head", "body"), ("body", "tail")])
    tracks = [sio.Track("light"), sio.Track("dark")]
    film = folder / "animals.mp4"
    bodies = write_video(film, range(FRAMES))
    video = sio.load_video(str(film))
    for name, count in (("two", 2), ("one", 1)):
        frames = [
            frame_of(video, index, skeleton, list(zip(animals, tracks))[:count])
            for index, animals in enumerate(bodies)
        ]
        labels = sio.Labels(frames, videos=[video], skeletons=[skeleton], tracks=tracks[:count])
        labels.save(str(folder / f"{name}.pkg.slp"), embed="user")


def frame_of(video, index, skeleton, animals):
    instances = [
        sio.Instance.from_numpy(points, skeleton=skeleton, track=track)
        for (points, _), track in animals
    ]
    masks = {}
    if hasattr(sio, "UserSegmentationMask"):
        masks["masks"] = [
            sio.UserSegmentationMask.from_numpy(mask, track=track, instance=instance)
            for ((_, mask), track), instance in zip(animals, instances)
        ]
    return sio.LabeledFrame(video=video, frame_idx=index, instances=instances, **masks)


def tell(file: str) -> None:
    labels = sio.load_slp(file, open_videos=False)
    instances = [instance for frame in labels for instance in frame]
    identities = {instance.track.name for instance in instances if instance.track is not None}
    print(json.dumps(
        {"frames": len(labels), "instances": len(instances), "identities": len(identities)}
    ))


def dump(file: str):
    return [
        {
            "frame": int(frame.frame_idx),
            "instances": [
                {
                    "track": instance.track and instance.track.name,
                    "score": repr(float(instance.score)),
                    "points": repr(instance.numpy(scores=True).tolist()),
                }
                for instance in frame
            ],
        }
        for frame in sio.load_slp(file, open_videos=False)
    ]


if __name__ == "__main__":
    verb, path, *rest = sys.argv[1:]
    if verb == "draw":
        draw(Path(path))
    elif verb == "clips":
        clips(Path(path), *map(int, rest))
    elif verb == "dump":
        print(json.dumps([dump(file) for file in [path, *rest]]))
    else:
        tell(path)
