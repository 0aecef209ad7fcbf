"""Tells the user when a rerun is not the run that was stored, since every rerun uses today's emulator."""

from collections import Counter
from collections.abc import Iterable, Mapping
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.define.plan import Plan, point_name
from splitbrain.experiments.define.plan.scenarios import setup_of
from splitbrain.experiments.define.plan.seed_axis import without_seed_axis
from splitbrain.experiments.define.revision import REVISION

SAME_REVISION = "the file, its code or splitbrain has changed since, or the system is not deterministic"


class Original(NamedTuple):
    """What is known of a stored run, or of the run of a finding."""

    revision: int
    digest: str | None = None  # None if it has none, or no rerun is expected to have it

    def note(self, digest: str | None) -> str | None:
        """`rerun_note` for a rerun with this digest; that is None if it has none, or is only a part of the run."""
        return rerun_note(self.revision, is_same=self.digest == digest if self.digest and digest else None)


RunName: TypeAlias = tuple[str, str, int, str]
Originals: TypeAlias = Mapping[RunName, Original]


def run_name(plan: Plan) -> RunName:
    """What a rerun shares with its original alone. A run with another seed or fabric repeats no stored one."""
    return point_name(without_seed_axis(plan)), setup_of(plan), plan.seed, plan.fabric


def rerun_note(revision: int, *, is_same: bool | None) -> str | None:
    """A sentence if a rerun differs from the stored run of this revision, or may differ; else None.

    Args:
        is_same: None if the two could not be compared.
    """
    if is_same:
        return None
    if revision == REVISION:
        return None if is_same is None else f"the rerun differs from the stored run: {SAME_REVISION}"
    verb = "may differ" if is_same is None else "differs"
    return f"the rerun {verb} from the stored run, which was {made_by(revision)}"


def made_by(revision: int) -> str:
    """The words for another revision than today's."""
    return f"made by revision {revision} of the emulator, and this is revision {REVISION}"


def notes_on_reruns(originals: Originals, reruns: Iterable[tuple[Plan, str | None]]) -> list[str]:
    """The notes on some plans with the digests of their reruns. Each is given once, with the runs that it concerns."""
    notes = []
    for plan, digest in reruns:
        if original := originals.get(run_name(plan)):
            notes.append(original.note(digest))
    if len(notes) == 1:
        return list(filter(None, notes))
    return [f"in {count:,} of {len(notes):,} runs, {note}" for note, count in Counter(notes).items() if note]
