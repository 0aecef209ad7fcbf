"""A hunt begins with the file as it is written, varies its schedule later, and writes findings before it shrinks."""

from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

import splitbrain
from splitbrain.experiments.cli.tools import hunt as command
from splitbrain.experiments.define.spec.finding_header import Header
from splitbrain.experiments.run.trial import try_document
from splitbrain.experiments.tools.search.counterexample.short_story import short_story
from splitbrain.experiments.tools.search.counterexample.shrink.schedule import begins_ns
from splitbrain.experiments.tools.search.hunt import hunting
from splitbrain.experiments.tools.search.hunt.attempt import Effort
from splitbrain.experiments.tools.search.hunt.own_schedule import own_run
from splitbrain.experiments.tools.search.hunt.swarm import swarm_of_mapping
from splitbrain.experiments.tools.search.hunt.target import HuntTarget

FILE = {
    "name": "own",
    "cluster": {"nodes": 3, "latency": "lan"},
    "system": "raft",
    "workload": {"register": {"clients": 2, "rate": "20/s"}},
    "duration": "1s",
    "check": ["linearizable"],
}
CRASH = {"at": "600ms", "crash": {"nodes": "n1"}, "for": "100ms"}
NEVER = {"expect": ["elections >= 99"]}
STEP = st.builds(
    lambda at_ms, fault: {"at": f"{at_ms}ms", **fault, "for": "200ms"},
    st.integers(0, 700),
    st.sampled_from([{"partition": {"isolate": "random"}}, {"delay": {"nodes": "all", "time": "30ms"}}]),
)
STEPS = st.lists(STEP, min_size=1, max_size=3)
KEYS = st.fixed_dictionaries(
    {"chaos": STEPS | st.just("standard") | st.fixed_dictionaries({"steps": STEPS})},
    optional={
        "seed": st.integers(0, 99),
        "check": st.just(["liveness"]),
        "hunt": st.just({"vary": {"cluster.nodes": [5]}}),
    },
)


def hunted(document, store, runs=1, first=0):
    target, effort = HuntTarget(swarm_of_mapping(document)), Effort(runs=runs, jobs=1)
    return hunting.hunt(target, effort, store, first=first, shrink_runs=0, told=lambda _: None)


@pytest.mark.costly
@settings(max_examples=12)
@given(KEYS, st.integers(0, 99))
def test_a_file_that_fails_as_written_is_found_by_the_first_run(tmp_path_factory, keys, first):
    document = FILE | NEVER | keys
    written = try_document(document)
    (finding,) = hunted(document, tmp_path_factory.mktemp("store"), first=first).found
    assert finding.reason == written.reasons[finding.violation]
    assert "as written" in " ".join(Path(finding.file).read_text().replace("#", "").split())
    own = HuntTarget(swarm_of_mapping(document), first=first).own_run(first)
    assert try_document(own.document).digest == written.digest


def own_runs(**keys):
    return list(filter(None, map(HuntTarget(swarm_of_mapping(FILE | keys), first=0).own_run, range(80))))


def test_each_variant_and_seed_is_run_as_written_and_later_runs_have_other_times():
    runs = own_runs(chaos=[CRASH], seed=[7, 9], variants={"a": {}, "b": {"duration": "2s"}})
    assert [(run.space, run.document["seed"]) for run in runs if not run.is_varied] == [(0, 7), (1, 7), (0, 9), (1, 9)]
    times_ns = {begins_ns(run.document["chaos"][0]) for run in runs}
    assert len(times_ns) > 2
    assert max(times_ns) == begins_ns(CRASH)


@pytest.mark.parametrize("keys", [{}, {"chaos": []}])
def test_a_file_without_a_schedule_has_only_drawn_runs(keys):
    assert not own_runs(**keys)


@pytest.mark.costly
def test_all_findings_are_written_before_one_is_shrunk_and_one_interrupt_ends_that(tmp_path, monkeypatch):
    written = []

    def keep(*_, **__):
        written.append(len(list(tmp_path.glob("found/*.yaml"))))
        raise KeyboardInterrupt

    monkeypatch.setattr(hunting, "keep", keep)
    result = hunted(FILE | NEVER | {"chaos": "standard"}, tmp_path, runs=3)
    assert (written, result.interrupted, len(result.found)) == ([3], True, 3)
    assert not splitbrain.run(result.found[0].file, store=tmp_path).ok


def test_a_finding_is_written_when_it_is_found_and_not_again_after_an_interrupt(tmp_path, monkeypatch):
    def told(progress):
        assert len(list(tmp_path.glob("found/*.yaml"))) == progress.done
        if progress.done == 2:
            monkeypatch.delattr(hunting, "keep_as_drawn")
            raise KeyboardInterrupt

    target = HuntTarget(swarm_of_mapping(FILE | NEVER | {"chaos": "standard"}))
    result = hunting.hunt(target, Effort(runs=3, jobs=1, until_found=False), tmp_path, first=0, told=told)
    assert (result.interrupted, [finding.runs for finding in result.found]) == (True, [1, 2])


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("during", ["told", "told_of_shrinking"])
def test_an_interrupt_of_a_resumed_hunt_leaves_earlier_findings_shrunk(tmp_path, during):
    def interrupt(_):
        raise KeyboardInterrupt

    target = HuntTarget(swarm_of_mapping(FILE | NEVER | {"chaos": [CRASH]}))
    options = {"first": 0, "shrink_runs": 5, "resume": True, "told": lambda _: None}
    (before,) = hunting.hunt(target, Effort(runs=1, jobs=1), tmp_path, **options).found
    shrunk = Path(before.file).read_text()
    result = hunting.hunt(target, Effort(runs=2, jobs=1), tmp_path, **options | {during: interrupt})
    assert (result.interrupted, before.faults_after, result.found[0].faults_after) == (True, 0, 0)
    assert Path(before.file).read_text() == shrunk


@pytest.mark.parametrize(("steps", "is_whole"), [(25, True), (26, False)])
def test_the_summary_has_all_of_a_short_order(tmp_path, monkeypatch, steps, is_whole):
    story = tuple(row for step in range(steps) for row in (f"    {step}.0 ms  n1 ticks", "            and goes on"))
    monkeypatch.setattr(command, "header_of", lambda _: Header(story=story))
    (found,) = hunted(FILE | NEVER | {"chaos": [CRASH]}, tmp_path).found
    lines = command._finding_lines(replace(found, shrink_runs=1, steps_after=steps), tell=short_story)
    assert (sum("ticks" in line for line in lines) == steps) == is_whole


@pytest.mark.parametrize(
    ("keys", "end"), [({"hunt": {"calm": "400ms"}}, "600ms"), ({}, None), ({"check": ["liveness"]}, None)]
)
def test_recurring_faults_stop_only_for_a_calm_that_the_file_declares(keys, end):
    swarm = swarm_of_mapping(FILE | keys | {"chaos": [{"every": "200ms", "for": "50ms", "crash": {"nodes": "n1"}}]})
    assert own_run(swarm, 0, 0).document["chaos"][0].get("end") == end
