"""The data model of a comparison, which `compare` computes and `--json`, the terminal, Markdown and reports show.

Sides have titles for display, and letters in the data: `a` is the baseline, and each other side is compared with it. A
metric has a row for each side but the baseline (`of`), and a difference has a value for each side.

Runs are paired if they agree in experiment, variant, fabric, matrix point and seed, except in what is compared. Seeds
that only one side has are left out: seeds 1..6 against 5..10 compares the pairs 5 and 6. But if each side has more than
twice as many others, these are used instead: 1..7 against 6..12 compares 1..5 with 8..12, unpaired.

If the sides have several variants or matrix points in common, `points` has a comparison for each. These are displayed
and judged, and the whole comparison has no tests of its own.
"""

from collections.abc import Iterable, Mapping, Sequence
from functools import cached_property
from typing import TYPE_CHECKING, Any, Literal, NamedTuple, TypeAlias, get_args

import msgspec

from splitbrain.experiments.compare.answer.minority import Minority
from splitbrain.experiments.compare.sides.pairing import Pairs, Side
from splitbrain.experiments.compare.sides.parameters import Difference
from splitbrain.experiments.compare.users.user_changes import Section, Undecided
from splitbrain.experiments.measure.over_seeds import OverSeeds
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.summary import StepRecord
from splitbrain.experiments.results.survival.table import Survival

if TYPE_CHECKING:
    from splitbrain.experiments.compare.answer.finding import Finding
    from splitbrain.experiments.compare.answer.outcome import SideVerdict
    from splitbrain.experiments.compare.metrics.anomalies import AnomalyKind
    from splitbrain.experiments.compare.sides.titles import Names

Valid: TypeAlias = "bool | Literal['unknown'] | None"

JudgedWord = Literal["worse", "better", "unknown", "same", "not comparable"]
Word = Literal[
    "worse",
    "better",
    "changed",
    "too few runs to say",
    "unknown",
    "not comparable",
    "no noise estimate",
    "no detectable change",
    "identical",
]
"""The classification of a metric's change.

worse, better          it changed by at least what matters, and chance alone would seldom do that
changed                the same, for a metric where neither direction is better
no detectable change   the interval leaves no room for a change that matters; people read "small change" if the
                       change is significant too (`words.assessment`)
too few runs to say    the interval leaves room for one
no noise estimate      a side has one seed: there is a ratio, but its noise is unknown
identical              the same digest: the same run, bit for bit
unknown                the machine was too small for the runs, or its lag explains the change
not comparable         a side has no value
"""

CHANGES: tuple[Word, ...] = ("worse", "better", "changed")
UNDECIDED: tuple[Word, ...] = ("too few runs to say", "no noise estimate")
ORDER: tuple[Word, ...] = get_args(Word)
"""The display order, the most important first."""


class MetricRow(msgspec.Struct, frozen=True, kw_only=True):
    """A metric on side a and on one other side.

    `a` and `b` are medians over the seeds, and `ratio` is b / a; there is none if a median is a lower bound. The test
    and the intervals are those of the mean change over the seeds: of the log ratio with the method "logs", and of the
    difference for shares and for values that may be zero or negative. In that case the ratio has an interval only if
    a's mean is clearly above zero.
    """

    name: str
    of: str  # the letter of the side whose value is in `b`
    unit: str
    better: Literal["higher", "lower", ""]
    shown: bool  # whether views list it: the user asked for it, or it is one of the default metrics
    a: float | None
    b: float | None
    ratio: float | None
    low: float | None  # the 95% confidence interval of the mean ratio
    high: float | None
    word: Word
    pairs: int  # seeds that both sides ran and that contribute to the values; 0 if unpaired
    runs_a: int = 0  # runs that contribute to a
    runs_b: int = 0
    seeds_a: int = 0  # seeds that contribute to a: the sample size of the interval
    seeds_b: int = 0
    method: Literal["logs", "differences", ""] = ""
    difference: float | None = None  # b - a in the metric's unit; only with the method "differences"
    difference_low: float | None = None
    difference_high: float | None = None
    p: float | None = None  # the p-value of this metric alone
    p_holm: float | None = None  # after Holm's correction over shown metrics
    least: float = 0.0  # the smallest difference that matters
    least_is: Literal["share", "absolute"] = "share"
    needed: int | None = None  # a rough estimate of the seeds per side that would detect `least`; no screen has it
    note: str = ""
    looks: Word | None = None  # worse, better or changed, if an undecided change is too large to ignore
    spread_a: OverSeeds | None = None  # `a` with its range, the number of runs that have a value, and what is a bound
    spread_b: OverSeeds | None = None
    medians_disagree: bool = False  # the seeds changed on average, but the medians did not, or in the other direction
    minority: Minority | None = None  # of a shown metric: the seeds that its mean change rests on, if they are few
    depends_on_leader: bool = False  # whether the region of the first leader explains its noise
    votes: bool = True  # whether it enters the verdict if it is shown; else it only explains

    @property
    def likely_word(self) -> Word:
        """Its `word`, except that a large change that the seeds can't confirm counts as what it looks like."""
        return self.looks or self.word


class AnomalyRow(NamedTuple):
    """The proven counts of an anomaly on side a and on one other side."""

    anomaly: AnomalyKind
    row: MetricRow


class UnknownChange(NamedTuple):
    """A change that is there with the machine's lag or without it, but not both ways."""

    of: str  # the side's letter
    word: str  # better, worse or changed
    title: str
    is_large: bool = True


class JudgedRow(msgspec.Struct, frozen=True, kw_only=True):
    """The results of a checker or an expectation on side a and on one other side."""

    name: str  # a checker, or the text of an expectation
    kind: Literal["check", "expect"]
    of: str  # the letter of the side whose verdict is in `b`
    a: Valid  # False if any run has False, else "unknown" if any has that; None if no run has this verdict
    b: Valid
    word: JudgedWord
    counts_a: dict[str, int]  # "true", "false", "unknown" -> runs
    counts_b: dict[str, int]
    p: float | None = None  # p-value of the change in how many seeds have a violation; None if no test is needed
    note: str = ""


class ShiftRow(msgspec.Struct, frozen=True, kw_only=True):
    """A latency percentile of answered operations on side a and on one other side: a point of the shift function."""

    per_mille: int  # 500 is the median
    of: str
    a: float  # median over the seeds, in ms
    b: float
    ratio: float
    low: float | None  # the 95% interval of this percentile alone; None with too few seeds, or against the medians
    high: float | None
    pairs: int  # seeds that both sides ran; 0: the sides are not paired
    spread_a: OverSeeds | None = None  # as in MetricRow
    spread_b: OverSeeds | None = None


class Spared(NamedTuple):
    """A step of the faults that one of two sides left untested more often than the other."""

    of: str  # the letter of the side that is compared with the baseline
    side: str  # the letter of the side that was spared the step: the same as `of`, or "a"
    step: StepRecord
    is_undone_command: bool = False  # the step gave its command, which was refused or did not finish


class SidesTable(NamedTuple):
    """The runs for a table of periods or scenarios, with a column for each side that has the same design."""

    title: str  # the design, variant or matrix point, if the sides share several
    letters: tuple[str, ...]  # of its columns
    points: tuple[str, ...]  # of the parts that it covers
    columns: Mapping[str, Sequence[Run]]  # by the titles of the sides; empty if their harms were not measured
    survival: Survival | None = None  # under scenarios


class Comparison(msgspec.Struct, frozen=True, kw_only=True, dict=True):
    """The result of comparing runs.

    It is either the *whole* comparison or one of its `points`. Its *parts* are what is judged: the points, or the whole
    if it has none. A field that is marked "whole" is empty in a point, and one marked "part" is empty in a whole that
    has points. Both have the other fields.
    """

    # What is compared.
    identical: bool  # every side's runs have the digests of a's, seed by seed
    sides: tuple[Side, ...]
    differs: tuple[Difference, ...]  # whole
    names: Names | None = None  # whole: the sides' titles, with the settings in which they differ
    runs: Mapping[str, Sequence[StoredRun]] = {}  # whole: by letter, all of each design that has a partner
    matched: Pairs = {}  # part: the runs that have a partner; none if users are not judged
    split_baseline: str = ""  # whole: the name of the baseline as requested, if each of its designs became a side
    faults: tuple[str, ...] = ()  # by their labels in `metrics`
    heading: str = ""  # whole: `election: simulated, 5 seeds, 15 s`
    what_ran: tuple[str, ...] = ()  # whole: lines on the sides' servers, users, first leaders, keys and timeouts

    # Its points, or which point it is.
    points: tuple[Comparison, ...] = ()  # whole: one for each variant or matrix point, if the sides share several
    point: str = ""  # the name of the variant or matrix point, if this is one of another's `points`
    short_point: str = ""  # what views show for `point`, if that has a scenario, a list or a mapping
    scenario: str = ""  # its name, if this is a point under scenarios

    # What the user asked for (whole).
    requested: tuple[str, ...] = ()  # the names of the shown metrics if the user chose them, as with `--metric`
    sort: tuple[str, ...] = ()  # the values of `--sort`, which order the table of designs and nothing else
    is_baseline_chosen: bool = False  # whether the user named a baseline or a tag

    # The tests of checks and metrics (part).
    judged: tuple[JudgedRow, ...]  # the checks and expectations; changed rows first
    metrics: tuple[MetricRow, ...]  # shown rows first, and among them changed rows first
    anomalies: tuple[AnomalyRow, ...] = ()  # they vote in place of their metrics, unless the user names metrics
    shift: tuple[ShiftRow, ...] = ()

    # The tests of what users saw (part).
    users: tuple[Section, ...] = ()  # none if the runs have no requests, or the command names the metrics
    failovers: tuple[Section, ...] = ()  # the outages of the cluster, if they changed
    sure_changes: tuple[str, ...] = ()  # `better` and `worse`, if some cell of either surely changed so
    undecided: dict[str, Undecided] = {}  # by the letter of each side whose users are judged

    # The tables of periods or scenarios.
    harms: tuple[SidesTable, ...] = ()  # whole: none if the runs have no history, or the command names the metrics
    named: tuple[str, ...] = ()  # part: metrics that always get a row below those tables, such as those that files name
    survival: tuple[Survival, ...] = ()  # whole: under shared scenarios, one table of all sides, or one for each

    # What limits the result.
    notes: tuple[str, ...] = ()  # whole
    unpartnered: tuple[str, ...] = ()  # whole: the designs that are left out, such as `slow of before`
    warnings: tuple[str, ...] = ()  # whole: why the values may describe the clients or the emulator, and not the system
    lost: tuple[str, ...] = ()  # whole: lines on the planned runs that did not finish; not about lost writes
    gaps: dict[str, tuple[str, ...]] = {}  # whole: by letter, why a gate can't pass, each with its remedy
    unequal: tuple[str, ...] = ()  # the letters of the sides whose faults are not the baseline's
    due_to_lag: tuple[UnknownChange, ...] = ()
    spared: tuple[Spared, ...] = ()  # at most one for each side of each pair
    first_leaders: dict[str, tuple[str, ...]] = {}  # by letter: the leaders' regions, if chance chose them

    @cached_property
    def findings_cache(self) -> dict[str, tuple[Finding, ...]]:
        """By letter, what `findings_of` has computed. A copy starts with none."""
        return {}

    @cached_property
    def verdict_cache(self) -> dict[str, SideVerdict]:
        """By letter, what `verdicts_of` has computed. A copy starts with none."""
        return {}

    @property
    def parts(self) -> tuple[Comparison, ...]:
        """What is displayed and judged: the comparisons of its points, or else itself."""
        return self.points or (self,)

    @property
    def point_title(self) -> str:
        return self.short_point or self.point

    @property
    def tables(self) -> list[tuple[Comparison, str]]:
        """Each part with the letter of each side but the baseline: two points of three sides make four entries.

        `--full` prints a table of metrics for each entry. The tables of harms are in `harms`.
        """
        return [(part, side.letter) for part in self.parts for side in part.sides[1:]]

    def with_lost(self, lost: Iterable[str]) -> Comparison:
        """A copy that lists these lost runs, also among its notes."""
        lines = tuple(dict.fromkeys(lost))
        notes = tuple(f"lost: {line}" for line in lines)
        return msgspec.structs.replace(self, lost=lines, notes=notes + self.notes)

    def with_baseline(self, *, is_chosen: bool) -> Comparison:
        """A copy that knows whether the user chose its baseline."""
        return msgspec.structs.replace(self, is_baseline_chosen=is_chosen)

    def with_sort(self, sort: Sequence[str]) -> Comparison:
        """A copy whose table of designs is sorted by these values of `--sort`."""
        return msgspec.structs.replace(self, sort=tuple(sort))

    def title(self, letter: str) -> str:
        """The display name of the side with this letter."""
        return next(side.title or side.name for side in self.sides if side.letter == letter)

    @property
    def shown(self) -> tuple[MetricRow, ...]:
        """The rows of the `requested` metrics, or else of the default ones. They are one family of tests."""
        return tuple(row for row in self.metrics if row.shown)

    @property
    def unshown_anomalies(self) -> tuple[MetricRow, ...]:
        """The rows of anomalies that are not among `shown` too."""
        shown = self.shown
        return tuple(row for _, row in self.anomalies if row not in shown)

    @property
    def voting(self) -> tuple[MetricRow, ...]:
        """The metrics and anomalies that enter the verdict."""
        return tuple(row for row in (*self.shown, *self.unshown_anomalies) if row.votes)

    @property
    def worse(self) -> bool:
        """Whether a verdict, a metric that votes or a cell of users became worse."""
        return "worse" in self._words()

    @property
    def changed(self) -> bool:
        """Whether a verdict, a metric that votes or a cell of users changed, for better or worse."""
        return not self._words().isdisjoint(CHANGES)

    def _words(self) -> set[str]:
        """The words of all verdicts and voting rows, and of the sure changes for users and of the cluster's outages."""
        words: set[str] = set()
        for part in self.parts:
            words.update(row.word for row in part.judged)
            words.update(row.word for row in part.voting)
            words.update(part.sure_changes)
        return words

    def to_json(self) -> dict[str, Any]:
        """The comparison as plain values, which `compare --json` prints."""
        from splitbrain.experiments.compare.plain_values import plain_values  # it imports this module

        return plain_values(self)
