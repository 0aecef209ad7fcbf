"""How the screen of a group ends: with the sentences on two designs, or with the table of more.

A command calls `ending_of`, which compares the designs, before it prints anything.
"""

from collections.abc import Callable, Sequence
from functools import cache, partial
from typing import TYPE_CHECKING, Any, NamedTuple, TypeAlias

from msgspec.structs import replace

from splitbrain.experiments.define.plan.scenarios import has_designs
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import StoredRun, StoreError
from splitbrain.experiments.results.store.folder import origin_of
from splitbrain.experiments.run.execute import Finished
from splitbrain.experiments.text.bad_request import BadRequest

if TYPE_CHECKING:  # a single design has no comparison, and `--json` no screen, so the functions import what they need
    from rich.text import Text

    from splitbrain.experiments.compare.comparison import Comparison
    from splitbrain.experiments.views.designs.screen import DesignScreen
    from splitbrain.experiments.views.tables.table import HarmTable

_Rows: TypeAlias = dict[str, tuple[str, ...]]  # by title, the text of each design


class Ending(NamedTuple):
    """The comparison of a group's designs, ready to be printed. That of a single design is empty."""

    sentences: Sequence[str] = ()  # on two designs, or on why there is no verdict
    numbers: _Rows | None = None  # of two designs: the usual ones, and those that the sentences quote
    screen: DesignScreen | None = None  # of more designs

    @property
    def is_table(self) -> bool:
        return self.screen is not None

    def block_lines(self, width: int) -> list[Text]:
        """The blocks that take the place of the cells of many designs."""
        return self.screen.block_lines(width) if self.screen else []

    def lines(self, width: int) -> list[Text]:
        """The sentences or the table, for a terminal."""
        if self.screen:
            return self.screen.table_lines(width)
        from splitbrain.experiments.views.tables.layout import text_lines

        return [line for text in self.sentences for line in text_lines(text, width, "bold")]

    def markdown(self) -> list[str]:
        """The same in Markdown. It begins with an empty line."""
        from splitbrain.experiments.views.tables.markdown import paragraphs

        return list(self.screen.table_markdown() if self.screen else paragraphs(self.sentences))

    def with_numbers(self, table: HarmTable) -> HarmTable:
        """The table of two designs, with their numbers before its further rows."""
        if self.numbers is None or len(table.designs) != 2:
            return table
        from splitbrain.experiments.views.tables.table import plain_rows

        further = (row for row in table.more if row.title not in self.numbers)
        return table._replace(more=(*plain_rows(self.numbers), *further))


NO_ENDING = Ending()


def ending_of(done: Sequence[Finished], metrics: Sequence[str] = ()) -> Ending:
    """Compare the designs of some runs, by `metrics` if there are any."""
    if not has_designs(run.plan for run in done):
        return NO_ENDING
    compare = cache(partial(_compare, done, metrics))
    try:
        if of_two := _remembered_of_two(done, metrics, compare):
            return Ending(*of_two)
        comparison = compare()
    except (BadRequest, StoreError) as error:
        from splitbrain.experiments.compare.designs.of_group import no_verdict

        return Ending(no_verdict(error)["sentences"])
    from splitbrain.experiments.compare.designs.table import design_table
    from splitbrain.experiments.views.designs.screen import design_screen

    return Ending(screen=design_screen(design_table(comparison)))


def verdict_document(done: Sequence[Finished], metrics: Sequence[str] = ()) -> dict[str, Any]:
    """The same comparison for the key `verdict` of the JSON; empty for a single design."""
    if not has_designs(run.plan for run in done):
        return {}
    from splitbrain.experiments.compare.designs.of_group import no_verdict
    from splitbrain.experiments.views.designs.document import verdict_record

    try:
        comparison = _compare(done, metrics)
    except (BadRequest, StoreError) as error:
        return no_verdict(error)
    return verdict_record(comparison)


def _compare(done: Sequence[Finished], metrics: Sequence[str]) -> Comparison:
    """Raises BadRequest or StoreError."""
    from splitbrain.experiments.compare.designs.of_group import compare_designs

    return compare_designs([replace(open_run(run.path), plan=run.plan) for run in done], metrics)


def _remembered_of_two(
    done: Sequence[Finished], metrics: Sequence[str], compare: Callable[[], Comparison]
) -> tuple[list[str], _Rows] | None:
    """The sentences and the numbers of two designs; None for more. If the store's cache has them, no run is opened."""
    from splitbrain.experiments.results.store.derived import remembered_of_runs
    from splitbrain.experiments.results.store.lost import lost_runs

    def of_two() -> tuple[list[str], _Rows] | None:
        from splitbrain.experiments.compare.answer.verdict import verdict_sentences
        from splitbrain.experiments.compare.designs.table import has_design_table
        from splitbrain.experiments.views.designs.sides import number_rows

        comparison = compare()
        return None if has_design_table(comparison) else (verdict_sentences(comparison), number_rows(comparison))

    runs = [
        StoredRun(path=run.path, plan=run.plan, origin=origin_of(run.path), state=run.summary.state, summary=None)
        for run in done
    ]
    return remembered_of_runs(runs, ("ending", metrics, lost_runs(runs)), tuple[list[str], _Rows] | None, of_two)
