"""Affected requests over time as stacked areas, which all charts and strips of a page draw. Harm is height."""

from itertools import groupby
from typing import TypeAlias

import numpy as np

from splitbrain.experiments.results.harms.shares import Share, Shares

Areas: TypeAlias = dict[str, str]  # an SVG path for each layer that occurs, from the back; a step is 1 wide

HEIGHT = 100
LEAST_HEIGHT = 5  # so that a single request shows
LAYERS = {  # from the bottom, with their text in a legend
    "throughput": "lost throughput",
    "failed": "failed",
    "refused": "refused",
    "stale": "stale",
    "slow": "slow",
    "fine": "fine",
}


def harmed_shares(shares: Shares) -> Share:
    """(layers but `fine`, steps). In a closed loop the whole is the usual throughput; requests share what is left."""
    lost = np.zeros_like(shares.failed) if shares.lost_throughput is None else shares.lost_throughput
    requests = np.array([shares.failed, shares.refused, shares.stale, shares.slow])
    return np.asarray(np.vstack([lost, requests * (1 - lost)]) * shares.has_requests)


def areas_of(shares: Shares) -> Areas:
    """Each area reaches down to the axis, behind the layers below it. A step without requests is a gap."""
    harmed = harmed_shares(shares)
    heights = (HEIGHT * harmed).round().clip(LEAST_HEIGHT).astype(int) * (harmed > 0)
    heights[heights.argmax(axis=0), np.arange(heights.shape[1])] -= (heights.sum(axis=0) - HEIGHT).clip(0)
    tops = [*(heights.cumsum(axis=0) * (heights > 0)), HEIGHT * shares.has_requests]
    return {
        layer: _path(top.tolist()) for layer, top in zip(reversed(LAYERS), reversed(tops), strict=True) if top.any()
    }


def _path(tops: list[int]) -> str:
    outline = "".join(f"V{HEIGHT - top}h{len(list(steps))}" for top, steps in groupby(tops))
    return f"M0 {HEIGHT}{outline}V{HEIGHT}z"
