"""Backtracking over ambiguous reads, whose value has several possible sources (a deleted key, for example).

A level holds if it holds for some choice of one source per read. It is violated if, for some subset of the reads, every
choice violates it even with the other ambiguous reads ignored. Each trial checks the whole history, so the number of
trials is limited.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Callable, Collection, Mapping
from functools import cache
from itertools import accumulate, product

from splitbrain.experiments.measure.checkers.columns import NEVER_NS
from splitbrain.experiments.measure.checkers.linearizable.explanation import show
from splitbrain.experiments.measure.checkers.transactions.findings import Findings
from splitbrain.experiments.measure.checkers.transactions.levels import LEVELS, broken_by, certain
from splitbrain.experiments.measure.checkers.transactions.observed import OutOfBudget
from splitbrain.experiments.measure.checkers.transactions.registers import INITIAL, Registers
from splitbrain.experiments.text.plurals import counted

ROWS = 40_000  # budget: micro-operations summed over all trials
FEWEST, MOST = 4, 200  # bounds on the number of trials
IN_TIME = broken_by(["G-single-realtime"])
"""The levels at which a read can't return a version that was overwritten before it began."""
ANY_AGE = certain(["strong-read-committed"])
"""The levels that allow a read of any older version, so that the oldest source is the safest."""
Sources = Mapping[int, int]  # an index in `Registers.ambiguous` -> a transaction, or INITIAL


def with_sources_tried(
    registers: Registers, known: Findings, check: Callable[[Registers], Findings], *, level: str, clock_bound_ns: int
) -> Findings:
    """Extend the findings for a level by trying sources for the ambiguous reads.

    Args:
        known: the findings with the ambiguous reads left out.
        check: computes the findings for one choice of sources.
    """
    return _Trials(registers, check, level, clock_bound_ns).findings(known)


class _Trials:
    """Guesses all sources, then repairs the guess group by group. Groups grow until one can't be repaired."""

    def __init__(
        self, registers: Registers, check: Callable[[Registers], Findings], level: str, clock_bound_ns: int
    ) -> None:
        self.registers, self.check, self.level, self.slack_ns = registers, check, level, 2 * clock_bound_ns
        self.trials = min(MOST, max(FEWEST, ROWS // len(registers.acts.node)))
        history = registers.acts.history
        self.began, self.ended = history.invoke_ns.tolist(), history.return_ns.tolist()
        writers: dict[int, list[int]] = defaultdict(list)
        for write in sorted(registers.writes, key=lambda write: self.ended[write.node]):
            writers[write.key].append(write.node)
        self.ends = {key: [self.ended[node] for node in nodes] for key, nodes in writers.items()}
        self.begins = {key: list(accumulate((self.began[txn] for txn in nodes), max)) for key, nodes in writers.items()}
        self.options = cache(self._options)

    def _options(self, index: int) -> list[int]:
        """A read's possible sources, likeliest first. Real-time levels exclude stale ones, unless all are."""
        ambiguous = self.registers.ambiguous[index]
        node, key = ambiguous.reads[0].node, ambiguous.reads[0].key
        if self.level in ANY_AGE:
            return sorted(
                ambiguous.sources(), key=lambda source: -NEVER_NS if source == INITIAL else self.ended[source]
            )
        done = bisect_left(self.ends[key], self.began[node] - self.slack_ns)
        overwritten_ns = self.begins[key][done - 1] - self.slack_ns if done else -NEVER_NS
        ends = {source: -NEVER_NS if source == INITIAL else self.ended[source] for source in ambiguous.sources()}
        sources = sorted(
            ends, key=lambda source: (ends[source] > self.ended[node], abs(ends[source] - self.began[node]))
        )
        fresh = [source for source in sources if ends[source] >= overwritten_ns]
        return (fresh or sources[:1]) if self.level in IN_TIME else list(dict.fromkeys((*fresh, *sources)))

    def _try(self, sources: Sources) -> Findings:
        self.trials -= 1
        if self.trials < 0:
            raise OutOfBudget
        more = [
            read._replace(writer=source)
            for index, source in sources.items()
            for read in self.registers.ambiguous[index].reads
        ]
        return self.check(self.registers._replace(reads=sorted((*self.registers.reads, *more))))

    def findings(self, known: Findings) -> Findings:
        guess = {index: self.options(index)[0] for index in range(len(self.registers.ambiguous))}
        groups: dict[int, frozenset[int]] = {}
        guessed, group = self._try(guess), frozenset({0})
        try:
            while self.level in guessed.broken and self.level not in known.broken:
                group = self._suspects(guessed, groups)
                groups |= dict.fromkeys(group, group)
                repair, known = self._repair(sorted(group), known)
                if repair is not None:
                    guess |= repair
                    guessed = self._try(guess)
        except OutOfBudget:
            pass
        read = self.registers.ambiguous[min(group)].reads[0]
        _, key, value = self.registers.acts.step(read.row)
        why = (
            f"{counted(len(guess), 'read')} had several possible sources, such as txn {read.node}'s of {show(value)} "
            f"in {show(key)}; no choice that was tried keeps {self.level}, but not all were tried"
        )
        kept = certain(guessed.kept())
        return known._replace(decided=guessed.decided, unsure=guessed.unsure).doubting(LEVELS.keys() - kept, why)

    def _suspects(self, guessed: Findings, groups: Mapping[int, frozenset[int]]) -> frozenset[int]:
        """The reads of the smallest anomaly, joined with their groups. If that set was already tried, widen it."""
        breaking = (cases for kind, cases in guessed.cases.items() if self.level in broken_by([kind]))
        nodes = min(
            (entry["operations"] for cases in breaking for entry in cases), key=lambda nodes: len(nodes) or NEVER_NS
        )
        reads = [entry.reads[0] for entry in self.registers.ambiguous]
        choices = [index for index in range(len(reads)) if len(self.options(index)) > 1]
        suspects = _joined([index for index in choices if reads[index].node in nodes], groups)
        if suspects and suspects not in groups.values():
            return suspects
        keys = {write.key for write in self.registers.writes if write.node in nodes}
        middle = sum(nodes) // max(1, len(nodes))
        others = [index for index in choices if index not in suspects]
        others.sort(key=lambda index: (abs(reads[index].node - middle), reads[index].key not in keys))
        tried = set(groups.values())
        for count in range(1, len(others) + 1):
            if (wider := _joined([*suspects, *others[:count]], groups)) not in tried:
                return wider
        return frozenset(choices or (0,))

    def _repair(self, group: list[int], known: Findings) -> tuple[Sources | None, Findings]:
        """Find sources for a group that satisfy the level, or else add the levels that every choice violates."""
        count = len(self.registers.ambiguous)
        forced = {index: self.options(index)[0] for index in range(count) if len(self.options(index)) == 1}
        broken = set(IN_TIME if self.level in IN_TIME else LEVELS)
        likeliest = None
        for chosen in product(*map(self.options, group)):
            sources = dict(zip(group, chosen, strict=True))
            findings = self._try(forced | sources)
            if self.level not in findings.broken:
                return sources, known
            broken &= findings.broken
            likeliest = likeliest or findings
        assert likeliest is not None
        return None, known._replace(cases={**known.cases, **likeliest.cases}, broken=known.broken | broken)


def _joined(reads: Collection[int], groups: Mapping[int, frozenset[int]]) -> frozenset[int]:
    return frozenset(reads).union(*(groups.get(index, ()) for index in reads))
