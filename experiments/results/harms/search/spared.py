"""Tells the users that a stretch of harm has hit from the regions or functions that it has spared."""

from collections.abc import Iterator, Mapping, Sequence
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


def by_region(facts: Facts, users: UserSet) -> list[UserSet]:
    return _divided({group: facts.users[group].region for group in users})


def by_function(facts: Facts, users: UserSet) -> list[UserSet]:
    """The users of a closed loop stay together, since each of its clients calls all its functions."""
    if facts.is_closed(users):
        return [users]
    return _divided({group: facts.users[group].function for group in users})


def _divided(names: Mapping[int, str]) -> list[UserSet]:
    """The groups that have the same name, in the order of the names."""
    groups_by_name: dict[str, list[int]] = {}
    for group, name in names.items():
        groups_by_name.setdefault(name, []).append(group)
    return [frozenset(groups_by_name[name]) for name in sorted(groups_by_name)]


def subsets_of(facts: Facts, users: UserSet) -> list[UserSet]:
    """Each region, function and group among some users."""
    regions = by_region(facts, users)
    functions = by_function(facts, users)
    groups = (group for region in regions for group in by_function(facts, region))
    return [subset for subset in dict.fromkeys((*regions, *functions, *groups)) if subset != users]


def hit_users(facts: Facts, users: UserSet, seen: Tallies, usual: Tallies) -> UserSet:
    """The users without the regions, or else the functions, that were spared beyond chance."""
    regions = by_region(facts, users)
    functions = by_function(facts, users)
    if cuts := [*_cuts(regions, seen, usual), *_cuts(functions, seen, usual)]:
        return max(cuts, key=lambda cut: cut.score).hit
    return named_users(facts, users, seen)


def named_users(facts: Facts, users: UserSet, seen: Tallies) -> UserSet:
    """Leaves out the regions without a harmed request, unless the users are in all regions, so that none is named."""
    regions = by_region(facts, users)
    if len(regions) == len(by_region(facts, facts.workload_of(users))):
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
