"""A table in words: a row for each period or scenario, and a column for each design.

A *design* is one variant of the system, which is run with one or more seeds. A *failure* is a scenario with faults. It
may be tried at several *places*, such as each region. A cell holds the *statements* on one design in one row.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Literal, NamedTuple

from splitbrain.experiments.define.scenario import title_at
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.cells import words
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell
from splitbrain.experiments.results.harms.cells.statement import Aspect, Statement
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store.harms import Cause
from splitbrain.experiments.results.store.timeline import UserGroup

if TYPE_CHECKING:  # they import numpy
    from splitbrain.experiments.results.periods.measures import Measures
    from splitbrain.experiments.results.survival.cell_series import ChartSeries, RowSeries

CALM = "without a fault"
CHECKS = "at the end"
LEAST_BESIDE_STRIP = 0.25  # of the first caption's severity

NO_HARM = Statement("no impact", "fine", has_column=True)
# In its place, if a check failed or data was lost.
ALL_ANSWERED = Statement("responses as without faults", "fine", has_column=True)
NOT_SEEN = Statement("not seen before the first fault", "fine", has_column=True)


class Caption(NamedTuple):
    """One of a cell's worst facts, in few words."""

    text: str  # beside a strip: `eu down 3 s`
    phrase: str  # under a chart, which leaves more room: `outage in eu for 3 s`
    kind: Literal["down", "failed", "refused", "slow", "stale", "throughput"]
    users: frozenset[UserGroup]
    values: tuple[float, ...]  # the numbers of its text
    severity: float  # as in `harms/severity.py`
    lasts_to_end: bool = False
    worst: words.Worst | None = None  # if it is of the worst run
    is_after_heal: bool = False

    @property
    def aspect(self) -> Aspect:
        return "failed" if self.kind in ("down", "refused") else self.kind


class InShort(NamedTuple):
    """What a table of scenarios says beside a cell's strip, or under its chart."""

    captions: tuple[Caption, ...] = ()
    unserved: int = 0  # the failed and refused requests, unless a caption counts them all
    cause: Cause | None = None  # of those
    without_captions: str = ""  # `as without faults`, if that is not just what the cell says

    @property
    def beside_strip(self) -> list[Caption]:
        """A strip leaves little room, and shows a much milder fact itself."""
        least = LEAST_BESIDE_STRIP * self.captions[0].severity if self.captions else 0
        return [caption for caption in self.captions if caption.severity >= least]


class HarmCell(NamedTuple):
    """What happened to one design in one row."""

    statements: tuple[Statement, ...]
    design_cell: DesignCell | None = None  # under a scenario: its runs, with their checks and losses
    severity: tuple[float, ...] = ()  # a key that sorts the cell with the worst harm to users last
    in_short: InShort = InShort()  # under a scenario
    measures: Measures | None = None  # only if a view wants blocks
    chart: ChartSeries | None = None  # only under a scenario, on a page

    @property
    def text(self) -> str:
        return "; ".join(statement.text for statement in self.statements)

    @property
    def is_fine(self) -> bool:
        return all(statement.aspect in ("fine", "usual", "done") for statement in self.statements)

    @property
    def gravity(self) -> tuple[float, ...]:
        """A key that sorts the worst of some places last. Among equals, saying more than `no impact` is worse."""
        return (*self.design_cell.gravity, not self.is_fine) if self.design_cell else ()


class HarmRow(NamedTuple):
    """The cells of one period or failure, or of several consecutive failures whose cells read the same."""

    titles: tuple[str, ...]
    cells: tuple[HarmCell, ...]
    is_usual: bool = False  # it has the time without a fault
    names: tuple[str, ...] = ()  # of the scenarios
    places: tuple[str, ...] = ()  # where the failure has these cells; empty if everywhere. The first is shown
    where: str = ""  # the places in words: `at ap`
    place_names: tuple[str, ...] = ()  # the short names of the places
    is_sampled: bool = False  # some places of the failure were not tried

    @property
    def title(self) -> str:
        """The titles of the row's failures, with their places."""
        if len(self.titles) == 1 and len(self.places) == 1:
            place = self.place_names[0] if self.place_names else self.places[0]
            return title_at(self.titles[0], place)
        return words.spaced(", ".join(self.titles), self.where)

    @property
    def differs(self) -> bool:
        """Whether the cells of some designs read differently."""
        return len({cell.text for cell in self.cells if cell.design_cell}) > 1


class HarmTable(NamedTuple):
    """What happens to each design without faults, and then in each period or under each failure."""

    designs: tuple[str, ...]
    rows: tuple[HarmRow, ...]
    runs: Sequence[Sequence[Run]] = ()  # of each design; under scenarios, those of the first row
    checks: HarmRow | None = None  # the checks and losses of a schedule; under scenarios, each cell has its own
    more: tuple[HarmRow, ...] = ()  # the numbers of whole runs that a view adds
    losses: str = ""  # a sentence on what the runs prove about lost writes
    lag: str = ""  # sentences on the machine's lag

    # Only a table of scenarios has these.
    usual: HarmRow | None = None  # without a fault; it stands above `rows`
    rows_by_place: tuple[HarmRow, ...] = ()  # like `rows`, but no place is joined or left out
    harmless: tuple[str, ...] = ()  # sentences that stand for rows which a long view has taken out
    sampled: str = ""  # sentences on the failures that were tried at only some of their places
    strips: Sequence[RowSeries] = ()  # only for `fitted_lines`: by the rows that `with_rows_of_strips` leaves
    chart_scale: Span | None = None  # only on a page: the time that the charts of most cells cover

    @property
    def is_of_scenarios(self) -> bool:
        return self.usual is not None

    @property
    def all_rows(self) -> tuple[HarmRow, ...]:
        """From top to bottom."""
        rows = (self.usual, *self.rows, self.checks, *self.more)
        return tuple(row for row in rows if row is not None)

    @property
    def has_several_seeds(self) -> bool:
        return any(len(runs) > 1 for runs in self.runs)

    @property
    def summary(self) -> str:
        """The line below the rows; it may be empty."""
        return words.spaced(self.sampled, self.losses, self.lag)

    def by_place(self) -> HarmTable:
        return self._replace(rows=self.rows_by_place)


def plain_rows(texts_by_title: Mapping[str, Iterable[str]]) -> tuple[HarmRow, ...]:
    """Rows that a view adds, each with a text for each design."""
    rows = []
    for title, texts in texts_by_title.items():
        rows.append(HarmRow((title,), tuple(HarmCell((Statement(text, "fine"),)) for text in texts)))
    return tuple(rows)
