"""Laws of the table of what users saw, on generated experiments. The oracle is plain SQL over the stored history."""

from itertools import pairwise
from pathlib import Path
from tempfile import TemporaryDirectory

import duckdb
import pytest
import yaml
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace
from support.command import splitbrain
from support.search import sized
from support.stores.listing import runs

from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.metrics.user_table import table_with
from splitbrain.experiments.measure.recording.final_phase import before_final_wait
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.windows import FaultSpan, windows_of
from splitbrain.experiments.results.store import users
from splitbrain.experiments.results.store.recorded import recording_of
from splitbrain.experiments.results.store.users import load_table

REGIONS = ["us-east-1", "eu-west-1", "us-west-2"]
STEPS = st.builds(
    lambda kind, nodes, at, length: {
        "at": f"{at}ms",
        "for": f"{length}ms",
        "allow_empty": True,
        kind: {"nodes": nodes},
    },
    st.sampled_from(["pause", "crash", "kill"]),
    st.sampled_from([["n1", "n2"], ["n1", "n2", "n3"], "n1", "n3"]),
    st.integers(0, 4_000).map(lambda early: 4_000 - early),
    st.sampled_from([1_500, 300, 2_000]),
)
STORES = [
    ("raft", "register"),
    ("dynamo", "register"),
    *(({"dynamo": {"r": 1, "w": 1}}, name) for name in ("siblings", "register")),
]


@st.composite
def experiments(draw):
    system, workload = draw(st.sampled_from(STORES))
    clients = {"timeout": draw(st.sampled_from(["500ms", "4s"])), "late_margin": draw(st.sampled_from(["1s", "200ms"]))}
    closed = {"clients": 4, "client_regions": ["eu-central-1", "ap-southeast-1"]}
    clients |= draw(st.sampled_from([{"rate": "40/s", "clients": 400}, {"rate": "2/s", "clients": 60}, closed]))
    return {
        "name": "drawn",
        "seed": draw(st.integers(1, 1_000)),
        "system": system,
        "cluster": {"regions": dict.fromkeys(REGIONS, 1)},
        "workload": {workload: {"keys": 2, **clients}},
        "duration": "6s",
        "warm_up": draw(st.sampled_from(["0s", "1s"])),
        "chaos": draw(st.lists(STEPS, min_size=1, max_size=2)),
        "check": [],
        **draw(st.sampled_from([{}, {"final": {}}])),
    }


REQUESTS = """
    CREATE TABLE requests AS
    SELECT region, function, intended_ns AS due, ended_ns AS ended, answered, ended - due AS wait,
           answered AND ended <= $fault AS early,
           answered AND wait <= $margin + least(first_bound, coalesce(
               quantile_disc(wait, 0.5) FILTER (early AND due >= $begin) OVER own,
               quantile_disc(wait, 0.5) FILTER (early) OVER own,
               quantile_disc(wait, 0.5) FILTER (early) OVER (PARTITION BY function),
               quantile_disc(wait, 0.5) FILTER (answered) OVER own)) AS served
    FROM read_parquet($path) LEFT JOIN (
        SELECT region, function, 2 * quantile_disc(wait, 0.5) AS first_bound FROM (
            SELECT region, function, ended_ns - intended_ns AS wait FROM read_parquet($path)
            WHERE answered AND intended_ns < $end AND $has_rate
            QUALIFY rank() OVER (PARTITION BY region, function ORDER BY intended_ns) <= 20)
        GROUP BY ALL HAVING count(*) >= 20) USING (region, function)
    WHERE intended_ns < $end WINDOW own AS (PARTITION BY region, function)"""
OF_POOL = "FROM requests WHERE list_contains($groups, region || function)"
DUE = f"{OF_POOL} AND due >= $begin AND due < $end"
CELL = f"""SELECT count(*), count(*) FILTER (answered), avg(served::INT), quantile_disc(ms, 0.5),
                  quantile_disc(ms, 0.99)
           FROM (SELECT *, if(answered, wait / 1e6, 'inf'::DOUBLE) AS ms {DUE})"""
OPEN_DOWNTIME = f"""
    WITH gaps AS (
        SELECT served, NOT lag(served) OVER times AS down_before, NOT lead(served) OVER times AS down_after,
               row_number() OVER times - 1 AS number, due - lag(due) OVER times AS gap,
               coalesce(gap / 2, due - $begin) AS before,
               coalesce((lead(due) OVER times - due) / 2, $end - due) AS after
        {DUE} WINDOW times AS (ORDER BY due)),
    reaches AS (SELECT *, greatest(1e9, 5 * median(gap) OVER ()) AS reach FROM gaps),
    windows AS (
        SELECT *, number // 50 + sum(coalesce(gap > 2 * reach, false)::INT) OVER (ORDER BY number) AS part,
               if(served OR down_before, before, least(before, reach))
               + if(served OR down_after, after, least(after, reach)) AS length FROM reaches),
    outages AS (
        SELECT * FROM windows
        WINDOW own AS (PARTITION BY part)
        QUALIFY number BETWEEN min(number) FILTER (NOT served) OVER own AND max(number) FILTER (NOT served) OVER own)
    SELECT sum(ns) / 1e6 FROM (SELECT avg((NOT served)::INT) * sum(length) AS ns FROM outages GROUP BY part)"""
CLOSED_DOWNTIME = f"""SELECT sum(greatest(0, least(ended, $end) - greatest(due, $begin))) FILTER (NOT served)
                             / count(*) FILTER (due = 0) / 1e6 {OF_POOL}"""


def assert_agrees_with_sql(run, table):
    def row(query, groups, span):
        names = [group.region + group.function for group in groups]
        return sql.execute(query, {"groups": names, "begin": span.begin_ns, "end": span.end_ns}).fetchone()

    facts = {
        "path": str(run.path / "history.parquet"),
        "fault": table.faults[0].span.begin_ns,
        "margin": run.plan.workloads[0].settings["late_margin_ns"],
        "has_rate": not table.closed_loops,
    }
    with duckdb.connect(config={"threads": 1}) as sql:
        sql.execute(REQUESTS, facts | {"begin": run.plan.warm_up_ns, "end": run.plan.duration_ns})
        for groups in (table.groups(), table.groups()[:1]):
            for span, _, _ in table.windows:
                cell, expected = table.cell(groups, [span]), row(CELL, groups, span)
                if table.closed_loops:  # their share is of the clients' time
                    whole_regions = [other for group in groups for other in table.groups(group.region)]
                    down_ms = row(CLOSED_DOWNTIME, whole_regions, span)[0] or 0
                    expected = (*expected[:2], 1 - down_ms * 1e6 / (span.end_ns - span.begin_ns), *expected[3:])
                assert cell[:5] == pytest.approx(expected, abs=1e-6)
        query = CLOSED_DOWNTIME if table.closed_loops else OPEN_DOWNTIME
        times_ms = [row(query, pool.groups, table.span)[0] or 0 for pool in table.pools]
    assert [table.downtime_ms(pool.groups) for pool in table.pools] == pytest.approx(times_ms, abs=1e-3)
    assert run.summary.metrics["downtime_ms"] == pytest.approx(max(times_ms), abs=1e-3)


def assert_stale_reads_are_those_of_the_metric(run, table):
    metrics = run.summary.metrics
    reads = metrics.get("ok[op=read]", 0) + metrics.get("ok[op=get]", 0)
    stale = sum(table.cell(table.groups(), [window.span]).stale_reads for window in table.windows)
    assert stale == round(metrics.get("stale_reads_share", 0) * reads)


def renamed(name):
    """A name that sorts in the opposite order."""
    return "".join(chr(500 - ord(letter)) for letter in name)


def assert_names_change_nothing(run, table):
    recording = before_final_wait(recording_of(run))
    topology = Topology(tuple(map(renamed, recording.topology.regions)), recording.topology.server_count)
    history = [replace(each, function=renamed(each.function)) for each in recording.history]
    faults = [replace(fault, step="other") for fault in recording.faults]
    other = table_with(replace(recording, topology=topology, history=history, faults=faults), {})
    assert [window[:2] for window in other.windows] == [window[:2] for window in table.windows]
    for group in table.groups():
        twins = other.groups(renamed(group.region), function=renamed(group.function))
        assert other.downtime_ms(twins) == table.downtime_ms([group])
        assert other.is_lower_bound(twins) == table.is_lower_bound([group])


@pytest.mark.slow
def test_the_table_of_a_stored_run_obeys_the_laws(monkeypatch):
    @settings(max_examples=sized(10, search=40), deadline=None)
    @given(experiments(), st.booleans())
    def check(document, in_file):
        monkeypatch.setattr(users, "MOST_DECODED", 0 if in_file else 10**6)
        with TemporaryDirectory() as folder:
            (file := Path(folder, "drawn.yaml")).write_text(yaml.safe_dump(document))
            said = splitbrain("run", file, "--json", store=Path(folder, "runs"))
            assert said.code in (0, 1), said.err
            (run,) = runs(Path(folder, "runs"))
            table = load_table(run)
            assert_agrees_with_sql(run, table)
            assert_stale_reads_are_those_of_the_metric(run, table)
            assert_names_change_nothing(run, table)

    check()


SPANS = st.lists(st.integers(0, 30), min_size=2, max_size=2).map(
    lambda ends: Span(*(end * 10**9 for end in sorted(ends)))
)


@given(SPANS.filter(lambda span: span.begin_ns < span.end_ns), st.lists(SPANS, max_size=5))
def test_windows_cover_the_run_and_no_fault_begins_or_ends_in_one(measured, spans):
    windows = windows_of(measured, [FaultSpan("crash", number, span) for number, span in enumerate(spans, 1)])
    edges_ns = sorted({*measured, *(window.span.begin_ns for window in windows)})
    assert [window.span for window in windows] == list(pairwise(edges_ns))
    for (begin_ns, end_ns), stage, faults in windows:
        begun = [span for span in spans if span.begin_ns <= begin_ns]
        last = [span for span in begun if all(other.end_ns <= span.end_ns for other in begun)]
        assert [fault.span for fault in faults] == ([span for span in begun if span.end_ns > begin_ns] or last)
        assert not any(begin_ns < at_ns < end_ns for span in spans for at_ns in span)
        assert (stage == "during") == any(span.cut(begin_ns, end_ns) for span in spans)
