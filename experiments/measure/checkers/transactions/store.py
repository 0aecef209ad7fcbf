"""Transactions as columns of integers: a million take a few hundred megabytes. Each can be read back as its tuple."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import chain
from typing import TYPE_CHECKING, Any, NamedTuple, TypeAlias, overload

from splitbrain.experiments.measure import numpy_later as np

if TYPE_CHECKING:
    from numpy.typing import NDArray


Ints: TypeAlias = "NDArray[np.int64]"

KINDS = ("append", "r", "w")
APPEND, READ, WRITE = range(3)
CODE_OF = {"append": APPEND, "r": READ, "read": READ, "w": WRITE, "write": WRITE}
CODE_OF |= {f":{name}": code for name, code in CODE_OF.items()}
READS = ("r", "read", ":r")  # these may come without a value
ALONE, NOTHING = -1, -2
"""Used instead of a list's length: ALONE for a scalar value, NOTHING for None."""
LISTS = {tuple, list}
PLAIN = {int, str}


class Numbers(dict[Any, int]):
    """Assigns consecutive numbers to values in the order of their first lookup."""

    def __init__(self) -> None:
        super().__init__()
        self.listed: list[Any] = []

    def __missing__(self, value: Any) -> int:
        number = self[value] = len(self.listed)
        self.listed.append(value)
        return number


class Codes:
    """Encodes values as integers: as themselves while all are integers, and from then on as indices into a table."""

    def __init__(self) -> None:
        self._numbers: Numbers | None = None
        self._chunks: list[Ints] = []

    @property
    def table(self) -> list[Any] | None:
        """The values by their codes; None: the codes are the values."""
        return None if self._numbers is None else self._numbers.listed

    def add(self, values: Sequence[Any], kinds: set[type]) -> None:
        """Add hashable values. `kinds` is the set of their types."""
        if self._numbers is None:
            if not kinds or kinds == {int}:
                try:
                    self._chunks.append(np.fromiter(values, np.int64, len(values)))
                    return
                except OverflowError:
                    pass
            self._numbers = Numbers()
            self._chunks[:] = [self._numbered(self._numbers, chunk.tolist()) for chunk in self._chunks]
        self._chunks.append(self._numbered(self._numbers, values))

    @staticmethod
    def _numbered(numbers: Numbers, values: Sequence[Any]) -> Ints:
        return np.fromiter(map(numbers.__getitem__, values), np.int64, len(values))

    def joined(self) -> Ints:
        """The codes of all values so far."""
        self._chunks[:] = [np.concatenate(self._chunks)] if self._chunks else [np.empty(0, np.int64)]
        return self._chunks[0]

    def decode_one(self, code: int) -> Any:
        """The value of a code."""
        return code if self.table is None else self.table[code]

    def decode(self, codes: Ints) -> list[Any]:
        """The values of some codes."""
        plain: list[Any] = codes.tolist()
        return plain if self.table is None else [self.table[code] for code in plain]


class Steps(NamedTuple):
    """The micro-operations of all transactions, concatenated."""

    first: Ints  # start of each transaction's micro-operations, and the end of the last
    kind: NDArray[np.int8]  # an index into KINDS
    key: Ints  # a code
    length: Ints  # length of the list that was read, or ALONE or NOTHING
    begin: Ints  # index of its first value in `values`
    values: Ints  # codes


class Transactions(Sequence[Any]):
    """Transactions by number, as tuples of micro-operations. Number 0 is None: an operation that returned nothing."""

    def __init__(self) -> None:
        self.keys, self.values = Codes(), Codes()
        self._counts: list[Ints] = [np.array([0], np.int64)]  # micro-operations of each transaction
        self._kinds: list[NDArray[np.int8]] = []
        self._lengths: list[Ints] = []
        self._added = 1
        self._steps: Steps | None = None

    def add(self, transactions: Sequence[Any]) -> Ints | None:
        """Add transactions and return their numbers; None, adding nothing, if any value is malformed."""
        parts = transactions if isinstance(transactions, Flattened) else flattened(transactions)
        if parts is None:
            return None
        self._steps = None
        self._counts.append(np.array(parts.counts, np.int64))
        self._kinds.append(np.fromiter(map(CODE_OF.__getitem__, parts.names), np.int8, len(parts.names)))
        self._lengths.append(np.array(parts.lengths, np.int64))
        self.keys.add(hashable(parts.keys, parts.key_kinds), parts.key_kinds)
        self.values.add(hashable(parts.values, parts.value_kinds), parts.value_kinds)
        numbers = np.zeros(len(transactions), np.int64)
        present = np.fromiter((transaction is not None for transaction in transactions), np.bool_, len(transactions))
        numbers[present] = np.arange(self._added, self._added + len(parts.counts))
        self._added += len(parts.counts)
        return numbers

    def steps(self) -> Steps:
        """All micro-operations as columns."""
        if self._steps is None:
            self._counts[:] = [np.concatenate(self._counts)]
            self._kinds[:] = [np.concatenate(self._kinds)] if self._kinds else [np.empty(0, np.int8)]
            self._lengths[:] = [np.concatenate(self._lengths)] if self._lengths else [np.empty(0, np.int64)]
            (length,) = self._lengths
            sizes = np.where(length == ALONE, 1, np.maximum(length, 0))
            self._steps = Steps(
                first=np.concatenate(([0], np.cumsum(self._counts[0]))),
                kind=self._kinds[0],
                key=self.keys.joined(),
                length=length,
                begin=np.cumsum(sizes) - sizes,
                values=self.values.joined(),
            )
        return self._steps

    def __len__(self) -> int:
        return self._added

    @overload
    def __getitem__(self, number: int) -> Any: ...
    @overload
    def __getitem__(self, number: slice) -> Sequence[Any]: ...
    def __getitem__(self, number: int | slice) -> Any:
        if isinstance(number, slice):
            return self.take(np.arange(len(self))[number])
        if not 0 <= number < len(self):
            raise IndexError(number)
        return self.take(np.array([number]))[0]

    def step(self, place: int) -> tuple[str, Any, Any]:
        """Decode the micro-operation at an index of `steps`."""
        steps = self.steps()
        length, begin = int(steps.length[place]), int(steps.begin[place])
        values = self.values.decode(steps.values[begin : begin + (1 if length == ALONE else max(length, 0))])
        (key,) = self.keys.decode(steps.key[place : place + 1])
        return KINDS[steps.kind[place]], key, tuple(values) if length >= 0 else values[0] if values else None

    def take(self, numbers: Ints) -> list[Any]:
        """Some transactions, decoded."""
        steps = self.steps()
        counts = steps.first[numbers + 1] - steps.first[numbers]
        indices = ranges(steps.first[numbers], counts)
        lengths = steps.length[indices]
        sizes = np.where(lengths == ALONE, 1, np.maximum(lengths, 0))
        values = self.values.decode(steps.values[ranges(steps.begin[indices], sizes)])
        ends = np.cumsum(sizes)
        step_values = [
            values[end - 1] if length == ALONE else None if length == NOTHING else tuple(values[end - length : end])
            for length, end in zip(lengths.tolist(), ends.tolist(), strict=True)
        ]
        kinds = [KINDS[code] for code in steps.kind[indices].tolist()]
        decoded = list(zip(kinds, self.keys.decode(steps.key[indices]), step_values, strict=True))
        spans = zip(numbers.tolist(), np.cumsum(counts).tolist(), counts.tolist(), strict=True)
        return [tuple(decoded[end - count : end]) if number else None for number, end, count in spans]


def ranges(begin: Ints, size: Ints) -> Ints:
    """The numbers of several ranges, concatenated: begins 5, 9 and sizes 2, 3 give 5 6 9 10 11."""
    ends = np.cumsum(size)
    numbers: Ints = np.arange(ends[-1] if len(ends) else 0) + np.repeat(begin - (ends - size), size)
    return numbers


class Flattened(list[Any]):
    """A list of transactions (or None) that also holds them as flat columns, so that they are taken apart only once."""

    counts: list[int]  # micro-operations per transaction
    names: list[str]
    keys: list[Any]
    key_kinds: set[type]
    lengths: list[int]  # length of each list that was read, or ALONE or NOTHING
    values: list[Any]  # all values, with lists flattened
    value_kinds: set[type]

    @property
    def is_plain(self) -> bool:
        """Whether all keys and values are integers or strings."""
        return self.key_kinds <= PLAIN and self.value_kinds <= PLAIN


def flattened(transactions: Sequence[Any]) -> Flattened | None:
    """Flatten transactions into columns. Returns None if one is neither a list of micro-operations nor None."""
    given = [item for item in transactions if item is not None]
    if not set(map(type, given)) <= LISTS:
        return None
    steps = list(chain.from_iterable(given))
    if not set(map(type, steps)) <= LISTS:
        return None
    if not set(map(len, steps)) <= {3}:
        if not all(len(step) == 3 or (len(step) == 2 and step[0] in READS) for step in steps):
            return None
        steps = [step if len(step) == 3 else (*step, None) for step in steps]
    names = [step[0] for step in steps]
    if not set(map(type, names)) <= {str} or not set(names) <= CODE_OF.keys():
        return None
    parts, values = Flattened(transactions), [step[2] for step in steps]
    parts.counts, parts.names, parts.keys = list(map(len, given)), names, [step[1] for step in steps]
    parts.lengths = [len(item) if type(item) in LISTS else NOTHING if item is None else ALONE for item in values]
    lists = (item if type(item) in LISTS else (item,) for item in values if item is not None)
    parts.values = list(chain.from_iterable(lists))
    parts.key_kinds, parts.value_kinds = set(map(type, parts.keys)), set(map(type, parts.values))
    return parts


def hashable(values: Sequence[Any], kinds: set[type] | None = None) -> Sequence[Any]:
    """The values, with lists converted to tuples.

    Args:
        kinds: their types, where these are known.
    """
    if (kinds or set(map(type, values))) <= PLAIN:
        return values
    return [tuple(hashable(value)) if type(value) in LISTS else value for value in values]


def as_transaction(value: Any) -> Any:
    """Return a value unchanged if it starts like a transaction, else with its lists converted to tuples."""
    if type(value) is not list:
        return value
    first = value[0] if value else None
    return value if type(first) is list and first and first[0] in KINDS else tuple(hashable(value))


def is_transaction(value: Any) -> bool:
    """Whether a value is a list of micro-operations: reads, writes, appends or range reads."""
    if type(value) not in LISTS or not len(value):
        return False
    return flattened([[step for step in value if not _reads_range(step)]]) is not None


def _reads_range(step: Any) -> bool:
    return type(step) in LISTS and len(step) == 3 and step[0] == "range" and type(step[1]) in LISTS
