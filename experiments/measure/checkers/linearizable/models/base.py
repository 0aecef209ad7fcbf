"""The class `Model`: the sequential specification of an object, which defines the result of each operation."""

import enum
from collections.abc import Collection, Hashable, Iterable, Mapping, Sequence
from typing import Any, ClassVar, Final, TypeAlias, TypeVar

from splitbrain.actors.history import Operation, Outcome

State: TypeAlias = Any
"""The state of one object: hashable; equal states must behave alike."""


One = TypeVar("One", bound=Operation)


class UnusableModel(ValueError):
    """The model does not exist, is not a model, or can't start with a value. The message says which, and the remedy."""


class BadOperation(ValueError):
    """A checker does not understand an operation. The message says what is wrong with it.

    Attributes: place: the operation's position in the history; message: the text without that position.
    """

    def __init__(self, message: str, *, place: int) -> None:
        super().__init__(f"operation {place}: {message}")
        self.message = message
        self.place = place


class UnknownFunction(BadOperation, UnusableModel):
    """An operation has a function that the checker does not know."""


class Refused(enum.Enum):
    """What `Model.step` returns where an operation can't have happened in a state."""

    REFUSED = "refused"


REFUSED: Final = Refused.REFUSED
"""What `Model.step` returns if an operation can't have this result in this state."""


class Nothing(enum.Enum):
    """No particular value. None can't be used for this, because it is a valid value."""

    NOTHING = "nothing"


NOTHING: Final = Nothing.NOTHING


class Unseen(enum.Enum):
    """The value that a failed compare found, if it was not recorded."""

    UNSEEN = "unseen"


UNSEEN: Final = Unseen.UNSEEN
"""The `result` of a failed compare-and-set, if the history lacks the value that it found."""
COMPARE_DIFFERED: Final = "compare-differed"
"""The error of a compare-and-set that failed because the state differed from the expected one, in an unknown way."""


class Model:
    """The sequential specification of one kind of object, with hints that speed up the search.

    A model must define `functions`, `initial` and `step`. The other methods make the search faster; their defaults are
    correct for every model.
    """

    functions: ClassVar[tuple[str, ...]] = ()  # the functions that it supports
    aliases: ClassVar[Mapping[str, str]] = {}  # other names of functions
    blind: ClassVar[tuple[str, ...]] = ()  # functions that succeed in any state
    initial: State = None
    together: ClassVar[bool] = False  # whether all keys make one object

    def step(self, state: State, function: str, value: Any, result: Any, outcome: Outcome) -> State | Refused:
        """The state after an operation that takes effect in `state`.

        Args:
            value: the operation's argument.
            result: its result; ignored if `outcome` is "info", which has none.
            outcome: "ok"; "fail" for a failure that reveals the state (a failed compare: `result` is the value that it
                saw, or UNSEEN); "info" for an operation that takes effect although its client got no response.

        Returns: REFUSED if the operation can't have this result in `state`, or if an info would change nothing there.
        """
        raise NotImplementedError

    def effects(self, state: State, function: str, value: Any) -> Iterable[State]:
        """All states that an operation of unknown outcome may leave; none where it would change nothing."""
        after = self.step(state, function, value, None, "info")
        return () if after is REFUSED else (after,)

    def prepare(self, operation: Operation) -> Operation:
        """The operation with all that `step` needs in its value and result."""
        return operation

    def problem(self, operation: Operation) -> str | None:
        """An error message if the values of a supported operation are malformed, else None."""
        return None

    def is_blind(self, operation: Operation) -> bool:
        """Whether a prepared operation of known outcome fits any state. A history of such operations tests nothing."""
        return operation.outcome == "ok" and operation.function in self.blind

    def only_looks(self, function: str, outcome: Outcome) -> bool:
        """Whether such an operation is read-only. The search applies read-only operations as early as it can."""
        return outcome == "fail"

    def visible(self, unknown: Sequence[One], definite: Sequence[Operation]) -> list[One]:
        """The operations of unknown outcome whose effect some definite operation may have seen.

        Leaving out any of the others must never make a linearizable history non-linearizable.
        """
        return list(unknown)

    def simplify(self, unknown: Sequence[Operation], definite: Sequence[Operation]) -> Model:
        """A model with smaller states that gives the same verdict on these operations."""
        return self

    def needs(self, operation: Operation) -> Hashable:
        """The value that this definite operation requires the state to have; NOTHING if there is no single one."""
        return NOTHING

    def gives(self, operation: Operation) -> Hashable:
        """The value that an operation writes; NOTHING if it writes none, or one that no earlier state had."""
        return NOTHING

    def shows(self, state: State) -> Hashable:
        """The value of a state, as `needs` and `gives` name it; NOTHING if none needs it. States may share a value."""
        return NOTHING

    prefixes: ClassVar[bool] = False  # whether states grow by appends; then `begins` says what they can become

    @staticmethod
    def begins(state: State, needed: Any) -> bool:
        """Whether a state has the needed value, or can reach it by appends alone."""
        return bool(state == needed)

    def starting_from(self, value: Any) -> Model:
        """The same model with another initial value, as `--initial` gives it. Raises UnusableModel if it can't be."""
        other: Model = type(self)()
        other.initial = value
        return other

    def known(self, function: str) -> bool:
        """Whether it understands a function, by its name or an alias."""
        return function in self.functions or function in self.aliases


def elements_of(initial: Any, checker: str) -> Collection[Any]:
    """The initial elements of a collection. Raises UnusableModel if `initial` is not a list of elements."""
    if initial is None or isinstance(initial, tuple | list | set | frozenset):
        return initial or ()
    raise UnusableModel(f"{checker} can't begin with {initial!r}, which is not a list of elements")
