"""Checks that two sleap-nn results have the same content.

compare_results.py ACTUAL_MODEL ACTUAL.slp EXPECTED_MODEL EXPECTED.slp ACTUAL_METRICS_JSON
"""

import csv
import json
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


def check_metrics(reported: str, model: str) -> None:
    """Compares the reported figures with the pickled metrics, which the product never reads."""
    [row] = json.loads(reported)
    saved = np.load(Path(model, "metrics.val.0.npz"), allow_pickle=True)["metrics"].item()
    distances, visibility = saved["distance_metrics"], saved["visibility_metrics"]
    parts = {part["name"]: part["error_median_px"] for part in row["weakest_parts"]}
    pairs = [
        (row["error_median_px"], distances["p50"]),
        (row["error_p95_px"], distances["p95"]),
        (row["map"], saved["voc_metrics"]["oks_voc.mAP"]),
        (row["precision"], visibility["precision"]),
        (row["recall"], visibility["recall"]),
        ([parts["head"], parts["tail"]], np.nanmedian(distances["dists"], axis=0)),
    ]
    for actual, expected in pairs:
        np.testing.assert_allclose(actual, expected, rtol=1e-9)


def main(
    model: str, predictions: str, expected_model: str, expected_predictions: str, metrics: str
) -> None:
    check_metrics(metrics, model)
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
