"""How the screen of a group ends: with the sentences on two designs, or with the table of more."""

from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple, TypeAlias

if TYPE_CHECKING:  # `--json` has no screen, so the methods import what they need
    from rich.text import Text

    from splitbrain.experiments.views.designs.screen import DesignScreen
    from splitbrain.experiments.views.tables.table import HarmTable

NumberRows: TypeAlias = dict[str, tuple[str, ...]]  # by title, the text of each design


class Ending(NamedTuple):
    """The comparison of a group's designs, ready to be printed. That of a single design is empty."""

    sentences: Sequence[str] = ()  # on two designs, or on why there is no verdict
    numbers: NumberRows | None = None  # of two designs: the usual ones, and those that the sentences quote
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
