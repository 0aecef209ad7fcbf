"""The harms of a design over its seeds, and what a cell says of them."""

from collections import Counter
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Literal, NamedTuple, TypeAlias

from splitbrain.experiments.harms import words
from splitbrain.experiments.harms.runs import Run
from splitbrain.experiments.harms.severity import GRAVE, adds_nothing, is_grave, prominence, total_severity
from splitbrain.experiments.store.harms import Exit, Harm, Impact, Kind, Outage
from splitbrain.experiments.store.timeline import UserGroup

Aspect: TypeAlias = Kind | Literal["outage"]

SECOND = 0.5  # of the worst harm's prominence, from which a cell has a second harm
LARGE_SHARE, LARGE_MS = 0.1, 2_000  # so does one with a harm of this size
MINOR = 0.5  # of the worst harm's prominence, below which slow answers are a minor statement
TIMED_OUT = "timed-out"
LONGEST_CAUSE = 26  # characters; a longer one becomes a note
BESIDE = 1 / 3  # of a harm's length; a shorter outage does not explain it
APART = 1.5  # the factor from which a second outage is worth saying
LEAST_OUTAGE_MS = 100  # a shorter one is shown only as a cause


class Seed(NamedTuple):
    """What a cell covers of one run."""

    run: Run
    harms: tuple[Harm, ...]
    outages: tuple[Outage, ...] = ()
    exits: tuple[Exit, ...] = ()

    @property
    def impact(self) -> Impact:
        return self.run[1].impact or Impact()

    def of_kinds(self, *kinds: Kind) -> list[Harm]:
        return [harm for harm in self.harms if harm.kind in kinds and not harm.is_unknown]

    @property
    def severity(self) -> float:
        return total_severity(self.harms)

    @property
    def outage(self) -> Outage | None:
        """The longest. Where two are as long, it is the later kind: without a server there is no leader either."""
        return max(self.outages, key=lambda one: (round(one.length_ms), one.kind != "no_leader"), default=None)


class Statement(NamedTuple):
    """A phrase of a cell."""

    text: str
    aspect: Aspect | Literal["cause", "exit", "unknown", "fine", "waits", "throughput"]
    note: str = ""  # for a footnote
    is_minor: bool = False  # a screen that lacks room leaves it out
    users: tuple[UserGroup, ...] = ()  # of its harm


class Shown(NamedTuple):
    """A harm that a cell names."""

    harm: Harm
    seed: Seed
    runs: int = 0  # that have such a harm, if not all do and the typical run can't stand for them


@dataclass(frozen=True)
class Result:
    """A design under one failure at one place, or without any. It has at least one seed."""

    seeds: tuple[Seed, ...]
    is_usual: bool = False

    @cached_property
    def typical(self) -> Seed:
        """The run with the median severity; of two, the worse."""
        ranked = sorted(self.seeds, key=lambda one: (one.severity, one.outage.length_ms if one.outage else 0))
        return ranked[len(ranked) // 2]

    @cached_property
    def shown(self) -> list[Shown]:
        """The checks and losses of any run, the typical run's worst harms, and then what only other runs have."""
        graves = self._of_any_seed(lambda harm: harm.kind in GRAVE)
        worst = [Shown(harm, self.typical) for harm in _worst(self.typical.of_kinds("failed", "stale", "slow"))]
        lacks_failures = not self.typical.of_kinds("failed")
        rare = self._of_any_seed(lambda harm: harm.kind == "failed" and (harm.is_unknown or lacks_failures))
        return sorted([*graves, *worst, *rare], key=lambda one: one.harm.is_unknown)

    def _of_any_seed(self, is_wanted: Callable[[Harm], bool]) -> list[Shown]:
        found: dict[tuple[object, ...], dict[int, Shown]] = {}
        for index, seed in enumerate(self.seeds):
            for harm in filter(is_wanted, seed.harms):
                found.setdefault(identity(harm), {}).setdefault(index, Shown(harm, seed))
        ranked = (sorted(own.values(), key=lambda one: one.harm.count) for own in found.values())
        return [own[len(own) // 2]._replace(runs=len(own) * (len(own) < len(self.seeds))) for own in ranked]

    @property
    def is_broken(self) -> bool:
        """Whether some users fail, or are slow, for all or the rest of its time."""
        return any(harm.is_throughout or harm.lasts_to_end for harm in self.typical.of_kinds("failed", "slow"))

    @property
    def exits(self) -> tuple[Exit, ...]:
        """Those of the typical run, or else of the first that has any."""
        return next((seed.exits for seed in (self.typical, *self.seeds) if seed.exits), ())

    @property
    def gravity(self) -> tuple[float, ...]:
        """A key by which worse results sort later."""
        outage_ms = self.typical.outage.length_ms if self.typical.outage else 0
        graves = sum(is_grave(one.harm) and not one.harm.lacking for one in self.shown)
        return graves, self.typical.severity, len(self.shown) + bool(self.exits), outage_ms

    def statements(self, *, here: str = "", is_whole: bool = False) -> list[Statement]:
        """What a cell says; nothing if nobody was harmed. With `is_whole`, it has all harms of the typical run."""
        named = [one.harm for one in self.shown]
        others = [Shown(harm, self.typical) for harm in self.typical.harms if is_whole and harm not in named]
        shown = [*self.shown, *(one for one in others if one.harm.kind not in GRAVE and not one.harm.is_unknown)]
        outages = list(self.typical.outages) if is_whole else self._outages(shown)
        found = [Statement(text, "unknown") for text in self._problems()]
        worst = max((prominence(one.harm) for one in shown), default=0)
        said: set[str] = set()
        for one in shown:
            is_mild = one.harm.kind == "slow" and prominence(one.harm) < MINOR * worst
            is_minor = bool(found) and (is_mild or (one.harm.kind == "check" and one.harm.is_unknown))
            said |= {words.cause_text(words.cause_of(own)) for own in outages if _explains(own, one.harm)}
            found += (each._replace(is_minor=is_minor) for each in self._statements(one, here, said))
        harms = [one.harm for one in shown if one.harm.length_ms]
        found += self._exit_statements()
        return found + [
            Statement(words.outage_text(own), "outage", "", _is_minor(own, outages, harms)) for own in outages
        ]

    def _exit_statements(self) -> Iterator[Statement]:
        if count := sum(bool(seed.exits) for seed in self.seeds):
            runs = f" in {count} of {len(self.seeds)} runs" * (count < len(self.seeds))
            yield Statement(words.exits_text(self.exits) + runs, "exit", words.exits_note(self.exits))

    def _outages(self, shown: Sequence[Shown]) -> list[Outage]:
        """The outage that explains the first harm with a cause, and the longest if that is much longer."""
        longest, harm = self.typical.outage, next((one.harm for one in shown if one.harm.cause), None)
        of_cause = [one for one in self.typical.outages if harm and _explains(one, harm)]
        own = max(of_cause, key=lambda one: one.length_ms, default=None)
        is_news = longest and longest.length_ms >= (APART * own.length_ms if own else LEAST_OUTAGE_MS)
        return [one for one in (own, longest if is_news else None) if one]

    def _statements(self, shown: Shown, here: str, said: set[str]) -> Iterator[Statement]:
        """A harm, and its cause and its reply unless they were `said`."""
        harm, seed, runs = shown
        text = words.harm_text(harm, seed.impact.users, here=here, is_usual=self.is_usual)
        text += f" in {runs} of {len(self.seeds)} runs" * bool(runs)
        # A timeout says no more than `fail`, and the error of a few requests distracts from the other harms.
        is_plain = not harm.cause or harm.cause.error == TIMED_OUT or (harm.cause.error and harm.count < words.FEW)
        has_bad_status = harm.reply and harm.reply.status // 100 != 2  # else only the error says what was wrong
        is_reply = harm.cause and harm.cause.error and has_bad_status and 2 * harm.replied > harm.count
        cause = words.cause_text(harm.cause) if harm.cause and not (is_plain or is_reply) else ""
        is_note = len(cause) > LONGEST_CAUSE
        note = harm.anomaly * (not harm.is_expected) or cause * (is_note and cause not in said)
        yield Statement(text, "unknown" if harm.is_unknown else harm.kind, note, users=harm.users)
        if harm.reply and (reply := words.reply_text(harm, harm.reply)) not in said:
            said.add(reply)
            yield Statement(reply, "cause", words.reply_note(harm.reply))
        if cause and not is_note and cause not in said:
            said.add(cause)
            yield Statement(cause, "cause")

    def _problems(self) -> Iterator[str]:
        summaries = [seed.run[1] for seed in self.seeds]
        problems = Counter(
            "the fabric failed" if run.state == "failed" else "machine too small" if run.too_small else run.state
            for run in summaries
        )
        problems["no history"] = sum(run.state == "complete" and run.impact is None for run in summaries)
        for text, count in (+problems).items():
            if text != "complete":
                yield text + f" in {count} of {len(summaries)} runs" * (count < len(summaries))


def _explains(outage: Outage, harm: Harm) -> bool:
    """Whether an outage is a harm's cause, and can stand for it."""
    return words.cause_of(outage) == harm.cause and not _is_short(outage, harm)


def _is_short(outage: Outage, harm: Harm) -> bool:
    """Whether an outage, from its first time to its last, covers little of a harm's."""
    return outage.spans_ms[-1][1] - outage.spans_ms[0][0] < BESIDE * (harm.length_ms or 0)


def _is_minor(outage: Outage, outages: Sequence[Outage], harms: Sequence[Harm]) -> bool:
    """Whether a cell shows a longer outage, or this one is short beside the harm and tells no failover's time."""
    if any(other.length_ms > outage.length_ms for other in outages):
        return True
    return not outage.is_failover and bool(harms) and _is_short(outage, harms[0])


def identity(harm: Harm) -> tuple[object, ...]:
    """What the same check or loss has in common in several runs."""
    return harm.kind, harm.check, harm.item, bool(harm.lacking), harm.is_unknown


def _worst(harms: Sequence[Harm]) -> list[Harm]:
    """The worst harm, and the next without which it would mislead. Failures come first, unless they are few."""
    if not harms:
        return []
    first, *others = harms

    def urgency(harm: Harm) -> tuple[bool, bool, bool]:
        long_ms = max(LARGE_MS, SECOND * (first.length_ms or 0) * (harm.kind != "stale"))
        is_large = (harm.share or 0) - harm.usual_share >= LARGE_SHARE and (harm.length_ms or 0) >= long_ms
        return first.kind != harm.kind == "failed", prominence(harm) >= SECOND * prominence(first), is_large

    news = (
        one for one in others if not adds_nothing(one, first) and not (one.kind == first.kind and words.is_few(one))
    )
    second = max(news, key=urgency, default=None)
    both = [first, second] if second and any(urgency(second)) else [first]
    both.sort(key=lambda harm: 0 if harm.kind == "failed" and harm.count >= words.FEW else 1 + (harm.kind == "failed"))
    return [both[0], *(one for one in both[1:] if not adds_nothing(one, both[0]))]


def whole(runs: Sequence[Run]) -> Result:
    """All that the faults of some runs added."""
    return _result(runs, lambda impact: (impact.harms, impact.outages), lambda one: bool(one.fault))


def after(runs: Sequence[Run], steps: Collection[str]) -> Result:
    """What followed some steps of the schedule, except checks and losses, which have no such time."""

    def part(impact: Impact) -> tuple[tuple[Harm, ...], tuple[Outage, ...]]:
        harms = (one for one in impact.harms if one.kind not in GRAVE and one.fault in steps)
        outages = (one for one in impact.outages if one.spans_ms[-1][1] > (impact.disturbed_from_ms or 0))
        return tuple(harms), tuple(one for one in outages if one.fault in steps)

    return _result(runs, part, lambda one: one.fault in steps)


def at_the_end(runs: Sequence[Run]) -> Result:
    """The checks and the losses of some runs, with faults or without."""
    return _result(runs, lambda one: (tuple(harm for harm in (*one.harms, *one.usual_harms) if harm.kind in GRAVE), ()))


def before_faults(runs: Sequence[Run]) -> Result:
    """What was wrong before the first fault, except checks and losses."""

    def part(impact: Impact) -> tuple[tuple[Harm, ...], tuple[Outage, ...]]:
        harms = tuple(one for one in impact.usual_harms if one.kind not in GRAVE)
        return harms, impact.outages if impact.disturbed_from_ms is None else ()

    return _result(runs, part, lambda one: not one.fault, is_usual=True)


def without_faults(runs: Sequence[Run]) -> Result:
    """All that is wrong in a calm scenario."""
    return _result(
        runs, lambda impact: ((*impact.usual_harms, *impact.harms), impact.outages), lambda _: True, is_usual=True
    )


def _result(
    runs: Sequence[Run],
    part: Callable[[Impact], tuple[tuple[Harm, ...], tuple[Outage, ...]]],
    covers: Callable[[Exit], bool] = lambda _: False,
    *,
    is_usual: bool = False,
) -> Result:
    impacts = ((run, run[1].impact or Impact()) for run in runs)
    return Result(tuple(Seed(run, *part(one), tuple(filter(covers, one.exits))) for run, one in impacts), is_usual)
