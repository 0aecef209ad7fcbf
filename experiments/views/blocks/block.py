"""A block as data: columns of plain numbers, with an entry for each design."""

from collections.abc import Collection, Iterable, Sequence
from typing import Any, Literal, NamedTuple, TypeAlias

from splitbrain.experiments.results.harms.cells.words import in_runs_entry, spaced

Style: TypeAlias = Literal["", "best", "ok", "bad", "unsure"]

FOR_SOME = "*"  # after an entry that `is_for_some`
FOR_SOME_NOTE = f"{FOR_SOME} applies to only some of these users; see `show`"


class Entry(NamedTuple):
    """What a column shows for one design."""

    text: str
    number: float | None = None  # a count, a share, or in ms or requests a second; None for a word
    style: Style = ""  # a row with an `unsure` entry never reads `no impact`
    is_for_some: bool = False  # of a time without answers: only some of its column's users had it

    def followed_by(self, *words: str) -> Entry:
        return self._replace(text=spaced(self.text, *words))

    def in_runs(self, count: int, all_runs: int) -> Entry:
        """It says so if only some runs have it: `fails in 2/5 runs`."""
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
    priority: int = 0  # among the groups of blocks, a higher one is the first to get a wider form

    @property
    def forms(self) -> list[Group]:
        """Itself and its narrower forms, from the widest."""
        return [self, *self.narrower.forms] if self.narrower else [self]

    def optional(self) -> Group:
        """A copy whose narrowest form is to be left out."""
        narrower = self.narrower.optional() if self.narrower else Group(self.name, self.title, columns=())
        return self._replace(narrower=narrower)

    def of_rows(self, rows: range) -> Group:
        """Its widest form with only these entries, and their remarks."""
        columns = tuple(column._replace(entries=column.entries[rows.start : rows.stop]) for column in self.columns)
        return self._replace(columns=columns, remarks=_remarks_of(rows, self.remarks), narrower=None)


class Block(NamedTuple):
    """What happened to each design in one period or under one failure."""

    title: str
    designs: tuple[str, ...]
    groups: tuple[Group, ...]
    words: tuple[str, ...]  # of each design: what its row says in place of numbers, such as `no impact`; else empty
    remarks: tuple[Remark, ...] = ()  # besides those of the groups
    doubts: tuple[Remark, ...] = ()  # remarks such as `not tested`; rows that differ in them are not merged
    corner: str = ""  # above the designs, if only their values of some settings name them
    variants: tuple[str, ...] = ()  # of each design, if known: `raft` for `raft fsync=1ms`
    together: int = 0  # so many of the first groups stand side by side, even if the names then need lines of their own

    @property
    def all_remarks(self) -> list[Remark]:
        of_groups = [remark for group in self.groups for remark in group.remarks]
        return [*self.doubts, *self.remarks, *of_groups]  # what followed `in the worst run` would seem to be of it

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


class Blocks(NamedTuple):
    """The blocks of one table of periods or scenarios. They all have the same columns and the same rows."""

    titles: tuple[str, ...]
    stacked: Block  # the rows of the first block, then those of the second, and so on

    def rows_of(self, index: int) -> range:
        """Those of `stacked` that belong to one block."""
        designs = len(self.stacked.designs) // len(self.titles)
        return range(index * designs, (index + 1) * designs)

    def block(self, index: int) -> Block:
        """One of them. It has no columns if words such as `no impact` say all about every design."""
        rows, stacked = self.rows_of(index), self.stacked
        words = stacked.words[rows.start : rows.stop]
        return stacked._replace(
            title=self.titles[index],
            designs=stacked.designs[: len(rows)],
            groups=() if all(words) else tuple(group.of_rows(rows) for group in stacked.groups),
            words=words,
            remarks=_remarks_of(rows, stacked.remarks),
            doubts=_remarks_of(rows, stacked.doubts),
        )

    def each(self) -> list[Block]:
        return [self.block(index) for index in range(len(self.titles))]


def _remarks_of(rows: range, remarks: Iterable[Remark]) -> tuple[Remark, ...]:
    return tuple(Remark(design - rows.start, text) for design, text in remarks if design in rows)


def single_column(name: str, title: str, entries: Iterable[Entry]) -> Group:
    return Group(name, title, (Column("", tuple(entries)),))


def text_column(name: str, title: str, texts: Sequence[str], *, before_remark: str = "") -> Group:
    """A column with a text for each design, which may be empty. In a narrow block they are remarks.

    Args:
        before_remark: the words that come before a text there.
    """
    remarks = tuple(Remark(design, spaced(before_remark, text)) for design, text in enumerate(texts) if text)
    group = single_column(name, title, (Entry(text) if text else BLANK for text in texts))
    return group._replace(narrower=Group(name, title, columns=(), remarks=remarks))


def count_entry(count: int, *, is_bound: bool = False) -> Entry:
    return Entry(f"at least {count:,}" if is_bound else f"{count:,}", count)


def results_group(noun: str, columns: Sequence[Column], *, passing: Collection[int] = ()) -> Group:
    """The group for the results of checks or of expectations. `noun` is `check` or `expectation`.

    A single column is titled like `check linearizable`. Several stand under `checks`. A narrower form has remarks such
    as `linearizable: fails`, and one column with each design's worst result. There, a design that has none of these
    results passes if it is among the `passing`, which pass all their own. The narrowest has only the remarks.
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
    narrowest = Group(name, name, columns=(), remarks=tuple(remarks))
    narrower = narrowest._replace(columns=(Column("", tuple(worst_entries)),), narrower=narrowest)
    return Group(name, name, tuple(columns), narrower=narrower)


def _severity(entry: Entry) -> tuple[bool, ...]:
    """A key that sorts the worst result last: no result, a pass, an unknown result, a failure."""
    return entry.style == "bad", entry.style == "unsure", entry.number is not None
