"""Whatever metrics a file names, the table of many variants is one, and hides no failed check and no harm to users."""

from hypothesis import given
from hypothesis import strategies as st

from splitbrain.experiments.overview.brief import brief
from splitbrain.experiments.overview.cell import NOT_CHECKED, Cell, Row
from splitbrain.experiments.overview.grid import grid
from splitbrain.experiments.overview.results import Overview

VARIANTS = ("north", "south", "east", "west")
RESULTS = [Cell("passed", mark="ok"), Cell("failed", mark="bad"), Cell("unknown", mark="unsure"), NOT_CHECKED]
HARMS = [f"{metric}[workload={name}]" for metric in ("availability", "downtime_ms") for name in "ab"]
NAMED = [f"{metric}[region={region}]" for metric in ("operations", "ok", "failed") for region in ("us", "eu")]


@st.composite
def overviews(draw):
    def row(name, title, cells):
        return Row(name, title, draw(st.tuples(*[st.sampled_from(cells)] * len(VARIANTS))))

    checks = tuple(row(name, name, RESULTS) for name in ("linearizable", "liveness"))
    harms = [row(name, "harm", [Cell(""), *(Cell(f"{name[0]}={n}") for n in range(3))]) for name in HARMS]
    named = [row(name, "x" * draw(st.integers(1, 30)), [Cell("1"), Cell("2")]) for name in NAMED]
    return Overview(
        "", "", (), "", ok=True, statistic="", variants=VARIANTS, checks=checks, metrics=(*harms, *named), named=NAMED
    )


@given(overviews())
def test_one_table_has_all_that_went_wrong(results):
    table = brief(results, 80)
    lines = list(map(str, (*grid("", VARIANTS, [*table.checks, *table.metrics], 80), *table.below)))
    assert "" not in lines
    for index, variant in enumerate(VARIANTS):
        about = " ".join(line for line in lines if any(word in line for word in (variant, "all", "the others")))
        for row in (*results.checks, *results.metrics[: len(HARMS)]):
            if (cell := row.cells[index]).mark != "ok" and cell != NOT_CHECKED:
                assert cell.value in about
                assert row not in results.checks or row.title in " ".join(lines)


@given(overviews(), st.sampled_from(["wait_p50_ms", "wait_p99_ms"]), st.permutations([2, 2, 3, 90]), st.booleans())
def test_no_file_hides_a_check_or_stale_reads_or_a_much_longer_wait(results, metric, waits_ms, is_described):
    wait = Row(metric, "wait", tuple(Cell(f"{wait_ms} ms") for wait_ms in waits_ms), tuple(waits_ms))
    stale = Row("stale_reads_share", "stale reads", tuple(map(Cell, ("0%", "37%", "", "0%"))))
    table = brief(results._replace(metrics=(*results.metrics, wait, stale), descriptions=("Why?",) * is_described), 80)
    lines = list(map(str, (*grid("", VARIANTS, [*table.checks, *table.metrics], 80), *table.below)))
    assert any("90 ms" in line and VARIANTS[waits_ms.index(90)] in line for line in lines)
    assert any("37%" in line and VARIANTS[1] in line for line in lines)
    assert all(check.title in " ".join(lines) for check in results.checks)
