"""Which steps share a row, how rows are titled, and how those of different schedules are matched."""

from typing import NamedTuple

import pytest

import splitbrain
from splitbrain.experiments.results.harms.cells.matching import Match, matched_rows
from splitbrain.experiments.results.harms.cells.step_titles import titles_of
from splitbrain.experiments.results.harms.runs import Run

FILE = {"name": "steps", "system": "dynamo", "cluster": {"nodes": 5}, "workload": {"register": {"rate": "10/s"}}}


class Row(NamedTuple):
    title: str
    match: Match

    @property
    def harms(self):
        """Those of the first run."""
        return [harm for harm in self.match[0].run.impact.harms if harm.row == self.match[0].number]


def step(fault, nodes, at_s, length="500ms"):
    return {"at": f"{at_s}s", "for": length, fault: nodes}


@pytest.fixture
def rows_of(tmp_path):
    def rows(*schedules, **settings):
        runs = []
        for chaos in schedules:
            result = splitbrain.run(FILE | {"duration": "6s", "chaos": chaos} | settings, store=tmp_path, jobs=1)
            runs += [Run(run.stored.plan, run.stored.summary) for run in result.runs]
        matches = matched_rows(runs)
        return list(map(Row, titles_of(matches), matches, strict=True))

    return rows


@pytest.mark.costly
@pytest.mark.parametrize(
    ("chaos", "headings"),
    [
        ([step("kill", "n1", 2, "3s"), step("kill", "n2", 3)], ["n1 killed", "n2 killed"]),
        ([step("kill", "n1", 2), step("pause", "n2", 2)], ["n1 killed and n2 paused"]),
        ([step("kill", "n1", 2), step("kill", "n1", 4)], ["n1 killed at 2 s", "n1 killed at 4 s"]),
        ([{"every": "2s", "for": "300ms", "pause": "n1"}, step("kill", "n2", 3)], ["n1 paused", "n2 killed"]),
    ],
)
def test_each_step_has_a_row(rows_of, chaos, headings):
    assert [row.title for row in rows_of(chaos)] == headings


def test_a_step_that_hits_other_servers_in_each_seed_has_its_written_target(rows_of):
    assert [row.title for row in rows_of([step("kill", "random", 2)], repeat=3)] == ["kill a random server"]


@pytest.mark.costly
def test_a_step_that_hits_other_servers_in_each_design_names_them_all(rows_of):
    schedules = [[step("slow_fsync", {"nodes": node, "time": "1ms"}, 2)] for node in ("n1", "n2")]
    assert [row.title for row in rows_of(*schedules)] == ["slow fsync at n1 or n2"]


@pytest.mark.costly
def test_a_name_does_not_replace_what_a_step_did(rows_of):
    chaos = [step("kill", "random", 2) | {"name": "stop"}, step("pause", "hit by stop", 4)]
    assert [row.title for row in rows_of(chaos, repeat=3)] == [
        "stop: kill a random server",
        "pause the servers hit by stop",
    ]


def test_a_side_that_lacks_a_step_is_matched_by_the_others(rows_of):
    rows = rows_of([step("kill", "n1", 2), step("kill", "n2", 4)], [step("kill", "n2", 4)])
    assert [(row.title, sorted(row.match)) for row in rows] == [("n1 killed", [0]), ("n2 killed", [0, 1])]


@pytest.mark.costly
def test_different_faults_at_one_time_stand_side_by_side(rows_of):
    rows = rows_of([step("kill", "n1", 2)], [step("pause", "n1", 2)])
    assert [row.title for row in rows] == ["n1 killed or n1 paused"]


def test_a_closed_loop_has_its_outage_and_all_its_lost_throughput(rows_of):
    """A client of n1 still waits when the quorum is back."""
    cluster = {"nodes": 3, "latency": {"lan": {"lan": "30ms"}}}
    workload = {"register": {"clients": 3, "timeout": "4s", "routing": {"choose": "session"}}}
    chaos = [{"together": [{"pause": "n1", "for": "4s"}, {"pause": "n2", "for": "1500ms"}], "at": "2s"}]
    (row,) = rows_of(chaos, cluster=cluster, workload=workload, duration="9s", max_affected="all")
    (outage,) = (harm for harm in row.harms if harm.is_total)
    (rate,) = (harm for harm in row.harms if harm.throughput_ops_s is not None)
    assert outage.length_ms == pytest.approx(1_500, abs=200)
    assert rate.length_ms == pytest.approx(2_500, abs=200)  # the rest of the 4 s


def test_steps_are_matched_whatever_their_order_in_the_file(rows_of):
    chaos = [step("kill", "n1", 2), step("kill", "n2", 4)]
    assert [row.title for row in rows_of(chaos, chaos[::-1])] == ["n1 killed", "n2 killed"]


def test_a_named_step_has_its_name(rows_of):
    rows = rows_of([step("kill", "n1", 2, "3s") | {"name": "reboot"}, step("kill", "n2", 3)])
    assert [row.title for row in rows] == ["reboot: n1 killed", "n2 killed"]


def test_repeating_steps_that_sometimes_coincide_have_one_row(rows_of):
    chaos = [{"every": "1s", "for": "100ms", "pause": "n1"}, {"every": "2s", "for": "100ms", "pause": "n2"}]
    assert [row.title for row in rows_of(chaos)] == ["n1 paused and n2 paused"]


@pytest.mark.costly
def test_the_later_rounds_of_a_restart_loop_stay_in_its_row(rows_of):
    loop = step("restart_loop", {"nodes": "all", "down": "1s", "up": "2s"}, 2, "9s")
    _, later = rows_of([loop, step("clock_jump", {"nodes": "n1", "by": "1us"}, 4)], duration="12s", max_affected="all")
    assert not later.harms


def test_the_time_without_answers_of_a_run_does_not_depend_on_how_its_steps_are_written(rows_of):
    apart = [step("pause", "all", at_s, "1s") for at_s in (2, 4)]
    first, _ = rows_of(apart, [{"every": "2s", "for": "1s", "pause": "all"}], max_affected="all")
    impacts = [run_row.run.impact for run_row in first.match.values()]
    lengths_ms = [sum(harm.length_ms for harm in impact.harms if harm.is_total) for impact in impacts]
    assert lengths_ms[0] == pytest.approx(lengths_ms[1])
    assert lengths_ms[0] == pytest.approx(2_000, rel=0.2)


@pytest.mark.costly
def test_a_time_without_requests_does_not_join_two_outages(rows_of):
    phases = [{"for": "3s", "rate": "40/s"}, {"for": "6s", "rate": "0/s"}, {"for": "3s", "rate": "40/s"}]
    chaos, workload = (
        [step("pause", "all", 2, "2s"), step("pause", "all", 8, "2s")],
        {"phases": phases, "timeout": "300ms"},
    )
    first, *_ = rows_of(chaos, workload={"register": workload}, duration="12s", max_affected="all")
    assert max(harm.length_ms for harm in first.harms if harm.is_total) < 2_000


@pytest.mark.costly
def test_a_harm_that_follows_one_heal_and_ends_with_another_belongs_to_the_fault_in_force(rows_of):
    workload = {"register": {"rate": "60/s", "keys": 200, "timeout": "3s"}}
    keys = {"cluster": {"nodes": 6}, "system": {"dynamo": {"like": "cassandra"}}, "workload": workload}
    keys |= {"duration": "14s", "warm_up": "2s", "max_affected": "all"}
    wipe, pause = step("wipe", "n2", 4, "4s"), step("pause", "n5", 7, "3s")

    def slow_rows(*chaos):
        return [any(harm.kind == "slow" for harm in row.harms) for row in rows_of(list(chaos), **keys)]

    assert (slow_rows(wipe), slow_rows(wipe, pause)) == ([False], [False, True])
