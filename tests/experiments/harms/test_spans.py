"""Sums and differences of spans."""

from support.stores.made_evidence import seconds, span

from splitbrain.experiments.measure.users.spans import union, without


def test_spans_that_touch_are_joined_and_leave_no_gap():
    spans = [span(7, 9), span(1, 5), span(2, 3), span(5, 6), span(13, 12)]
    assert seconds(union(spans)) == [(1, 6), (7, 9)]
    assert seconds(without(span(2, 10), spans)) == [(6, 7), (9, 10)]
