"""Draws two fish whose ends differ only in colour, and compares what programs make of them.

colour_project.py draw FOLDER       writes videos/tank.mp4, and two, one, moved and val.slp
colour_project.py poses FILE...     prints the frames, tracks and points of each file
colour_project.py weights FILE...   prints a digest of the weights in each checkpoint
"""

import hashlib
import json
import sys
from pathlib import Path

import numpy as np
import sleap_io as sio

SIZE, FRAMES = 96, 30
LABELLED, VALIDATED, SUGGESTED = range(0, FRAMES, 2), (3, 25), (5, 13, 21)
#: Frames without the second fish, which break its track, and without any.
ALONE, EMPTY = range(15, 22), (9,)
#: Each body part's offset along and across the fish, and its colour.
PARTS = {
    "head": (9, 0, (230, 20, 20)),
    "body": (0, 4, (20, 200, 20)),
    "tail": (-9, 0, (20, 20, 230)),
}


def poses_in(frame: int) -> list[np.ndarray]:
    poses = []
    for fish in range(0 if frame in EMPTY else 1 if frame in ALONE else 2):
        angle = 0.09 * frame + np.pi * fish
        outward = np.array([np.cos(angle), np.sin(angle)])
        heading = np.array([-outward[1], outward[0]])
        centre = SIZE / 2 + (24 + 4 * fish) * outward
        poses.append(np.array([centre + a * heading + b * outward for a, b, _ in PARTS.values()]))
    return poses


def picture(frame: int) -> np.ndarray:
    y, x = np.mgrid[:SIZE, :SIZE]
    image = np.full((SIZE, SIZE, 3), 15.0)
    for pose in poses_in(frame):
        for (px, py), (_, _, colour) in zip(pose, PARTS.values()):
            blob = np.exp(-((x - px) ** 2 + (y - py) ** 2) / 14)
            image = np.maximum(image, blob[..., None] * colour)
    return image.astype(np.uint8)


def draw(folder: Path) -> None:
    path = folder / "videos" / "tank.mp4"
    path.parent.mkdir()
    sio.save_video(np.stack([picture(frame) for frame in range(FRAMES)]), str(path))
    skeleton = sio.Skeleton(list(PARTS), edges=[("body", "head"), ("body", "tail")])
    for name, count in (("two", 2), ("one", 1), ("moved", 2), ("val", 2)):
        video = sio.load_video(str(path))
        frames = [
            sio.LabeledFrame(
                video,
                frame,
                [sio.Instance.from_numpy(pose, skeleton) for pose in poses_in(frame)[:count]],
            )
            for frame in (VALIDATED if name == "val" else LABELLED)
        ]
        if name == "moved":
            video.replace_filename("/mnt/rig/tank.mp4", open=False)
        suggestions = [sio.SuggestionFrame(video, frame) for frame in SUGGESTED]
        labels = sio.Labels(frames, videos=[video], skeletons=[skeleton], suggestions=suggestions)
        labels.save(str(folder / f"{name}.slp"))


def poses(file: str) -> list[dict[str, object]]:
    return [
        {
            "frame": int(frame.frame_idx),
            "tracks": [instance.track and instance.track.name for instance in frame],
            "points": np.nan_to_num([one.numpy() for one in frame], nan=-1).ravel().tolist(),
        }
        for frame in sio.load_slp(file, open_videos=False)
    ]


def weights(file: str) -> str:
    import torch

    state = torch.load(file, map_location="cpu", weights_only=False)["state_dict"]
    return hashlib.sha256(b"".join(one.numpy().tobytes() for one in state.values())).hexdigest()


if __name__ == "__main__":
    verb, *paths = sys.argv[1:]
    if verb == "draw":
        draw(Path(paths[0]))
    else:
        print(json.dumps([{"poses": poses, "weights": weights}[verb](path) for path in paths]))
