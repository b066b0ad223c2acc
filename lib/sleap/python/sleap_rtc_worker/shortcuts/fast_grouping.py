"""Lists, scores and matches the possible limbs of a bottom-up model's peaks.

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
) -> tuple[Any, Any]:
    """Returns what `get_connection_candidates` does: the edge and the two peaks of each pair."""
    peaks: list[list[int]] = [[] for _ in range(nodes)]
    node_of = peak_nodes.tolist()
    # The sort is not stable, so only the same call on the same device gives sleap-nn's order.
    for peak in torch.argsort(peak_nodes).tolist():
        peaks[node_of[peak]].append(peak)
    pairs = [pair for start, end in edges for pair in itertools.product(peaks[start], peaks[end])]
    counts = [len(peaks[start]) * len(peaks[end]) for start, end in edges]
    return (
        torch.from_numpy(np.arange(len(edges), dtype=np.int32).repeat(counts)),
        torch.from_numpy(np.array(pairs, np.int64).reshape(-1, 2)).to(peak_nodes.device),
    )


def score_candidates(
    scorer: Any, fields: Any, peaks: list[Any], peak_nodes: list[Any]
) -> tuple[Any, ...]:
    """Returns what `PAFScorer.score_paf_lines` does, but finds the lines of all frames in one call."""
    edges, pairs = zip(
        *(list_candidates(nodes, scorer.edge_inds, scorer.n_nodes) for nodes in peak_nodes)
    )
    firsts = itertools.accumulate(map(len, peaks), initial=0)
    all_pairs = torch.cat([own + first for own, first in zip(pairs, firsts)])
    lines = paf.make_line_subs(
        torch.cat(peaks),
        all_pairs,
        torch.cat(edges),
        scorer.n_points,
        scorer.pafs_stride,
        fields.shape[1:3],
    )
    longest = scorer.max_edge_length_ratio * max(fields.shape[1:]) * scorer.pafs_stride
    # The sums stay separate for each frame, because their rounding may depend on their number.
    scores = [
        paf.score_paf_lines(
            fields[at][own.unbind(-1)], peaks[at], pairs[at], longest, scorer.dist_penalty_weight
        )
        for at, own in enumerate(lines.split(list(map(len, pairs))))
    ]
    return list(edges), list(pairs), scores


def match_candidates(edges: Any, pairs: Any, scores: Any, edge_count: int) -> tuple[Any, ...]:
    """Returns what `match_candidates_sample` does, for the pairs from `list_candidates`."""
    edges, pairs, scores = (one.detach().cpu().numpy() for one in (edges, pairs, scores))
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
