"""An upper limit on a latency counts a request without an answer as too slow."""

import pytest
from support.histories.made import MS, WARM_UP_MS, figures, operation, recording

from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.metric_name import same_metric
from splitbrain.experiments.measure.recording import Unsent
from splitbrain.experiments.results.judge.judge import judged_line
from splitbrain.experiments.results.judge.unanswered_limits import why_unanswered
from splitbrain.experiments.results.overview.expectations import expectation_words
from splitbrain.experiments.run.trial import judged_lines

READS = [operation(WARM_UP_MS + took_ms, took_ms) for took_ms in range(1, 9)]
LOST_WRITE = operation(WARM_UP_MS + 9, 100, function="write", outcome="info", error="timed-out")
UNSENT = Unsent(node=3, intended_ns=(WARM_UP_MS + 10) * MS, workload="register")
RUN = recording([*READS, LOST_WRITE], abandoned=[UNSENT])
"""Of ten requests, eight are answered in 1 to 8 ms. The median of the answers is 4 ms, and that of all is 5 ms."""
HOLDS = {
    "latency_p50_ms <= 5ms": True,
    "latency_p50_ms < 5ms": False,
    "5ms > latency_p50_ms": False,
    "latency_p50_ms * 2 < 10ms": False,
    "1s / latency_p50_ms > 200": False,
    "latency_p90_ms < 1h": False,
    "latency_p99_9_ms < 1h": False,
    "latency_max_ms < 1h": False,
    "latency_p50_ms[op=write] < 1h": False,
    "latency_p50_ms[answered=true] < 5ms": True,
    "latency_max_ms[answered=true, op=read] <= 8ms": True,
    "latency_p99_ms[answered=true, phase=steady] <= 8ms": True,
    "latency_p50_ms[op=write,answered=true] < 1h": "unknown",
    "latency_p50_ms == 4ms": True,
    "latency_p50_ms >= 5ms": False,
    "latency_p99_ms > 1s": False,
    "latency_p99_ms <= 2 * latency_p50_ms": False,
    "latency_p99_ms[answered=true] <= 2 * latency_p50_ms": True,
    "latency_p99_ms[answered=true] < 2 * latency_p50_ms": False,  # failures don't help the larger side
    "latency_p50_ms + latency_p90_ms < 1h": False,
    "latency_p50_ms - latency_p90_ms < 0ms": True,
    "latency_mean_ms < 5ms": "unknown",
    "latency_mean_ms < 4ms": False,
    "latency_mean_ms > 4ms": True,
    "latency_mean_ms[answered=true] < 5ms": True,
    "ok >= 85% * operations": False,
}


@pytest.fixture(scope="module")
def metrics():
    return figures([*READS, LOST_WRITE], abandoned=[UNSENT])


@pytest.mark.parametrize("text", HOLDS)
def test_a_run_and_a_hunt_count_unanswered_requests_only_in_upper_limits(metrics, text):
    of_run = judged_line(text, expect.GroupRun(None, (), metrics, {}))
    assert of_run.holds == HOLDS[text]
    assert judged_lines([text], RUN, {})[text] == of_run


def test_a_failure_names_the_unanswered_requests_unless_the_answers_are_too_slow():
    lines = judged_lines(["latency_p99_ms < 1s", "latency_p99_ms < 2ms"], RUN, {})
    assert [(line.holds, line.value, line.reason or "") for line in lines.values()] == [
        (
            False,
            8,
            "2 of 10 requests got no response, which counts as too slow "
            "(`latency_p99_ms[answered=true]` limits only the answered requests)",
        ),
        (False, 8, ""),
    ]


@pytest.mark.parametrize(
    ("text", "holds", "reason"),
    [
        ("a.latency_p99_ms < 1s", False, "4 of 20 requests in 2 runs got no response"),
        ("b.latency_p99_ms < 1s", True, ""),
        ("latency_p99_ms < 1s in 30% of runs", True, ""),
        ("latency_p99_ms < 1s in 50% of runs", False, "4 of 20 requests in 2 runs got no response"),
        ("a.latency_p99_ms <= b.latency_p99_ms", False, "4 of 20 requests in 2 runs got no response"),
        ("b.latency_p99_ms <= a.latency_p99_ms", True, ""),
    ],
)
def test_a_group_counts_them_in_each_run(metrics, text, holds, reason):
    runs = [expect.GroupRun("a", (seed,), metrics, {}) for seed in (1, 2)]
    runs.append(expect.GroupRun("b", (1,), figures(READS), {}))
    line = expect.parse(text)
    assert expect.judge_group(line, runs)[0] == holds
    assert why_unanswered(line, runs).partition(",")[0] == reason


@pytest.mark.parametrize(
    ("text", "without_lag", "holds"),
    [
        ("latency_p99_ms < 1s", {"latency_p99_ms": 2}, False),
        ("latency_p99_ms < 1s", {"latency_p99_ms": 2, "availability": 1}, "unknown"),
        ("latency_p99_ms < 1ms", {"latency_p99_ms": 2, "availability": 1}, False),
        ("latency_p50_ms < 4ms", {"latency_p50_ms": 2, "latency_p50_ms[answered=any]": 3}, "unknown"),
        ("latency_p50_ms < 3ms", {"latency_p50_ms": 2, "latency_p50_ms[answered=any]": 3}, False),
    ],
)
def test_lag_excuses_only_the_failures_and_waits_that_it_may_have_caused(metrics, text, without_lag, holds):
    assert expect.judge(expect.parse(text), metrics, {}, without_lag=without_lag)[0] == holds


@pytest.mark.parametrize(("limit", "holds"), [("1s", True), ("1ms", False)])
def test_the_metrics_that_an_earlier_release_stored_keep_their_result(limit, holds):
    """Its `failed` counted each compare that found another value, and a group is judged by what its runs stored."""
    line = expect.parse(f"latency_p50_ms < {limit}")
    assert expect.judge(line, {"latency_p50_ms": 4, "failed": 1}, {})[0] == holds


@pytest.mark.parametrize(
    ("metric", "error"),
    [
        ("latency_p99_ms[answered=false]", "write answered=true"),
        ("latency_p99_ms[answered=any]", "write answered=true"),
        ("availability[answered=true]", "has no label 'answered'"),
    ],
)
def test_only_a_latency_takes_the_label_and_only_as_true(metric, error):
    with pytest.raises(expect.MalformedExpectation, match=error):
        expect.reference(metric)


def test_the_label_names_the_stored_percentile():
    text, stored = "latency_p99_ms[answered=true,op=read]", "latency_p99_ms[op=read]"
    reference = expect.reference(text)
    assert reference.name + reference.labels == same_metric(text, [stored]) == stored
    assert expectation_words(f"{text} < 1s") == "latency p99 (read) of answered requests is below 1 s"
