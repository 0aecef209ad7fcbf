"""Rows in pages that are updated in place, as in a B-tree: a whole page is written for a single row."""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from splitbrain.actors.node import Node

ROW_BYTES = 100
PAGE_BYTES = 8_000
FULL = PAGE_BYTES // ROW_BYTES  # rows in a page
PAGE = "page"


def text_of(rows: Iterable[int], size: int) -> str:
    """Encode row numbers as a text that is padded to `size` bytes."""
    return " ".join(map(str, rows)).ljust(size)


def rows_in(text: str) -> list[int]:
    """The inverse of `text_of`."""
    return [int(row) for row in text.split()]


class Pages:
    """A storage engine with rows in pages, ordered by number. Unlike a real B-tree it has no write-ahead log."""

    def __init__(self, node: Node, facts: Mapping[str, Any], _: Iterable[str]) -> None:
        self.node = node
        texts = {name: text for name, text in facts.items() if name.startswith(PAGE)}
        self.pages = {int(name.removeprefix(PAGE)): set(rows_in(text)) for name, text in texts.items()}

    def write(self, rows: Iterable[int]) -> int:
        """Add rows. Returns how many bytes went to the disk."""
        changed = set()
        for row in rows:
            self.pages.setdefault(row // FULL, set()).add(row)
            changed.add(row // FULL)
        for page in sorted(changed):
            self.node.save(**{f"{PAGE}{page}": text_of(sorted(self.pages[page]), PAGE_BYTES)})
        return PAGE_BYTES * len(changed)

    def rows(self) -> Iterator[int]:
        """All rows, each once."""
        for page in self.pages.values():
            yield from page
