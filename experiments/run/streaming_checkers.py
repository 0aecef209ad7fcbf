"""The checkers that judge a run while its record is read for the first time."""

from collections.abc import Sequence
from typing import TYPE_CHECKING

from splitbrain.actors.events.groups import InGroup
from splitbrain.cluster.journal import Written
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import event_types, topology_of, unrecorded_events
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording.services import named_services
from splitbrain.experiments.results.judge.judge import named_checkers

if TYPE_CHECKING:
    from splitbrain.experiments.measure.checkers.checker import Follower


class StreamingCheckers:
    """The plan's checkers that can judge a run incrementally."""

    def __init__(self, plan: Plan) -> None:
        from splitbrain.experiments.measure.checkers import CHECKERS  # imported here: showing results needs no checker

        topology = topology_of(plan)
        many = named_services(topology) or InGroup in event_types(plan)
        names = () if many or unrecorded_events(plan) else dict.fromkeys((*plan.check, *named_checkers(plan)))
        makers = {name: CHECKERS[name].follower for name in names if name in CHECKERS}
        self._followers: dict[str, Follower] = {name: make(topology) for name, make in makers.items() if make}

    def follow(self, entries: Sequence[Written]) -> None:
        """Pass entries to each follower. One that raises is dropped; its checker judges the whole record later."""
        for name, follower in list(self._followers.items()):
            try:
                follower.follow(entries)
            except Exception:
                del self._followers[name]

    def verdicts(self) -> dict[str, Verdict]:
        """Checker -> its verdict."""
        return {name: follower.verdict() for name, follower in self._followers.items()}
