"""How benchmarks compare on a busy machine: they measure each side in turn, and keep its best round.

Other work only adds time, so the lowest time or the highest rate is the least disturbed. The load changes over
seconds, so sides that alternate have the same chance of a quiet moment. A ratio is that of two such results.
"""

from collections.abc import Callable, Hashable, Mapping
from typing import Protocol, TypeVar, overload

Name = TypeVar("Name", bound=Hashable)
Sample = TypeVar("Sample")
Ordered = TypeVar("Ordered", bound=float | tuple[float, ...])


class _Extreme(Protocol):
    """`min` or `max`. They need an overload of their own: mypy infers `object` from them for a plain `Callable`."""

    def __call__(self, samples: list[Ordered], /) -> Ordered: ...


@overload
def alternate(sides: Mapping[Name, Callable[[], Ordered]], *, rounds: int, best: _Extreme) -> dict[Name, Ordered]: ...
@overload
def alternate(
    sides: Mapping[Name, Callable[[], Sample]], *, rounds: int, best: Callable[[list[Sample]], Sample]
) -> dict[Name, Sample]: ...
def alternate(
    sides: Mapping[Name, Callable[[], Sample]], *, rounds: int, best: Callable[[list[Sample]], Sample]
) -> dict[Name, Sample]:
    """Measure every side once in each round.

    Args:
        best: reduces the samples of one side, such as `min` for times and `max` for rates.
    """
    samples: dict[Name, list[Sample]] = {name: [] for name in sides}
    for _ in range(rounds):
        for name, measure in sides.items():
            samples[name].append(measure())
    return {name: best(samples[name]) for name in sides}


def lowest_of_each(samples: list[dict[str, float]]) -> dict[str, float]:
    """The `best` of samples that have several times, by name."""
    return {name: min(sample[name] for sample in samples) for name in samples[0]}
