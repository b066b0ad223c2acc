"""Lists, scores and matches the possible limbs of a bottom-up model's peaks, which are on the CPU.

sleap-nn takes about twenty tensor operations for each limb of each frame, and some wait for the GPU.
These functions only rearrange indexes and scores, and leave the arithmetic to sleap-nn's.
"""

import itertools
from collections.abc import Sequence
from typing import Any

import numpy as np
import torch
from scipy.optimize import linear_sum_assignment
from sleap_nn.inference.ops import paf


def list_candidates(
    peak_nodes: Any, edges: Sequence[tuple[int, int]], nodes: int
) -> list[tuple[int, int, int]]:
    """Returns the edge and the two peaks of each pair, in the order of `get_connection_candidates`."""
    peaks: list[list[int]] = [[] for _ in range(nodes)]
    node_of = peak_nodes.tolist()
    # The sort is not stable, so only the same call gives sleap-nn's order.
    for peak in torch.argsort(peak_nodes).tolist():
        peaks[node_of[peak]].append(peak)
    return [
        (edge, one, other)
        for edge, (start, end) in enumerate(edges)
        for one in peaks[start]
        for other in peaks[end]
    ]


def score_candidates(
    scorer: Any, fields: Any, peaks: list[Any], peak_nodes: list[Any]
) -> tuple[Any, ...]:
    """Returns what `PAFScorer.score_paf_lines` does, with one read of `fields`, which may be on a GPU."""
    listed = [list_candidates(nodes, scorer.edge_inds, scorer.n_nodes) for nodes in peak_nodes]
    counts = list(map(len, listed))
    rows = np.fromiter(itertools.chain.from_iterable(itertools.chain(*listed)), np.int64)
    edges = torch.from_numpy(rows[::3].astype(np.int32))
    pairs = torch.from_numpy(rows.reshape(-1, 3)[:, 1:].copy())
    frames = torch.from_numpy(np.arange(len(counts)).repeat(counts))
    firsts = torch.tensor([0, *itertools.accumulate(map(len, peaks))])
    all_peaks, all_pairs = torch.cat(peaks), pairs + firsts[frames, None]
    places = paf.make_line_subs(
        all_peaks, all_pairs, edges, scorer.n_points, scorer.pafs_stride, fields.shape[1:3]
    )
    lines = fields[(frames[:, None, None], *places.unbind(-1))].cpu()
    longest = scorer.max_edge_length_ratio * max(fields.shape[1:]) * scorer.pafs_stride
    scores = paf.score_paf_lines(lines, all_peaks, all_pairs, longest, scorer.dist_penalty_weight)
    return tuple(list(one.split(counts)) for one in (edges, pairs, scores))


def match_candidates(edges: Any, pairs: Any, scores: Any, edge_count: int) -> tuple[Any, ...]:
    """Returns what `match_candidates_sample` does, for the pairs from `list_candidates`."""
    edges, pairs, scores = edges.numpy(), pairs.numpy(), scores.numpy()
    order = np.lexsort((pairs[:, 1], pairs[:, 0], edges))
    costs, starts = np.where(np.isnan(scores), np.inf, -scores)[order], pairs[order, 0].tolist()
    limits = np.searchsorted(edges, range(edge_count + 1)).tolist()
    matches: list[tuple[int, int, int, int]] = []
    for edge, (first, stop) in enumerate(zip(limits, limits[1:])):
        if first < stop:
            width = starts[first:stop].count(starts[first])
            rows, columns = linear_sum_assignment(costs[first:stop].reshape(-1, width))
            for row, column in zip(rows.tolist(), columns.tolist()):
                matches.append((edge, row, column, first + row * width + column))
    *indexes, places = np.array(matches, np.int32).reshape(-1, 4).T.copy()
    return tuple(map(torch.from_numpy, (*indexes, -costs[places])))
