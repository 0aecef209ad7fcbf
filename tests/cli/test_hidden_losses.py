"""Final reads of a register that find no loss: every view says so, and that it proves nothing."""

import html

import pytest
from support.command import splitbrain, write
from support.plans.small import plans_of

from splitbrain.experiments.pipeline.periods import shown_periods
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.run.execute import execute
from splitbrain.experiments.views.tables.markdown import markdown_lines
from splitbrain.experiments.views.tables.summary import MAY_HIDE, NOT_CHECKED

WIPED = """\
name: wiped
cluster: {nodes: 3}
system: {dynamo: {n: 3, r: 2, w: 2, storage: memory}}
duration: 3s
chaos: [{at: 1s, for: 200ms, kill: {nodes: all}}]
final: {}
"""
REGISTER = "workload: {register: {rate: 50/s, keys: 2}}\n"
VARIANTS = """\
variants:
  hides: {workload: {register: {rate: 50/s, keys: 2}}}
  compares: {system: raft, workload: {register: {rate: 50/s, mix: {read: 40%, write: 30%, cas: 30%}}}}
  loses: {workload: {register: {rate: 50/s, keys: 200}}}
  keeps: {system: raft, workload: {set: {rate: 20/s}}}
  unchecked: {workload: {register: {rate: 50/s, keys: 2}}, final: null}
"""


@pytest.fixture(scope="module")
def designs(tmp_path_factory):
    store = tmp_path_factory.mktemp("store")
    done = (execute(plan, store, group="g", watch=lambda _: None) for plan in plans_of(store, WIPED + VARIANTS))
    return {run.plan.variant: [Run(run.plan, run.summary)] for run in done}


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("names", "summary"),
    [
        (["hides"], MAY_HIDE),
        (["compares"], MAY_HIDE),
        (["hides", "keeps"], MAY_HIDE),
        (["hides", "loses"], MAY_HIDE),
        (["hides", "unchecked"], NOT_CHECKED),
        (["loses"], ""),
        (["keeps"], ""),
    ],
)
def test_one_line_below_the_table_says_it(designs, names, summary):
    assert shown_periods({name: designs[name] for name in names}).summary == summary


def test_the_cell_is_not_blank_beside_other_designs(designs):
    table = shown_periods({name: designs[name] for name in ("hides", "keeps", "loses")})
    hides, keeps, loses = (cell.text for cell in table.checks.cells)
    assert (hides, keeps) == ("no loss found", "no write lost")
    assert "writes lost" in loses
    assert "no loss found" in "".join(markdown_lines(table))


@pytest.mark.costly
def test_a_limit_on_losses_is_unknown_and_every_view_gives_the_remedy(tmp_path):
    ran = splitbrain("run", write(tmp_path, WIPED + REGISTER + "expect: [writes_lost == 0]"), store=tmp_path)
    assert ran.code == 1
    assert "no loss found" in ran.out
    assert "writes_lost == 0 is unknown" in ran.out
    splitbrain("report", "--out", tmp_path / "page.html", store=tmp_path)
    page = html.unescape((tmp_path / "page.html").read_text())
    for text in (ran.out, splitbrain("show", store=tmp_path).out, page):
        assert "use the workload `set`" in " ".join(text.split())


def test_a_table_of_scenarios_has_the_line_too(tmp_path):
    text = WIPED.replace(
        "chaos: [{at: 1s, for: 200ms, kill: {nodes: all}}]", "scenarios: {one: [{at: 1s, for: 200ms, kill: n1}]}"
    )
    assert MAY_HIDE in splitbrain("run", write(tmp_path, text + REGISTER), store=tmp_path).out
