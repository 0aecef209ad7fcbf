"""Arranges blocks for a view: their groups fit a width, equal designs share a row, and equal remarks a line."""

from collections.abc import Hashable, Sequence
from itertools import chain
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.views.blocks.bands import MOST_NAME_WIDTH, bands_of, bands_of_stacked
from splitbrain.experiments.views.blocks.block import BLANK, Block, Blocks, Entry, Group

RowNames: TypeAlias = dict[tuple[int, ...], str]  # by the indexes of the designs that share the row

LONGEST_LIST = 60  # characters; a longer list of designs may become `all but a, b`
MOST_NAMED = 9  # designs in one row; a row with more is called `the other 22`, if it has the majority
MOST_EXCEPTIONS = 3  # designs that may follow `all but`
EVERY_DESIGN = "every design"


class Row(NamedTuple):
    """One design, or several that read the same."""

    name: str
    designs: Sequence[int]  # their indexes in the block
    entries: Sequence[Entry]
    words: str  # if there are any, they stand in place of the entries


class Band(NamedTuple):
    """Groups that stand side by side."""

    corner: str  # the text above the names of the rows
    groups: Sequence[Group]  # each has at least one column; of several blocks, with the entries of all
    rows: Sequence[Row]

    @property
    def heads(self) -> list[str]:
        return [column.head for group in self.groups for column in group.columns]


class Arranged(NamedTuple):
    """All that a view draws of a block."""

    title: str
    bands: Sequence[Band]
    remarks: Sequence[str]

    @property
    def words_of_all(self) -> str:
        """What the block says if that is the same for every design, and no number: `no impact`. Otherwise empty."""
        words = {row.words for row in self.bands[0].rows}
        return words.pop() if len(words) == 1 else ""


def arranged(block: Block, width: int | None = None) -> Arranged:
    """A single block for a terminal of some width; or else in one band, for a page or Markdown."""
    bands = bands_of(block, width)
    block = block._replace(groups=tuple(chain.from_iterable(bands)))
    names: RowNames = {(design,): name for design, name in enumerate(block.designs)}
    return Arranged(block.title, _bands(block, bands, names, range(len(names))), _joined_remarks(block))


def arranged_blocks(blocks: Blocks, width: int | None = None) -> list[Arranged]:
    """Likewise, several blocks. They get the same columns, and the same rows."""
    bands = bands_of_stacked(blocks.stacked, width)
    blocks = blocks._replace(stacked=blocks.stacked._replace(groups=tuple(chain.from_iterable(bands))))
    each_block = blocks.each()
    names = _names_of_rows(each_block)
    views = []
    for index, block in enumerate(each_block):
        of_block = _bands(block, bands if block.groups else [[]], names, blocks.rows_of(index))
        views.append(Arranged(block.title, of_block, _joined_remarks(block)))
    return views


def _bands(block: Block, bands: Sequence[Sequence[Group]], names: RowNames, entries: range) -> list[Band]:
    """The first band has all rows, and a further one those that have `entries` in it."""
    drawn: list[Band] = []
    for groups in bands:
        with_columns = [group for group in groups if group.columns]
        in_band = block._replace(groups=tuple(group.of_rows(entries) for group in with_columns))
        rows = []
        for designs, name in names.items():
            row = Row(name, designs, in_band.entries(designs[0]), block.words[designs[0]])
            if not drawn or (not row.words and set(row.entries) != {BLANK}):
                rows.append(row)
        has_corner = not drawn and list(names.values()) != [EVERY_DESIGN]
        if rows:
            drawn.append(Band(block.corner if has_corner else "", with_columns, rows))
    return drawn


def _names_of_rows(blocks: Sequence[Block]) -> RowNames:
    """Designs that read the same in all blocks share a row, unless their names would be parted from their numbers."""
    first = blocks[0]
    designs_by_content: dict[Hashable, list[int]] = {}
    for design in range(len(first.designs)):
        designs_by_content.setdefault(tuple(_content(block, design) for block in blocks), []).append(design)
    if len(designs_by_content) == 1:
        return {tuple(designs): _short_name(first, designs) for designs in designs_by_content.values()}
    names: RowNames = {}
    majority: RowNames = {}
    for alike in designs_by_content.values():
        if len(alike) > max(MOST_NAMED, len(first.designs) / 2):
            majority[tuple(alike)] = f"the other {len(alike)}"
        elif len(_listed(first, alike)) > MOST_NAME_WIDTH:
            names |= {(design,): first.designs[design] for design in alike}
        else:
            names[tuple(alike)] = _listed(first, alike)
    return dict(sorted(names.items())) | majority


def _content(block: Block, design: int) -> Hashable:
    texts = tuple(entry.text for entry in block.entries(design))
    return block.words[design] or (texts, tuple(doubt.text for doubt in block.doubts if doubt.design == design))


def _joined_remarks(block: Block) -> list[str]:
    """A line for each set of designs that share some remarks: `w2, w3: too few replicas`."""
    designs_by_text: dict[str, set[int]] = {}
    for design, text in block.all_remarks:
        designs_by_text.setdefault(text, set()).add(design)
    texts_by_designs: dict[str, list[str]] = {}
    for text, designs in designs_by_text.items():
        texts_by_designs.setdefault(_short_name(block, sorted(designs)), []).append(text)
    return [f"{who}: {'; '.join(texts)}" for who, texts in texts_by_designs.items()]


def _short_name(block: Block, designs: Sequence[int]) -> str:
    """A name for some designs: `w1, w2`, `every design`, or `all but w3` in place of a long list."""
    others = [design for design in range(len(block.designs)) if design not in designs]
    if not others and len(designs) > 1:
        return EVERY_DESIGN
    listed = _listed(block, designs)
    if 0 < len(others) <= MOST_EXCEPTIONS and len(listed) > LONGEST_LIST:
        return min(listed, f"all but {_listed(block, others)}", key=len)
    return listed


def _listed(block: Block, designs: Sequence[int]) -> str:
    """`w1, w2`. All the designs of one variant have one name: `every raft`."""
    names = []
    for design in designs:
        variant = block.variants[design] if block.variants else ""
        of_variant = {index for index, other in enumerate(block.variants) if other == variant}
        is_whole = variant and len(of_variant) > 1 and of_variant.issubset(designs)
        names.append(f"every {variant}" if is_whole else block.designs[design])
    return ", ".join(dict.fromkeys(names))
