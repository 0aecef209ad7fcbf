"""Services with overload mitigations: those that the experiment file turns on, and those added in `start`."""

from collections.abc import Callable
from typing import ClassVar, Literal

from splitbrain.actors.alternatives import Alternative, Alternatives
from splitbrain.actors.node import Node
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.services.overload.breaker import Breaker
from splitbrain.actors.services.overload.codel import PacketCodel, RequestCodel
from splitbrain.actors.services.overload.concurrency import VegasLimit
from splitbrain.actors.services.overload.cure import Cure
from splitbrain.actors.services.overload.deadlines import Deadlines
from splitbrain.actors.services.overload.engine import ProtectedEngine
from splitbrain.actors.services.overload.hedging import Hedging
from splitbrain.actors.services.overload.lifo import LastIn
from splitbrain.actors.services.overload.shedding import Shedding


class ProtectedSettings(ServiceSettings, frozen=True):
    """The settings of a service with overload mitigations. A retry budget is set under `retry`, as for clients."""

    breaker: bool = False  # stop calling a service for a while if most calls to it fail
    deadlines: bool = False  # drop the work for a caller that has given up, also in further calls
    order: Literal["first-in", "last-in"] = "first-in"  # which waiting request is served next
    codel: Literal["none", "requests", "packets"] = "none"  # the rule for refusing requests that waited too long
    adaptive: bool = False  # find out how many requests can run at once, and refuse more
    important: tuple[str, ...] = ()  # functions for which half of the queue is reserved
    hedged: tuple[str, ...] = ()  # functions whose calls also go to a second server if the first one is slow

    _alternatives: ClassVar[Alternatives] = (
        Alternative({"queue": "10"}, ("saturated",)),
        Alternative({"deadlines": "true"}, ("saturated",)),
    )

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        if self.important and self.queue is None:
            problems.append(("important", "without `queue` no request is refused; set how many may wait"))
        if self.workers is None:
            waiting = {"order": self.order != "first-in", "codel": self.codel != "none"}
            problems += [
                (name, "it needs `workers`; without them no request ever waits")
                for name, is_set in waiting.items()
                if is_set
            ]
        return problems


CURES: dict[str, Callable[[ProtectedSettings], Cure]] = {
    "breaker": lambda _: Breaker(),
    "deadlines": lambda _: Deadlines(),
    "order": lambda _: LastIn(),
    "codel": lambda settings: RequestCodel() if settings.codel == "requests" else PacketCodel(),
    "adaptive": lambda _: VegasLimit(),
    "important": lambda settings: Shedding(
        settings.queue or 0, lambda asked: asked.command.function in settings.important, workers=settings.workers
    ),
    "hedged": lambda settings: Hedging(*settings.hedged),
}
"""Setting -> the mitigation that it turns on when it is not the default."""


class ProtectedService(Service):
    """A service whose settings turn on mitigations. A subclass can add more by calling `protect` in `start`."""

    settings_type = ProtectedSettings
    engine_type = ProtectedEngine
    cures: ClassVar = CURES

    def __init__(self, node: Node, settings: ProtectedSettings) -> None:
        super().__init__(node, settings)
        defaults = ProtectedSettings()
        is_on = {name: getattr(settings, name) != getattr(defaults, name) for name in self.cures}
        self.protect(*(cure(settings) for name, cure in self.cures.items() if is_on[name]))

    def protect(self, *cures: Cure) -> None:
        """Apply these mitigations before the queue and around all calls."""
        assert isinstance(self._engine, ProtectedEngine)
        self._engine.protect(cures)
