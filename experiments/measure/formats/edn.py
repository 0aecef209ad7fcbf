"""A parser for the subset of EDN that histories use. It streams forms in bounded memory and without recursion.

Source: the EDN specification (github.com/edn-format/edn). Keywords and symbols become texts without their colon, lists
and vectors tuples, sets sorted tuples, maps `Map`s; a tagged literal or a record becomes what it tags. Comments,
discarded forms (`#_`) and metadata (`^`) are left out.
"""

import io
import re
from collections.abc import Iterator
from typing import Any, NamedTuple

import msgspec

from splitbrain.experiments.measure.checkers.transactions.store import as_transaction
from splitbrain.experiments.measure.formats.errors import NOT_UTF8, HistoryError
from splitbrain.experiments.measure.formats.values import DEEPEST, TOO_DEEP, Truth, pairs
from splitbrain.experiments.text.decoding import is_deeper

CHUNK_CHARACTERS = 1 << 20
FORM_CHARACTERS = 1 << 24
"""The longest string, number or name: 16 Mi characters."""
OPERATION_FORMS = 1_000_000  # the most forms that one operation may have

TOKEN = re.compile(
    r"""[\s,]*+(?:;[^\n]*+(?:\n[\s,]*+|$))*+
    (?:(?P<text>"(?:[^"\\]|\\.)*+") | (?P<open>\#\{|[(\[{]) | (?P<close>[)\]}]) | (?P<discard>\#_)
     | (?P<meta>\^) | (?P<quote>['`~@]) | (?P<character>\\(?:[a-zA-Z0-9]+|.)) | (?P<tag>\#(?!\#)[^\s,;"(){}\[\]\\]+)
     | (?P<atom>(?:\#\#|[^\s,;"(){}\[\]\\\#^])[^\s,;"(){}\[\]\\]*+) | (?P<end>\Z))""",
    re.VERBOSE | re.DOTALL,
)
FLAT = re.compile(
    r"""[\s,]*+(?P<map>\{[\s,]*+(?>:[^\s,;"(){}\[\]\\]++[\s,]++
    (?>"[^"\\]*+"|\[[^\[\]{}();"\\\#]*+\]|[^\s,;"(){}\[\]\\\#]++)[\s,]*+)*+\})""",
    re.VERBOSE,
)
LINES = re.compile(r"""[\s,]*+(?P<maps>(?:\{[^{}()"#;\\^'`~@\n]*+\}\n)++)""")
"""Consecutive maps, one per line, that hold only keywords, symbols, numbers and (possibly nested) vectors."""
WORD_END = re.compile(r"(?<=[a-zA-Z_*+!?/.-])(?=[ \]]|$)")
PAIR = re.compile(r""":([^\s,;"(){}\[\]\\]+)[\s,]+("[^"]*"|\[[^\]]*\]|[^\s,;"(){}\[\]\\]+)""")
UNDECODED = re.compile(r"[\udc80-\udcff]")  # see `KEEP_BYTES` in `lines.py`
ITEM = re.compile(r"[^\s,]+")
CLOSING = {"{": "}", "#{": "}", "[": "]", "(": ")"}
ESCAPES = {"n": "\n", "t": "\t", "r": "\r", '"': '"', "\\": "\\", "b": "\b", "f": "\f"}
CHARACTERS = {"newline": "\n", "space": " ", "tab": "\t", "return": "\r", "backspace": "\b", "formfeed": "\f"}
SPACE = re.compile(r"(?:[\s,]|;[^\n]*+\n)*+")
MAX_TOKEN_CHARACTERS = 4096  # characters; only a string token can be longer
INTEGER = re.compile(r"[+-]?\d{1,400}N?")
HEXADECIMAL = re.compile(r"0[xX][0-9a-fA-F]{1,400}")
FLOAT = re.compile(r"[+-]?\d+(?:\.\d*)?(?:[eE][+-]?\d+)?M?")
WORDS: dict[str, Any] = {
    "nil": None,
    "true": Truth.TRUE,
    "false": Truth.FALSE,
    "##Inf": float("inf"),
    "##-Inf": float("-inf"),
    "##NaN": "NaN",  # a string, because it must equal itself
}


class Map(dict[Any, Any]):
    """An EDN map. Maps that become values of a history are converted to tuples of pairs by `thaw`."""


class Form(NamedTuple):
    """A top-level form, or an item of the single top-level list or vector, with the line on which it begins."""

    value: Any
    line: int


class Open:
    """A collection that is not closed yet."""

    __slots__ = ("items", "kind", "skip", "tags")

    def __init__(self, kind: str) -> None:
        self.kind = kind
        self.items: list[Any] = []
        self.skip = 0  # how many of the next forms to discard (after `#_` or `^`)
        self.tags = 0


class Reader:
    """Reads the forms of a file one after another."""

    def __init__(self, file: io.Reader[str]) -> None:
        self._file = file
        self._text = ""
        self._at = 0
        self._line = 1  # the line number at offset `_counted`
        self._counted = 0
        self._slow = 0  # the `_lines` fast path is off up to this offset
        self._over = False
        self.inside: str | None = None  # the opening bracket of the single top-level collection, if there is one
        self.finished = False

    def forms(self) -> Iterator[Form]:
        """All forms. The items of a single list or vector at the top count as top-level forms.

        Raises: HistoryError with the line.
        """
        self._fill()
        while True:
            yield from self._lines()
            form = self._flat() or self._next()
            if form is None:
                return
            yield form

    def line(self) -> int:
        """The current line number."""
        self._line += self._text.count("\n", self._counted, self._at)
        self._counted = self._at
        return self._line

    def skip_line(self) -> bool:
        """Skip to the next line. Returns: whether there is more."""
        while True:
            end = self._text.find("\n", self._at)
            if end >= 0:
                self._at = end + 1
                return True
            self._at = len(self._text)
            if not self._fill():
                self.finished = True
                return False

    def _fill(self) -> bool:
        """Read more text and append it to the rest. Returns: whether there was more."""
        self.line()
        self._slow = max(0, self._slow - self._at)
        self._text, self._at, self._counted = self._text[self._at :], 0, 0
        if self._over:
            return False
        # The rest is scanned again. Doubling the buffer each time keeps the number of scans of a long string low.
        more = self._file.read(max(CHUNK_CHARACTERS, len(self._text)))
        self._over = not more
        if not more.isascii() and (undecoded := UNDECODED.search(more)):
            bad_line = self._line + self._text.count("\n") + more.count("\n", 0, undecoded.start())
            self._text += UNDECODED.sub("\ufffd", more)
            raise HistoryError(NOT_UTF8, line=bad_line)
        self._text += more
        return True

    def _flat(self) -> Form | None:
        """Fast path for the common case: the next form, if it is a buffered map of keywords to simple values."""
        match = None if self.finished else FLAT.match(self._text, self._at)
        if match is None:
            return None
        begin = match.start("map")
        self._line += self._text.count("\n", self._counted, begin)
        self._counted, self._at = begin, match.end()
        entries = Map()
        for key, value in PAIR.findall(match["map"]):
            entries[key] = simple(value)
        return Form(entries, self._line)

    def _lines(self) -> list[Form]:
        """Fastest path: parse at once all buffered lines that each hold one simple map; empty if there are none."""
        match = None if self.finished or self._at < self._slow else LINES.match(self._text, self._at)
        if match is None:
            return []
        maps = _by_json(match["maps"])
        if maps is None:
            self._slow = match.end()
            return []
        self._at = match.start("maps")
        first = self.line()
        self._at = match.end()
        return [Form(entries, line) for line, entries in enumerate(maps, first)]

    def _token(self) -> tuple[str, str]:
        """(kind, text) of the next token."""
        while True:
            match = TOKEN.match(self._text, self._at)
            complete = match is not None and (match.end() < len(self._text) or self._over)
            if match is not None and complete:
                self._at = match.end()
                kind = match.lastgroup or ""
                return kind, match[kind]
            if match is None and len(self._text) - self._at > MAX_TOKEN_CHARACTERS:
                self._raise_unless_in_string()
            if len(self._text) - self._at > FORM_CHARACTERS:
                raise HistoryError("a form of more than 16 MiB", line=self.line())
            if not self._fill() and TOKEN.match(self._text, self._at) is None:
                self._skip_space()
                rest = self._text[self._at : self._at + 200]
                problem = "a string that is not closed" if rest.startswith('"') else f"unreadable: {rest[:40]!r}"
                raise HistoryError(problem, line=self.line())

    def _raise_unless_in_string(self) -> None:
        self._skip_space()
        rest = self._text[self._at : self._at + 20]
        if rest and rest[0] != '"':
            raise HistoryError(f"unreadable: {rest!r}", line=self.line())

    def _skip_space(self) -> None:
        match = SPACE.match(self._text, self._at)
        self._at = match.end() if match else self._at

    def _next(self) -> Form | None:
        """The next form, by the general parser; None at the end of the file."""
        stack: list[Open] = []
        line, count = 0, 0
        top = Open("")
        while True:
            kind, text = self._token()
            count += 1
            if not line or not stack:
                line = self.line()
            if count > OPERATION_FORMS:
                raise HistoryError(f"more than {OPERATION_FORMS:,} forms in one operation", line=line)
            parent = stack[-1] if stack else top
            if kind == "end":
                self._end(stack, line)
                return None
            if self.finished:
                raise HistoryError(f"something follows the closing {CLOSING[self.inside or '[']}", line=line)
            if kind == "open":
                if not stack and self.inside is None and text in "([":
                    self.inside = text
                    continue
                if len(stack) > DEEPEST:
                    raise HistoryError(TOO_DEEP, line=self.line())
                stack.append(Open(text))
                continue
            if kind == "close":
                if not stack:
                    self._close(text)
                    continue
                value = _closed(stack.pop(), text, self)
            elif kind in ("discard", "meta"):
                parent.skip += 1
                continue
            elif kind in ("tag", "quote"):
                continue
            else:
                value = _atom(kind, text)
            parent = stack[-1] if stack else top
            if parent.skip:
                parent.skip -= 1
            elif stack:
                parent.items.append(value)
            else:
                return Form(value, line)

    def _end(self, stack: list[Open], line: int) -> None:
        if stack:
            raise HistoryError(f"the file ends inside a form that begins here with {stack[0].kind}", line=line)
        if self.inside and not self.finished:
            raise HistoryError(f"the file ends without the closing {CLOSING[self.inside]}", line=self.line())
        self.finished = True

    def _close(self, text: str) -> None:
        """Handle the closing bracket of the top-level list or vector."""
        if not self.inside or CLOSING[self.inside] != text or self.finished:
            raise HistoryError(f"a closing {text} that nothing opened", line=self.line())
        self.finished = True


def _by_json(text: str) -> list[Map] | None:
    """Parse maps by rewriting them as JSON, which is fast; None if they hold tokens that JSON lacks."""
    text = " ".join(text.replace(",", " ").replace("{", "[").replace("}", "]").replace("][", "] [").split())
    text = text.replace("[ ", "[").replace(" ]", "]").replace(" nil", " ~").replace("[nil", "[~")  # no map has a ~
    text = WORD_END.sub('"', text).replace(":", '"').replace("~", "null").replace(" ", ",")
    data = f"[{text}]".encode()
    if is_deeper(data, DEEPEST):  # fall back to the general parser, whose error names the line
        return None
    try:
        maps = msgspec.json.decode(data)
    except msgspec.DecodeError:
        return None
    if any(len(items) % 2 for items in maps) or not {type(key) for items in maps for key in items[::2]} <= {str}:
        return None
    return [Map(zip(items[::2], map(as_transaction, items[1::2]), strict=True)) for items in maps]


def _closed(opened: Open, text: str, reader: Reader) -> Any:
    """The value of a collection that the bracket `text` closes. Raises HistoryError if it is malformed."""
    if CLOSING[opened.kind] != text:
        raise HistoryError(f"a closing {text} where {CLOSING[opened.kind]} was expected", line=reader.line())
    items = opened.items
    if opened.skip:
        raise HistoryError("#_ or ^ has no form after it", line=reader.line())
    if opened.kind == "{":
        if len(items) % 2:
            raise HistoryError("a map with a key that has no value", line=reader.line())
        return Map((thaw(key), value) for key, value in zip(items[::2], items[1::2], strict=True))
    values = tuple(thaw(item) for item in items)
    return tuple(sorted(values, key=lambda item: (str(type(item)), repr(item)))) if opened.kind == "#{" else values


def thaw(value: Any) -> Any:
    """Make a value hashable, for use as a key or an item: maps become tuples of pairs."""
    return pairs((key, thaw(item)) for key, item in value.items()) if isinstance(value, Map) else value


def _atom(kind: str, text: str) -> Any:
    if kind == "text":
        return unescaped(text[1:-1]) if "\\" in text else text[1:-1]
    if kind == "character":
        return CHARACTERS.get(text[1:], text[1:])
    return atom(text)


def atom(text: str) -> Any:
    """The value of an EDN atom. Keywords, symbols and anything else that is not a number become strings."""
    if text in WORDS:
        return WORDS[text]
    if text[0] == ":":
        return text[1:]
    if INTEGER.fullmatch(text):
        return int(text.rstrip("N"))
    if FLOAT.fullmatch(text):
        return float(text.rstrip("M"))
    return int(text, 16) if HEXADECIMAL.fullmatch(text) else text


def simple(text: str) -> Any:
    """Parse a value of a flat map: a string without escapes, a vector of atoms, or an atom."""
    first = text[0]
    if first == '"':
        return text[1:-1]
    if first == "[":
        return tuple(atom(item) for item in ITEM.findall(text[1:-1]))
    return atom(text)


def unescaped(text: str) -> str:
    return re.sub(r"\\(u[0-9a-fA-F]{4}|.)", _escape, text, flags=re.DOTALL)


def _escape(match: re.Match[str]) -> str:
    mark = match[1]
    return chr(int(mark[1:], 16)) if len(mark) == 5 else ESCAPES.get(mark, mark)
