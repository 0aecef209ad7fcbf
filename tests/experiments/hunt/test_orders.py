"""Orders find what needs their kinds of steps, accuse no right code, and don't depend on how a hunt is run."""

import json
import signal
from pathlib import Path

import pytest
import yaml
from support.command import ROOT, ended, splitbrain, start
from support.planted import CRASH, DUPLICATE, experiment
from support.search import sized

from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.define.spec.load import read_extended
from splitbrain.experiments.run.trial import try_document
from splitbrain.experiments.tools.search.hunt import orders, saved_progress
from splitbrain.experiments.tools.search.hunt.attempt import Effort
from splitbrain.experiments.tools.search.hunt.hunting import hunt, read_target
from splitbrain.experiments.tools.search.hunt.order_tally import OrderTally
from splitbrain.experiments.tools.search.hunt.progress import Progress
from splitbrain.experiments.tools.search.hunt.search import search
from splitbrain.experiments.tools.search.hunt.swarm import swarm_of_mapping
from splitbrain.experiments.tools.search.hunt.target import HuntTarget
from splitbrain.experiments.tools.search.orders.walk import Walk

pytestmark = pytest.mark.costly

RIGHT = experiment("Numbers", DUPLICATE, CRASH)
FEW = Effort(runs=11, orders=2, jobs=1)


def target_of(document):
    return HuntTarget(swarm_of_mapping(document), first=0)


def hunted(document, store, effort, **options):
    return hunt(target_of(document), effort, store, first=0, told=lambda _: None, **options)


def searched(target, effort):
    progress = Progress(first=0)
    search(target, progress, effort, lambda _: None)
    return progress


def saved(store):
    (path,) = store.glob("hunts/*.json")
    progress = saved_progress.load(path, 0)
    progress.version = progress.sources = ""  # a search without a store has none
    return progress


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize(
    ("name", "faults", "needs"),
    [
        ("TakesLate", [], {"deliver"}),
        ("TakesTwice", [DUPLICATE], {"deliver"}),
        ("SavesNothing", [CRASH], {"crash", "start"}),
        ("SendsBeforeSync", [CRASH], {"stall", "crash", "start"}),
    ],
)
def test_a_bug_is_found_as_a_file_from_which_no_step_can_go(name, faults, needs, tmp_path):
    effort = Effort(runs=200, until_found=True, jobs=1, orders=None)
    (found,) = hunted(experiment(name, *faults), tmp_path, effort).found
    document = read_extended(Path(found.file)).plain()
    steps = document["order"]
    assert found.steps_before >= found.steps_after == len(steps)
    assert needs <= {key for step in steps for key in step}
    replayed = splitbrain("replay", found.file, store=tmp_path)
    assert (replayed.code, "the same run" in replayed.out) == (1, True)
    for index in range(len(steps)):
        assert not try_document(document | {"order": steps[:index] + steps[index + 1 :]}).violated
    assert not try_document(document | {"system": RIGHT["system"]}).violated


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    "document",
    [
        RIGHT,
        experiment("TimerLease"),
        experiment("ClockLease"),
        experiment("TakesTwice", CRASH),
        experiment("TakesTwice", DUPLICATE | {"duplicate": {"nodes": "n2", "peers": "n3", "share": "10%"}}),
        experiment("SavesNothing", DUPLICATE),
        experiment("SavesNothing", CRASH | {"crash": {"nodes": "not n1"}}),
        experiment("SavesNothing", {"at": "10ms", "crash": {"nodes": "random"}}),
    ],
    ids=["right", "timer lease", "clock lease", "once", "other link", "no crash", "other servers", "crash-stop"],
)
def test_code_that_is_right_for_the_faults_of_its_file_is_not_accused(document):
    progress = searched(target_of(document), Effort(runs=2, orders=6, jobs=1))
    assert (progress.found, progress.orders.orders, progress.orders.unconfirmed) == ([], 12, 0)


@pytest.mark.slow
@pytest.mark.parametrize("name", ["TimerLease", "ClockLease", "LeaseFromArrival"])
def test_only_a_lease_that_ignores_delays_is_accused(name):
    progress = searched(target_of(experiment(name)), Effort(runs=25, until_found=True, orders=30, jobs=1))
    assert [found.order is not None for found in progress.found] == [True] * (name == "LeaseFromArrival")


RIGHT_FILES = [*sorted(CATALOG.glob("hunt-*.yaml")), *sorted((ROOT / "benchmarks" / "blind").glob("*.yaml"))]
RIGHT_FILES += sorted((ROOT / "tests" / "blind").glob("*/*.yaml"))


@pytest.mark.slow
@pytest.mark.parametrize("sets", [{}, {"final": "{wait: 5s}"}], ids=["", "final"])
@pytest.mark.parametrize("path", RIGHT_FILES, ids=lambda path: path.stem)
def test_no_right_system_is_accused(path, sets):
    progress = searched(read_target(path, sets=sets), Effort(runs=sized(2, search=12), orders=8, jobs=1))
    assert ([found.violated for found in progress.found if found.order], progress.orders.unconfirmed) == ([], 0)


def test_a_verdict_that_the_file_expects_is_checked():
    document = experiment("TakesLate", check=[], expect=["invariants is valid"])
    assert searched(target_of(document), Effort(200, True, jobs=1, orders=None)).found[0].order


def test_an_error_of_the_walk_is_not_blamed_on_the_system(monkeypatch):
    monkeypatch.setattr(Walk, "end", lambda *_: 1 / 0)
    with pytest.raises(ZeroDivisionError):
        searched(target_of(RIGHT), FEW)


def test_a_finding_is_kept_if_shrinking_fails(tmp_path, monkeypatch):
    monkeypatch.setattr("splitbrain.experiments.tools.search.hunt.findings.shrink_order", lambda *_, **__: 1 / 0)
    (found,) = hunted(experiment("TakesLate"), tmp_path, Effort(200, True, jobs=1, orders=None)).found
    assert "shrinking failed with ZeroDivisionError" in found.note
    assert splitbrain("replay", found.file, store=tmp_path).code == 1


# the same hunt, however it is run


@pytest.fixture(scope="module")
def whole():
    progress = searched(target_of(RIGHT), FEW)
    assert progress.orders.states
    return progress


@pytest.mark.parametrize("jobs", [2, 3])
@pytest.mark.sampled(every=2)
def test_workers_change_nothing(whole, jobs):
    assert searched(target_of(RIGHT), FEW._replace(jobs=jobs)) == whole


@pytest.mark.slow
@pytest.mark.ray
def test_a_cluster_changes_nothing(whole):
    assert searched(target_of(RIGHT), FEW._replace(address="local")) == whole


def test_resuming_changes_nothing(whole, tmp_path):
    for runs in (3, 8, 9, FEW.runs):
        hunted(RIGHT, tmp_path, FEW._replace(runs=runs), resume=True)
    assert saved(tmp_path) == whole


def test_an_interrupt_never_saves_half_a_seed(whole, tmp_path, monkeypatch):
    def take_and_interrupt(tally, tried, take=OrderTally.take):
        take(tally, tried)
        if tally.watched == 8:
            signal.raise_signal(signal.SIGINT)

    with monkeypatch.context() as patch:
        patch.setattr(OrderTally, "take", take_and_interrupt)
        assert hunted(RIGHT, tmp_path, FEW).interrupted
    hunted(RIGHT, tmp_path, FEW, resume=True)
    assert saved(tmp_path) == whole


def test_the_budget_ends_the_orders_of_a_seed_and_resuming_repeats_them(whole, tmp_path, monkeypatch):
    class Clock:
        """The budget ends after three orders."""

        monotonic = iter([0, 0, 0, float("inf")]).__next__

    with monkeypatch.context() as patch:
        patch.setattr(orders, "time", Clock)
        outcome = hunted(RIGHT, tmp_path, FEW._replace(budget_s=1e6))
    assert (outcome.runs, outcome.orders.orders, saved(tmp_path).done) == (2, 3, 1)
    hunted(RIGHT, tmp_path, FEW, resume=True)
    assert saved(tmp_path) == whole


@pytest.mark.slow
def test_hashes_change_nothing(tmp_path):
    path = tmp_path / "lease.yaml"
    path.write_text(yaml.safe_dump(experiment("TimerLease", DUPLICATE)))
    options = ("--runs", 10, "--orders", 2, "--jobs", 1, "--json")
    said = [ended(start("hunt", path, *options, store=tmp_path / seed, PYTHONHASHSEED=seed)) for seed in "12"]
    assert json.loads(said[0].out)["orders"] == json.loads(said[1].out)["orders"]
    first, second = saved(tmp_path / "1"), saved(tmp_path / "2")
    assert first.orders == second.orders
    assert [found.order for found in first.found] == [found.order for found in second.found]
