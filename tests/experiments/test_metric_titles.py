"""Names and values of metrics, as people read them."""

import pytest

from splitbrain.experiments.measure.metric_titles import short_value, title_of


@pytest.mark.parametrize(
    ("name", "title"),
    [
        ("availability[region=eu,op=read,during=crash]", "availability, read from eu during crash"),
        ("longest_outage_ms[phase=steady]", "longest outage, in steady state"),
        ("dirty_reads", "dirty reads"),
    ],
)
def test_a_title_has_no_identifier(name, title):
    assert title_of(name) == title


@pytest.mark.parametrize(
    ("name", "value", "text"),
    [
        ("availability", 0.8197, "82%"),
        ("availability", 0.9996, "99.96%"),
        ("availability", 1.0, "100%"),
        ("stale_reads_share", 0.0004, "0.04%"),
        ("latency_p50_ms", 359.8, "360 ms"),
        ("latency_p50_ms", 0.62, "0.62 ms"),
        ("latency_p99_ms", 1_538.0, "1.5 s"),
        ("throughput_ops_s", 48.4, "48/s"),
        ("elections", 1_807, "1,807"),
    ],
)
def test_a_value_has_few_digits(name, value, text):
    assert short_value(name, value) == text
