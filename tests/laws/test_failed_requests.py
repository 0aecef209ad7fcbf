"""Making requests fail never meets an upper limit on their latency that was missed."""

from hypothesis import example, given
from hypothesis import strategies as st
from support.histories.timelines import fault, info, metrics_of, ok

from splitbrain.experiments.measure import expect

CRASH = fault("crash", 6_000, 11_000)
STEP_MS, TIMEOUT_MS = 250, 200
LATENCIES = ["latency_p50_ms", "latency_p95_ms", "latency_p99_ms", "latency_max_ms"]
LIMITS = [
    *(f"{name} < {{0}}ms" for name in (*LATENCIES, "latency_p90_ms", "latency_mean_ms")),
    *(f"{name}[during=crash] <= {{0}}% * latency_max_ms[phase=steady]" for name in LATENCIES),
    *(f"{name}[during=crash] / latency_p50_ms[phase=steady] < {{0}}%" for name in LATENCIES),
    "{0}ms >= latency_p50_ms[during=crash] + latency_mean_ms",
    "latency_p95_ms[during=crash] - latency_p50_ms[phase=steady] < {0}ms",
    "1s / latency_p50_ms > 1000 / {0}",
]
requests = st.lists(st.tuples(st.integers(1, 150), st.booleans()), min_size=1, max_size=20)
"""The latency of each request during the crash, and whether it is made to fail."""


def holds(text, metrics):
    return expect.judge(expect.parse(text), metrics, {})[0]


def history(during_crash):
    operations = [ok(due_ms, 100) for due_ms in range(1_000, 5_000, STEP_MS)]
    for index, (took_ms, fails) in enumerate(during_crash):
        due_ms = 6_000 + index * STEP_MS
        operations.append(info(due_ms, TIMEOUT_MS) if fails else ok(due_ms, took_ms))
    return operations


@given(requests, st.integers(1, 200))
@example([(1, False), (150, True)], 120)
def test_failed_requests_never_meet_a_missed_limit(during_crash, bound):
    all_answered = metrics_of(history((took_ms, False) for took_ms, _ in during_crash), faults=[CRASH])
    some_failed = metrics_of(history(during_crash), faults=[CRASH])
    for text in (limit.format(bound) for limit in LIMITS):
        if holds(text, all_answered) is not True:
            assert holds(text, some_failed) is not True, text


def test_the_label_answered_lets_failed_requests_meet_a_limit():
    metrics = metrics_of(history([(1, False), (150, True)]), faults=[CRASH])
    assert holds("latency_max_ms[answered=true] < 120ms", metrics) is True
    assert holds("latency_mean_ms[answered=true] < 120ms", metrics) is True
    assert holds("latency_mean_ms < 120ms", metrics) == "unknown"
