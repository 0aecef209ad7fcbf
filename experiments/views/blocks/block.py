"""A block as data: columns of plain numbers, with an entry for each design."""

from collections.abc import Collection, Iterable, Sequence
from typing import Any, Literal, NamedTuple, TypeAlias

from splitbrain.experiments.results.harms.cells.words import in_runs_entry, spaced

Style: TypeAlias = Literal["", "best", "ok", "bad", "unsure"]


class Entry(NamedTuple):
    """What a column shows for one design."""

    text: str
    number: float | None = None  # a count, a share, or in ms or requests a second; None for a word
    style: Style = ""  # a row with an `unsure` entry never reads `no harm`

    def followed_by(self, *words: str) -> Entry:
        return self._replace(text=spaced(self.text, *words))

    def in_runs(self, count: int, all_runs: int) -> Entry:
        """It says so if only some runs have it: `27 in 2/5 runs`."""
        return self.followed_by(in_runs_entry(count, all_runs))


BLANK = Entry("-")
ZERO = Entry("0", 0)
PASSES = Entry("passes", 0)


class Column(NamedTuple):
    head: str  # below the title of its group; it may be empty if it is the only column there
    entries: tuple[Entry, ...]
    name: str = ""  # for sorting: the name of the `DesignColumn` that it draws; empty if its group's name tells


class Remark(NamedTuple):
    """A phrase below the columns."""

    design: int  # its index
    text: str


class Group(NamedTuple):
    """The columns under one title."""

    name: str  # in the JSON
    title: str
    columns: tuple[Column, ...]
    remarks: tuple[Remark, ...] = ()
    narrower: Group | None = None  # takes its place if the block is too wide

    @property
    def forms(self) -> list[Group]:
        """Itself and its narrower forms, from the widest."""
        return [self, *self.narrower.forms] if self.narrower else [self]

    def optional(self) -> Group:
        """A copy that is left out if the block is too wide."""
        return self._replace(narrower=Group(self.name, self.title, columns=()))


class Block(NamedTuple):
    """What happened to each design in one period or under one failure."""

    title: str
    designs: tuple[str, ...]
    groups: tuple[Group, ...]
    words: tuple[str, ...]  # of each design: what its row says in place of numbers, such as `no harm`; else empty
    remarks: tuple[Remark, ...] = ()  # besides those of the groups
    doubts: tuple[Remark, ...] = ()  # remarks such as `not tested`; rows that differ in them are not merged
    corner: str = ""  # above the designs, if only their values of some settings name them
    variants: tuple[str, ...] = ()  # of each design, if known: `raft` for `raft fsync=1ms`
    merges_rows: bool = True  # whether designs that read the same share a row
    together: int = 0  # so many of the first groups stand side by side, even if the names then need lines of their own

    @property
    def all_remarks(self) -> list[Remark]:
        of_groups = [remark for group in self.groups for remark in group.remarks]
        return [*self.doubts, *of_groups, *self.remarks]

    def entries(self, design: int) -> tuple[Entry, ...]:
        """The entries of a design, from left to right."""
        return tuple(column.entries[design] for group in self.groups for column in group.columns)

    def to_json(self) -> dict[str, Any]:
        """Plain values. A row's `values` and `texts` are in the order of the `columns`."""
        columns = []
        for group in self.groups:
            columns += [{"name": group.name, "title": group.title, "head": column.head} for column in group.columns]
        rows = [self._row_to_json(design) for design in range(len(self.designs))]
        return {"title": self.title, "columns": columns, "rows": rows}

    def _row_to_json(self, design: int) -> dict[str, Any]:
        entries = self.entries(design)
        return {
            "title": self.designs[design],
            "words": self.words[design],
            "values": [entry.number for entry in entries],
            "texts": [entry.text for entry in entries],
            "remarks": [remark.text for remark in self.all_remarks if remark.design == design],
        }


def single_column(name: str, title: str, entries: Iterable[Entry]) -> Group:
    return Group(name, title, (Column("", tuple(entries)),))


def text_column(name: str, title: str, texts: Sequence[str], *, in_remark: str = "") -> Group:
    """A column with a text for each design, which may be empty. In a narrow block they are remarks.

    Args:
        in_remark: the words that follow a text there.
    """
    remarks = tuple(Remark(design, spaced(text, in_remark)) for design, text in enumerate(texts) if text)
    group = single_column(name, title, (Entry(text) if text else BLANK for text in texts))
    return group._replace(narrower=Group(name, title, columns=(), remarks=remarks))


def count_entry(count: int, *, is_bound: bool = False) -> Entry:
    return Entry(f"at least {count:,}" if is_bound else f"{count:,}", count)


def results_group(noun: str, columns: Sequence[Column], *, passing: Collection[int] = ()) -> Group:
    """The group for the results of checks or of expectations. `noun` is `check` or `expectation`.

    A single column is titled like `check linearizable`. Several stand under `checks`, and have a narrower form: one
    column with each design's worst result, and remarks such as `linearizable: fails`. There, a design that has none
    of these results passes if it is among the `passing`, which pass all their own.
    """
    name = f"{noun}s"
    if len(columns) == 1:
        (only,) = columns
        return Group(name, f"{noun} {only.head}", (only._replace(head=""),))
    worst_entries = []
    remarks = []
    for design, entries in enumerate(zip(*(column.entries for column in columns), strict=True)):
        worst = max(entries, key=_severity)
        worst_entries.append(PASSES if worst == BLANK and design in passing else worst)
        for column, entry in zip(columns, entries, strict=True):
            if entry.style in ("bad", "unsure"):
                remarks.append(Remark(design, f"{column.head}: {entry.text}"))
    narrower = single_column(name, name, worst_entries)._replace(remarks=tuple(remarks))
    return Group(name, name, tuple(columns), narrower=narrower)


def _severity(entry: Entry) -> tuple[bool, ...]:
    """A key that sorts the worst result last: no result, a pass, an unknown result, a failure."""
    return entry.style == "bad", entry.style == "unsure", entry.number is not None
