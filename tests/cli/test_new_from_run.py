"""The law of `new --from RUN`: running the file that it writes gives the run's digest."""

import shutil
from pathlib import Path

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from support.command import SMALL, refused, splitbrain, write
from support.releases import MADE_IN, RELEASED, runs_program
from support.requirements import skip_without
from support.stores.listing import runs

from splitbrain.experiments.define.revision import REVISION
from splitbrain.experiments.define.spec.catalogue import names_of_experiments
from splitbrain.experiments.results.opening import find_run, open_run
from splitbrain.experiments.results.store import create
from splitbrain.experiments.results.store.folder import AS_GIVEN
from splitbrain.experiments.run.request import Changes, plans_of
from splitbrain.experiments.tools.debug.debugger.target import needs_trust

VARIANTS = """\
variants:
  plain: {}
  slow: {cluster.fsync: 4ms, system.raft.pre_vote: false, system.raft.batch: 4}
matrix: {workload.register.keys: [2, 3]}
"""
SETS = (
    "cluster.fsync=2ms",
    "cluster={fsync: 3ms}",
    "cluster.regions={us-east-1: 2, us-east-2: 1}",
    "system.raft.pre_vote=true",
    "workload.register.keys=5",
    "workload.register.retry={attempts: 2, after: 200ms}",
    "chaos.0.for=500ms",
    "variants.slow.cluster.fsync=7ms",
    "matrix=null",
    "seed=9",
)
REGIONS = SMALL.replace("{nodes: 3}", "{regions: {a: 2, b: 1}, latency: rtt.csv}")


@pytest.fixture(autouse=True)
def in_own_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("SPLITBRAIN_STORE", "runs")


def digest_of_new_file(run: Path) -> str:
    trust = ["--trust"] if needs_trust(run / "plan.json") else []
    said = splitbrain("new", "again", "--from", run, "--force", *trust)
    assert said.code == 0, said
    said = splitbrain("run", "again.yaml", "--json", "--store", "other")
    assert said.code != 2, said
    assert len(said.document["runs"]) == 1
    return find_run(Path("other"), "@last").summary.digest


def assert_law(store="runs"):
    stored = runs(Path(store))
    assert stored
    for run in stored:
        assert digest_of_new_file(run.path) == run.summary.digest, run.plan.title


@pytest.mark.costly
def test_the_file_is_short_and_has_the_variant_the_seed_and_the_sets(tmp_path):
    text = "name: a\ncluster: {nodes: 3}\nsystem: raft\nworkload: {register: {rate: 9/s}}\nduration: 2s\nwarm_up: 1s\n"
    text += "variants: {x: {}, y: {cluster.nodes: 1}}\n"
    file = write(tmp_path, text + "expect: ['x: operations > 1', 'y: operations >= 0']\n")
    said = splitbrain("run", file, "--variant", "y", "--seed", 7, "--set", "cluster.fsync=20ms")
    assert said.code == 0, said
    assert splitbrain("new", "123", "--from", "@last").code == 0
    _, name, *lines = Path("123.yaml").read_text().splitlines()
    assert name == "name: '123'"
    assert set(lines) >= {"cluster: {nodes: 1, fsync: 20ms}", "seed: 7", "expect: [operations >= 0]"}
    assert len(lines) == 8
    assert "is there already" in refused(splitbrain("new", "123", "--from", "@last"))


def test_an_unknown_name_is_neither_an_experiment_nor_a_run():
    assert "raft-vs-dynamo" in refused(splitbrain("new", "x", "--from", "raft-vs-dinamo"))


def test_the_kept_file_says_once_that_it_lacks_the_sets(tmp_path):
    splitbrain("run", write(tmp_path), "--set", "cluster.fsync=2ms")
    splitbrain("run", "@last")
    assert [(run.path / "experiment.yaml").read_bytes() for run in runs(Path("runs"))] == [
        SMALL.encode() + AS_GIVEN
    ] * 2


@pytest.mark.costly
@settings(max_examples=10, deadline=None, suppress_health_check=[HealthCheck.function_scoped_fixture])
@given(st.lists(st.sampled_from(SETS), unique=True, max_size=4), st.sampled_from([(), ("--variant", "slow")]))
def test_any_overrides_give_the_same_digest(tmp_path, sets, chosen):
    shutil.rmtree("runs", ignore_errors=True)
    splitbrain("run", write(tmp_path, SMALL + VARIANTS), *chosen, *(f"--set={text}" for text in sets), "--jobs", 1)
    assert_law()


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("more", [VARIANTS, "scenarios: {calm: [], down: [{at: 1s, crash: {nodes: n1}, for: 1s}]}\n"])
def test_the_runs_of_a_sweep_give_the_same_digests(tmp_path, more):
    splitbrain("sweep", write(tmp_path, SMALL + more), "--over", "cluster.fsync=2ms,3ms", "--seeds", 1, "--jobs", 1)
    assert_law()


@pytest.mark.costly
@pytest.mark.parametrize("afterwards", ["kept", "edited", "removed"])
def test_round_trips_of_a_file_give_the_same_digest(tmp_path, afterwards):
    table = write(tmp_path, "from,to,rtt_ms\na,b,20.5\nb,a,22\na,a,1\n", "rtt.csv")
    splitbrain("run", write(tmp_path, REGIONS))
    if afterwards == "edited":
        table.write_text("from,to,rtt_ms\na,b,90\n")
    if afterwards == "removed":
        table.unlink()
    assert_law()
    assert ("rtt.csv" in Path("again.yaml").read_text()) == (afterwards == "kept")


def test_an_edit_of_the_extended_file_is_set_back_or_refused(tmp_path):
    base = write(tmp_path)
    splitbrain("run", write(tmp_path, "name: child\nextends: small.yaml\n", "child.yaml"))
    base.write_text(SMALL.replace("nodes: 3", "nodes: 5, fsync: 9ms").replace("at: 1s", "at: 2s"))
    assert_law()
    base.unlink()
    assert "has changed, or is not here" in refused(splitbrain("new", "none", "--from", "@last"))
    assert not Path("none.yaml").exists()


@pytest.mark.costly
@pytest.mark.parametrize("afterwards", ["kept", "edited", "removed"])
def test_a_class_beside_the_file_gives_the_same_digest(afterwards):
    Path("work").mkdir()
    splitbrain("new", "work/web", "--services")
    splitbrain("run", "work/web.yaml", "--set", "workload.register.rate=10/s")
    if afterwards == "edited":
        Path("work/web.py").write_text("raise SystemExit")
    if afterwards == "removed":
        shutil.rmtree("work")
    assert_law()
    assert Path("again-code/web.py").exists() == (afterwards != "kept")


MARKING = 'open("executed", "w").close()\ndef rule(run): pass\n'
WITH_RULE = """\
name: a
cluster: {nodes: 1}
system: raft
workload: {register: {rate: 9/s}}
duration: 9s
check: ['rules.py:rule']
"""


@pytest.mark.parametrize("in_plan", [True, False])
def test_no_python_of_a_run_is_executed_without_trust(tmp_path, in_plan):
    write(tmp_path, MARKING, "rules.py")
    (plan,) = plans_of(str(write(tmp_path, WITH_RULE if in_plan else SMALL)), Path("runs"), Changes()).plans
    with create(Path("runs"), plan, group="g", source=WITH_RULE.encode()) as run:
        Path("executed").unlink(missing_ok=True)
        said = refused(splitbrain("new", "again", "--from", run.path))
    assert "rules.py has to be executed; add --trust" in " ".join(said.split())
    assert not Path("executed").exists()
    assert not Path("again.yaml").exists()


@pytest.mark.slow
@skip_without("linux")
def test_a_program_beside_the_file_gives_the_same_digest():
    Path("work").mkdir()
    splitbrain("new", "work/gossip", "--program", "python")
    splitbrain("run", "work/gossip.yaml", "--seed", 3)
    assert_law()


@pytest.mark.slow
@pytest.mark.parametrize("name", [name for name in names_of_experiments() if not name.startswith("real-")])
def test_the_runs_of_the_catalogue_have_files_with_their_settings(name):
    request = plans_of(name, Path("runs"), Changes(repeat=1))
    for plan in (request.plans[0], request.plans[-1]):
        with create(Path("runs"), plan, group="g", source=request.source) as run:
            said = splitbrain("new", "again", "--from", run.path, "--force", "--trust")
        assert said.code == 0, said
        (again,) = plans_of("again.yaml", Path("runs"), Changes()).plans
        fields = ("seed", "duration_ns", "cluster", "system", "services", "workloads", "chaos", "final")
        assert [getattr(again, field) for field in fields] == [getattr(plan, field) for field in fields]


@pytest.mark.slow
@pytest.mark.parametrize("file", sorted(RELEASED.glob("*/store/*/experiment.yaml")), ids=lambda file: file.parent.name)
def test_each_released_run_gives_a_file_that_runs(file, tmp_path):
    run = open_run(file.parent)
    is_real = MADE_IN in str(run.plan.system.settings) or "clock" in run.plan.system.settings
    if run.plan.fabric != "sim" or runs_program(file) or is_real:
        pytest.skip("its digest depends on the machine")
    for beside in file.parents[2].glob("*.yaml"):
        shutil.copy(beside, tmp_path)
    digest = digest_of_new_file(run.path)
    assert digest == run.stored_summary.digest if run.plan.revision == REVISION else digest
