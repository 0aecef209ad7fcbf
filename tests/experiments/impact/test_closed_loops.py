"""The harms of clients who send nothing while they wait, on evidence that is written out by hand."""

import pytest
from support.stores.made_evidence import CLOSED, Hit, Step, impact_of, made, ns, spans_s


def test_the_share_of_failures_is_that_of_the_time_for_which_the_clients_waited():
    harms = impact_of(made([Step(5, 9)], [Hit(5, 9, every=5, wait_s=0.02)], **CLOSED)).harms
    (failures,) = (harm for harm in harms if harm.kind == "failed")
    assert (failures.count, failures.share) == (40, pytest.approx(1 / 3, abs=0.01))


def test_a_lowered_rate_is_a_slow_harm_without_a_count():
    evidence = made([Step(5, 9)], [], **CLOSED)
    due_ns = evidence.requests.due_ns
    is_sent = (due_ns < ns(5)) | (due_ns >= ns(9)) | (due_ns % ns(0.08) < ns(0.04))
    (found,) = impact_of(evidence._replace(requests=evidence.requests.where(is_sent))).harms
    assert (found.kind, found.count, spans_s(found)) == ("slow", 0, [(5, 9)])
    assert (found.throughput_ops_s, found.usual_throughput_ops_s, found.share) == pytest.approx((25, 50, 0.5), rel=0.02)
