"""An `OrderRun` and the file of its steps are the same run, and no order accuses a right system."""

import pytest
from support import moody
from support.orders import assert_same_as_file, run_as_file, subject_of, walk
from support.toolchains import needs_stepper

from splitbrain.experiments.tools.search.orders.counterexample import ordered

RAFT = {"name": "o", "cluster": {"nodes": 3}, "system": "raft", "workload": "register", "duration": "1s"}
SYSTEMS = {
    "raft": RAFT,
    "final": RAFT | {"final": {"wait": "1s"}, "workload": {"register": {"keys": 2}}},
    "dynamo": RAFT | {"system": "dynamo", "workload": {"siblings": {"settle": "1h"}}},
    "transactions": RAFT | {"cluster": {"nodes": 1}, "system": "transactions", "workload": "list-append"},
}


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("system", SYSTEMS)
def test_a_file_repeats_the_run_of_its_steps(system, seed):
    base = ordered(SYSTEMS[system], ["invariants", *["linearizable"] * (system in ("raft", "final"))])
    run, steps = walk(subject_of(base), seed, 200)
    assert not run.violated
    assert run.recording.history
    assert_same_as_file(base, run, steps)
    assert_same_as_file(base, run, run.steps)


@pytest.mark.costly
@needs_stepper
@pytest.mark.parametrize("final", [{}, {"final": {"wait": "1s"}}])
def test_a_file_repeats_the_run_of_programs(final, tmp_path):
    base = ordered(moody.experiment(tmp_path, clock="virtual", **final), [])
    run, steps = walk(subject_of(base), 1, 60, crashes=False)
    assert not run.violated
    assert any(operation.outcome == "ok" for operation in run.recording.history)
    assert_same_as_file(base, run, steps)
    assert not moody.processes_with(tmp_path)


@needs_stepper
@pytest.mark.parametrize("server", ["n0", "n1"])
def test_a_request_reaches_the_program_that_it_names(server):
    order = [
        {"request": "read", "to": server},
        {"deliver": "read", "from": "c1", "to": server},
        {"deliver": "read_ok", "from": server, "to": "c1"},
    ]
    (operation,) = run_as_file(moody.experiment(order=order)).recording.history
    assert operation.outcome == "ok"


@needs_stepper
def test_a_failing_program_ends_the_run(tmp_path):
    run, steps = walk(subject_of(ordered(moody.experiment("raise", tmp_path), [])), 1, 200, crashes=False)
    assert run.violated == {"servers-up"}
    assert len(steps) < 200
    assert not moody.processes_with(tmp_path)
