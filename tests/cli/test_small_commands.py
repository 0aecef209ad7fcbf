"""Commands that only say something begin at once: they import nothing that takes long and that they do not need."""

import subprocess
import sys
from pathlib import Path

import pytest
from support.command import splitbrain, write
from support.stores.made_store import make_run, settle

from splitbrain.benchmarks.run import SMALL

pytestmark = pytest.mark.costly

READS_FILES = ("splitbrain.experiments.define.spec.models",)
JUDGES = ("numpy", "splitbrain.experiments.measure.checkers.table")
RUNS = ("ray", "zmq", "splitbrain.cluster.sim.loop", "splitbrain.cluster.ray_fabric")
SYSTEMS = ("splitbrain.actors.protocols.raft.raft", "splitbrain.actors.protocols.dynamo.dynamo")
SPEAKS = """
import atexit, sys
import splitbrain
atexit.register(lambda: print(*sys.modules, file=sys.stderr))
sys.argv[0] = "splitbrain"
splitbrain.main()
"""


@pytest.mark.parametrize(
    ("command", "needless"),
    [
        ("--help", (*READS_FILES, *JUDGES, *RUNS, *SYSTEMS, "duckdb", "rich", "msgspec")),
        ("list", (*READS_FILES, *JUDGES, *RUNS, *SYSTEMS, "duckdb", "splitbrain.chaos.faults")),
        ("list faults", (*READS_FILES, *JUDGES, *RUNS, "duckdb")),
        ("new first", (*READS_FILES, *JUDGES, *RUNS, *SYSTEMS, "duckdb")),
        ("explain partition", (*RUNS, *SYSTEMS, "duckdb", "numpy")),
        ("validate leader-election", (*RUNS, SYSTEMS[1], "duckdb", "numpy")),
        ("run leader-election --quiet --json", ("ray", "zmq", SYSTEMS[1], "duckdb", "rich")),
    ],
)
@pytest.mark.sampled(every=4)
def test_a_small_command_imports_no_more_than_it_needs(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, command: str, needless: tuple[str, ...]
) -> None:
    """How long commands take is measured by `splitbrain bench commands`."""
    monkeypatch.setenv("SPLITBRAIN_STORE", str(tmp_path / "runs"))
    make_run(tmp_path / "runs", 1)
    said = subprocess.run(
        [sys.executable, "-c", SPEAKS, *command.split()], cwd=tmp_path, capture_output=True, text=True, check=True
    )
    assert set(said.stderr.split()).isdisjoint(needless)


def test_show_reads_no_history(tmp_path):
    """Its strips and periods need numpy, for the requests that a run has stored for them."""
    splitbrain("run", write(tmp_path), store=tmp_path / "runs")
    command = [sys.executable, "-c", SPEAKS, "show", "@last", "--store", tmp_path / "runs"]
    modules = set(subprocess.run(command, capture_output=True, text=True, check=True).stderr.split())
    needless = {*READS_FILES, *JUDGES, *RUNS, "duckdb", "splitbrain.experiments.results.harms.evidence.gather"}
    assert modules & needless == {"numpy"}


@pytest.mark.smoke
def test_a_list_of_several_designs_imports_no_metric_and_no_comparison(tmp_path, monkeypatch):
    monkeypatch.setenv("SPLITBRAIN_STORE", str(tmp_path))
    for number, variant in enumerate(("before", "after"), 1):
        settle(make_run(tmp_path, number, variant=variant))
    command = [sys.executable, "-c", SPEAKS, "list"]
    subprocess.run(command, capture_output=True, check=True)  # fills the index
    modules = set(subprocess.run(command, capture_output=True, text=True, check=True).stderr.split())
    assert "splitbrain.experiments.compare.sides.titles" in modules
    needless = {*JUDGES, "splitbrain.experiments.measure.metrics", "splitbrain.experiments.compare.comparison"}
    assert not modules & needless


UNUSED_BY_A_PLAIN_RUN = (
    *("csv", "duckdb", "importlib.abc", "msgpack", "multiprocessing", "ray", "rich", "tarfile", "zmq"),
    "splitbrain.actors.protocols.dynamo",
    "splitbrain.actors.real.server",
    "splitbrain.actors.services.transactions.client",
    "splitbrain.cluster.ray_fabric",
    "splitbrain.cluster.models.tcp",
    "splitbrain.cluster.processes",
    "splitbrain.cluster.sim.checked_loop",
    "splitbrain.cluster.sim.crash_points",
    "splitbrain.cluster.sim.order",
    "splitbrain.cluster.sim.trace",
    "splitbrain.experiments.measure.checkers.final_state.siblings",
    "splitbrain.experiments.measure.checkers.history.sessions",
    "splitbrain.experiments.measure.checkers.linearizable.long",
    "splitbrain.experiments.views.exporters",
    "splitbrain.experiments.results.impact.request_harms",
    "splitbrain.experiments.results.harms.causes.silences",
    "splitbrain.experiments.tools.search.hunt",
    "splitbrain.experiments.results.upgrade.recording",
    "splitbrain.experiments.run.plan_checks",
    "splitbrain.experiments.results.store.verified",
)
MOST_MODULES = 552  # each costs about a thousandth of the run


def test_a_run_of_one_operation_imports_no_feature_that_it_does_not_use(tmp_path: Path) -> None:
    """Imports take most of its time, which `splitbrain bench run` measures."""
    (tmp_path / "small.yaml").write_text(SMALL)
    command = [sys.executable, "-c", SPEAKS, "run", "small.yaml", "--quiet", "--json", "--store", "runs"]
    modules = set(subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=True).stderr.split())
    assert modules.intersection(UNUSED_BY_A_PLAIN_RUN) == set()
    count = sum(name.startswith("splitbrain.") for name in modules)
    assert count <= MOST_MODULES, "import what few runs need inside the function; see `python -X importtime`"
