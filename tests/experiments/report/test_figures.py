"""What a page shows, held against the same figures made the long way from a recording."""

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from support.command import SMALL, splitbrain, write
from support.stores.made_runs import made_run

from splitbrain.cluster.models.latency import load_profile, profile_names
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.metrics import recoveries
from splitbrain.experiments.measure.recording.fault_hits import hits
from splitbrain.experiments.measure.recording.leadership import beliefs
from splitbrain.experiments.results.anomalies import contradictions
from splitbrain.experiments.results.anomalies.contradictions import Interval
from splitbrain.experiments.results.opening import find_run
from splitbrain.experiments.results.store import load_recording
from splitbrain.experiments.results.store.source import opened
from splitbrain.experiments.views.report import bands, coordinates, lanes, messages, series
from splitbrain.experiments.views.report.intervals import laid_out


@given(st.integers(1, 10**13), st.integers(1, 3_000))
def test_bins_cover_the_run_and_are_no_more_than_asked_for(end_ns, most):
    bins = series.bins_for(end_ns, most)
    assert bins.bins <= max(most, 1)
    assert bins.bins * bins.width_ns >= end_ns


@pytest.fixture(scope="module")
def run(tmp_path_factory):
    """A Raft under a crash and a partition, and its whole recording."""
    folder = tmp_path_factory.mktemp("figures")
    chaos = "chaos: [{at: 1s, crash: {nodes: leader}, for: 700ms}, {at: 2s, partition: {isolate: random}, for: 500ms}]"
    text = "\n".join(chaos if line.startswith("chaos") else line for line in SMALL.splitlines())
    splitbrain("run", write(folder, text), store=folder / "runs")
    stored = find_run(folder / "runs", "@last")
    return stored, load_recording(stored.path)


def test_what_a_fault_cut_is_the_same_as_from_the_whole_history(run):
    stored, recording = run
    with opened(stored) as source:
        told = bands.fault_impacts(source)
    assert [row.hit for row in told] == list(hits(recording))
    assert [row.recovery for row in told] == recoveries(recording)
    assert len(told) == 2


def test_a_lane_leads_exactly_while_its_node_believes_to(run):
    _, recording = run
    drawn = lanes.lanes(recording)
    led = sorted(
        (span[0], span[1], lane["name"], span[3])
        for lane in drawn["lanes"]
        for span in lane["spans"]
        if span[2] == "leader"
    )
    name = recording.topology.name
    held = beliefs(recording.events, recording.end_ns)
    assert led == sorted((one.start_ns, one.end_ns, name(one.node), one.term) for one in held)
    assert drawn["left_out"] == 0


def test_the_messages_of_a_long_run_are_kept_about_each_stop(tmp_path):
    stored = made_run(tmp_path, 500, messages=5_000, faults=4)
    with opened(stored) as source:
        told, sent = bands.fault_impacts(source), messages.sent(source)
        stops = messages.stops([], told, sent, source.recording.end_ns)
        before, messages.KEPT = messages.KEPT, 1_000
        try:
            chosen = messages.kept(sent, stops)
            packed = messages.packed(sent, stops, source.recording.topology, source.recording.end_ns)
        finally:
            messages.KEPT = before
    assert chosen.sum() <= 1_000
    assert packed["count"] == chosen.sum()
    for stop in stops:
        near = np.searchsorted(sent.time_ns, stop.focus_ns)
        assert chosen[near - 20 : near + 20].all()
        assert any(first <= stop.from_ns and stop.to_ns <= last for first, last in packed["whole"])


@settings(max_examples=60)
@given(st.lists(st.tuples(st.integers(0, 50), st.none() | st.integers(0, 50)), min_size=1, max_size=12))
def test_intervals_keep_their_order_and_have_room_for_their_text(times):
    given_ = [
        Interval("p", "some text", 0, start, None if took is None else start + took, "named") for start, took in times
    ]
    bars, _ = laid_out(given_)
    for one in bars:
        assert one.right - one.left >= 9 * 7
        for other in bars:
            if one.interval.to_ns is not None and one.interval.to_ns < other.interval.from_ns:
                assert one.right < other.left
            elif one.interval.to_ns is None or one.interval.to_ns >= other.interval.from_ns:
                assert one.right >= other.left


def test_operations_of_a_process_stand_side_by_side_though_one_follows_at_once():
    rows = [("p", 0, 10), ("p", 10, 20), ("q", 10, 12), ("q", 12, 12), ("q", 12, None)]
    bars, _ = laid_out([Interval(owner, "some text", 0, *times, "named") for owner, *times in rows])
    one, next_one, beside, *_ = bars
    assert one.right == next_one.left == beside.left


@pytest.mark.costly
@pytest.mark.parametrize(
    ("evidence", "places_named"),
    [
        ({"anomalies": [{"window": [{"operation": 2}, {"operation": 5}], "operation": {"operation": 5}}]}, {2, 5}),
        ({"anomalies": {"stale": [{"operation": 4, "what": "read 4"}]}}, {4}),
        ({"anomalies": {"monotonic-reads": {"cycle": [{"operations": [1, 7], "what": "..."}]}}}, {1, 7}),
        ({"anomalies": {"lost": [{"element": 3, "what": "3, put in by read 3 of process 3, never came out"}]}}, {3}),
        ({"anomalies": {"lost": [{"what": "3, enqueued in operation 3 (read by process 3), never left"}]}}, {3}),
    ],
)
def test_operations_are_found_in_every_shape_of_evidence(evidence, places_named, tmp_path):
    stored = made_run(
        tmp_path, 60, faults=0, verdicts={"x": Verdict(valid=False, checked=1, evidence=evidence)}, ok=False
    )
    with opened(stored) as source:
        [found], left_out = contradictions.contradictions(source)
        times = {one.invoke_ns for place, one in source.placed("true") if place in places_named}
    assert {one.from_ns for one in found.named} == times
    assert left_out == 0


def test_every_region_of_every_profile_that_has_round_trips_has_coordinates():
    regions = {name for profile in map(load_profile, profile_names()) if profile.rtt_ms for name in profile.regions}
    assert regions == set(coordinates.COORDINATES)
    assert all(
        -90 <= latitude <= 90 and -180 <= longitude <= 180 for latitude, longitude in coordinates.COORDINATES.values()
    )


def test_round_trips_never_beat_light_in_fibre_between_the_coordinates():
    """A region on the wrong continent would."""
    for name in ("aws-2025", "azure-2026", "gcp-2020"):
        for source, row in load_profile(name).rtt_ms.items():
            for target, rtt_ms in row.items():
                assert rtt_ms >= 0.8 * distance_km(source, target) / 102, (name, source, target)


def distance_km(one: str, other: str) -> float:
    """Along the surface of the earth."""
    (lat1, lon1), (lat2, lon2) = (np.radians(coordinates.COORDINATES[name]) for name in (one, other))
    cosine = np.sin(lat1) * np.sin(lat2) + np.cos(lat1) * np.cos(lat2) * np.cos(lon1 - lon2)
    return float(6_371 * np.arccos(np.clip(cosine, -1, 1)))
