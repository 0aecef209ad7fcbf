"""What a user got for a request. Harms, strips, charts and verdicts all count these classes."""

from collections.abc import Iterable
from typing import NamedTuple

import numpy as np

from splitbrain.experiments.measure.users.columns import Column, Mask, RequestColumns
from splitbrain.experiments.results.harms.evidence.evidence import Evidence
from splitbrain.experiments.results.store.harms import SlowAnswers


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


def classify(evidence: Evidence, slow_answers: Iterable[SlowAnswers] = ()) -> Classes:
    """The classes of the requests at each index.

    Args:
        slow_answers: those that the run's cells state. An answer beyond its `late_margin` is slow in any case.
    """
    requests = evidence.requests
    is_slow = (requests.late > 0) | _is_among(slow_answers, requests)
    refused = evidence.refusals()
    stale = np.minimum(requests.stale, requests.answered - refused)
    fresh = requests.answered - refused - stale
    slow = np.where(is_slow, fresh, 0)
    return Classes(
        failed=requests.sizes - requests.answered, refused=refused, stale=stale, slow=slow, fine=fresh - slow
    )


def _is_among(slow_answers: Iterable[SlowAnswers], requests: RequestColumns) -> Mask:
    is_among = np.zeros(len(requests.due_ns), bool)
    for slow in slow_answers:
        during = slice(*requests.due_ns.searchsorted([slow.first_due_ns, slow.last_due_ns + 1]))
        due = requests.where(during)
        has_waited = (due.ended_ns >= slow.first_ended_ns) & (due.waits_ns >= slow.least_wait_ns)
        is_among[during] |= (due.users == slow.group) & has_waited
    return is_among
