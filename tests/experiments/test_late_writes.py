"""Runs and searches find a store that answers before it writes."""

from pathlib import Path

import pytest
import yaml
from support import late_writes
from support.explored import file_of

import splitbrain
from splitbrain.experiments.tools.search.explore.exploring import explore
from splitbrain.experiments.tools.search.explore.search import Limits
from splitbrain.experiments.tools.search.explore.target import Bounds, read_target
from splitbrain.experiments.tools.search.hunt.attempt import Effort
from splitbrain.experiments.tools.search.hunt.hunting import hunt
from splitbrain.experiments.tools.search.hunt.swarm import swarm_of_mapping
from splitbrain.experiments.tools.search.hunt.target import HuntTarget

pytestmark = pytest.mark.costly

CRASH = "chaos: [{at: 500ms, crash: {nodes: n1}, for: 50ms}]\n"
WORKLOAD = "{register: {rate: 20/s, keys: 1, mix: {read: 50%, write: 50%}}}"


def store(folder, kind, more="", servers=1):
    return file_of(folder, kind, servers=servers, workload=WORKLOAD, check="linearizable", more=more)


def explored(path, **bounds):
    return explore(read_target(path, Bounds(timers=0, **bounds), sets={}), Limits(), path.parent)


def test_explore_names_the_send_and_the_write(tmp_path):
    found = explored(store(tmp_path, late_writes.AnswersFirst), crashes=1).found
    story = Path(found.file).read_text().replace("\n# ", " ")
    for method in (late_writes.WritesFirst.answer, late_writes.WritesFirst.write):
        assert f"(late_writes.py:{method.__code__.co_firstlineno + 1}, in {method.__name__})" in story


def test_a_start_that_sends_first_gets_no_proof_against_crashes(tmp_path):
    path = file_of(tmp_path, late_writes.GreetsFirst)
    assert explored(path, requests=0).holds
    assert explored(path, requests=0, crashes=1).holds is None


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("kind", "early_sends", "is_ok"),
    [
        ("WritesFirst", True, True),
        ("AnswersFirst", True, False),
        ("SpawnsWrite", True, False),
        ("AnswersFirst", False, True),
    ],
)
def test_a_crash_point_falls_between_the_answer_and_the_write(tmp_path, kind, early_sends, is_ok):
    path = store(tmp_path, getattr(late_writes, kind), "crash_points: all\n")
    assert splitbrain.run(path, store=tmp_path, sets={"cluster.early_sends": early_sends}).ok == is_ok


@pytest.mark.slow
def test_the_orders_of_a_hunt_stall_the_disk(tmp_path):
    document = yaml.safe_load(store(tmp_path, late_writes.AnswersFirst, CRASH).read_text())
    document["cluster"]["fsync"] = "0s"  # so that no timed run finds it
    effort = Effort(runs=20, until_found=True, jobs=1, orders=12)
    (found,) = hunt(HuntTarget(swarm_of_mapping(document)), effort, tmp_path, first=0, told=lambda _: None).found
    assert {"stall": "n1"} in yaml.safe_load(Path(found.file).read_text())["order"]


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "findings"), [("AnswersFirst", 1), ("WritesFirst", 0)])
def test_a_hunt_without_orders_crashes_at_an_early_send(tmp_path, kind, findings):
    document = yaml.safe_load(store(tmp_path, getattr(late_writes, kind), CRASH).read_text())
    document["cluster"]["fsync"] = "10ns"  # so that no drawn time finds it
    target, effort = HuntTarget(swarm_of_mapping(document)), Effort(runs=60, until_found=True, jobs=1, orders=None)
    result = hunt(target, effort, tmp_path, first=0, shrink_runs=10, told=lambda _: None)
    assert not result.orders.orders
    assert [splitbrain.run(found.file, store=tmp_path).ok for found in result.found] == [False] * findings


def test_inherited_code_runs_as_before(tmp_path):
    path = store(tmp_path, late_writes.SameRaft, CRASH, servers=3)
    runs = [splitbrain.run(path, store=tmp_path, sets={"cluster.early_sends": is_on}) for is_on in ("true", "false")]
    assert len({run.stored.summary.digest for group in runs for run in group.runs}) == 1
