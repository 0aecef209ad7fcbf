"""Events of a store in several regions: replicated and missed changes, and where users are sent."""

from splitbrain.actors.message import Event, NodeId


class ChangeHeld(Event, frozen=True):
    """The emitting server has a change on its disk: the `number`-th that was made at `origin`."""

    origin: NodeId
    number: int


class CaughtUp(Event, frozen=True):
    """Whether the emitting server has caught up with the changes that others had when it returned from an outage."""

    yes: bool


class RegionMarked(Event, frozen=True):
    """The emitting directory now considers a region ready, behind or down."""

    region: str
    state: str
    service: str = ""  # the service whose servers it checks; "": not recorded
    answered_ago_ns: int = -1  # if down: time since it sent the last answered health check; -1: unknown
    failed_ago_ns: int = -1  # if down: time since the next check failed; -1: unknown
