"""A line on standard error that counts the steps of slow work, if that is a terminal."""

import sys
from collections.abc import Iterator, Sequence

ERASE_LINE = "\r\x1b[K"


def with_progress[T](items: Sequence[T], work: str) -> Iterator[T]:
    """Yield the items under a line such as `measuring: 12 of 1,000`, which is erased at the end."""
    if not sys.stderr.isatty():
        yield from items
        return
    try:
        for number, item in enumerate(items, 1):
            print(f"{ERASE_LINE}{work}: {number:,} of {len(items):,}", end="", file=sys.stderr, flush=True)
            yield item
    finally:
        print(ERASE_LINE, end="", file=sys.stderr, flush=True)
