"""Runs an experiment file while spies read the state of its nodes, to test metrics against what really happened."""

import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml
from support.plans.small import plans_of

from splitbrain.cluster.journal import Journal
from splitbrain.cluster.sim.loop import SimLoop
from splitbrain.cluster.sim.simulation import Simulator
from splitbrain.experiments.define.plan.actors import with_plan
from splitbrain.experiments.measure.metrics import measure_with_reasons
from splitbrain.experiments.measure.recording.recorder import record
from splitbrain.experiments.run.runner import controller_of, setup_of

MS = 1_000_000


class Spied:
    """One run on the readable loop, whose handlers are all in Python."""

    def __init__(self) -> None:
        self._patches = pytest.MonkeyPatch()

    def before(self, kind: type, method: str, spy: Callable[..., Any]) -> None:
        """Call `spy` with the actor and the arguments before each call of a method. What it returns is called after."""
        original = getattr(kind, method)

        def spied(*arguments: Any, **keywords: Any) -> Any:
            after = spy(*arguments, **keywords)
            result = original(*arguments, **keywords)
            if callable(after):
                after(result)
            return result

        self._patches.setattr(kind, method, spied)

    def run(self, document: dict[str, Any], *, each_ms: Callable[[], Any] | None = None) -> dict[str, Any]:
        """Run a file, and call `each_ms` after each simulated millisecond. Returns: its metrics."""
        try:
            return self._run(document, each_ms)
        finally:
            self._patches.undo()

    def _run(self, document: dict[str, Any], each_ms: Callable[[], Any] | None) -> dict[str, Any]:
        with tempfile.TemporaryDirectory() as folder:
            (plan,) = plans_of(Path(folder), yaml.safe_dump({"name": "spied", "seed": 1} | document, sort_keys=False))
        setup, director = setup_of(plan, name="spied"), controller_of(plan)
        journal = Journal(None, host="sim", origin_ns=0, record=plan.record)
        self.loop = loop = SimLoop(setup, journal, director, watched=False)
        self.topology, self.warm_up_ns, run_until = setup.topology, setup.warm_up_ns, loop.run_until

        def in_steps(until_ns: int, watch: Any) -> None:
            while each_ms and loop.now_ns + MS <= until_ns:
                run_until(loop.now_ns + MS, watch)
                each_ms()
            run_until(until_ns, watch)

        self._patches.setattr(SimLoop, "run_until", lambda _, *arguments: in_steps(*arguments))
        Simulator(loop, director).run()
        journal.flush()
        self.recording = with_plan(record(setup.topology, setup.duration_ns, setup.warm_up_ns, journal.entries), plan)
        metrics, self.reasons = measure_with_reasons(self.recording)
        return metrics

    @property
    def now_ns(self) -> int:
        return self.loop.now_ns

    def service_of(self, actor: Any) -> str:
        return self.topology.service_of(actor.node.id)

    def actors(self, service: str) -> dict[int, Any]:
        """The actors of a service's running servers."""
        nodes = self.loop.nodes
        return {node: nodes[node].actor for node in self.topology.services[service] if node in nodes}
