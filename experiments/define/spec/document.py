"""Parses YAML text into a tree in which every value and key has its file and line.

Values follow YAML 1.2's core schema: `on`, `yes`, `1:30` and `010` are strings, and a field that needs a boolean, a
time or a number reports an error. Duplicate keys are errors, as are nesting, aliases and sizes beyond the limits. Text
is normalised to Unicode NFC, so that names with letters such as ö compare equal.
"""

import re
import unicodedata
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, NamedTuple, TypeAlias

import yaml

from splitbrain.experiments.define.spec.catalogue import built_in_hint
from splitbrain.experiments.define.spec.problem import InvalidFile, Problem, path_text
from splitbrain.experiments.define.spec.typing_slips import SplitNumbers, lacking_colon, split_at_comma
from splitbrain.experiments.text.decoding import decoded, undecodable

MAX_BYTES = 1_000_000
MAX_DEPTH = 24
MAX_VALUES = 200_000  # with each alias counted as often as it is used
TOO_DEEP = f"values are nested more than {MAX_DEPTH} deep, with aliases expanded"
BLANK = "it has no value; write one, or leave the key out (null is the value none)"
Scalar: TypeAlias = str | int | float | bool | None
_LOADER: Any = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
_INTEGER = re.compile(r"[-+]?(?:0|[1-9]\d{0,18})", re.ASCII)
_FLOAT = re.compile(r"[-+]?(?:\d{1,18}\.\d{0,40}|\.\d{1,40}|\d{1,18})(?:[eE][-+]?\d{1,3})?", re.ASCII)
HEXADECIMAL_ID = re.compile(r"(?=.{6})\d+e\d+")  # such as the commit 1234e56; 25e3 is a number
_OCTAL = re.compile(r"[-+]?0\d+")
_WORDS: dict[str, Scalar] = {
    "": None, "~": None, "null": None, "Null": None, "NULL": None,
    "true": True, "True": True, "TRUE": True, "false": False, "False": False, "FALSE": False,
}  # fmt: skip


class Mark(NamedTuple):
    """A position in a file; line 0 means the whole file."""

    file: str
    line: int


class SourceFile(NamedTuple):
    """A file that a tree was read from."""

    path: Path
    folder: Path  # where the files that it names are
    revision: int  # of the emulator that has stored it; today's for a file of the user's


@dataclass(slots=True)
class Tree:
    """A value: a scalar, a list or a mapping of trees."""

    mark: Mark
    value: Scalar | list[Tree] | dict[str, Tree]
    keys: dict[str, Mark] = field(default_factory=dict)  # the positions of a mapping's keys, or a list's removals
    is_dotted: bool = field(default=False, compare=False)  # whether a mapping was written as part of a dotted path
    warning: tuple[Mark, str] | None = field(default=None, compare=False)  # on the override that made this mapping
    is_blank: bool = field(default=False, compare=False)  # whether nothing was written, not even null
    has_replaced: bool = field(default=False, compare=False)  # whether it is a null over a scenario or a workload
    is_stored: bool = field(default=False, compare=False)  # whether it is a scalar that an earlier release has stored
    as_typed: str = field(default="", compare=False)  # for a part of `[1,500ms]`: the text that YAML has split
    sources: tuple[SourceFile, ...] = field(default=(), compare=False)  # of a whole file: it, and those that it extends

    @property
    def folders(self) -> tuple[Path, ...]:
        """As `Spec.folders`."""
        return tuple(source.folder for source in self.sources)

    @property
    def is_forgotten(self) -> bool:
        """Whether it is blank in a file that the user can correct."""
        return self.is_blank and not self.is_stored

    def has_blanks(self) -> bool:
        """Whether `blanks` has any. It builds no paths, since a hunt asks for each of hundreds of files."""
        trees = [self]
        for tree in trees:
            if tree.is_forgotten:
                return True
            if type(tree.value) is dict:
                trees += tree.value.values()
            elif type(tree.value) is list:
                trees += tree.value
        return False

    def blanks(self, path: tuple[str | int, ...] = ()) -> Iterator[tuple[str | int, ...]]:
        """The paths of the values that were left blank."""
        if self.is_forgotten:
            yield path
        elif isinstance(self.value, dict | list):
            for key, inner in self.value.items() if isinstance(self.value, dict) else enumerate(self.value):
                yield from inner.blanks((*path, key))

    def plain(self) -> Any:
        """The value without its marks."""
        if isinstance(self.value, dict):
            return {key: inner.plain() for key, inner in self.value.items()}
        if isinstance(self.value, list):
            return [inner.plain() for inner in self.value]
        return self.value

    def at(self, path: Iterable[str | int]) -> Tree:
        """The value at a path, or at its longest prefix that exists."""
        tree = self
        for part in path:
            inner: Any = dict(enumerate(tree.value)) if isinstance(tree.value, list) else tree.value
            if not isinstance(inner, dict) or part not in inner:
                break
            tree = inner[part]
        return tree

    def mark_of(self, path: tuple[str | int, ...]) -> Mark:
        """The position of a path, or of its longest prefix that exists."""
        tree, mark = self, self.mark
        for part in path:
            value = tree.value
            if isinstance(value, dict) and isinstance(part, str) and part in value:
                mark, tree = tree.keys.get(part, value[part].mark), value[part]
            elif isinstance(value, list) and isinstance(part, int) and part < len(value):
                tree = value[part]
                mark = tree.mark
            else:
                break
        return mark

    def problem(self, path: Iterable[str | int], message: str, name: str = "") -> Problem:
        """A `Problem` at a path, with its line."""
        parts = tuple(path)
        mark = self.mark_of(parts)
        return Problem(mark.file, mark.line, path_text(parts), message, name)


def read_tree(path: Path) -> Tree:
    """The tree of a YAML file, which must hold one mapping. Raises InvalidFile."""
    return parse(text_of(path), str(path))


def parse(text: str, file: str, *, may_be_list: bool = False) -> Tree:
    """Parse a text. Raises InvalidFile with every duplicate key, or with the position of a syntax error."""
    reader = _Reader(file, text)
    try:
        # Examples copied from a web page contain no-break spaces, which YAML does not treat as white space.
        tree = reader.read(yaml.parse(text.replace("\u00a0", " "), Loader=_LOADER))
    except yaml.MarkedYAMLError as error:
        line = error.problem_mark.line + 1 if error.problem_mark else 0
        message = f"this is not valid YAML: {error.problem or error.context or 'it ends too early'}"
        if "cannot start any token" in message and "\t" in text.split("\n")[max(0, line - 1)]:
            message = "a tab can't indent YAML; use spaces"
        if "cannot start any token" in message and "```" in text:
            message = "``` is not YAML; it frames examples on pages, so leave these lines out"
        raise InvalidFile([Problem(file, line, reader.path(), message)]) from error
    except yaml.reader.ReaderError as error:
        line = text.count("\n", 0, error.position) + 1
        raise InvalidFile(
            [Problem(file, line, "", f"the character {chr(error.character)!a} is not allowed in YAML")]
        ) from error
    except (yaml.YAMLError, ValueError) as error:
        reason = " ".join(str(error).split())[:200]
        raise InvalidFile([Problem(file, 0, "", f"this is not valid YAML: {reason}")]) from error
    if tree is None:
        raise InvalidFile([Problem(file, 0, "", "the file is empty; `splitbrain new NAME` writes one to start from")])
    if not isinstance(tree.value, dict | list if may_be_list else dict):
        reader.problems.append(
            Problem(file, tree.mark.line, "", "the file must be a mapping: name, cluster, system, ...")
        )
    if reader.problems:
        raise InvalidFile(reader.problems)
    return tree


def tree_of(value: Any, file: str, depth: int = 0) -> Tree:
    """A Python value of mappings, lists and scalars as a tree without lines. Raises InvalidFile for other types."""
    mark = Mark(file, 0)
    if depth > MAX_DEPTH:
        raise InvalidFile([Problem(file, 0, "", TOO_DEEP)])
    if isinstance(value, Mapping):
        inner = {composed(str(key)): tree_of(item, file, depth + 1) for key, item in value.items()}
        return Tree(mark, inner, dict.fromkeys(inner, mark))
    if isinstance(value, list | tuple):
        return Tree(mark, [tree_of(item, file, depth + 1) for item in value])
    if isinstance(value, str):
        return Tree(mark, composed(value))
    if value is None or isinstance(value, int | float | bool):
        return Tree(mark, value)
    raise InvalidFile([Problem(file, 0, "", f"a {type(value).__name__} is not allowed in an experiment")])


def scalar(text: str) -> Scalar:
    """The value of an unquoted scalar: a number, a boolean, None, or the text itself."""
    if text in _WORDS:
        return _WORDS[text]
    if _INTEGER.fullmatch(text):
        return int(text)
    if _FLOAT.fullmatch(text) and not _OCTAL.fullmatch(text) and not HEXADECIMAL_ID.fullmatch(text):
        return float(text)
    return text


def composed(text: str) -> str:
    """The text in Unicode NFC."""
    return unicodedata.normalize("NFC", text)


def text_of(path: Path) -> str:
    """The file's text. Raises InvalidFile if it is unreadable, too large or not text."""
    file = str(path)
    try:
        if path.is_dir():
            raise InvalidFile([Problem(file, 0, "", "this is a folder; name an experiment file in it")])
        size = path.stat().st_size
        if size > MAX_BYTES:
            raise InvalidFile([Problem(file, 0, "", f"the file has {size:,} bytes; {MAX_BYTES:,} are allowed")])
        with path.open("rb") as opened:
            data = opened.read(MAX_BYTES + 1)
    except (OSError, ValueError) as error:
        reason = getattr(error, "strerror", None) or str(error)
        raise InvalidFile([Problem(file, 0, "", f"the file can't be read: {reason}{built_in_hint(path)}")]) from error
    if len(data) > MAX_BYTES:
        raise InvalidFile([Problem(file, 0, "", f"there are more than the {MAX_BYTES:,} bytes that are allowed")])
    try:
        return decoded(data)
    except UnicodeDecodeError as error:
        line, message = undecodable(data, error)
        raise InvalidFile([Problem(file, line, "", message)]) from error


class _Anchored(NamedTuple):
    """An anchored value, to which aliases refer."""

    tree: Tree
    values: int
    depth: int  # 0 for a scalar


@dataclass(slots=True)
class _Open:
    """A collection that is still being parsed."""

    tree: Tree
    anchor: str | None
    before: int  # the count of values when it was opened
    key: str | None = None  # in a mapping: the key whose value comes next
    depth: int = 1  # its nesting depth so far, itself included, with aliases expanded
    is_flow: bool = False  # whether it stands in brackets or braces, where a comma ends a value


class _Reader:
    """Builds a tree from the parser's events, without recursion."""

    def __init__(self, file: str, text: str) -> None:
        self.file = file
        self.split_numbers = SplitNumbers(text)
        self.problems: list[Problem] = []
        self.values = 0
        self.anchors: dict[str, _Anchored] = {}
        self.open: list[_Open] = []
        self.root: Tree | None = None

    def read(self, events: Iterator[Any]) -> Tree | None:
        """The first document's tree; None without one."""
        for event in events:
            match event:
                case yaml.DocumentStartEvent():
                    if self.root is not None:
                        self._refuse(event, "there is a second document after ---; a file holds one experiment")
                case yaml.AliasEvent():
                    self._take(self._alias(event), event)
                case yaml.ScalarEvent():
                    self._scalar(event)
                case yaml.MappingStartEvent() | yaml.SequenceStartEvent():
                    self._start(event)
                case yaml.MappingEndEvent() | yaml.SequenceEndEvent():
                    self._end(event)
        return self.root

    def path(self) -> str:
        """The path of the value that is being read."""
        return path_text(self._path_parts())

    def _path_parts(self) -> Iterator[str | int]:
        for collection in self.open:
            value = collection.tree.value
            if isinstance(value, list):
                yield len(value)
            elif collection.key is not None:
                yield collection.key

    def _mark(self, event: Any) -> Mark:
        return Mark(self.file, event.start_mark.line + 1)

    def _count(self, event: Any, values: int = 1) -> None:
        self.values += values
        if self.values > MAX_VALUES:
            self._refuse(event, f"the file holds more than {MAX_VALUES:,} values, with aliases expanded")

    def _refuse(self, event: Any, message: str) -> None:
        raise InvalidFile([*self.problems, Problem(self.file, self._mark(event).line, self.path(), message)])

    def _scalar(self, event: Any) -> None:
        plain, value = event.implicit[0], composed(event.value)
        if event.tag not in (None, "!", "tag:yaml.org,2002:str"):
            self._refuse(event, f"the tag {event.tag!r} means nothing here; leave it out")
        tree = Tree(self._mark(event), scalar(value) if plain else value, is_blank=plain and not value)
        self._count(event)
        if event.anchor:
            self.anchors[event.anchor] = _Anchored(tree, 1, 0)
        if self._is_key():
            self._new_key(value, event)
        else:
            if plain and self.open and self.open[-1].is_flow:
                self._value_in_brackets(tree, event)
            self._take(tree, event)

    def _value_in_brackets(self, tree: Tree, event: Any) -> None:
        """Report a slip that makes a key without a value. A list may be meant as YAML reads it, as `[1,2]` is."""
        collection = self.open[-1]
        if isinstance(collection.tree.value, list):
            tree.as_typed = self.split_numbers.around(event)
        elif tree.is_blank:
            if message := lacking_colon(collection.key or ""):
                self.problems.append(Problem(self.file, tree.mark.line, self.path(), message))
        elif typed := self.split_numbers.around(event):
            self.problems.append(Problem(self.file, tree.mark.line, self.path(), split_at_comma(typed)))

    def _is_key(self) -> bool:
        """Whether the next scalar is a key of the innermost mapping."""
        return bool(self.open) and isinstance(self.open[-1].tree.value, dict) and self.open[-1].key is None

    def _new_key(self, key: str, event: Any) -> None:
        mapping, mark = self.open[-1].tree, self._mark(event)
        self.open[-1].key = key
        if key == "<<":
            self._refuse(event, "merge keys (<<) are not read; `extends:` and `variants:` merge")
        if key in mapping.keys and not self.split_numbers.covers(event):
            first = mapping.keys[key].line
            message = f"the key {key!r} appears twice, first in line {first}; YAML would drop that one silently"
            self.problems.append(Problem(self.file, mark.line, self.path(), message))
        mapping.keys[key] = mark

    def _alias(self, event: Any) -> Tree:
        anchored = self.anchors.get(event.anchor)
        if anchored is None:
            inside = any(collection.anchor == event.anchor for collection in self.open)
            reason = "is this very value, which can't hold itself" if inside else "is nowhere above"
            self._refuse(event, f"the anchor &{event.anchor} {reason}")
        assert anchored is not None
        self._count(event, anchored.values)
        self._deepen(anchored.depth, event)
        return anchored.tree

    def _deepen(self, inside: int, event: Any) -> None:
        """Record that the innermost collection holds a value of this depth, and enforce the limit."""
        if len(self.open) + inside > MAX_DEPTH:
            self._refuse(event, TOO_DEEP)
        if self.open:
            self.open[-1].depth = max(self.open[-1].depth, inside + 1)

    def _start(self, event: Any) -> None:
        self._count(event)
        self._deepen(1, event)
        if event.tag not in (None, "!", "tag:yaml.org,2002:map", "tag:yaml.org,2002:seq"):
            self._refuse(event, f"the tag {event.tag!r} means nothing here; leave it out")
        if self._is_key():
            self._refuse(event, "a key must be a word")
        mapping = isinstance(event, yaml.MappingStartEvent)
        tree = Tree(self._mark(event), {} if mapping else [])
        if event.anchor:
            self.anchors.pop(event.anchor, None)
        self.open.append(_Open(tree, event.anchor, self.values - 1, is_flow=bool(event.flow_style)))

    def _end(self, event: Any) -> None:
        ended = self.open.pop()
        if ended.anchor:
            self.anchors[ended.anchor] = _Anchored(ended.tree, self.values - ended.before, ended.depth)
        if self.open:
            self.open[-1].depth = max(self.open[-1].depth, ended.depth + 1)
        self._take(ended.tree, event)

    def _take(self, tree: Tree, event: Any) -> None:
        """Add a value to the innermost open collection, or make it the root."""
        if not self.open:
            self.root = tree
            return
        holder = self.open[-1].tree.value
        if isinstance(holder, list):
            holder.append(tree)
            return
        assert isinstance(holder, dict)
        key, self.open[-1].key = self.open[-1].key, None
        if key is None:
            self._refuse(event, "a key must be a word")
        assert key is not None
        holder[key] = tree


def items_as_written(listed: Tree) -> list[Tree]:
    """A list with a null for each removed item, so that an index means the same in all overrides."""
    assert isinstance(listed.value, list)
    items = list(listed.value)
    for index, mark in listed.keys.items():
        items.insert(int(index), Tree(mark, None, has_replaced=True))
    return items
