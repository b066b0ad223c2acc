"""Checks that two sleap-nn results have the same content.

    compare_results.py ACTUAL_MODEL ACTUAL.slp EXPECTED_MODEL EXPECTED.slp
"""

import csv
import sys
from pathlib import Path

import numpy as np
import sleap_io as sio
import torch


def losses(model: str) -> list[list[float]]:
    with Path(model, "training_log.csv").open(newline="") as log:
        columns = ("epoch", "train/loss", "val/loss")
        return [[float(row[name] or "nan") for name in columns] for row in csv.DictReader(log)]


def weights(model: str) -> object:
    return torch.load(Path(model, "best.ckpt"), weights_only=False)["state_dict"]


def describe(labels: sio.Labels) -> object:
    return (
        [Path(video.filename).resolve() for video in labels.videos],
        labels.skeleton.node_names,
        [(frame.frame_idx, [each.track.name for each in frame]) for frame in labels],
    )


def main(model: str, predictions: str, expected_model: str, expected_predictions: str) -> None:
    np.testing.assert_allclose(losses(model), losses(expected_model), rtol=1e-6)
    torch.testing.assert_close(weights(model), weights(expected_model))
    actual, expected = sio.load_slp(predictions), sio.load_slp(expected_predictions)
    assert describe(actual) == describe(expected), (describe(actual), describe(expected))
    points = expected.numpy(return_confidence=True)
    assert np.isfinite(points).any(), "The reference has no predictions to compare with"
    np.testing.assert_allclose(actual.numpy(return_confidence=True), points, atol=1e-4)
    print(f"{len(losses(model))} epochs, {len(actual)} frames, {len(actual.tracks)} tracks")


if __name__ == "__main__":
    main(*sys.argv[1:])
