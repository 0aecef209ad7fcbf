"""One server with a queue tips where arithmetic says.

Let c be the server's capacity, r the rate of requests, s the factor of the surge, d its length, k the most attempts of
a request, and w the time in the queue that makes a client retry.

Without retries, the queue grows by sr - c a second in the surge, and then shrinks by c - r a second. So it empties
after d(sr - c) / (c - r). With retries, the service always recovers if kr < c. Otherwise there is a tipping point. From
t = cw / (sr - c) into the surge, new requests will be retried. Their retries arrive w later, and sustain the overload
if the queue is still that long, which requires d >= t + w(c - r) / ((s - 1)r).
"""

import pytest
from support.command import splitbrain, write

CAPACITY = 200.0  # requests a second
SURGE = 4
QUEUE = """\
name: queue
services: {shop: {api: {request: 5ms, cores: 1, workers: 1}}}
workload:
  calls: {clients: 2000, rate: RATE/s, mix: {read: 100%}, timeout: 2s, retry: {attempts: ATTEMPTS, after: 500ms}}
duration: 13s
chaos: [{at: 1s, surge: {factor: 4}, for: 3s}]
"""


def found(folder, rate, attempts, seeds=1):
    """The tipping point of one server, in s, and whether it is a late return."""
    text = QUEUE.replace("RATE", str(rate)).replace("ATTEMPTS", str(attempts))
    said = splitbrain("tip", write(folder, text, "queue.yaml"), "--seeds", seeds, "--json", store=folder / "runs")
    assert said.code == 0, said.err
    (case,) = said.document["cases"]
    assert not case["is_down"]
    tips_at = case["tips_at"]
    return tips_at and float(tips_at.rstrip("ms")) / (1000 if tips_at.endswith("ms") else 1), case["is_late"]


@pytest.mark.parametrize("rate", [120, pytest.param(150, marks=pytest.mark.slow)])
@pytest.mark.slow
def test_with_two_attempts_there_is_no_return_once_requests_wait_for_longer_than_clients(tmp_path, rate):
    """Between the surge that lets the first one wait so long, and the one whose repetitions never let the line end."""
    after_s = 0.5
    least_s = CAPACITY * after_s / (SURGE * rate - CAPACITY)
    most_s = least_s + after_s * (CAPACITY - rate) / ((SURGE - 1) * rate)
    tips_at_s, is_late = found(tmp_path, rate, attempts=2)
    assert not is_late
    assert 0.8 * least_s <= tips_at_s <= 1.2 * most_s, "give or take a fifth, for operations come at random"


@pytest.mark.slow
def test_without_repetitions_the_line_always_ends_at_the_rate_that_capacity_leaves(tmp_path):
    """It is late if the line is longer than the margin for late answers, up to 90% of the last 4.5 s of the run."""
    rate, margin_s, rest_s = 120, 1.0, 9.0
    well_by_s = 13 - 0.9 * rest_s / 2  # of the run, whose surge begins after 1 s
    grows, shrinks = SURGE * rate - CAPACITY, CAPACITY - rate
    most_s = ((well_by_s - 1) * shrinks + CAPACITY * margin_s) / (grows + shrinks)
    tips_at_s, is_late = found(tmp_path, rate, attempts=1)
    assert is_late
    assert 0.85 * most_s <= tips_at_s <= 1.15 * most_s


@pytest.mark.parametrize(("attempts", "returns"), [pytest.param(3, True, marks=pytest.mark.slow), (5, False)])
@pytest.mark.slow
def test_there_is_a_point_of_no_return_only_if_all_attempts_together_are_too_many(tmp_path, attempts, returns):
    """At 60 operations a second three attempts make 180 requests, and five make 300."""
    text = QUEUE.replace("RATE", "60").replace("ATTEMPTS", f"{attempts}, backoff: 1.0").replace("500ms", "300ms")
    path = write(tmp_path, text.replace("factor: 4", "factor: 10"), "queue.yaml")
    (case,) = splitbrain("tip", path, "--seeds", 1, "--json", store=tmp_path / "runs").document["cases"]
    assert (case["tips_at"] is None or case["is_late"]) == returns


@pytest.mark.slow
def test_a_fifth_of_the_runs_finds_what_a_look_at_every_size_finds(tmp_path):
    """Two seeds, 72 sizes a tenth apart: no seed's tipping point is off by more than one size."""
    text = QUEUE.replace("RATE", "120").replace("ATTEMPTS", "2").replace("duration: 13s", "duration: 12s")
    path = write(tmp_path, text, "queue.yaml")
    searched = splitbrain("tip", path, "--seeds", 2, "--json", store=tmp_path / "searched").document
    every = splitbrain("tip", path, "--seeds", 2, "--every-size", "--json", store=tmp_path / "every").document
    sizes = every["sizes"]
    assert searched["runs"] <= every["runs"] / 5
    for one, other in zip(searched["cases"][0]["by_seed"], every["cases"][0]["by_seed"], strict=True):
        assert abs(sizes.index(one) - sizes.index(other)) <= 1
