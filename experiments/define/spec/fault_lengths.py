"""The lengths of a file's faults, by the paths that `--set` takes."""

from collections.abc import Iterable, Iterator
from contextlib import suppress

from splitbrain.experiments.define.spec.document import Tree
from splitbrain.experiments.define.spec.overrides import children, value_at
from splitbrain.experiments.define.spec.quantities import duration_ns
from splitbrain.experiments.define.spec.short_forms import NESTING


def longest_fault(designs: Iterable[Tree]) -> str | None:
    """The path of the longest `for` in any design, such as chaos.1.for; None if no fault has a fixed length."""
    lengths_ns = [length for design in designs for length in fault_lengths(design)]
    path, _ = max(lengths_ns, key=lambda length: length[1], default=(None, 0))
    return path


def fault_lengths(design: Tree) -> Iterator[tuple[str, int]]:
    """The path of each `for` that is one fixed time, and that time in ns."""
    for path in ("chaos", "chaos.steps"):
        yield from _lengths_in(value_at(design, path), path)


def _lengths_in(steps: Tree, path: str) -> Iterator[tuple[str, int]]:
    if not isinstance(steps.value, list):
        return
    for index, step in children(steps).items():
        with suppress(ValueError):  # it has no `for`, or a range
            yield f"{path}.{index}.for", duration_ns(value_at(step, "for").value)
        for block in NESTING:
            yield from _lengths_in(value_at(step, block), f"{path}.{index}.{block}")
