"""The type of options that take a whole number within bounds."""

from typing import Any

import click
from click.types import IntParamType


class WholeNumber(IntParamType):
    """Like `click.IntRange`, whose help and errors write the bounds as `0<=x<=9`."""

    name = "number"

    def __init__(self, least: int, most: int | None = None) -> None:
        self.least, self.most = least, most

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> int:
        try:
            number = int(value)
        except ValueError:
            number = None
        if number is None or number < self.least or (self.most is not None and number > self.most):
            bounds = f"of {self.least} or more" if self.most is None else f"from {self.least} to {self.most}"
            self.fail(f"{value!r} is not a whole number {bounds}.", param, ctx)
        return number
