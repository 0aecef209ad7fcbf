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
        """Print without cropping a table that is wider than the terminal."""
        if any(isinstance(item, TextTable) for item in objects):
            how = {"crop": False} | how
        super().print(*objects, **how)

    def render_str(self, text: str, **how: Any) -> Text:
        """Escape a text before layout. rich calls this for table cells too."""
        return super().render_str(printable(text), **how)

    def render(self, renderable: Any, options: Any = None) -> Iterator[Segment]:
        """Escape the final segments, which covers styled text too."""
        for text, style, control in super().render(renderable, options):
            yield Segment(text if control else printable(text), style, control)
