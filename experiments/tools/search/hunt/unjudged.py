"""Counts the timed runs of a hunt that judged nothing. Orders don't make up for them, as they have no load or time."""

from collections.abc import Iterable, Mapping

import msgspec

from splitbrain.experiments.measure.checkers.checker import split_check_name
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.tools.search.counterexample.shrink.still_fails import SERVERS_UP
from splitbrain.experiments.tools.search.hunt.programs import SERVERS_ANSWER

WITHOUT_RESULTS = frozenset((SERVERS_UP, SERVERS_ANSWER, "invariants"))
"""Checks that a system passes by doing nothing, so they don't make up for another one that is unknown."""


class Unjudged(msgspec.Struct, kw_only=True):
    """The runs that were cut off or unknown, each kind with the reason of its first run."""

    cut_off: int = 0
    unknown: int = 0
    why_cut_off: str = ""
    why_unknown: str = ""

    def take(self, why_cut_off: str, *, unknown: Mapping[str, str], decided: Iterable[str]) -> None:
        """Add a seed. `unknown` is of its timed run, while `decided` may include what its orders have decided."""
        judges = set(decided) - unknown.keys()
        if why_cut_off:
            self.cut_off += 1
            self.why_cut_off = self.why_cut_off or why_cut_off
        elif unknown and all(split_check_name(name)[0] in WITHOUT_RESULTS for name in judges):
            self.unknown += 1
            self.why_unknown = self.why_unknown or "; ".join(f"{name}: {why}" for name, why in unknown.items())

    def why_too_many(self, runs: int) -> str:
        """Why a hunt with this many runs can't pass; "" if at least half of them were judged."""
        if 2 * (self.cut_off + self.unknown) <= runs:
            return ""
        reasons = [f"{self.cut_off + self.unknown:,} of {counted(runs, 'run')} could not be checked."]
        if self.cut_off:
            remedy = "Make that less frequent, or lower the load or the number of nodes"
            reasons.append(f"{self.cut_off:,} took too many steps; in the first, {self.why_cut_off}. {remedy}.")
        if self.unknown:
            reasons.append(f"{self.unknown:,} had an unknown result; in the first, {self.why_unknown}")
        return " ".join(reasons)
