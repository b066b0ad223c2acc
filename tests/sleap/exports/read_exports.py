"""Compares each folder's exports with its `seen.json`, in every reader. Arguments: DOCS FOLDER...

pandas and movement read them with the manual's own recipes. Prints the number of folders that agree.
"""

import contextlib
import io
import json
import os
import re
import sys
from collections import Counter
from pathlib import Path
from typing import Any

import h5py
import numpy as np
import pandas as pd
import pynwb
from numpy.testing import assert_allclose, assert_array_equal

Pose = dict[str, Any]
MANUAL = "".join(
    Path(sys.argv[1], page).read_text("utf-8") for page in ("files.md", "first_model.md")
)
RECIPES = re.findall(r"```python\n(.*?)```", MANUAL, re.DOTALL)
unused_recipes = set(RECIPES)


def run_recipe(word: str, track: str = "") -> dict[str, Any]:
    """Returns the variables of the recipe that has `word`."""
    (recipe,) = (one for one in RECIPES if word in one)
    unused_recipes.discard(recipe)
    code = recipe.replace("tables/day1/cage3", "cage.predictions")
    code = code.replace('"track=track_0"', repr(f"track={track}"))
    variables: dict[str, Any] = {}
    with contextlib.redirect_stdout(io.StringIO()):
        exec(code, variables)  # noqa: S102 - the manual's own code
    return variables


def points_of(pose: Pose) -> Any:
    return np.array([point or [np.nan] * 2 for point in pose["points"]])


def assert_same_rows(found: list[Any], wanted: list[Any]) -> None:
    """Compares texts, in which NaN equals NaN."""
    assert sorted(map(str, found)) == sorted(map(str, wanted)), (found, wanted)


def with_slots(poses: list[Pose]) -> list[Pose]:
    """Adds the name of the track that the manual promises each pose. No seed takes such a name."""
    counts: Counter[Any] = Counter()
    for pose in sorted(poses, key=lambda pose: pose["place"])[::-1]:
        track = pose["track"]
        counts[pose["frame"], track] += 1
        number = counts[pose["frame"], track] - bool(track)
        stem = f"{track}_duplicate" if track else "untracked"
        pose["slot"] = track if number == 0 else stem if number == 1 else f"{stem}_{number}"
    return poses


class Study:
    def __init__(
        self, parts: list[str], length: int, fps: int, tracks: list[str], poses: list[Pose]
    ) -> None:
        self.parts, self.length, self.fps, self.poses = parts, length, fps, with_slots(poses)
        self.tracks = [name for name in tracks if any(pose["track"] == name for pose in poses)]
        self.slots = {pose["slot"] for pose in poses}

    def track_arrays(self, slot: str, label_score: float) -> tuple[Any, Any]:
        """Returns the positions and scores, by frame and body part."""
        values = np.full((self.length, len(self.parts), 3), np.nan)
        for pose in self.poses:
            if pose["slot"] == slot:
                values[pose["frame"], :, :2] = points_of(pose)
                values[pose["frame"], :, 2] = pose["score"] or label_score
        return values[..., :2], values[..., 2]

    def check_csv(self) -> None:
        table, combined = pd.read_csv("cage.predictions.csv"), run_recipe("read_csv")["table"]
        assert (combined.pop("video") == "day1/cage3").all()
        assert_allclose(
            list(combined.pop("time_s")), list(table["frame_idx"] / self.fps), atol=1e-6
        )
        pd.testing.assert_frame_equal(combined, table, check_exact=True)
        table = table.fillna({"track": 0})
        columns = sorted(f"{part}.{value}" for part in self.parts for value in ("x", "y", "score"))
        assert list(table) == ["track", "frame_idx", "instance.score", *columns], list(table)
        assert table["frame_idx"].is_monotonic_increasing
        scored = ["instance", *self.parts]
        found = [
            (
                row["frame_idx"],
                row["track"] or None,
                [[row[f"{part}.{axis}"] for axis in "xy"] for part in self.parts],
                [row[f"{name}.score"] for name in scored],
            )
            for row in table.to_dict("records")
        ]
        wanted = [
            (
                pose["frame"],
                pose["track"] and pose["slot"],
                points_of(pose).tolist(),
                [pose["score"] or np.nan] * len(scored),
            )
            for pose in self.poses
        ]
        assert_same_rows(found, wanted)

    def check_analysis(self) -> None:
        with h5py.File("cage.predictions.analysis.h5") as file:
            positions = file["tracks"][:].transpose(0, 3, 2, 1)
            scores = file["point_scores"][:].transpose(0, 2, 1)
            occupied = np.argwhere(file["track_occupancy"][:]).tolist()
            names, parts = (
                [name.decode() for name in file[key]] for key in ("track_names", "node_names")
            )
        assert parts == self.parts
        if self.tracks:
            assert names[: len(self.tracks)] == self.tracks
            assert sorted(names) == sorted(self.slots)
            wanted = [self.track_arrays(name, np.nan) for name in names]
            assert_array_equal(positions, [one for one, _ in wanted])
            assert_array_equal(scores, [one for _, one in wanted])
            present = {(pose["frame"], pose["slot"]) for pose in self.poses}
            assert {(frame, names[slot]) for frame, slot in occupied} == present
        else:
            assert_same_rows(
                [
                    (frame, positions[slot, frame].tolist(), scores[slot, frame, 0].item())
                    for frame, slot in occupied
                ],
                [
                    (pose["frame"], points_of(pose).tolist(), pose["score"] or np.nan)
                    for pose in self.poses
                ],
            )
        loaded = run_recipe("compute_speed")["poses"].position.loc[:, :, parts, names]
        assert_array_equal(loaded.values.transpose(3, 0, 2, 1), positions)
        filtered = run_recipe("filter_by_confidence")["position"].values.transpose(3, 0, 2, 1)
        assert_array_equal(filtered, np.where(scores[..., None] < 0.5, np.nan, positions))

    def check_nwb(self) -> None:
        path = Path("cage.predictions.nwb")
        with pynwb.NWBHDF5IO(path) as file:
            module = file.read().processing["SLEAP_VIDEO_000_cage"]
            assert set(module.data_interfaces) == {f"track={name}" for name in self.slots}
            for name in self.slots:
                positions, scores = self.track_arrays(name, 1)
                scores[np.isnan(positions[..., 0])] = np.nan
                # The video is gone, and its frame rate alone gives no times.
                times = np.full(self.length, np.nan)
                for at, part in enumerate(self.parts):
                    series = module[f"track={name}"].pose_estimation_series[part]
                    assert_array_equal(series.data[:], positions[:, at])
                    assert_array_equal(series.confidence[:], scores[:, at])
                    assert_allclose(series.get_timestamps(), times)
        loaded = run_recipe("from_nwb_file", name)["poses"].position.loc[:, :, self.parts]
        assert_array_equal(loaded.values[..., 0].transpose(0, 2, 1), positions)
        assert_allclose(loaded.time, times)

    def check_quality(self) -> None:
        (video,) = json.loads(Path("quality.json").read_text())["videos"]
        counts = {one["animals"]: one["frames"] for one in video["animal_counts"] if one["animals"]}
        assert counts == Counter(Counter(pose["frame"] for pose in self.poses).values())
        assert video["tracks"] == len(self.tracks)
        assert_allclose(
            video["missing_points"], np.isnan([*map(points_of, self.poses)]).mean(), atol=1e-4
        )


for folder in sys.argv[2:]:
    os.chdir(folder)
    study = Study(**json.loads(Path("seen.json").read_text()))
    for check in (study.check_csv, study.check_analysis, study.check_nwb, study.check_quality):
        try:
            check()
        except Exception as error:
            raise AssertionError(f"Seed {Path(folder).name} fails {check.__name__}") from error
assert not unused_recipes, unused_recipes
print(len(sys.argv[2:]))
