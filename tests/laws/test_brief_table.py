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
