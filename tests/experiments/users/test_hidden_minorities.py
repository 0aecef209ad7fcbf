"""Harm that an overall value hides, in made-up tables of 12 s with a fault from 4 s to 8 s."""

import numpy as np
import pytest
from support.stores.made_up_users import compared

from splitbrain.experiments.compare.answer.verdict import result
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.requests import Group, Requests
from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.measure.users.windows import FaultSpan

MS = 1_000_000
DUE_MS = np.arange(0, 12_000, 20)
NEVER, DURING, AFTER, QUARTER = DUE_MS < 0, DUE_MS // 4_000 == 1, DUE_MS >= 8_000, DUE_MS % 80 == 0


def reads(waits_ms=2, stale=NEVER):
    times_ns, errors = (DUE_MS * MS, (DUE_MS + waits_ms) * MS), np.full(len(DUE_MS), "")
    return Requests(*times_ns, np.ones_like(DUE_MS), ~NEVER, ~NEVER, stale.astype(int), 0 * DUE_MS, errors)


def table(**workloads):
    requests = {Group("eu", name, "read"): each for name, each in workloads.items()}
    return Table(Span(0, 12_000 * MS), [FaultSpan("delay", 1, Span(4_000 * MS, 8_000 * MS))], requests, ())


@pytest.mark.parametrize(("waits_ms", "is_named"), [(np.where(DURING & QUARTER, 700, 3), True), (700, False)])
def test_the_verdict_names_a_p99_that_moved_much_further_than_the_median(waits_ms, is_named):
    verdict = result(compared([table(shop=reads())] * 8, [table(shop=reads(waits_ms))] * 8))
    assert "700 ms, not 2 ms" in verdict
    assert ("p99" in verdict) == is_named


def test_the_verdict_says_that_a_p99_rose_even_if_each_window_has_few_requests():
    a, b = (table(shop=reads(waits_ms).where(QUARTER)) for waits_ms in (2, np.where(AFTER & (DUE_MS < 8_500), 700, 2)))
    assert "a p99 latency of 700 ms, not 2 ms" in result(compared([a] * 8, [b] * 8))
