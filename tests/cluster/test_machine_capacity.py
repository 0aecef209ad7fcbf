"""A machine's measured costs: kept in a file, taken on the simulator, left to the machine itself on Ray."""

from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner
from hypothesis import given
from hypothesis import strategies as st

from splitbrain.actors.settings import MS
from splitbrain.cluster.models.capacity import (
    Capacity,
    CapacityError,
    Cost,
    MachineModel,
    read_capacity,
    write_capacity,
)
from splitbrain.experiments.cli.tools.calibrate import calibrate
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.spec.problem import InvalidFile
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.request import Changes, plans_of_mapping

TIME_NS = st.integers(min_value=0, max_value=10**9)
COST = st.builds(Cost, TIME_NS, st.floats(min_value=0, max_value=1000))
CAPACITIES = st.builds(
    Capacity,
    machine=st.text(st.characters(codec="ascii", exclude_categories=["Cc"])),
    fsync_ns=TIME_NS,
    costs=st.builds(
        MachineModel,
        cores=st.integers(min_value=1, max_value=256),
        turn_ns=TIME_NS,
        frame_ns=TIME_NS,
        sync_ns=TIME_NS,
        send=COST,
        receive=COST,
        handle=COST,
    ),
)
SLOW = Capacity(fsync_ns=3 * MS, costs=MachineModel(cores=2, turn_ns=100_000, handle=Cost(25_000, 2.0)))


@pytest.mark.costly
@given(capacity=CAPACITIES)
def test_a_profile_comes_back_from_its_file(capacity: Capacity, tmp_path_factory: pytest.TempPathFactory) -> None:
    path = tmp_path_factory.mktemp("capacity") / "machine.yaml"
    write_capacity(path, capacity)
    assert read_capacity(path) == capacity


@pytest.mark.parametrize(
    ("content", "told"),
    [(None, "splitbrain calibrate"), ("cores: 2\n", "not a capacity profile"), ("[", "not a capacity profile")],
)
def test_what_is_no_profile_is_named_with_the_remedy(content: str | None, told: str, tmp_path: Path) -> None:
    path = tmp_path / "machine.yaml"
    if content is not None:
        path.write_text(content)
    with pytest.raises(CapacityError, match=told) as error:
        read_capacity(path)
    assert str(path) in str(error.value)


@pytest.mark.parametrize(
    ("fsync_ns", "costs", "told"),
    [
        (5, "{cores: 0}", "no machine has costs.cores: 0"),
        (-5, "{cores: 2}", "no machine has fsync_ns: -5"),
        (5, "{cores: 2, send: {each_ns: 1, byte_ns: -0.5}}", r"costs\.send\.byte_ns: -0\.5"),
        (5, "{cores: 2, handle: {byte_ns: .nan}}", r"costs\.handle\.byte_ns: nan"),
    ],
)
def test_costs_that_no_machine_has_are_refused(fsync_ns: int, costs: str, told: str, tmp_path: Path) -> None:
    path = tmp_path / "machine.yaml"
    path.write_text(f"fsync_ns: {fsync_ns}\ncosts: {costs}\n")
    with pytest.raises(CapacityError, match=told):
        read_capacity(path)


def plan_of(path: Path, fabric: str, **cluster: Any) -> Plan:
    experiment = {
        "name": "calibrated",
        "cluster": {"nodes": 3, "capacity": str(path), **cluster},
        "system": "raft",
        "workload": "register",
        "duration": "1s",
    }
    return plans_of_mapping(experiment, Changes(fabric=fabric)).plans[0]


def test_the_simulator_takes_the_machines_time_and_ray_leaves_it_to_the_machine(tmp_path: Path) -> None:
    path = tmp_path / "machine.yaml"
    write_capacity(path, SLOW)
    sim, ray = (runner.setup_of(plan_of(path, fabric), name="t") for fabric in ("sim", "ray"))
    assert sim.machine == SLOW.costs
    assert sim.disk.fsync_ns == 3 * MS
    assert ray.machine is None
    assert ray.disk.fsync_ns == MS, "the machine's own sync takes its time beside the model"


def test_what_a_file_models_itself_comes_first(tmp_path: Path) -> None:
    path = tmp_path / "machine.yaml"
    write_capacity(path, SLOW)
    setup = runner.setup_of(plan_of(path, "sim", cpu={"message": "1ms"}, fsync="7ms"), name="t")
    assert setup.cpu is not None
    assert setup.machine is None
    assert (setup.cpu.message_ns, setup.disk.fsync_ns) == (MS, 7 * MS)


def test_a_file_that_names_no_profile_is_refused_where_it_does(tmp_path: Path) -> None:
    with pytest.raises(InvalidFile) as refused:
        plan_of(tmp_path / "none.yaml", "sim")
    assert "none.yaml" in str(refused.value.problems[0])


def test_calibrate_refuses_a_place_that_cannot_be_written_before_it_measures(tmp_path: Path) -> None:
    done = CliRunner().invoke(calibrate, [str(tmp_path / "nowhere" / "machine.yaml")])
    assert done.exit_code == 2
    assert "can't be written" in done.output
