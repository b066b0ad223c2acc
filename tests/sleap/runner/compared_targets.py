"""Compares sparse targets with sleap-nn's on seeded cases, and with planted faults. Prints JSON."""

import contextlib
import io
import json
import os
import pickle
import random
from unittest import mock

import numpy as np
import torch
from sleap_nn.data.confidence_maps import generate_confmaps, generate_multiconfmaps
from sleap_nn.data.edge_maps import generate_pafs
from sleap_rtc_worker.shortcuts import sparse_targets
from sleap_rtc_worker.shortcuts.checked_calls import is_identical
from sleap_rtc_worker.upstream.patching import undo_patches

CASES = 1000
ODDITIES = [np.nan, np.nan, np.inf, -np.inf, -0.0, 1e-30, 1e-42, -700, 5e3, 3e8, -1e19, 3e38]


def targets_of(seed):
    chance = np.random.default_rng(seed)
    stride = int(chance.choice([1, 2, 4, 8]))
    size = [int(chance.integers(1, stride * chance.choice([3, 130, 130, 130]))) for _ in "yx"]
    animals, parts = int(chance.integers(1, 5)), int(chance.choice([1, 2, 5, 13]))
    centres = chance.uniform(-0.1, 1.1, (1, animals, 1, 2)) * size[::-1]
    points = centres + chance.normal(0, chance.choice([0.3, 8, 60]), (1, animals, parts, 2))
    if chance.random() < 0.3:
        points = points.round()
    is_odd = chance.random(points.shape) < chance.choice([0, 0.05, 0.3])
    points[is_odd] = chance.choice(ODDITIES, is_odd.sum())
    points[:, chance.random(animals) < 0.1] = np.nan
    points = points.astype(
        "f8" if chance.random() < 0.05 else "f4", order=chance.choice(["C", "F"])
    )
    points = torch.from_numpy(points)
    # An edge from a part to itself is a limb without length.
    edges = torch.from_numpy(chance.integers(parts, size=(parts, 2)))
    sigma = float(chance.choice([0.05, 0.7, 1.5, 2.5, chance.uniform(0, 4), 50]))
    return [
        generate_confmaps(points[:, 0], size, sigma, stride),
        generate_multiconfmaps(points, size, int(chance.integers(animals + 1)), sigma, stride),
        generate_multiconfmaps(points[:, :, 0], size, animals, sigma, stride, is_centroids=True),
        generate_pafs(points, size, float(chance.choice([0.1, 4, 15, 75, 1e4])), stride, edges),
    ]


def ordinary_maps(seed):
    return generate_confmaps(torch.tensor([[[90.3 + seed, 120.6]]]), (255, 301), 2.5, 2)


def ordinary_fields(seed):
    points = torch.tensor([[[[90.3 + seed, 120.6], [60, 70]]]])
    return generate_pafs(points, (255, 301), 75.0, 1, torch.tensor([[0, 1]]))


def random_states():
    return pickle.dumps([random.getstate(), np.random.get_state(), torch.get_rng_state().numpy()])


def compare(compute, seeds, off="", faulty=None):
    """Returns the seeds whose targets differ, whether windows were used, and the log."""
    expected, states = [compute(seed) for seed in seeds], random_states()

    def maybe_narrow(grid, coordinates, reach, plain=sparse_targets.window):
        # A faulty window loses only denormals.
        kind, power = ("maps", 0.5) if len(coordinates) == 1 else ("fields", 0.25)
        share = (88 / sparse_targets.UNDERFLOW) ** power if kind == faulty else 1
        return plain(grid, coordinates, share * reach)

    window = mock.Mock(wraps=maybe_narrow)
    with (
        mock.patch.dict(os.environ, SLEAP_RTC_SHORTCUTS_OFF=off),
        mock.patch.multiple(sparse_targets, window=window),
        contextlib.redirect_stderr(io.StringIO()) as log,
    ):
        sparse_targets.use_sparse_targets()
        window.reset_mock()
        differing = [
            seed for seed, one in zip(seeds, expected) if not is_identical(one, compute(seed))
        ]
    undo_patches()
    assert random_states() == states, "A random number was drawn"
    return {"differing": differing, "is_used": window.called, "log": log.getvalue()}


results = {
    "groups": [compare(targets_of, range(first, first + 100)) for first in range(0, CASES, 100)],
    "off": compare(targets_of, range(20), off="sparse_targets"),
    "faulty_maps": compare(ordinary_maps, range(20), faulty="maps"),
    "faulty_fields": compare(ordinary_fields, range(20), faulty="fields"),
}
print(json.dumps(results))
