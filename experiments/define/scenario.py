"""What a plan records about its scenario."""

import msgspec

SCENARIO, PLACE = "scenario", "place"  # their keys in a plan's point of the matrix
OWN = "own"  # the name of the scenario that has the file's own schedule
UNTITLED = "own schedule"  # its title in a plan; a row names its faults instead
MAX_PLACES = "max_places"  # the key under `scenarios` that limits the places of each
LINKS_CUT = "links cut"  # the title of the common scenario whose places are two sides, as in front/back


class LeftOut(msgspec.Struct, frozen=True):
    """A scenario that a design can't run."""

    name: str
    title: str
    why: str


class ScenarioPlan(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """The scenario of a run."""

    name: str
    title: str  # the words for its row in a table
    place: str = ""  # where its fault is injected, if it is tried at several places
    row: int = 0  # its index among the file's scenarios
    is_calm: bool = False  # it has no faults, and changes no setting
    is_own: bool = False  # it has the schedule under the file's `chaos`
    may_fail: tuple[str, ...] = ()  # checks that run, but don't fail the run: the file expects this design to fail them
    left_out: tuple[LeftOut, ...] = ()  # the scenarios that this run's design lacks
    setup: str = ""  # what it changes in its design, such as over-tcp, or spread for the clients' routing
    is_baseline: bool = False  # it is no row, but the calm run for those with the same `setup`
    places_in_all: int = 0  # how many places its design has, if `max_places` leaves some of them out

    @property
    def point(self) -> dict[str, str]:
        """Its part of a plan's `matrix`."""
        return {SCENARIO: self.name} | ({PLACE: self.place} if self.place else {})

    @property
    def selector(self) -> str:
        """The value of `--scenario` that selects it: NAME, or NAME@PLACE."""
        return "@".join(self.point.values())


def title_at(title: str, place: str) -> str:
    """A scenario's title at one place, if any: `machine down at eu`, `front cut off from back`."""
    if title == LINKS_CUT and len(sides := place.split("/")) == 2:
        return " cut off from ".join(sides)
    return f"{title} at {place}" if place else title


def is_under_chaos(path: str) -> bool:
    """Whether a dotted path is the file's schedule or a part of it, such as chaos.0.for."""
    return path.partition(".")[0] == "chaos"
