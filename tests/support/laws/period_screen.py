"""Reads the blocks of a wide screen as a user would: an entry belongs to the title and the head that stand above it."""

import re
from typing import NamedTuple

from support.laws.period_phrases import named

TEXT = re.compile(r"\S+(?: \S+)*")  # two spaces end it
ONE_LINE = re.compile(r"(.*?): ((?:no |not |only (?:in )?\d|[a-z ]*as without faults|done |refused).*)")
OUTCOMES = ("done", "refused", "not finished")  # of commands
WRITES = "write put delete cas add append"  # the functions under the head `writes`
WHOLE_RUNS = ("whole runs", "all scenarios")


class Column(NamedTuple):
    title: str
    head: str
    texts: dict[str, str]  # by design; one that has words has none


class Block(NamedTuple):
    title: str
    columns: list[Column]
    words: dict[str, str]  # of the designs that have some in place of numbers, such as `no harm`


def blocks_on(screen, designs):
    """A block that has only words is one line, and another may follow it without a blank one."""
    blocks = []
    for paragraph in screen.split("\n\n")[1:]:
        lines = [line for line in paragraph.splitlines() if not line.startswith(("- ", "* ", "warning: "))]
        if paragraph.startswith(WHOLE_RUNS):
            break
        if paragraph.startswith("warning: "):
            continue
        while lines and (len(lines) == 1 or "  " not in lines[1]):
            title, words = ONE_LINE.fullmatch(lines.pop(0)).groups()
            blocks.append(Block(title, [], dict.fromkeys(designs, words)))
        if lines:
            blocks.append(_block(lines[0], lines[1:], designs))
    return blocks


def captions_in(lines):
    """The captions beside the only strip of a table, and the total in brackets that follows them."""
    axis = next((index for index, line in enumerate(lines) if line.startswith("since the fault")), None)
    if axis is None:
        return [], 0
    text = lines[axis + 1][len(lines[axis].rstrip()) :].strip().rpartition("; ")[2]
    text, total = re.fullmatch(r"(.*?)(?: \(([\d,]+)\))?(?: \[\d+])?", text).groups("0")
    captions = re.findall(r"(\D*\d.*?)(?:, |$)", text)
    return [caption for caption in captions if not caption.startswith(OUTCOMES)], int(total.replace(",", ""))


def _texts_by_place(line):
    return {match.start(): match[0] for match in TEXT.finditer(line)}


def _block(title, lines, designs):
    head_lines = [_texts_by_place(line) for line in lines if line.startswith(" ")]
    assert len(head_lines) <= 2, f"`{title}` is too wide for the screen"
    titles, heads = (*head_lines, {}, {})[:2]
    columns = {}
    for place in sorted({*titles, *heads}):
        above = max(at for at in titles if at <= place)
        columns[place] = Column(titles[above], heads.get(place, ""), {})
    words, seen = {}, []
    for line in lines[len(head_lines) :]:
        texts = _texts_by_place(line)
        names = texts.pop(0)
        of_row = designs if names == "every design" else names.split(", ")
        seen += of_row
        if texts.keys() == columns.keys() and not (len(texts) == 1 and _are_words(*texts.values())):
            for place, text in texts.items():
                columns[place].texts.update(dict.fromkeys(of_row, text))
        else:
            (text,) = texts.values()
            words |= dict.fromkeys(of_row, text)
    assert sorted(seen) == sorted(designs), f"`{title}` has the rows {seen}"
    return Block(title, list(columns.values()), words)


def _are_words(text):
    return bool(re.match("no |not |responses as without faults|only |[a-z ]+ as without faults", text))


def users_by_head(heads, everyone):
    """The groups that each head of one title names."""
    users = {head: named(head.replace("writes", WRITES), everyone) for head in heads if head != "all"}
    listed = sorted(group for groups in users.values() for group in groups)
    assert listed == sorted(everyone), f"the heads {heads} don't name each of {sorted(everyone)} once"
    return users | {"all": set(everyone)}
