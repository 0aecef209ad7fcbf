"""Two variants fit 29 lines of 80 columns if any form does, or else 45, apart from what failed, and without a literal.

No row is cut from a table. More variants end in the table of designs, and only tables make their screen longer.
"""

import io
import json
import re
from unittest.mock import patch

import pytest
from hypothesis import Phase, example, given, settings
from hypothesis import strategies as st
from msgspec.structs import replace
from support.command import splitbrain, write

from splitbrain.experiments.compare import compare_sides
from splitbrain.experiments.compare.designs.table import design_table
from splitbrain.experiments.compare.sides.pairing import by_point
from splitbrain.experiments.define.plan.short_names import short_values
from splitbrain.experiments.pipeline.comparisons import print_comparison
from splitbrain.experiments.pipeline.designs import design_screen
from splitbrain.experiments.pipeline.ending import ending_of
from splitbrain.experiments.pipeline.group_answer import judged_together
from splitbrain.experiments.pipeline.screens import print_runs
from splitbrain.experiments.results.opening import find_runs
from splitbrain.experiments.results.overview.broken import all_broken
from splitbrain.experiments.run.execute import Finished
from splitbrain.experiments.views.terminal.fitting import height
from splitbrain.experiments.views.terminal.group_view import runs_by_variant
from splitbrain.experiments.views.terminal.output import console
from splitbrain.experiments.views.terminal.screen_notes import problem_lines

pytestmark = pytest.mark.costly

FRAME_LINES = 20  # for the headings, the commands and the verdict
# Shrinking a grid takes minutes.
FEW = settings(
    max_examples=max(3, settings().max_examples // 10), deadline=None, phases=[Phase.explicit, Phase.generate]
)
LIMIT, LIMIT_IN_WORDS = "availability >= 90%", "availability is at least 90%"
EXPERIMENT = {
    "name": "law",
    "description": "Which one should we run?",
    "cluster": {"regions": {"us-east-1": 1, "us-east-2": 1, "eu-west-1": 1}},
    "workload": {"register": {"rate": "30/s", "keys": 1, "timeout": "400ms"}},
    "duration": "3s",
    "warm_up": "1s",
    "repeat": 2,
    "chaos": [{"at": "1500ms", "region_cut": {"region": "us-east-1"}, "for": "1s"}],
    "variants": {
        "raft": {"system": {"raft": {"first_leader": "us-east-1", "election_timeout": "300ms..400ms"}}},
        "one": {"system": {"dynamo": {"r": 1, "w": 1}}},
        "all": {"system": {"dynamo": {"r": 1, "w": 3}}},
    },
    "check": ["linearizable"],
    "expect": [LIMIT],
}
POINTS = {
    "variants": lambda n: (f"design-{'abcdefghijkl'[n] * (n + 1)}", {}),
    "numbers": lambda n: (None, {"cluster.fsync": ("2s", "30ms", "400us")[n % 3], "cluster.nodes": 3 + n // 3}),
    "mappings": lambda n: (None, {"system": {"dynamo": {"n": 12, "r": n + 1, "w": 12 - n}}}),
    "lists": lambda n: (None, {"chaos": [{"at": "1s", "crash": {"nodes": [f"n{n}", "n20"]}}]}),
}


@pytest.fixture(scope="module")
def designs(tmp_path_factory):
    store = tmp_path_factory.mktemp("grids")
    splitbrain("run", write(store, json.dumps(EXPERIMENT)), store=store)
    return [side.runs for side in by_point(find_runs(store, "@last-group"))]


def grid_of(designs, chosen, kind, seeds):
    """Real runs, under the names of another grid."""
    return [
        replace(run, plan=replace(run.plan, variant=variant, matrix=matrix, params=matrix, place=place))
        for place, design in enumerate(chosen)
        for variant, matrix in [POINTS[kind](place)]
        for run in designs[design][:seeds]
    ]


def finished(runs):
    return [Finished(path=run.path, plan=run.plan, summary=run.summary, recording=None) for run in runs]


def screen_of(runs):
    done = finished(runs)
    with patch.dict("os.environ", COLUMNS="80", SPLITBRAIN_STORE=str(runs[0].path.parent)):
        out = console(io.StringIO())
        print_runs(out, done, "g1", judged_together(done, whole=True), total=len(done), ending=ending_of(done))
    return out.file.getvalue()


@FEW
@given(
    chosen=st.integers(0, 11).flatmap(lambda n: st.lists(st.integers(0, 2), min_size=12 - n, max_size=12 - n)),
    kind=st.sampled_from(list(POINTS)),
    seeds=st.integers(1, 2),
)
@example(chosen=[1, 0, 0, 0, 2, 1, 2, 0, 1, 2, 2, 0], kind="variants", seeds=1)
@example(chosen=[1, 2, 0, 1, 0, 0, 0, 0, 0, 2], kind="numbers", seeds=2)
def test_a_grid_fits_one_screen(designs, chosen, kind, seeds):
    runs = grid_of(designs, chosen, kind, seeds)
    screen = screen_of(runs)
    done = finished(runs)
    ending = ending_of(done)
    assert all(len(line) <= 80 or ": splitbrain" in " ".join(line.split()) for line in screen.splitlines()), screen
    assert not re.search(r"[{}]|\['", screen.replace("`final: {}`", ""))
    decision = "".join(f"{line}\n" for line in ending.decision_lines(80))
    assert screen.endswith(decision), screen
    assert bool(decision) == (len(chosen) > 1)
    screen = screen.removesuffix(decision)
    lines = screen.splitlines()
    has_table = len(chosen) > 2
    problems = height(problem_lines(runs_by_variant(done), judged_together(done, whole=True), ending), 80)
    if not has_table:
        with patch.multiple("splitbrain.experiments.views.terminal.screen", FEW_LINES=0, LINES=0):
            shortest = screen_of(runs).removesuffix(decision).splitlines()
        assert len(lines) - problems <= (29 if height(shortest, 80) <= 29 else 45), screen
    else:
        table = design_table(compare_sides(by_point(runs), with_shift=False))
        shown = design_screen(table, ending.decision)
        blocks, whole_runs = shown.block_lines(80), shown.table_lines(80)
        assert "\n".join(map(str, blocks)) in screen, screen
        assert screen.endswith("\n".join(map(str, whole_runs)) + "\n"), screen
        assert len(table.rows) == len(chosen)
        assert len(lines) - problems <= len(blocks) + len(whole_runs) + (40 if len(chosen) <= 4 else FRAME_LINES), (
            screen
        )
    assert "cut off" in " ".join(screen.split()), screen
    assert "without a fault" in screen, screen
    for broken in (one for run in runs for one in all_broken(run.summary)):
        if has_table and broken.name == LIMIT:
            groups = design_screen(table).table.groups
            assert any(group.title.endswith(LIMIT_IN_WORDS) and not group.narrower for group in groups), screen
        else:
            assert broken.name in " ".join(screen.split()), screen
    assert all(run.plan.variant in screen for run in runs if run.plan.variant) or len(chosen) == 1


def test_a_numeric_setting_has_its_rows_in_the_order_of_its_amounts(designs):
    screen = screen_of(grid_of(designs, [0, 1, 2], "numbers", 1))
    assert re.search(r"(?s)whole runs\n.*\n400us .*\n30ms .*\n2s ", screen), screen


@pytest.mark.parametrize("count", [1, 50])
def test_a_comparison_counts_the_notes_that_it_leaves_out(designs, count):
    comparison = compare_sides(by_point(grid_of(designs, [0, 1], "variants", 1)), with_shift=False)
    out = console(io.StringIO())
    print_comparison(out, replace(comparison, notes=tuple(map(str, range(count)))))
    screen = " ".join(out.file.getvalue().split())
    assert screen.count("note: ") + sum(map(int, re.findall(r"(\d+) more note", screen))) == count


WORDS = st.sampled_from(["crash", "n1", "2s", "a-very-long-name-of-something"])
VALUES = st.recursive(
    WORDS | st.integers(0, 3), lambda inner: st.lists(inner) | st.dictionaries(WORDS, inner), max_leaves=4
)


@given(st.lists(VALUES, max_size=4, unique_by=str))
def test_different_values_get_different_short_names(values):
    names = short_values(values)
    assert len(set(names)) == len(values)
    assert all(re.fullmatch(r"[^][{}']{1,32}", name) for name in names)
