"""A log-structured engine: rows go to the end of a log, and later into sorted runs, which are merged now and then.

Nothing is updated in place. A row is written into the log, into a first run, and once more with each merge: several
times in all, but never with a whole page around it.

Source: O'Neil, Cheng, Gawlick and O'Neil, "The log-structured merge-tree", 1996; merged by size, as Cassandra does by
default.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from splitbrain.actors.node import Node
from splitbrain.actors.services.storage.pages import ROW_BYTES, rows_in, text_of

RUN = "run"
LOG = "rows"
IN_MEMORY = 100  # rows in the memtable at which it is flushed to a run
MERGED = 4  # runs of one level that are merged into a run of the next


class Runs:
    """A storage engine with a memtable, backed by the log, and levels of sorted runs on disk."""

    def __init__(self, node: Node, facts: Mapping[str, Any], log: Iterable[str]) -> None:
        self.node = node
        self.memory = [row for text in log for row in rows_in(text)]
        self.levels: dict[int, list[list[int]]] = {}
        for name in sorted(name for name, text in facts.items() if name.startswith(RUN) and text):
            self.levels.setdefault(int(name.removeprefix(RUN).partition("_")[0]), []).append(rows_in(facts[name]))

    def write(self, rows: Iterable[int]) -> int:
        """Add rows. Returns how many bytes went to the disk."""
        added = list(rows)
        self.node.append(LOG, [text_of([row], ROW_BYTES) for row in added])
        self.memory += added
        written = ROW_BYTES * len(added)
        if len(self.memory) >= IN_MEMORY:
            written += self.add_run(0, self.memory)
            self.node.cut(LOG, 0)
            self.memory = []
        return written

    def add_run(self, level: int, rows: Iterable[int]) -> int:
        """Write a run, or merge it with those of its level if that is full. Returns how many bytes went to the disk."""
        run, runs = sorted(set(rows)), self.levels.setdefault(level, [])
        if len(runs) < MERGED - 1:
            self.node.save(**{f"{RUN}{level}_{len(runs)}": text_of(run, ROW_BYTES * len(run))})
            runs.append(run)
            return ROW_BYTES * len(run)
        self.node.save(**{f"{RUN}{level}_{index}": "" for index in range(len(runs))})
        self.levels[level] = []
        return self.add_run(level + 1, [row for old in (*runs, run) for row in old])

    def rows(self) -> Iterator[int]:
        """All rows, each once: one that was written twice may be in several runs."""
        runs = (run for level in self.levels.values() for run in level)
        yield from set(self.memory).union(*runs)
