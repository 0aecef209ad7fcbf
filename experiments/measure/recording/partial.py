"""Guards the events of a run whose recording level left some kinds out."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import Any

from msgspec.structs import replace

from splitbrain.actors.message import Event
from splitbrain.experiments.measure.recording.recording import IndexedEvents, Observed, Recording, of_kinds


class NotRecorded(LookupError):
    """Events were needed that the run may have emitted, but did not record. The message names the remedy."""


def require(kinds: Iterable[type[Event]], unrecorded: Collection[type[Event]]) -> None:
    """Raises NotRecorded if one of these kinds was left out."""
    for kind in kinds:
        if kind in unrecorded:
            raise NotRecorded(f"record: history leaves out the events {kind.__name__}; use record: events")


class PartialEvents(Sequence[Observed], IndexedEvents):
    """Raises NotRecorded for a kind that was left out, so that "not recorded" is never read as "did not happen"."""

    def __init__(self, events: Sequence[Observed], unrecorded: Collection[type[Event]]) -> None:
        self._events = events
        self._unrecorded = unrecorded

    def __len__(self) -> int:
        return len(self._events)

    def __iter__(self) -> Iterator[Observed]:
        return iter(self._events)

    def __getitem__(self, index: Any) -> Any:
        return self._events[index]

    def of_kinds(self, kinds: tuple[type[Event], ...]) -> Iterator[Observed]:
        require(kinds, self._unrecorded)
        return of_kinds(self._events, *kinds)


def guarded(run: Recording) -> Recording:
    """The run with `PartialEvents`, if any kind was left out."""
    if not run.unrecorded:
        return run
    whole = None if run.whole is None else guarded(run.whole)
    return replace(run, events=PartialEvents(run.events, run.unrecorded), whole=whole)
