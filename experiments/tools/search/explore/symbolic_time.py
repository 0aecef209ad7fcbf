"""Runs code at all times at once: the clock returns an unknown, and the code runs once for each result of a comparison.

Code may store, send, add, subtract and compare such times. Anything else needs their values, and raises NeedsNumbers.
"""

import traceback
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextvars import ContextVar
from inspect import currentframe
from math import floor, isfinite
from numbers import Number
from os.path import basename
from types import FrameType
from typing import Any, NoReturn, TypeAlias, TypeVar, cast

from splitbrain.experiments.tools.search.explore.zone import ZERO, Guard, Variable, Zone

T = TypeVar("T")
MOST_BRANCHES = 100  # of one step; a loop that counts up to the time has endless ones

Terms: TypeAlias = tuple[tuple[Variable, int], ...]
"""(variable, factor), sorted."""


class NeedsNumbers(BaseException):
    """Code needs the value of an unknown time. It is no Exception, which that code might catch."""


class Branch:
    """One sequence of results for the comparisons of a step. They go to the branch whose `run` is running."""

    def __init__(self, zone: Zone | None, given: Sequence[bool]) -> None:
        """Args:
        zone: what is known before the step; None to repeat a step, whose results are all given.
        given: the first results.
        """
        self.zone = zone
        self.results: list[bool] = []
        self.guards: list[Guard] = []  # what the results have added to the zone
        self.others: list[tuple[bool, ...]] = []  # the first results of the branches that split from this one
        self.split_at = self.formatted_at = ""  # where the code last split, and where it made a text of a time
        self._given = given

    def run(self, code: Callable[[], T]) -> T:
        token = _RUNNING.set(self)
        try:
            return code()
        finally:
            _RUNNING.reset(token)

    def decide(self, guard: Guard | None) -> bool:
        """Whether a guard holds in this branch. None stands for a comparison that no zone can rule out."""
        zone, index = self.zone, len(self.results)
        if zone is None:
            result = self._given[index]
        elif guard is not None and (zone.implies(guard) or zone.implies(guard.negated())):
            result = zone.implies(guard)
        else:
            result = self._given[index] if index < len(self._given) else self._split()
            if guard is not None:
                self.guards.append(guard if result else guard.negated())
                self.zone = zone.assuming(self.guards[-1])
        self.results.append(result)
        return result

    def require_no_text(self) -> None:
        """Raise NeedsNumbers if the code has made a text of a time."""
        if self.formatted_at:
            raise NeedsNumbers(f"{self.formatted_at} makes a string from a time")

    def _split(self) -> bool:
        self.split_at = _place()
        self.others.append((*self.results, False))
        _limit_branches(len(self.others), self.split_at)
        return True


_RUNNING: ContextVar[Branch | None] = ContextVar("branch", default=None)


def branches(zone: Zone) -> Iterator[Branch]:
    """All branches of a step. Run the step in each before taking the next. Raises NeedsNumbers."""
    todo: list[tuple[bool, ...]] = [()]
    for given in todo:
        yield (branch := Branch(zone, given))
        todo += branch.others
        _limit_branches(len(todo), branch.split_at)


def _limit_branches(count: int, place: str) -> None:
    if count > MOST_BRANCHES:
        raise NeedsNumbers(f"{place} compares times with more than {MOST_BRANCHES} outcomes in one step")


def _caller() -> FrameType:
    """The code that has called into this module."""
    return next(frame for frame, _ in traceback.walk_stack(currentframe()) if frame.f_globals is not globals())


def _place() -> str:
    frame = _caller()
    return f"{basename(frame.f_code.co_filename)}:{frame.f_lineno}"


def _refuse(*_: Any) -> NoReturn:
    raise NeedsNumbers(f"{_place()} does more with a time than add, subtract and compare it")


class Time:
    """A sum of unknown times and a constant, which takes the place of an int."""

    __slots__ = ("offset_ns", "terms")

    def __init__(self, terms: Terms, offset_ns: int) -> None:
        self.terms, self.offset_ns = terms, offset_ns

    @property  # type: ignore[misc]
    def __class__(self) -> type:
        return int  # so that `isinstance` answers as in a run

    def __add__(self, other: Any) -> Any:
        if type(other) is not Time:
            return Time(self.terms, self.offset_ns + other) if isinstance(other, int) else _refuse()
        factors = dict(self.terms)
        for variable, factor in other.terms:
            factors[variable] = factors.get(variable, 0) + factor
        terms = tuple(sorted(term for term in factors.items() if term[1]))
        offset_ns = self.offset_ns + other.offset_ns
        return Time(terms, offset_ns) if terms else offset_ns

    __radd__ = __add__

    def __neg__(self) -> Time:
        return Time(tuple((variable, -factor) for variable, factor in self.terms), -self.offset_ns)

    def __sub__(self, other: Any) -> Any:
        return self + -other

    def __rsub__(self, other: Any) -> Any:
        return -self + other

    def __abs__(self) -> Time:
        return -self if self < 0 else self

    def __le__(self, other: Any) -> bool:
        if isinstance(other, float):
            return self <= floor(other) if isfinite(other) else other > 0
        branch = _RUNNING.get()  # None while an actor is released, when no result matters
        return branch is not None and branch.decide(at_most(self, other))

    def __ge__(self, other: Any) -> bool:
        return bool(-self <= -other)

    def __lt__(self, other: Any) -> bool:
        return not self >= other

    def __gt__(self, other: Any) -> bool:
        return not self <= other

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Number) and self <= other and self >= other

    def __hash__(self) -> int:
        """Only for the engine, which hashes what is sent or saved to learn whether it is mutable."""
        return 0 if _caller().f_globals.get("__name__", "").startswith("splitbrain.cluster.") else _refuse()

    def __bool__(self) -> bool:
        return self != 0

    def __format__(self, _: str) -> str:
        """A placeholder. That is harmless in the message of a failure, and else the caller must give up."""
        if (branch := _RUNNING.get()) is not None:
            branch.formatted_at = _place()
        return "<time>"

    def __repr__(self) -> str:
        return format(self)

    def __deepcopy__(self, _: object = None) -> Time:
        return self

    __copy__ = __deepcopy__
    __index__ = __round__ = __trunc__ = __reduce_ex__ = __invert__ = to_bytes = bit_length = _refuse
    __mul__ = __rmul__ = __truediv__ = __rtruediv__ = __floordiv__ = __rfloordiv__ = __pow__ = __rpow__ = _refuse
    __mod__ = __rmod__ = __divmod__ = __rdivmod__ = __lshift__ = __rshift__ = _refuse
    __and__ = __rand__ = __or__ = __ror__ = __xor__ = __rxor__ = _refuse


def time_of(variable: Variable) -> int:
    """An unknown time, with the type that code expects."""
    return cast(int, Time(((variable, 1),), 0))


def at_most(left_ns: Any, right_ns: Any) -> Guard | None:
    """The guard of `left_ns <= right_ns`; None if that is more than a difference of two variables."""
    difference = left_ns - right_ns
    if type(difference) is not Time:
        return Guard(ZERO, ZERO, -difference)
    by_factor = {factor: variable for variable, factor in difference.terms if factor in (1, -1)}
    if len(by_factor) < len(difference.terms):
        return None
    return Guard(by_factor.get(1, ZERO), by_factor.get(-1, ZERO), -difference.offset_ns)


def no_later(time_ns: int, limits_ns: Iterable[int]) -> list[Guard]:
    """The guards that keep a time at or below all limits, as far as guards can."""
    return [guard for limit_ns in limits_ns if (guard := at_most(time_ns, limit_ns)) is not None]
