"""Tells the users that a stretch of harm has hit from the regions or functions that it has spared."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from splitbrain.experiments.results.harms.evidence.evidence import Column, Evidence, Facts, Indexes, UserSet
from splitbrain.experiments.results.harms.search.criteria import Marked
from splitbrain.experiments.results.harms.search.stretches import CLEAR, HarmTally, score_of_more

SPARED = 0.5  # users are spared if their excess over their usual share is below this part of the others' excess
PER_CUT = 0.75  # added to the least score for each way to divide the users, since chance has that many tries


class Tallies(NamedTuple):
    """How many of some requests were harmed, and how many could have been, for each group of `Facts.users`."""

    harmed: NDArray[np.int64]
    judged: NDArray[np.int64]

    def of(self, users: UserSet) -> HarmTally:
        harmed = sum(int(self.harmed[group]) for group in users)
        judged = sum(int(self.judged[group]) for group in users)
        return HarmTally(harmed, judged)


class _Cut(NamedTuple):
    """A way to divide some users into those who were hit and those who were spared."""

    hit: UserSet
    score: float


def tallies_of(evidence: Evidence, marked: Marked, chosen: Indexes | slice) -> Tallies:
    """Sums the marks of some requests by their group of users."""
    groups = evidence.requests.users[chosen]

    def by_group(counts: Column) -> Column:
        return np.bincount(groups, weights=counts[chosen], minlength=len(evidence.facts.users)).astype(np.int64)

    return Tallies(by_group(marked.harmed), by_group(marked.judged))


def divided(facts: Facts, users: UserSet, field: str) -> list[UserSet]:
    """Divides some users by their `region` or by their `function`."""
    if field == "function" and facts.is_closed(users):  # each client of a closed loop calls all its functions
        return [users]
    groups_by_value: dict[str, list[int]] = {}
    for group in users:
        groups_by_value.setdefault(getattr(facts.users[group], field), []).append(group)
    return [frozenset(groups_by_value[value]) for value in sorted(groups_by_value)]


def subsets_of(facts: Facts, users: UserSet) -> list[UserSet]:
    """Each region, function and group among some users."""
    regions = divided(facts, users, "region")
    functions = divided(facts, users, "function")
    groups = (group for region in regions for group in divided(facts, region, "function"))
    return [subset for subset in dict.fromkeys((*regions, *functions, *groups)) if subset != users]


def hit_users(facts: Facts, users: UserSet, seen: Tallies, usual: Tallies) -> UserSet:
    """The users without the regions, or else the functions, that were spared beyond chance."""
    regions = divided(facts, users, "region")
    functions = divided(facts, users, "function")
    if cuts := [*_cuts(regions, seen, usual), *_cuts(functions, seen, usual)]:
        return max(cuts, key=lambda cut: cut.score).hit
    return named_users(facts, users, seen)


def named_users(facts: Facts, users: UserSet, seen: Tallies) -> UserSet:
    """Leaves out the regions without a harmed request, unless the users are in all regions, so that none is named."""
    regions = divided(facts, users, "region")
    if len(regions) == len(divided(facts, facts.workload_of(users), "region")):
        return users
    return frozenset().union(*(region for region in regions if seen.of(region).harmed))


def _cuts(subsets: Sequence[UserSet], seen: Tallies, usual: Tallies) -> Iterator[_Cut]:
    """Ranks some regions or functions by their harm, and yields each cut below which they were clearly spared."""

    def excess(users: UserSet) -> float:
        return seen.of(users).share - usual.of(users).share

    ranked = sorted((subset for subset in subsets if seen.of(subset).judged), key=excess, reverse=True)
    least_score = CLEAR + PER_CUT * (len(ranked) - 1)
    for hit_count in range(1, len(ranked)):
        hit = frozenset().union(*ranked[:hit_count])
        spared = frozenset().union(*ranked[hit_count:])
        least_hit = ranked[hit_count - 1]
        score = score_of_more(seen.of(hit), seen.of(spared))
        if score >= least_score and seen.of(least_hit).harmed and excess(spared) < SPARED * excess(hit):
            yield _Cut(hit, score)
