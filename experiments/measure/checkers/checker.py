"""The class `Checker`: one row of CHECKERS, which says what a checker needs and what it detects."""

from collections.abc import Callable, Collection, Iterable
from typing import NamedTuple, Protocol

import msgspec

from splitbrain.actors.message import Event
from splitbrain.actors.workload import Workload
from splitbrain.cluster.journal import Written
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.anomalies import with_servers
from splitbrain.experiments.measure.checkers.duplicated_requests import with_forgotten_refusals
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording import Recording

VALUES = ("register", "cas-register", "kv")
"""Models of reads, writes and appends, where each value is written once."""

SIBLINGS = ("siblings",)
"""Models of stores whose reads show all concurrent values, and whose writes name the values that their process saw."""


class Follower(Protocol):
    """Judges a run entry by entry while it is recorded, so that a long run need not be read again."""

    def follow(self, entries: Iterable[Written]) -> None:
        """Process the next entries of all hosts, in order of time."""

    def verdict(self) -> Verdict:
        """The verdict on the whole run. No entries may follow this call."""


class Checker(NamedTuple):
    """A checker: its name, its function, and the data that it needs."""

    name: str
    function: Callable[..., Verdict]  # takes a history; `splitbrain explain` shows its docstring
    of_run: Callable[[Recording], Verdict] | None = None  # calls the function with more of a run than its history
    models: tuple[str, ...] = ()  # the `Workload.model`s that it understands; (): any
    events: tuple[type[Event], ...] = ()  # the events that it reads; a system must emit at least one of them
    within_ns: int | None = None  # the default time bound, which `within` in the file overrides
    bytes_an_operation: int = 5_000  # peak memory per operation; 0 if it does not load a long history whole
    reads_files: bool = False  # whether it can check history files although `of_run` is set
    reads_the_end: bool = False  # whether it judges the last reads, which must come after all writes have ended
    needs_final_reads: bool = False  # whether it says if data was lost or came back; a file that names it gets them
    finds_losses_in: tuple[str, ...] = ()  # models with which a file gets final reads, though it can judge without
    finds: tuple[str, ...] = ()  # anomalies, by their names in ANOMALIES
    follower: Callable[[Topology], Follower] | None = None  # judges a single system while the run is recorded
    properties: tuple[str, ...] = ()  # the properties that it checks, named as in `breaks` of `chaos/zoo`
    fits_bound: bool = False  # whether it derives its bound from the run, if the file gives none
    applies: Callable[[Recording], bool] | None = None  # whether it can judge a service; None: if that emits `events`
    bounds_convergence: bool = False  # whether `within_ns` is the time to converge; a shorter final wait replaces it
    compares_servers: bool = False  # whether it judges the final reads of all servers itself, not each as the last
    names_servers: bool = False  # whether its reason says who answered: sessions often break at a change of server
    clears: Callable[[Recording], bool] | None = None  # a cheap proof that a short run has no violation, for searches
    any_order: bool = False  # whether a right system passes whatever the delays and wherever a run ends
    why_delay_fails: str = ""  # if not, and a final phase does not help: why a delay can fail it, as a clause
    detects_at_once: bool = False  # whether it sees a violation when it happens, and so needs no recovery phase

    def __call__(self, run: Recording) -> Verdict:
        """The verdict on a run."""
        run = with_forgotten_refusals(run)
        if run.final is None or not self.reads_the_end:
            return self._verdict(run)
        from splitbrain.experiments.measure.checkers import final_reads  # here: few runs have the phase

        verdict = self._verdict(run) if self.compares_servers else final_reads.by_final_reads(self._verdict, run)
        return final_reads.unless_unproven(verdict, run) if self.needs_final_reads else verdict

    def _verdict(self, run: Recording) -> Verdict:
        if self.of_run is None:
            verdict = self.function(run.history)
            return with_servers(verdict, run.history, run.topology.name) if self.names_servers else verdict
        default = {} if self.within_ns is None or self.fits_bound else {self.name: self.within_ns}
        if default and self.bounds_convergence and run.final is not None and run.final.wait_ns:
            default = {self.name: min(default[self.name], run.final.wait_ns)}
        verdict = self.of_run(msgspec.structs.replace(run, within_ns=default | run.within_ns))
        if verdict.valid != "unknown":
            return verdict
        from splitbrain.experiments.measure.checkers.stuck_calls import unless_stuck  # here: few verdicts need it

        return unless_stuck(verdict, run)

    def understands(self, workload: type[Workload]) -> bool:
        """Whether it knows this workload's model; otherwise it might call a correct system invalid."""
        return not self.models or workload.model in self.models

    def is_told(self, events: Collection[type[Event]]) -> bool:
        """Whether it can judge a system that emits these events."""
        return not self.events or not set(self.events).isdisjoint(events)

    def applies_to(self, service: Recording) -> bool:
        """Whether it can judge this one of several services."""
        return self.is_told(service.system_events or ()) if self.applies is None else self.applies(service)

    @property
    def judges_files(self) -> bool:
        """Whether it judges a history from a file, which has only operations."""
        return self.of_run is None or self.reads_files


def split_check_name(name: str) -> tuple[str, str | None]:
    """Split `CHECKER of SERVICE` into the checker's name and the service, which is None for the whole run."""
    checker, _, service = name.partition(" of ")
    return checker, service or None
