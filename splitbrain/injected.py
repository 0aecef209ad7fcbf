"""What a simulation returns for a fault that it has injected, and for a request that it has sent."""

from __future__ import annotations

from typing import TYPE_CHECKING

from splitbrain.actors.flow import failure
from splitbrain.actors.history import Invoke, Return
from splitbrain.actors.message import NodeId, Value
from splitbrain.cluster.journal import Entry
from splitbrain.experiments.define.spec.setting_text import duration_text

if TYPE_CHECKING:
    from splitbrain.simulation import Simulation


class InjectedFault:
    """A fault that `Simulation.inject` has injected.

    Attributes:
        name: such as "partition".
        nodes: the names of the nodes that it hit.
        detail: what it did, in words.
        time_ns: when it began.
    """

    def __init__(
        self, simulation: Simulation, injection: int | None, *, name: str, nodes: tuple[str, ...], detail: str
    ) -> None:
        self._simulation, self._injection = simulation, injection
        self.name, self.nodes, self.detail, self.time_ns = name, nodes, detail, simulation.now_ns

    @property
    def is_active(self) -> bool:
        """Whether it is still in force."""
        run = self._simulation._run
        return run is not None and self._injection in run.added()

    def heal(self) -> None:
        """End it now, if it is in force."""
        self._simulation.heal(self)

    def __repr__(self) -> str:
        return f"<fault {self.name} {self.detail}, at {duration_text(self.time_ns)}>"


class SentRequest:
    """A request that `Simulation.request` has sent. It makes progress whenever the simulation advances."""

    def __init__(self, simulation: Simulation, client: NodeId, *, detail: str, first_entry: int) -> None:
        self._simulation, self._client, self._detail = simulation, client, detail
        self._next_entry = first_entry  # of the run's events, the first that it has not looked at
        self._process: int | None = None
        self._end: Return | None = None

    @property
    def done(self) -> bool:
        """Whether it was answered, or its client has given up."""
        if self._end is None and self._simulation._run is not None:
            self._read(self._simulation._run.entries())
        return self._end is not None

    def wait(self, *, within: str | None = None) -> Value:
        """Run the simulation until the request is done, and return the response's value.

        Raises: `Refused`, `Busy` or `Failed` of `splitbrain.nodes`, as a service's call does; `Failed("timed-out")`
            after the workload's `timeout`. TimeoutError if `within` passes or the run ends before that.
        """
        if not self.done:
            self._simulation._run_until_true(lambda: self.done, within, unmet=f"{self._detail} was not answered")
        assert self._end is not None
        if self._end.error is not None:
            raise failure(self._end.error, self._end.value)
        return self._end.value

    def __repr__(self) -> str:
        end = self._end if self.done else None
        return f"<request {self._detail}: {'open' if end is None else end.error or repr(end.value)}>"

    def _read(self, entries: list[Entry]) -> None:
        """Look for its client's next `Invoke`, and for the `Return` of that process."""
        for _, node, item in entries[self._next_entry :]:
            if node == self._client and isinstance(item, Invoke) and self._process is None:
                self._process = item.process
            elif isinstance(item, Return) and item.process == self._process:
                self._end = item
                return
        self._next_entry = len(entries)
