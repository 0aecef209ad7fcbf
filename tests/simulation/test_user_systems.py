"""What a simulation shows of a user's own actor, and which of the user's modules a run keeps."""

from pathlib import Path
from typing import Any

import pytest

import splitbrain
from splitbrain.cluster.sim.copies import NotCopied

EXPERIMENT: dict[str, Any] = {
    "name": "chain",
    "cluster": {"nodes": 3},
    "system": {"use": "chain.py:Chain"},
    "workload": {"calls": {"clients": 2, "rate": "50/s", "mix": {"get": "100%"}}},
    "duration": "500ms",
}
CHAIN = """
from types import SimpleNamespace

from splitbrain.nodes import Service


class Chain(Service):
    def start(self):
        self.clock = self.node.monotonic_ns
        self.limits = SimpleNamespace(sizes=[1])
        self.head = None
        for number in range(2000):
            self.head = [number, self.head]

    @property
    def summary(self):
        return self.node.id, len(self.node.peers), self.node.monotonic_ns(), self.clock()

    def forget(self):
        self.node.save(head=None)

    def on_get(self, key):
        import chain_answer

        return chain_answer.ANSWER
"""


@pytest.fixture(autouse=True)
def _in_a_folder_with_files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("chain.py").write_text(CHAIN)
    Path("chain_answer.py").write_text("ANSWER = 1\n")


def test_properties_read_the_node_of_that_moment_and_methods_cannot_act_on_it() -> None:
    with splitbrain.simulate(EXPERIMENT) as sim:
        sim.run_until("100ms")
        state = sim.inspect("n2")
        sim.run_until("200ms")
        assert state.summary == (1, 3, 100_000_000, 100_000_000)
        assert state.limits.sizes == [1]
        with pytest.raises(AttributeError, match="is a copy and has no 'save'"):
            state.forget()


def test_a_value_that_is_nested_too_deeply_ends_in_not_copied() -> None:
    with splitbrain.simulate(EXPERIMENT) as sim:
        state = sim.inspect("n1")
        assert sim.step() is not None
    link, numbers = state.head, []
    while not isinstance(link, NotCopied):
        number, link = link
        numbers.append(number)
    assert numbers[:50] == list(range(1999, 1949, -1))


@pytest.mark.costly
def test_a_run_keeps_a_module_that_only_a_handler_imports() -> None:
    (first,) = splitbrain.run(EXPERIMENT).runs
    Path("chain_answer.py").write_text("ANSWER = 22\n")
    for current_code, answer in ((False, 1), (True, 22)):
        (again,) = splitbrain.run(first.stored.path, current_code=current_code).runs
        assert {operation.result for operation in again.recording().history} == {answer}
    assert "  code.json\n" in (first.stored.path / "checksums.sha256").read_text()


def test_after_stop_when_only_heals_are_pending() -> None:
    steps = [{"at": "100ms", "crash": {"nodes": "n1"}}, {"at": "300ms", "pause": {"nodes": "n2"}}]
    with splitbrain.simulate(EXPERIMENT | {"chaos": {"steps": steps, "stop_when": ["node crashes"]}}) as sim:
        sim.run_until(lambda: not sim.inspect("n1").up)
        faults = [(entry.time_ns, entry.action, entry.name) for entry in sim.pending() if entry.kind == "fault"]
        assert faults == [(100_000_000, "heal", "crash")]
        sim.run_until(lambda: sim.inspect("n1").up)
        assert sim.now_ns == 100_000_000
        assert not [entry for entry in sim.pending() if entry.kind == "fault"]
