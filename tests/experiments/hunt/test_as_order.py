"""A timed finding is shrunk as an order if the file's faults allow that."""

from pathlib import Path

import pytest
import yaml
from support.command import splitbrain

from splitbrain.cluster.order_steps import OrderStep
from splitbrain.experiments.run.trial import plan_of
from splitbrain.experiments.tools.search.orders.linked import Follower, numbered
from splitbrain.experiments.tools.search.orders.run import OrderRun, Subject

CODE = """
from splitbrain.nodes import Service


class Store(Service):
    def start(self):
        self.values = {}

    def on_read(self, key):
        return self.values.get(key)

    def on_write(self, key, value):
        self.values[key] = value
"""
CRASH = {"at": "200ms", "crash": {"nodes": "store"}, "for": "20ms"}
LOSS = {"at": "100ms", "loss": {"nodes": "store", "share": "10%"}, "for": "20ms"}


@pytest.fixture
def document(tmp_path):
    (tmp_path / "store.py").write_text(CODE)
    return {
        "name": "memory",
        "services": {"store": {"use": f"{tmp_path}/store.py:Store"}},
        "workload": {"register": {"clients": 2, "rate": "100/s", "keys": 3, "mix": {"read": "50%", "write": "50%"}}},
        "duration": "600ms",
        "check": ["linearizable"],
    }


def hunt(folder, document, *options):
    (folder / "memory.yaml").write_text(yaml.safe_dump(document))
    return splitbrain("hunt", folder / "memory.yaml", "--until-found", "--orders=0", "--jobs=1", *options, store=folder)


@pytest.mark.slow
def test_a_lost_write_shrinks_to_one_write_one_restart_and_one_read(tmp_path, document):
    said = hunt(tmp_path, document | {"chaos": [CRASH, LOSS]})
    (path,) = (tmp_path / "found").glob("*.yaml")
    order = yaml.safe_load(path.read_text())["order"]
    assert [step["request"] for step in order if "request" in step] == ["write", "read"]
    assert [step for step in order if "crash" in step] == [{"crash": "store1"}]
    assert "store1 restarts with an empty disk" in said.out
    assert splitbrain("replay", path, store=tmp_path).code == 1
    assert splitbrain("why", path, "--json", store=tmp_path).document["failed"] == ["linearizable"]
    (fault,) = yaml.safe_load((path.parent / "timed" / path.name).read_text())["chaos"]
    assert "crash" in fault


@pytest.mark.slow
def test_a_file_whose_messages_are_never_late_keeps_its_timed_run(tmp_path, document):
    (found,) = hunt(tmp_path, document | {"chaos": [CRASH]}, "--shrink=3", "--json").document["found"]
    assert found["why_timed"] == "the file has no fault that delays or loses messages"
    assert "order" not in yaml.safe_load(Path(found["file"]).read_text())


def test_removing_a_step_makes_no_duplicate(document):
    def taken(steps):
        with OrderRun(Subject(plan_of(document | {"order": []})), 1) as run:
            (follower := Follower(run)).follow(steps)
        return follower.taken

    request = OrderStep("request", 0, 1, "read", key="k")
    first, second = (OrderStep("deliver", 0, 1, "call read", nth) for nth in (1, 2))
    linked = taken(numbered([request, first, request, second]))
    assert [step.number for step in taken(linked[2:])] == [2, 3]
    assert [step.number for step in taken([*linked[:2], linked[3]])] == [0, 1]
