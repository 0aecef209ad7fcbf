"""What a user got for a request. Harms, strips, charts and verdicts all count these classes."""

from collections.abc import Iterable
from typing import NamedTuple

import numpy as np

from splitbrain.experiments.measure.users.columns import Column, Mask, RequestColumns
from splitbrain.experiments.results.harms.evidence.evidence import Evidence
from splitbrain.experiments.results.store.harms import Harm


class Classes(NamedTuple):
    """Counts of requests, in arrays of one shape. A request is in the first class that fits it."""

    failed: Column  # no answer, or an error; a failed compare is an answer
    refused: Column  # the service replied that it would not do it
    stale: Column  # a read that missed an acknowledged write
    slow: Column  # see `classify`
    fine: Column

    @property
    def answered(self) -> Column:
        """Unlike `RequestColumns.answered`, this leaves out the refusals."""
        return self.stale + self.slow + self.fine

    @property
    def requests(self) -> Column:
        return self.failed + self.refused + self.answered


def classify(evidence: Evidence, harms: Iterable[Harm] = ()) -> Classes:
    """The classes of the requests at each index.

    An answer is slow if it exceeds its workload's `late_margin`, or belongs to a slowdown among `harms`.
    """
    facts, requests = evidence
    is_slow = requests.late > 0
    for harm in harms:
        # Only a slowdown has `slow_from_ms`: for each group of its users, the least wait that is slow.
        for group, limit_ms in zip(harm.users, harm.slow_from_ms, strict=False):
            if limit_ms is not None:
                of_group = requests.of(frozenset([facts.users.index(group)]))
                over_limit = of_group[requests.waits_ns[of_group] / 1e6 >= limit_ms]
                is_slow[over_limit] |= is_during(harm, requests.where(over_limit))
    refused = evidence.refusals()
    stale = np.minimum(requests.stale, requests.answered - refused)
    fresh = requests.answered - refused - stale
    slow = np.where(is_slow, fresh, 0)
    return Classes(
        failed=requests.sizes - requests.answered, refused=refused, stale=stale, slow=slow, fine=fresh - slow
    )


def is_during(harm: Harm, requests: RequestColumns) -> Mask:
    """The requests that were due in a harm's spans, or in flight as one began."""
    begins_ns, ends_ns = np.rint(np.reshape(harm.spans_ms, (-1, 2)).T * 1e6)
    # A request meets a span if more spans have begun than have ended.
    spans_begun = begins_ns.searchsorted(requests.ended_ns, "right")
    spans_ended = ends_ns.searchsorted(requests.due_ns, "right")
    return np.asarray(spans_begun > spans_ended)
