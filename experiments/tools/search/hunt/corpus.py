"""What a hunt of servers in virtual time has learned: the runs that reached something new, and which faults fail."""

from collections.abc import Iterator
from random import Random
from typing import Any

import msgspec

from splitbrain.actors.settings import SECOND
from splitbrain.experiments.tools.search.counterexample.shrink.schedule import fault_of
from splitbrain.experiments.tools.search.hunt.failpoints import KnownFailpoints
from splitbrain.experiments.tools.search.hunt.reached import MOST_FEATURES, Moment, Reached, scenario_of
from splitbrain.experiments.tools.search.hunt.schedule import Schedule

MOST_ENTRIES = 200
MOST_MOMENTS = 30  # of an entry
FIRST_RUNS = 3  # that are kept for a feature, since it says little about the state behind it
USED_UP = 0.005  # the weight of choosing no entry; a new one has 1
MOST_RISK = 0.9  # another bug may need the same fault
ANY_RUN = ""  # the label that every run has


class Entry(msgspec.Struct, kw_only=True):
    """A run that passed, and was one of the first to show some features."""

    seed: int  # of the hunt
    schedule: Schedule
    moments: dict[str, Moment]  # of those features
    children: int = 0  # the runs that were planned to continue it
    failed: int = 0  # those of them that have failed


class Corpus(msgspec.Struct, kw_only=True):
    """The lessons of all runs so far, in seed order."""

    entries: list[Entry] = []
    shown: dict[str, int] = {}  # feature -> the runs that passed, and showed it after their prefix
    chosen: dict[str, int] = {}  # feature -> the runs that were planned to go on from it
    runs: dict[str, int] = {}  # label, as in `labels_of` -> the runs that had it
    failed: dict[str, int] = {}  # label -> those of them that have failed
    failpoints: KnownFailpoints = msgspec.field(default_factory=KnownFailpoints)

    def take(self, seed: int, schedule: Schedule, reached: Reached, *, has_failed: bool) -> None:
        """Learn from the next run. One that has failed is not continued, since it would fail again."""
        self.failpoints.take(seed, schedule, reached, has_failed=has_failed)
        for label in dict.fromkeys((ANY_RUN, *(label for step in schedule.steps for label in labels_of(step)))):
            self.runs[label] = self.runs.get(label, 0) + 1
            self.failed[label] = self.failed.get(label, 0) + has_failed
        if has_failed:
            for entry in self.entries:
                entry.failed += entry.seed == schedule.parent
        elif moments := self._count(reached, schedule):
            self.entries.append(Entry(seed=seed, schedule=schedule, moments=moments))
            if len(self.entries) > MOST_ENTRIES:
                self.entries.remove(min(self.entries, key=self._weight))

    def _count(self, reached: Reached, schedule: Schedule) -> dict[str, Moment]:
        """Count the features that a run has shown in time for a further fault, and return the rare ones."""
        times_ns = range(schedule.since_ns + 1, schedule.safety_ns - min(SECOND, schedule.safety_ns // 4))
        features = [feature for feature, moment in reached.features.items() if moment.time_ns in times_ns]
        for feature in features:
            if feature in self.shown or len(self.shown) < MOST_FEATURES:
                self.shown[feature] = self.shown.get(feature, 0) + 1
        rare = [feature for feature in features if 0 < self.shown.get(feature, 0) <= FIRST_RUNS]
        return {
            feature: reached.features[feature] for feature in sorted(rare, key=self.shown.__getitem__)[:MOST_MOMENTS]
        }

    def choose(self, rng: Random) -> tuple[Entry, Moment] | None:
        """A run to continue, and from when; mostly None once all are used up.

        Rare features come first (Böhme and others, "Coverage-based greybox fuzzing as Markov chain", CCS 2016).
        """
        (entry,) = rng.choices([*self.entries, None], [*map(self._weight, self.entries), USED_UP])
        if entry is None:
            return None
        (feature,) = rng.choices(list(entry.moments), list(map(self._rarity, entry.moments)))
        entry.children += 1
        self.chosen[feature] = self.chosen.get(feature, 0) + 1
        return entry, entry.moments[feature]

    def _rarity(self, feature: str) -> float:
        return 1 / (self.shown[feature] + self.chosen.get(feature, 0) / 2) ** 2

    def _weight(self, entry: Entry) -> float:
        """Only its rarest feature counts, since one event may log many lines."""
        return max(map(self._rarity, entry.moments)) / (1 + entry.children) / (1 + entry.failed) ** 2

    def risk(self, step: dict[str, Any]) -> float:
        """The share of otherwise passing runs that such a step has made fail; 0 until two of them have."""
        return min(MOST_RISK, max(map(self._excess_risk, labels_of(step)), default=0.0))

    def _excess_risk(self, label: str) -> float:
        if (failed := self.failed.get(label, 0)) < 2:
            return 0.0
        share_with = failed / (self.runs[label] + 1)
        share_without = (self.failed[ANY_RUN] - failed) / (self.runs[ANY_RUN] - self.runs[label] + 1)
        return max(0.0, share_with - share_without) / (1 - share_without)


def labels_of(step: dict[str, Any]) -> Iterator[str]:
    """The scenario of a drawn step, its fault, and both together."""
    if "name" in step:
        last = step.get("sequence", [step])[-1]
        scenario, fault = scenario_of(step["name"]), last.get("fault") or fault_of(last)
        yield from (f"scenario {scenario}", f"fault {fault}", f"{fault} in {scenario}")
