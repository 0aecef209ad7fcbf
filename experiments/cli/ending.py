"""How the screen of a group ends: with the sentence on two designs, or with the table of more."""

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from msgspec.structs import replace

from splitbrain.experiments.bad_request import BadRequest
from splitbrain.experiments.plan.scenarios import has_designs
from splitbrain.experiments.run.execute import Finished
from splitbrain.experiments.store import StoreError, open_run

if TYPE_CHECKING:  # a single design has no comparison, and `--json` no screen, so the methods import what they need
    from rich.text import Text

    from splitbrain.experiments.compare.comparison import Comparison
    from splitbrain.experiments.harms.table import HarmTable


class Ending(NamedTuple):
    """The comparison of a group's designs, or why there is none. A single design has neither."""

    comparison: "Comparison | None" = None
    problem: Exception | None = None

    @property
    def is_table(self) -> bool:
        if self.comparison is None:
            return False
        from splitbrain.experiments.compare.design_table import has_design_table

        return has_design_table(self.comparison)

    @property
    def replaces_cells(self) -> bool:
        """Whether the designs are so many that only `show` and `--full` have their cells."""
        if self.comparison is None:
            return False
        from splitbrain.experiments.compare.design_rows import MOST_WITH_CELLS

        return len(self.comparison.sides) > MOST_WITH_CELLS

    def lines(self, width: int) -> "list[Text]":
        """The sentences or the table, for a terminal."""
        if self.comparison is not None:
            from splitbrain.experiments.compare.view import ending_lines

            return ending_lines(self.comparison, width)
        from rich.text import Text

        from splitbrain.experiments.harms.layout import wrapped

        return [Text(line, "bold") for text in self._sentences() for line in wrapped(text, width)]

    def markdown(self) -> list[str]:
        """The same in Markdown. It begins with an empty line."""
        from splitbrain.experiments.compare.design_lines import markdown_table
        from splitbrain.experiments.compare.design_table import design_table
        from splitbrain.experiments.harms.markdown import paragraphs

        if self.comparison is not None and self.is_table:
            return ["", *markdown_table(design_table(self.comparison))]
        return list(paragraphs(self._sentences()))

    def with_numbers(self, table: "HarmTable") -> "HarmTable":
        """The table of two designs, with the usual numbers and the sentence's figures before its further rows."""
        if self.comparison is None or self.is_table or len(table.designs) != 2:
            return table
        from splitbrain.experiments.compare.tables import with_numbers

        return with_numbers(table, self.comparison)

    def to_json(self) -> dict[str, Any]:
        """The key `verdict`; empty for a single design."""
        if self.comparison is None and self.problem is None:
            return {}
        from splitbrain.experiments.compare.designs import no_verdict, verdict_record

        if self.comparison is not None:
            return verdict_record(self.comparison)
        assert self.problem is not None
        return no_verdict(self.problem)

    def _sentences(self) -> list[str]:
        if self.comparison is None:
            return list(self.to_json().get("sentences", ()))
        from splitbrain.experiments.compare.answer import verdict

        return verdict(self.comparison)


def ending_of(done: Sequence[Finished], metrics: Sequence[str] = ()) -> Ending:
    """Compare the designs of some runs, by `metrics` if there are any."""
    if not has_designs(run.plan for run in done):
        return Ending()
    from splitbrain.experiments.compare.designs import compare_designs

    try:
        return Ending(compare_designs([replace(open_run(run.path), plan=run.plan) for run in done], metrics))
    except (BadRequest, StoreError) as error:
        return Ending(problem=error)
