"""What a plan tells its clients: which functions only read, and whether to count overdue requests."""

import pytest
import yaml
from support.command import refused, splitbrain

from splitbrain.actors.settings import SECOND
from splitbrain.experiments.run.runner import controller_of
from splitbrain.experiments.run.trial import plan_of, run_in_memory

FILE = {"name": "pools", "cluster": {"nodes": 3}, "system": "dynamo", "duration": "20ms", "check": []}
KILL = [{"at": "10ms", "kill": {"nodes": "n1"}}]
CODE = """
from splitbrain.actors.workload import Call, Workload
from splitbrain.experiments.measure.workloads.calls import Calls

class Mine({base}, frozen=True):
    functions = ("get", "write")
    {line}

    def call(self, rng, unique, seen):
        return Call(rng.choice(self.functions), f"k{{unique}}", unique)
"""


def recorded(**keys):
    plan = plan_of(FILE | keys)
    return run_in_memory(plan, controller_of(plan)).recording


def reset_functions(workload):
    return {one.function for one in recorded(workload=workload, chaos=KILL).history if one.error == "connection-reset"}


def own(folder, line, base="Workload"):
    (folder / "mine.py").write_text(CODE.format(line=line, base=base))
    return {
        "use": f"{folder}/mine.py:Mine",
        "with": {"clients": 40} | ({"mix": {"get": "100%"}} if base == "Calls" else {}),
    }


def calls(*reads):
    return {
        "calls": {"clients": 40, "mix": {"read": "30%", "get": "40%", "write": "30%"}, "read_only_functions": [*reads]}
    }


def test_a_get_of_dynamo_is_resent():
    assert reset_functions({"siblings": {"clients": 40, "keys": 500}}) == {"put"}


@pytest.mark.costly
@pytest.mark.parametrize("reads", [(), ("read",), ("get",), ("read", "get")])
def test_a_reset_ends_just_the_functions_that_a_file_does_not_declare(reads):
    assert reset_functions(calls(*reads)) == {"read", "get", "write"} - {*reads}


@pytest.mark.parametrize("base", ["Workload", "Calls"])
def test_a_class_declares_its_reads(base, tmp_path):
    assert reset_functions(own(tmp_path, 'read_only_functions = ("get",)', base)) == {"write"}


@pytest.mark.costly
@pytest.mark.parametrize("base", ["Workload", "Calls"])
@pytest.mark.parametrize(
    "line", ["read_only_functions = 3", "read_only_functions: bool = True", "def read_only_functions(self): ..."]
)
def test_a_class_may_use_the_name_for_something_else(line, base, tmp_path):
    assert reset_functions(own(tmp_path, line, base)) == {"get", "write"}


def test_an_unknown_function_is_an_error(tmp_path):
    for workload in (calls("gett"), own(tmp_path, 'read_only_functions = ("gett",)')):
        (tmp_path / "file.yaml").write_text(yaml.safe_dump(FILE | {"workload": workload}))
        assert "has no function 'gett' for read_only_functions" in refused(
            splitbrain("validate", tmp_path / "file.yaml")
        )


@pytest.mark.parametrize("final", [{}, {"final": {"wait": "1s"}}])
def test_a_pause_of_clients_until_the_end_changes_no_due_time(final):
    def due_ns(**keys):
        run = recorded(workload={"register": {"rate": "30/s", "timeout": "500ms"}}, duration="2s", **final, **keys)
        return sorted(one.intended_ns for one in (*run.history, *run.abandoned) if one.intended_ns < 2 * SECOND)

    calm, pause = due_ns(), [{"at": "1s", "pause": {"nodes": "clients"}}]
    assert due_ns(chaos=pause) == calm
