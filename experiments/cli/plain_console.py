"""The console that commands print to: a rich console that escapes control characters."""

from collections.abc import Iterator
from typing import Any

from rich.console import Console
from rich.segment import Segment
from rich.text import Text

from splitbrain.experiments.printable import printable
from splitbrain.experiments.text_table import TextTable


class PlainConsole(Console):
    """Shows control characters as escapes, because texts may come from untrusted files."""

    def print(self, *objects: Any, **how: Any) -> None:
        """See rich; a table that is wider than the terminal is not cut off."""
        if any(isinstance(one, TextTable) for one in objects):
            how = {"crop": False} | how
        super().print(*objects, **how)

    def render_str(self, text: str, **how: Any) -> Text:
        """See rich: texts pass here before they are laid out, those of tables too."""
        return super().render_str(printable(text), **how)

    def render(self, renderable: Any, options: Any = None) -> Iterator[Segment]:
        """See rich: everything that is printed passes here, styled text included."""
        for text, style, control in super().render(renderable, options):
            yield Segment(text if control else printable(text), style, control)
