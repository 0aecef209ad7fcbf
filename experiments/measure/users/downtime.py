"""Downtime: for how long a group of users was not served.

A second in which none of their requests is served counts in full. A second in which a quarter of them is not served
counts as 0.25 s. `requests.py` decides which requests were served.

Requests only sample the time, so the share between them is estimated:

- In an open loop, requests are due at their own rate. Each stands for the time around it (`of_open_loop`).
- In a closed loop, a client that waits sends nothing, so counting requests would hide an outage. The time that clients
  spend on unserved requests counts instead (`of_closed_loop`).

If the run ends before the users recover, their downtime is only a lower bound (`lasts_to_end`).
"""

from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.requests import Requests

REACH_NS = 1_000_000_000  # the most time before and after a series of unserved requests that counts with it
REACH_GAPS = 5  # or this many median gaps between requests, if that is more
WINDOW = 50  # requests in a row, among which the share that was not served counts

# These four decide only whether users had recovered by the end.
RECOVERED_NS = 1_000_000_000  # a series of served requests that lasts so long shows a recovery, as on the strips
LAST_REQUESTS = 20  # up to the last unserved one; they give the share that was not served at that time
STILL_DOWN = 0.1  # a smaller share is no outage that could last
BY_CHANCE = 0.05  # a shorter series that is less likely than this also shows a recovery


class Downtime(NamedTuple):
    """The downtime up to each of some times. It grows linearly between them."""

    times_ns: NDArray[np.float64]
    totals_ns: NDArray[np.float64]

    def within_ns(self, span: Span) -> float:
        before_ns, until_ns = np.interp(span, self.times_ns, self.totals_ns)
        return float(until_ns - before_ns)

    def share(self, span: Span) -> float:
        """The share that was not served."""
        return self.within_ns(span) / max(1, span.end_ns - span.begin_ns)


def of_open_loop(requests: Requests, span: Span, step_ns: int) -> Downtime:
    """Each request stands for the time that is nearer to it than to any other. Those of one step share its time."""
    requests = requests.due_in(span)
    if requests.served.all():
        return _integrated(np.array(span), np.zeros(1))
    due_ns, places = np.unique(requests.due_ns, return_inverse=True)
    shares = np.bincount(places, requests.sizes * ~requests.served) / np.bincount(places, requests.sizes)
    gaps_ns = np.diff(due_ns)
    reach_ns = max(REACH_NS, REACH_GAPS * int(np.median(gaps_ns)) if len(gaps_ns) else 0)
    borders_ns = np.r_[span.begin_ns, (due_ns[:-1] + step_ns + due_ns[1:]) // 2, span.end_ns]
    down, is_down = np.flatnonzero(shares), np.r_[False, shares > 0, False]
    begins_ns, ends_ns = borders_ns[down], borders_ns[down + 1]
    np.maximum(begins_ns, due_ns[down] - reach_ns, out=begins_ns, where=~is_down[down])
    np.minimum(ends_ns, due_ns[down] + step_ns + reach_ns, out=ends_ns, where=~is_down[down + 2])
    pauses = np.r_[0, gaps_ns > 2 * reach_ns].cumsum()
    times_ns = np.r_[span.begin_ns, _evened(down, down // WINDOW + pauses[down], begins_ns, ends_ns).ravel()]
    return _integrated(times_ns, np.column_stack([np.zeros(len(down)), shares[down]]).ravel())


def _evened(
    down: NDArray[np.intp], windows: NDArray[np.intp], begins_ns: NDArray[np.int64], ends_ns: NDArray[np.int64]
) -> NDArray[np.int64]:
    """Give equal time to all requests from a window's first unserved one to its last.

    Otherwise requests that fail because they come close together, as at a rate limiter, would count too little.

    Args:
        down: the indexes of the unserved requests. The other arrays have a value for each of them.

    Returns: (unserved, 2): when the time of each begins and ends.
    """
    first, last = windows.searchsorted(windows), windows.searchsorted(windows, "right") - 1
    each_ns = (ends_ns[last] - begins_ns[first]) / (down[last] + 1 - down[first])
    places = down - down[first]
    return np.column_stack([begins_ns[first] + (each_ns * (places + side)).astype(np.int64) for side in (0, 1)])


def of_closed_loop(requests: Requests, step_ns: int) -> Downtime:
    """Each client's time counts: the share is that of the open requests, and stays during a pause up to REACH_NS."""
    if requests.served.all():
        return _integrated(requests.due_ns[:1], np.zeros(0))
    times_ns, places = np.unique(np.r_[requests.due_ns, requests.ended_ns + step_ns - 1], return_inverse=True)
    waits_ns = (requests.ended_ns - requests.due_ns).clip(1)
    # The mean number of a row's requests that are open, in whole millionths, so that sums return to 0 exactly.
    clients = np.ceil(1e6 * requests.sizes * (waits_ns / (waits_ns + step_ns - 1)))
    changes = np.r_[clients, -clients]
    waiting = np.bincount(places, changes).cumsum()[:-1]
    shares = np.bincount(places, changes * np.tile(~requests.served, 2)).cumsum()[:-1] / waiting.clip(1)
    is_pause = (waiting == 0) & (np.diff(times_ns) <= REACH_NS)
    return _integrated(times_ns, np.where(is_pause, np.r_[0.0, shares][:-1], shares))


def _integrated(times_ns: NDArray[np.int64], shares: NDArray[np.float64]) -> Downtime:
    return Downtime(times_ns.astype(float), np.r_[0.0, (np.diff(times_ns) * shares).cumsum()])


def lasts_to_end(requests: Requests, span: Span, *, is_closed: bool) -> bool:
    """Whether the run ended before these users were seen to recover."""
    if is_closed and (~requests.served & (requests.ended_ns >= span.end_ns)).any():
        return True
    # An answer after the end shows nothing, since all faults are healed by then.
    requests = requests.where(~requests.served | (requests.ended_ns <= span.end_ns))
    if requests.served.all():
        return False
    last_ns = requests.due_ns[~requests.served][-1]
    if not requests.served[requests.due_ns >= last_ns - REACH_NS].any():
        return True
    since_ns = requests.due_ns[requests.due_ns > last_ns]
    if len(since_ns) and since_ns[-1] - since_ns[0] >= RECOVERED_NS:
        return False
    until_last = requests.due_in(Span(0, last_ns + 1))
    recent = until_last.due_in(Span(until_last.due_ns[-LAST_REQUESTS:][0], span.end_ns))
    unserved, served_since = recent.sizes[~recent.served].sum(), requests.sizes.sum() - until_last.sizes.sum()
    share = unserved / recent.sizes.sum()
    return bool(unserved > 1 and share >= STILL_DOWN and (1 - share) ** served_since >= BY_CHANCE)
