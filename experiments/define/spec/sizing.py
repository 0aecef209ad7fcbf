"""The section `size:` of a file: a system's resource needs as formulas with units.

`experiments/tools/capacity/size` computes them.
"""

from decimal import Decimal
from typing import Annotated, Any, TypeAlias

from splitbrain.experiments.define.spec.fields import Share, reading
from splitbrain.experiments.define.spec.file_model import FileModel, Part, key
from splitbrain.experiments.define.spec.kinds import OneOf

MAX_SUMS = 200
MAX_POWER = 9  # the highest power of a unit in a formula


def _text(value: Any) -> str:
    if isinstance(value, bool) or not isinstance(value, int | float | str):
        raise ValueError(f"{value!r} is not a quantity; write one such as 20000/s or 200 B")
    return value if isinstance(value, str) else f"{Decimal(str(value)):f}"  # plain digits, not 1e-05


Written: TypeAlias = Annotated[
    str,
    reading(_text, {"type": ["string", "number"], "examples": ["20000/s"], "description": "a number with its unit"}),
]

Line: TypeAlias = Annotated[
    str, reading(_text, {"type": ["string", "number"], "examples": ["writes * record"], "description": "a formula"})
]


class SumFile(FileModel):
    """One sum, with the figure that a text gives for it and the metric that measures it."""

    sum: Line = key(description="numbers, inputs and other formulas, with + - * / and brackets")
    says: Written | None = key(default=None, description="the published value, or a range such as 4000 USD..5500 USD")
    because: str = key(
        default="", description="why the published value is wrong, or why a run measures a different one"
    )
    measured: str | None = key(
        default=None, description="metrics that must match the result in the scaled-down run; variant.metric"
    )
    within: Share = key(default=0.1, description="the tolerance for a match", written="10%")


def _sum_alone(value: Any) -> SumFile:
    """A sum given as a plain formula."""
    return SumFile(sum=_text(value))


_SUM = OneOf(
    lambda value: isinstance(value, dict),
    Part(lambda: SumFile),
    reading(_sum_alone, {"type": ["string", "number"], "examples": ["writes * record"]}),
)


class SizeFile(FileModel):
    """The resources a system needs; `splitbrain size` prints them."""

    prices: str | None = key(
        default=None, description="a built-in price list, or a file of yours; formulas can use its prices"
    )
    given: dict[str, Written] = key(default={}, max_length=MAX_SUMS, description="the inputs of the formulas")
    sums: dict[str, Annotated[SumFile, _SUM]] = key(
        max_length=MAX_SUMS, description="named formulas or mappings, see below"
    )
    run: dict[str, Written] = key(default={}, description="the values of the inputs in the scaled-down run")
