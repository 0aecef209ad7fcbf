"""Each median on a screen equals SQL's median over all seeds, and a rare or far worse result is stated too.

A seed's own figure is its metric in the table `runs`, or what its cell has when it is shown alone. The laws of harms
check those against the history.
"""

import json
import re
from math import ceil

import duckdb
import pytest
from support.command import splitbrain, write
from support.laws.harm_files import draw_file
from support.search import sized
from support.stores.listing import runs
from support.stores.made_harms import on_topic

from splitbrain.experiments.compare.designs.values import metric_text
from splitbrain.experiments.pipeline.periods import shown_periods
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell, whole
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.periods.cell import cell_of
from splitbrain.experiments.results.periods.table import cells_of, period_table
from splitbrain.experiments.text.amounts import ROUGH, time_text
from splitbrain.experiments.views.periods.cells import on_users

METRICS = ("availability", "latency_p50_ms", "latency_p99_ms")
FILES = range(sized(4, search=40))


def sql_median(values):
    with duckdb.connect() as database:
        return database.execute("SELECT median(x) FROM unnest(?::DOUBLE[]) seeds(x)", [list(values)]).fetchone()[0]


@pytest.mark.slow
@pytest.mark.parametrize("number", FILES)
def test_each_median_on_a_screen_is_that_of_sql(number, tmp_path):
    store = tmp_path / "runs"
    variants = {f"disk{ms}": {"cluster.fsync": f"{ms}ms"} for ms in (1, 5, 20)}
    file = draw_file(number) | {"repeat": (4, 3, 5, 2)[number % 4], "variants": variants}
    splitbrain("run", write(tmp_path, json.dumps(file)), "--jobs", 1, store=store)
    screen = splitbrain("compare", "--markdown", "--full", store=store).out.replace("\\", "").replace("\xa0", " ")
    rows = {row["title"]: row for row in splitbrain("compare", "--json", store=store).document["table"]["rows"]}
    designs = {name: [] for name in variants}
    for run in sorted(runs(store), key=lambda run: run.plan.seed):
        designs[run.plan.variant].append(Run(run.plan, run.summary))

    query = f"SELECT variant, {', '.join(f'median({name}) AS {name}' for name in METRICS)} FROM runs GROUP BY ALL"
    for medians in splitbrain("sql", "--json", query, store=store).document["rows"]:
        row = rows[medians["variant"]]
        for name in METRICS:
            assert row["values"][name] == pytest.approx(medians[name])
            assert metric_text(name, medians[name]) in screen
    for name, design in designs.items():
        outage_ms = sql_median(run.summary.metrics["no_answers_ms"] for run in design)
        assert rows[name]["values"].get("no_answers_ms", 0) == pytest.approx(outage_ms)
        assert not outage_ms or time_text(outage_ms, ROUGH) in rows[name]["texts"]["no_answers_ms"]

    for cell in (cell for row in shown_periods(designs).all_rows for cell in row.cells):
        assert all(statement.text.replace("\xa0", " ") in screen for statement in cell.statements), screen
    for design in designs.values():
        assert_medians_of_harms(whole(design))
    periods = period_table(designs)
    for cell in (cell for column in range(len(designs)) for cell in cells_of(periods.rows[1:], column)):
        if cell.periods:
            assert_medians_of_period(cell, [cell_of([period], is_usual_period=False) for period in cell.periods])


def assert_medians_of_harms(design_cell):
    for topic in ("outage", "failed", "refused", "stale", "slow"):
        harmed = [alone for run_cell in design_cell.run_cells if (alone := on_topic(DesignCell((run_cell,)), topic))]
        totals = [alone.total for alone in harmed]
        if harmed:
            runs = len(design_cell.run_cells)
            expected = ceil(median_of_all(totals, runs)) if 2 * len(totals) > runs else max(totals)
            assert on_topic(design_cell, topic).total == expected


def median_of_all(found, runs):
    """A seed without the harm counts as 0."""
    return sql_median([*found, *[0] * (runs - len(found))])


def words_of_worst(found, runs):
    if 2 * len(found) > runs:
        return "in the worst run, "
    return f"in {len(found)} of {runs} runs, {'at worst ' if len(found) > 1 else ''}"


def assert_medians_of_period(cell, by_seed):
    """Seeds may divide their users in different ways, so this judges the phrases that are alone of their kind."""
    text, runs = "; ".join(statement.text for statement in on_users(cell)), len(by_seed)
    for kind in ("failed", "refused", "stale"):
        stated, *of_seeds = ([share for share in one.shares if share.kind == kind] for one in (cell, *by_seed))
        assert bool(stated) == any(of_seeds)
        shares = [share for shares in (stated, *of_seeds) for share in shares]
        if len({share.users for share in shares}) == 1 and all(share.is_harm for share in shares):
            counts = [share.requests for shares in of_seeds for share in shares]
            middle, is_common = median_of_all(counts, runs), 2 * len(counts) > runs
            has_worst = not is_common or max(counts) >= 1.5 * middle + 5
            assert [share.requests for share in stated] == [ceil(middle)] * is_common + [max(counts)] * has_worst
            assert not is_common or f"{ceil(middle):,}" in text
            assert not has_worst or words_of_worst(counts, runs) in text
    times = [time for one in by_seed for time in one.unanswered]
    assert bool(cell.unanswered) == bool(times)
    if len({time.users for time in (*times, *cell.unanswered)}) == 1 and max(len(s.unanswered) for s in by_seed) == 1:
        assert_medians_of_outage(cell.unanswered, times, runs, text)
    for outage, worst in cell.lacks:
        if outage.kind == "no_leader":
            lacks = [lack.outage for one in by_seed for lack in one.lacks if lack.outage.kind == "no_leader"]
            lengths_ms = [lack.length_ms for lack in lacks]
            length_ms = max(lengths_ms) if worst else median_of_all(lengths_ms, runs)
            assert outage.length_ms == pytest.approx(length_ms)
            assert not outage.is_failover or re.search(
                rf"new leader( of \S+)? after {time_text(length_ms, ROUGH)}", text
            )


def assert_medians_of_outage(stated, of_seeds, runs, text):
    lengths_ms, failed = [time.lengths.high_ms for time in of_seeds], [sum(time.failed) for time in of_seeds]
    middle_ms, middle_failed = median_of_all(lengths_ms, runs), median_of_all(failed, runs)
    is_common = 2 * len(of_seeds) > runs
    medians = [(time.lengths.high_ms, time.failed) for time in stated if not time.worst]
    assert medians == [(pytest.approx(middle_ms), (ceil(middle_failed),))] * is_common
    worst = [time for time in stated if time.worst]
    if not is_common or max(lengths_ms) >= 1.5 * middle_ms + 300:
        assert [time.lengths.high_ms for time in worst] == [max(lengths_ms)]
    elif max(failed) >= (1.5 * middle_failed + 5 if middle_failed else 1):
        assert [sum(time.failed) for time in worst] == [max(failed)]
    else:
        assert not worst
    assert not worst or f"{words_of_worst(of_seeds, runs)}outage" in text
