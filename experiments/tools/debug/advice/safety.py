"""Finds what speaks against a change: more lost or doubled items, or more failed checks.

It compares plain counts and makes no statistical test, since a few seeds can't show that such a rise is chance.
"""

from collections import Counter
from collections.abc import Sequence

from splitbrain.experiments.results.store.harms import Impact


def objections(unchanged: Sequence[Impact], changed: Sequence[Impact]) -> tuple[str, ...]:
    """A phrase for each count that rose. Both sides must have as many runs, each measured by itself."""
    before, after = _counts(unchanged), _counts(changed)
    return tuple(f"{title}: {after[title]:,}, not {before[title]:,}" for title in after - before)


def _counts(runs: Sequence[Impact]) -> Counter[str]:
    counts: Counter[str] = Counter()
    for run in runs:
        for harm in (*run.harms, *run.usual_harms):
            if harm.kind == "check":
                counts[f"runs in which check {harm.check} {'is undecided' if harm.is_unknown else 'fails'}"] += 1
            elif harm.kind == "lost" and harm.is_unknown:
                counts["runs with unknown data loss"] += 1
                counts[f"{harm.item}s that may be lost"] += harm.count
            elif harm.kind in ("lost", "doubled"):
                counts[f"{harm.item}s {harm.kind} in {len(runs)} runs together"] += harm.count
    return counts
