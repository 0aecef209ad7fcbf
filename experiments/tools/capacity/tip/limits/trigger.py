"""The trigger of a search for breaking points: the setting that is varied, and its sizes."""

from bisect import bisect_left
from collections.abc import Sequence
from decimal import Decimal
from typing import NamedTuple

from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.define.spec.fault_lengths import fault_lengths, longest_fault
from splitbrain.experiments.define.spec.overrides import children, value_at
from splitbrain.experiments.define.spec.problem import dotted_path
from splitbrain.experiments.define.spec.quantities import duration_ns
from splitbrain.experiments.define.spec.short_forms import long_path
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.near_words import did_you_mean
from splitbrain.experiments.tools.capacity.tip.limits.designs import Design, DesignFile
from splitbrain.experiments.tools.capacity.tip.limits.ranges import BANDWIDTHS, TIMES, Size, size_of, sizes_between

# Without a range, the search goes this many times below and above the file's size, unless the size has a natural end.
MILDER, WORSE = 100, 10
LOWER_LOAD = 10  # in place of MILDER: a run with very few requests says little about a share of them
INTERVALS = ("every", "between")  # keys of a step whose smaller values are worse


class Trigger(NamedTuple):
    """A setting, and the sizes that it may get."""

    path: str  # such as chaos.0.for
    sizes: tuple[str, ...]  # from the mildest to the worst, as `--set` takes them
    in_file: int | None  # the index of the file's own size
    starts_in_file: bool = False  # the search goes outwards from that size


def path_of(file: DesignFile, said: str | None) -> str:
    """The setting that `--trigger` names; without that, the length of the longest fault. Raises BadRequest."""
    designs = file.designs()
    if said is None:
        if (longest := longest_fault(design.tree for design in designs)) is None:
            raise BadRequest(
                "no fault of `chaos:` has a fixed length to vary; give one a `for`, or name another number, as in "
                f"--trigger {_examples(designs)}"
            )
        return longest
    path = long_path(dotted_path(said.partition("=")[0]))
    section, _, setting = path.partition(".")
    if section not in ("chaos", "workload") or "." not in setting:
        raise BadRequest(
            f"--trigger {path}: name a number in a fault or a workload, such as {_examples(designs)}; "
            "`splitbrain sweep` varies other settings"
        )
    if not any(design.has_place_for(path) for design in designs):
        raise BadRequest(f"--trigger {path}: the file has no {path.rpartition('.')[0]}; it has {_examples(designs)}")
    return path


def has_trigger(design: Design, designs: Sequence[Design], path: str) -> bool:
    """Whether one of a file's designs can be searched. Its step may end otherwise than those of the others."""
    if path.endswith(".for") and any(value_at(other.tree, path).value for other in designs):
        return bool(value_at(design.tree, path).value)
    return design.has_place_for(path)


def trigger_of(file: DesignFile, designs: Sequence[Design], *, path: str, range_text: str) -> Trigger:
    """The trigger at a path that these designs have a place for.

    Args:
        range_text: MILDEST..WORST; empty for a range around the file's size.

    Raises: BadRequest.
    """
    setting = _Setting(file, designs, path)
    try:
        sizes = setting.sizes_in(range_text) if range_text else setting.sizes_around_file()
    except BadRequest as error:
        as_typed = f"{path}={range_text}" if range_text else path
        raise BadRequest(f"--trigger {as_typed}: {error}") from error
    in_file = next((index for index, size in enumerate(sizes) if size == setting.in_file), None)
    return Trigger(path, tuple(map(str, sizes)), in_file, starts_in_file=setting.is_load and not range_text)


class _Setting:
    """Finds the sizes that all designs accept for one setting. Its methods raise BadRequest without naming it."""

    def __init__(self, file: DesignFile, designs: Sequence[Design], path: str) -> None:
        self.file, self.designs, self.path = file, designs, path
        self.key = path.rpartition(".")[2]
        values = (value_at(design.tree, path).plain() for design in designs)
        self.written = next((value for value in values if value is not None), None)
        self.in_file: Size | None
        try:
            self.in_file = size_of(self.written)
        except BadRequest:
            self.in_file = None

    @property
    def is_load(self) -> bool:
        return self.path.startswith("workload.") and self.in_file is not None and self.in_file.units != TIMES

    def sizes_in(self, range_text: str) -> list[Size]:
        """The sizes of a range that the user gave."""
        first, dots, last = range_text.partition("..")
        if not (first and dots and last):
            raise BadRequest("write a range from the mildest size to the worst, such as 100ms..10s")
        ends = size_of(first), size_of(last)
        sizes = sizes_between(*ends, is_count=self._is_count(*ends), also=self.in_file)
        for end in ends:
            if problem := self._why_refused(end):
                raise BadRequest(f"{end} is not accepted there: {problem}")
        return sizes

    def sizes_around_file(self) -> list[Size]:
        """The sizes on both sides of the file's, as far as they are valid."""
        if self.in_file is None or not self.in_file.number:
            raise BadRequest(self._why_no_size())
        mildest, worst = self._default_ends(self.in_file)
        if mildest == worst:
            raise BadRequest(f"there is nothing to search around {self.in_file}; write a range after the path")
        sizes = sizes_between(mildest, worst, is_count=self._is_count(mildest, worst), also=self.in_file)
        middle = sizes.index(self.in_file) if self.in_file in sizes else len(sizes) // 2
        if problem := self._why_refused(sizes[middle]):
            raise BadRequest(f"{sizes[middle]} is not accepted there: {problem}")
        return [*reversed(self._while_accepted(sizes[:middle][::-1])), *self._while_accepted(sizes[middle:])]

    def _default_ends(self, size: Size) -> tuple[Size, Size]:
        """The mildest and the worst size of a search without a range."""
        if size.units in BANDWIDTHS or self.key in INTERVALS:
            return size.times(WORSE), size.times(1 / Decimal(MILDER if size.units in BANDWIDTHS else WORSE))
        worst = size.times(WORSE)
        if size.has_unit("%"):
            worst = size._replace(number=Decimal(100))
        elif size.units == TIMES:
            worst = size._replace(number=Decimal(self._longest_ns()))
        if size.has_unit("") and size.number >= 1:  # a count, or a factor that does nothing at 1
            return size._replace(number=Decimal(1)), worst
        mildest = min(size.number, worst.number) / (LOWER_LOAD if self.is_load else MILDER)
        return size._replace(number=mildest), worst

    def _longest_ns(self) -> int:
        """The duration of the longest run. A fault that recurs must also heal before its next turn."""
        limits_ns = [max(plan.duration_ns for plan in self.file.plans)]
        for design in self.designs:
            if self.key == "for" and (every := self._of_step(design, "every")):
                limits_ns.append(duration_ns(every) * 9 // 10)
        return min(limits_ns)

    def _of_step(self, design: Design, key: str) -> object:
        """A value of the top-level step that holds the trigger; None if it has none, or if there is no such step."""
        parts = self.path.split(".")
        if parts[0] != "chaos":
            return None
        step = parts[:3] if parts[1] == "steps" else parts[:2]
        return value_at(design.tree, ".".join((*step, key))).value

    def _is_count(self, *ends: Size) -> bool:
        """Whether the setting takes only whole numbers. A file writes a factor of 2 and 2 servers alike."""
        if not ends[0].has_unit(""):
            return False
        known_size = self.in_file if self.in_file and self.in_file.has_unit("") else min(ends)
        fractions = (known_size._replace(number=int(known_size.number) + Decimal(half)) for half in ("0.5", "-0.5"))
        return all(map(self._why_refused, fractions))

    def _while_accepted(self, sizes: list[Size]) -> list[Size]:
        """The sizes before the first that the file refuses, such as a count of more servers than there are."""
        if not sizes or not self._why_refused(sizes[-1]):
            return sizes
        return sizes[: bisect_left(sizes, True, key=lambda size: bool(self._why_refused(size)))]

    def _why_refused(self, size: Size) -> str:
        """The error of the file with this size; empty if it is valid."""
        try:
            for design in self.designs:
                self.file.plans_of(design, self.file.setting(design, self.path, str(size)))
        except InvalidFile as error:
            return error.problems[0].message
        return ""

    def _why_no_size(self) -> str:
        remedy = "write a range after the path, from the mildest size to the worst"
        if self.written is None:
            keys = list(children(value_at(self.designs[0].tree, self.path.rpartition(".")[0])))
            return f"the file has no such value ({did_you_mean(self.key, keys)}); to vary a default, {remedy}"
        if self.in_file is not None or ".." in str(self.written):
            return f"the file has {self.written}, which is not a size to start from; {remedy}"
        if isinstance(self.written, dict):
            return f"this is not a number; name one of its keys: {', '.join(self.written)}"
        return (
            f"{self.written} is not a number; vary a time, a percentage, a rate or a count, such as "
            f"{_examples(self.designs)}"
        )


def _examples(designs: Sequence[Design]) -> str:
    """Some paths of the file that can be a trigger."""
    paths = []
    for design in designs:
        paths += [path for path, _ in fault_lengths(design.tree)]
        for name, workload in children(value_at(design.tree, "workload")).items():
            paths += [f"workload.{name}.rate"] if "rate" in children(workload) else []
    return ", ".join(dict.fromkeys(paths)) or "chaos.0.loss.share"
