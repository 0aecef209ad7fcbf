"""How the screen of a group ends: with the sentences on two designs, or with the table of more; then the decision."""

from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple, TypeAlias

from splitbrain.experiments.results.judge.group import GroupJudgement
from splitbrain.experiments.results.overview.check_results import FAILED, CheckResult

if TYPE_CHECKING:  # `--json` has no screen, so the methods import what they need
    from rich.text import Text

    from splitbrain.experiments.results.decision.decision import Decision
    from splitbrain.experiments.views.designs.screen import DesignScreen
    from splitbrain.experiments.views.tables.table import HarmTable

NumberRows: TypeAlias = dict[str, tuple[str, ...]]  # by title, the text of each design


class Ending(NamedTuple):
    """The comparison of a group's designs, ready to be printed. That of a single design is empty."""

    sentences: Sequence[str] = ()  # on two designs, or on why there is no verdict
    numbers: NumberRows | None = None  # of two designs: the usual ones, and those that the sentences quote
    screen: DesignScreen | None = None  # of more designs
    decision: Decision | None = None  # if the designs have objectives

    @property
    def is_table(self) -> bool:
        return self.screen is not None

    @property
    def decided_limits(self) -> set[str]:
        return self.decision.limits if self.decision else set()

    def has_decided(self, result: CheckResult) -> bool:
        """Whether it is a failed limit that the decision shows. An unknown one keeps its line, which has the reason."""
        return result.outcome == FAILED and result.name in self.decided_limits

    def undecided(self, together: GroupJudgement) -> GroupJudgement:
        """The judgement of a group, without the failed limits that the decision shows."""
        lines = [line for line in together.expected if line.holds is not False or line.text not in self.decided_limits]
        return together._replace(expected=lines)

    def block_lines(self, width: int) -> list[Text]:
        """The blocks that take the place of the cells of many designs."""
        return self.screen.block_lines(width) if self.screen else []

    def lines(self, width: int) -> list[Text]:
        """The sentences or the table, for a terminal."""
        if self.screen:
            return self.screen.table_lines(width)
        from splitbrain.experiments.views.tables.layout import text_lines

        return [line for text in self.sentences for line in text_lines(text, width, "bold")]

    def decision_lines(self, width: int) -> list[Text]:
        """What follows all else on a screen. It begins with an empty line."""
        if self.decision is None:
            return []
        from splitbrain.experiments.views.decision.screen import decision_lines

        return decision_lines(self.decision, width)

    def markdown(self) -> list[str]:
        """The `lines` and the decision in Markdown. It begins with an empty line."""
        from splitbrain.experiments.views.decision.screen import decision_markdown
        from splitbrain.experiments.views.tables.markdown import paragraphs

        lines = list(self.screen.table_markdown() if self.screen else paragraphs(self.sentences))
        return [*lines, *decision_markdown(self.decision)] if self.decision else lines

    def with_numbers(self, table: HarmTable) -> HarmTable:
        """The table of two designs, with their numbers before its further rows."""
        if self.numbers is None or len(table.designs) != 2:
            return table
        from splitbrain.experiments.views.tables.table import plain_rows

        further = (row for row in table.more if row.title not in self.numbers)
        return table._replace(more=(*plain_rows(self.numbers), *further))


NO_ENDING = Ending()
