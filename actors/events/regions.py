"""Events of a store in several regions: replicated and missed changes, and where users are sent."""

from splitbrain.actors.message import Event, NodeId


class ChangeHeld(Event, frozen=True):
    """The emitting server has a change from now on, on its disk: the n-th that was made at `origin`."""

    origin: NodeId
    number: int


class CaughtUp(Event, frozen=True):
    """Whether the emitting server has all that others had when it came back, after a crash or a cut."""

    yes: bool


class RegionMarked(Event, frozen=True):
    """The state that the emitting directory assumes for a region from now on: ready, behind or down."""

    region: str
    state: str
    service: str = ""  # whose servers it checks; "": not recorded
    answered_ago_ns: int = -1  # if down: since it sent the last check that was answered; -1: unknown
    failed_ago_ns: int = -1  # if down: since the first check after that one failed; -1: unknown
