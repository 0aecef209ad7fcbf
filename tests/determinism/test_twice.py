"""What can't be repeated is caught, and named with its node and its line of code."""

import os
import subprocess
import sys
from pathlib import Path

import pytest
from support.fabrics.wrong_actors import ACTORS
from support.plans.random_plans import digest_of, plan_of

from splitbrain.cluster.sim.trace import Divergence, first_divergence
from splitbrain.experiments.run.request import Changes, plans_of_mapping
from splitbrain.experiments.run.twice import run_twice

pytestmark = pytest.mark.costly

ROOT = Path(__file__).parents[2]
WRONG = ROOT / "tests/support/fabrics/wrong_actors.py"


def traced(name: str, folder: Path, hash_seed: int) -> Path:
    """The trace of one of the wrong actors, from a fresh process."""
    path = folder / f"{hash_seed}.trace"
    subprocess.run(
        [sys.executable, str(WRONG), name, str(path)],
        env={**os.environ, "PYTHONHASHSEED": str(hash_seed), "PYTHONPATH": f"{ROOT}{os.pathsep}{ROOT / 'tests'}"},
        check=True,
    )
    return path


def parting_of(name: str, folder: Path) -> Divergence | None:
    return first_divergence(traced(name, folder, 1), traced(name, folder, 2))


def line_with(comment: str) -> int:
    source = WRONG.read_text().splitlines()
    return next(number for number, line in enumerate(source, start=1) if line.endswith(comment))


def test_a_right_actor_has_one_trace(tmp_path: Path) -> None:
    assert parting_of("right", tmp_path) is None


@pytest.mark.parametrize(
    ("name", "comment", "call"),
    [
        ("hash", "# by hash", "send"),
        ("wall-clock", "# by wall clock", "set_timer"),
        ("hash-value", "# by hash value", "save"),
    ],
)
def test_a_wrong_actor_is_named_with_the_line_that_differs(name: str, comment: str, call: str, tmp_path: Path) -> None:
    parting = parting_of(name, tmp_path)
    assert parting is not None
    assert parting.one is not None
    assert parting.one.what == call
    assert f"wrong_actors.py:{line_with(comment)} in on_" in parting.one.line
    assert parting.number > 0


def test_every_wrong_actor_is_tried() -> None:
    assert set(ACTORS) == {"right", "hash", "wall-clock", "hash-value"}


def test_a_trace_that_ends_early_parts_from_the_longer_one(tmp_path: Path) -> None:
    whole = traced("right", tmp_path, 1)
    short = tmp_path / "short.trace"
    short.write_bytes(whole.read_bytes()[:0])
    parting = first_divergence(whole, short)
    assert parting is not None
    assert (parting.number, parting.other) == (0, None)


@pytest.mark.parametrize("number", [3, 14])
@pytest.mark.sampled(every=2)
def test_a_random_experiment_run_twice_is_the_same_and_has_the_digest_of_a_plain_run(number: int) -> None:
    """Writing a trace changes nothing."""
    twice = run_twice(plan_of(number))
    assert twice.same
    assert twice.digests == (digest_of(plan_of(number)),) * 2


COUNTING = """
from splitbrain.actors.client import Reply, Request
from splitbrain.actors.node import Actor

ANSWERS = iter(range(1000))


class Counting(Actor):
    def on_request(self, client, request):
        answer = next(ANSWERS)
        self.node.send(client, Reply(request.command.process, request.command.serial, None, answer))

    handlers = {Request: on_request}
"""


def test_what_outlives_a_run_in_its_process_is_caught_and_named(tmp_path: Path) -> None:
    """Two fresh processes would count alike; a sweep, whose workers run many plans each, would not."""
    (tmp_path / "counting.py").write_text(COUNTING)
    file = {
        "name": "counting",
        "cluster": {"nodes": 1},
        "system": {"use": f"{tmp_path / 'counting.py'}:Counting"},
        "workload": {"register": {"clients": 1, "rate": "50/s"}},
        "duration": "200ms",
    }
    twice = run_twice(plans_of_mapping(file, Changes()).plans[0])
    assert not twice.same
    assert twice.node == "n1"
    assert twice.line == f"{tmp_path / 'counting.py'}:11 in on_request"
    assert "cause: counting.ANSWERS can't be reset between runs" in twice.words()


BY_CLOCK = """
import time

from splitbrain.chaos.fault import Fault, Injected
from splitbrain.cluster.control import LinkRule


class ByClock(Fault, frozen=True):
    def inject(self, control, resolve, rng):
        slow = LinkRule(sources=(0,), targets=(1,), delay_ns=time.time_ns() % 1_000_000)
        return Injected((0,), "slow", control.lay((slow,)))
"""


def test_a_fault_that_can_not_be_repeated_is_named_too(tmp_path: Path) -> None:
    (tmp_path / "by_clock.py").write_text(BY_CLOCK)
    file = {
        "name": "by-clock",
        "cluster": {"nodes": 2},
        "system": "gossip",
        "workload": {"register": {"clients": 1, "rate": "50/s"}},
        "duration": "200ms",
        "chaos": [{"at": "100ms", "fault": f"{tmp_path / 'by_clock.py'}:ByClock"}],
    }
    twice = run_twice(plans_of_mapping(file, Changes()).plans[0])
    assert (twice.same, twice.node) == (False, "the fabric")
    assert twice.line == f"{tmp_path / 'by_clock.py'}:11 in inject"
    assert "cause: by_clock.py:10 reads the wall clock" in twice.words()


@pytest.mark.slow
def test_two_equal_runs_must_also_equal_the_stored_one() -> None:
    twice = run_twice(plan_of(0), "another")
    assert (twice.same, twice.digests[0]) == (False, "another")
