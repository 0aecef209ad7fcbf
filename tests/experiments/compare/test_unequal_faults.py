"""Runs whose faults differ are found, and are compared only for as long as their faults agree."""

import pytest
from msgspec.structs import replace
from support.stores.compared_runs import compared, stored
from support.stores.steady_users import MS, READERS, S, steady

from splitbrain.chaos.schedule import Step
from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.compare.answer.gaps import unequal_faults, unmeasured_faults
from splitbrain.experiments.compare.answer.gate import gate_of
from splitbrain.experiments.compare.answer.outcome import verdict_in
from splitbrain.experiments.compare.answer.spared import spared_steps
from splitbrain.experiments.compare.answer.verdict import verdict_sentences
from splitbrain.experiments.compare.comparison import Spared
from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.compare.users.cut_tables import cut_to_equal_faults, without_whole_runs
from splitbrain.experiments.compare.users.faults import has_equal_faults
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.measure.users.windows import FaultSpan
from splitbrain.experiments.results.store.summary import Effects, StepRecord

KILL = Step(fault="kill", at_ns=2 * S)


def pair(a, b):
    return Matched([a], [b], paired=True, alone=0)


def crash(begin_s, end_s, **more):
    return steady(faults=[FaultSpan("crash", 1, Span(round(begin_s * S), round(end_s * S)))], **more)


def cut(*tables):
    """The first table is the baseline's."""
    baseline, *others = runs = [stored() for _ in tables]
    by_id = {run.origin.run: table for run, table in zip(runs, tables, strict=True)}
    return list(cut_to_equal_faults([pair(baseline, other) for other in others], by_id).values())


def test_the_first_faults_are_moved_to_the_later_time_with_their_requests():
    early, late = cut(crash(3, 7), crash(5, 9))
    assert (early.span, late.span) == (Span(2 * S, 22 * S), Span(0, 20 * S))
    assert early.faults == late.faults == [FaultSpan("crash", 1, Span(5 * S, 9 * S))]
    assert (early.requests[READERS].due_ns[0], early.requests[READERS].ended_ns[0]) == (2 * S, 2 * S + 5 * MS)


@pytest.mark.parametrize(
    ("ends_s", "end_s"),
    [((9, 12), 8), ((12, 9), 8), ((15, 12, 9, 11), 8), ((6, 12), 5.5), ((9, 9.25), 20), ((9, 9.3), 8)],
)
def test_tables_end_a_second_or_half_a_fault_before_the_first_heal_that_a_partner_lacks(ends_s, end_s):
    tables = cut(*(crash(5, heal_s) for heal_s in ends_s))
    assert {table.span.end_ns for table in tables} == {end_s * S}
    assert [table.faults[0].span.end_ns / S for table in tables] == [min(heal_s, end_s) for heal_s in ends_s]


def test_an_answer_after_the_earlier_heal_does_not_count():
    table, _ = cut(crash(5, 9, waits_ms={700: 2_000, 701: 2_000}), crash(5, 12))
    requests = table.requests[READERS]
    assert requests.answered[699:703].tolist() == requests.served[699:703].tolist() == [True, True, False, True]


@pytest.mark.parametrize(
    ("step", "is_equal"),
    [(replace(KILL, label="other"), True), (replace(KILL, at_ns=3 * S), False), (replace(KILL, fault="pause"), False)],
)
def test_steps_may_differ_only_in_their_names(step, is_equal):
    matched = pair(stored(chaos=(KILL,)), stored(chaos=(step,)))
    assert has_equal_faults(matched) is is_equal
    lines = [] if is_equal else ["the faults differ in p; give both designs the same steps"]
    assert list(unequal_faults({"p": {"b": matched}})) == lines


def test_other_designs_are_judged_under_their_own_steps():
    matched = pair(stored(variant="calm"), stored(variant="killed", chaos=(KILL,)))
    assert list(unequal_faults({"": {"b": matched}})) == [
        "the faults differ, so each design is evaluated under its own steps"
    ]


@pytest.mark.parametrize(
    ("missing", "missing_in_others", "count"), [([2], [1], 1), ([1], [1], 0), ([1], [1, 0], 1), ([1, 0], [1], 0)]
)
def test_a_side_is_spared_a_step_if_it_misses_more_injections_per_run(missing, missing_in_others, count):
    def runs(counts):
        steps = [StepRecord(place="0", fault="kill", outcome="skipped", written=3, injected=3 - n) for n in counts]
        return [stored(effects=Effects(steps=(step,)) if step.injected < 3 else None) for step in steps]

    assert len(spared_steps(runs(missing), runs(missing_in_others))) == count


@pytest.mark.parametrize(
    ("metric", "baseline", "letters", "votes"),
    [
        ("latency_p50_ms", 1, "b", False),
        ("latency_p50_ms", 1, "c", True),
        ("writes_lost", 0, "b", True),
        ("writes_lost", 1, "b", False),
    ],
)
def test_of_whole_runs_only_an_anomaly_of_one_side_keeps_its_vote(metric, baseline, letters, votes):
    part = without_whole_runs(compared(metric, [baseline] * 3, [9] * 3), letters)
    assert [row.votes for row in part.shown] == [votes]


def test_a_check_keeps_its_result_and_an_expectation_becomes_unknown():
    sides = [
        Runs(str(holds), [stored(verdicts={"set": holds}, expect={"elections < 5": holds})]) for holds in (True, False)
    ]
    part = without_whole_runs(compare_sides(sides), "b")
    assert {row.kind: row.word for row in part.judged} == {"check": "worse", "expect": "unknown"}


@pytest.mark.parametrize(
    ("spans_s", "short"),
    [([(0, 20), (0, 9)], ""), ([(0, 20), (0, 8)], "b"), ([(6, 20), (0, 20)], "a"), ([(6, 20), (6, 20)], "")],
)
def test_a_side_is_too_short_if_only_the_other_measured_some_of_a_fault(spans_s, short):
    a, b = runs = stored(), stored()
    tables = {}
    for run, (begin_s, end_s) in zip(runs, spans_s, strict=True):
        tables[run.origin.run] = Table(Span(begin_s * S, end_s * S), crash(5, 9).faults, {}, ())
    lines = unmeasured_faults(*compared("elections", [1], [1]).sides, [pair(a, b)], tables)
    assert "".join(line.partition(" is too short")[0] for line in lines) == short


@pytest.mark.parametrize(("spared", "outcome"), [("b", "undecided"), ("a", "better")])
def test_no_side_wins_by_a_step_that_it_was_spared(spared, outcome):
    step = StepRecord(place="0", fault="kill", outcome="skipped")
    part = replace(compared("latency_p50_ms", [9] * 5, [1] * 5), spared=(Spared("b", spared, step),))
    verdict = verdict_in(part, [part], "b")
    assert (verdict.outcome, verdict.not_tested) == (outcome, (f"{spared} was not tested (kill: skipped)",))


@pytest.mark.parametrize(
    ("p50_ms", "outcome", "sentence"),
    [
        (
            1,
            "undecided",
            (
                "b against a is undecided: a step was not tested, so its improvements don't count. "
                "Its regressions are confirmed: it changes elections from 10 to 80."
            ),
        ),
        (9, "worse", "b is worse than a: it changes elections from 10 to 80."),
    ],
)
def test_a_loss_beside_gains_that_were_set_aside_is_undecided_and_fails_the_gate(p50_ms, outcome, sentence):
    def runs(name, **metrics):
        return Runs(name, [stored(seed, metrics) for seed in range(6)])

    sides = [runs("a", latency_p50_ms=9, elections=10), runs("b", latency_p50_ms=p50_ms, elections=80)]
    step = StepRecord(place="0", fault="kill", outcome="skipped")
    part = replace(compare_sides(sides, metrics=["latency_p50_ms", "elections"]), spared=(Spared("b", "b", step),))
    assert verdict_in(part, [part], "b").outcome == outcome
    assert verdict_sentences(part)[0] == sentence
    assert str(gate_of(part, "worse")) == "gate failed: b changes elections from 10 to 80"


@pytest.mark.parametrize("spans_s", [[(0, 8), (0, 20), (0, 7)], [(7, 20), (0, 20), (6, 20)]])
def test_one_run_that_measured_the_whole_fault_is_enough(spans_s):
    runs = [stored() for _ in range(4)]
    tables = {}
    for run, (begin_s, end_s) in zip(runs, [(0, 20), *spans_s], strict=True):
        tables[run.origin.run] = Table(Span(begin_s * S, end_s * S), crash(5, 9).faults, {}, ())
    matched = Matched(runs[:1], runs[1:], paired=False, alone=0)
    assert list(unmeasured_faults(*compared("elections", [1], [1]).sides, [matched], tables)) == []
