"""The rules of strips and titles on hand-made input, with a case on each side of each limit."""

from types import SimpleNamespace

import numpy as np
import pytest
from support.stores.made_harms import harm, run, users

from splitbrain.chaos.schedule import Step
from splitbrain.experiments.define.plan.plan import WorkloadPlan
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.columns import RequestColumns
from splitbrain.experiments.results.harms.cells import step_titles
from splitbrain.experiments.results.harms.cells.matching import matched_rows
from splitbrain.experiments.results.harms.cells.run_cell import RunCell
from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.results.harms.evidence.evidence import Evidence, Facts
from splitbrain.experiments.results.harms.series import series_in
from splitbrain.experiments.results.harms.shares import shares_of
from splitbrain.experiments.results.store.harms import Impact, InjectedStep, StepRow
from splitbrain.experiments.results.survival import strips
from splitbrain.experiments.views.strips import marks
from splitbrain.experiments.views.tables.layout import wrapped
from splitbrain.experiments.views.tables.lines import Footnotes, _column_widths, cell_lines
from splitbrain.experiments.views.tables.markdown import escaped
from splitbrain.experiments.views.tables.summary import ENDED_EARLY, NOT_CHECKED, with_summary
from splitbrain.experiments.views.tables.table import HarmTable, plain_rows

S = 10**9
READERS, WRITERS = users("eu")


def request(due_s, ended_s=None, *, group=0, count=1, failed=0, late=0, stale=0):
    ended_s = due_s if ended_s is None else ended_s
    return group, round(due_s * S), round(ended_s * S), count, count - failed, late, stale, 0, 0, 0


def evidence(*requests, is_closed=False):
    """Eight seconds of the readers (group 0) and the writers (group 1) in eu."""
    facts = Facts(
        span=Span(0, 8 * S),
        faults=(),
        step_ns=1,
        users=(READERS, WRITERS),
        closed_loops=frozenset(["register"] if is_closed else []),
        errors=("",),
        causes=(None,),
        outages=(),
        losses=None,
    )
    return Evidence(facts, RequestColumns._make(np.array(requests, np.int64).T))


def test_a_request_counts_when_it_was_due_and_its_answer_when_it_came():
    made = evidence(request(1), request(2, 5, count=3), request(4, group=1, count=7, failed=2), request(6, count=9))
    series = series_in(made, Impact(), 2, Span(2 * S, 6 * S))
    assert series.due.requests.tolist() == [[3, 0], [0, 7]]
    assert series.answers.tolist() == [[0, 3], [0, 5]]


def test_a_closed_loop_loses_throughput_only_in_steps_with_harm():
    made = evidence(request(0, count=150), request(2, count=51, failed=1), request(6, count=250), is_closed=True)
    stall = harm("slow", who=(READERS,), spans_ms=((4_000, 6_000),))
    impact = Impact(harms=(stall,), usual_throughputs_ops_s={"register": 100})
    shares = shares_of(series_in(made, impact, 4), impact)
    assert shares.lost_throughput.tolist() == [0, 0.75, 1, 0]
    assert shares.has_requests.all()


def test_a_part_of_a_workload_has_its_share_of_the_usual_throughput():
    made = evidence(request(0, count=101, failed=1), request(1, group=1, count=300), is_closed=True)
    impact = Impact(usual_throughputs_ops_s={"register": 100})
    assert shares_of(series_in(made, impact, 1), impact, [0]).lost_throughput.tolist() == [0.5]


def test_each_step_of_a_strip_has_the_mark_of_its_harm():
    made = evidence(
        request(0),
        request(1, count=4, failed=1),
        request(2, count=4, stale=2),
        request(3, count=4, stale=3),
        request(3, group=1, count=9),
        request(4, count=4, late=1, stale=1),
        request(5, count=4, late=1, stale=2),
        request(7, failed=1),
    )
    assert marks.marks_of(series_in(made, Impact(), 8), Impact()) == ("·▂sS~s █", {marks.FAILED})


@pytest.mark.parametrize(("has_failures", "in_flight_due_s"), [(True, 2), (False, 1)])
def test_a_strip_draws_a_failure_that_was_in_flight_with_its_fault(has_failures, in_flight_due_s):
    own = harm("failed" if has_failures else "stale", row=1, spans_ms=((2_000, 3_000),))
    made = evidence(request(1, 2.5, failed=1), request(3, 7), request(5))
    drawn = strips._drawn_requests(made.requests, RunCell(run(own), (own,)), 2 * S)
    assert (drawn.due_ns / S).tolist() == [in_flight_due_s, 3, 5]


@pytest.mark.parametrize(
    ("designs", "title_length", "width", "expected"),
    [
        (2, 30, 70, None),
        (2, 30, 71, [15, 26, 26]),
        (2, 30, 100, [24, 36, 36]),
        (2, 3, 101, [15, 41, 41]),
        (1, 50, 90, [30, 58]),
    ],
)
def test_designs_stand_side_by_side_only_if_each_has_room(designs, title_length, width, expected):
    table = HarmTable(tuple("ab"[:designs]), plain_rows({"x" * title_length: ["fine"] * designs}))
    assert _column_widths(table, width) == expected


@pytest.mark.parametrize(("width", "expected"), [(12, ["one; two [1]"]), (11, ["one;", "two [1]"])])
def test_a_statement_shares_a_line_only_if_all_of_it_fits(width, expected):
    statements = Statement("one", "fine"), Statement("two", "fine", note="why")
    assert [line.plain for line in cell_lines(statements, width, Footnotes())] == expected


def test_no_line_breaks_between_a_number_and_its_unit():
    assert wrapped("down 10 s", 7) == ["down", "  10 s"]


def test_only_what_has_a_meaning_in_markdown_is_escaped():
    assert escaped("a|b _c_ d_e & &lt;") == r"a\|b \_c\_ d_e & \&lt;"


@pytest.mark.parametrize(
    ("finals", "proof"), [(({}, {}), ENDED_EARLY), (({}, None), NOT_CHECKED), ((None, None), NOT_CHECKED)]
)
def test_unchecked_losses_are_due_to_an_early_end_only_if_all_runs_asked_for_final_reads(finals, proof):
    runs = [run(checks_losses=False) for _ in finals]
    for made, final in zip(runs, finals, strict=True):
        made.plan.final = final
    assert with_summary(HarmTable(("a",), (), [runs]), runs).losses == proof


def run_with_steps(*steps):
    rows = [
        StepRow(steps=(InjectedStep(str(index), step.label or step.fault),), begin_ms=step.at_ns / 1e6)
        for index, step in enumerate(steps)
    ]
    made = run(rows=tuple(rows))
    made.plan.chaos = steps
    return made


def kill(at_s, nodes="leader", label=""):
    return Step(fault="kill", settings={"nodes": nodes}, at_ns=at_s * S, label=label)


@pytest.mark.parametrize(
    ("schedules", "titles"),
    [
        ([[kill(2), kill(5, "random", "again")]], ["kill leader", "again: kill a random server"]),
        ([[kill(2), kill(5)]], ["kill leader at 2 s", "kill leader at 5 s"]),
        ([[kill(2), kill(5)], [kill(2), kill(6)]], ["kill leader at 2 s", "kill leader #2"]),
        ([[kill(2, "n1"), kill(5, "n2")], [kill(2, "n2"), kill(5, "n1")]], ["kill n1", "kill n2"]),
        ([[kill(2, "n1")], [kill(3, "n2")]], ["kill n1 or n2"]),
    ],
)
def test_rows_match_by_what_is_written_and_have_distinct_titles(schedules, titles):
    assert step_titles.titles_of(matched_rows([run_with_steps(*steps) for steps in schedules])) == titles


@pytest.mark.parametrize(
    ("warm_up_s", "duration_s", "title"),
    [(2, 6, "load 20/s to 5/s"), (1, 6, "load 9/s to 20/s to 5/s"), (1, 7, "later workload phases")],
)
def test_a_change_of_load_names_the_few_rates_of_the_measured_time(warm_up_s, duration_s, title):
    phases = [{"rate": rate, "for_ns": 2 * S} for rate in (9, 20, 5, 7)]
    workload = WorkloadPlan(name="register", called="register", settings={"phases": phases})
    plan = SimpleNamespace(workloads=[workload], warm_up_ns=warm_up_s * S, duration_ns=duration_s * S)
    assert step_titles._load_title([plan]) == title
