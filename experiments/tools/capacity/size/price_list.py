"""Price lists: one provider's prices on one day, which sums may use like the quantities under `given`."""

from pathlib import Path
from typing import Annotated, Any, TypeAlias

from splitbrain.experiments.define.spec.document import read_tree
from splitbrain.experiments.define.spec.fields import reading
from splitbrain.experiments.define.spec.file_model import FileModel, Unreadable, key
from splitbrain.experiments.define.spec.problem import InvalidFile
from splitbrain.experiments.define.spec.sizing import MAX_SUMS
from splitbrain.experiments.measure.expect import MalformedExpectation
from splitbrain.experiments.text.near_words import did_you_mean
from splitbrain.experiments.tools.capacity.size.units import Quantity, parse_quantity

PRICES = Path(__file__).parent / "prices"


def _price(value: Any) -> str:
    """Validate a price in a file, and return its text unchanged."""
    if not isinstance(value, str):
        raise ValueError(f"{value!r} is not a price; write one such as 0.02 USD/GB")
    parse_quantity(value)
    return value


Price: TypeAlias = Annotated[str, reading(_price, {"type": "string", "examples": ["0.02 USD/GB"]})]


class PriceFile(FileModel):
    """A file of prices."""

    about: str = key(description="whose prices, and for what")
    date: str = key(description="when they were read")
    source: str = key(description="where")
    prices: dict[str, Price] = key(max_length=MAX_SUMS, description="name: such as 0.02 USD/GB")

    def figures(self) -> dict[str, Quantity]:
        """The prices by their names."""
        return {name: parse_quantity(price) for name, price in self.prices.items()}


def price_list(name: str) -> PriceFile:
    """The built-in price list of this name, or the one in a user's file.

    Raises: MalformedExpectation if there is none; InvalidFile with its mistakes.
    """
    file = Path(name) if name.endswith((".yaml", ".yml")) else PRICES / f"{name}.yaml"
    if not file.is_file():
        hint = did_you_mean(name, (path.stem for path in sorted(PRICES.glob("*.yaml"))))
        raise MalformedExpectation(f"there is no price list {name!r}, and no file of this name; {hint}")
    tree = read_tree(file)
    try:
        return PriceFile.model_validate(tree.plain())
    except Unreadable as error:
        raise InvalidFile(tree.problem(mistake.path, mistake.message) for mistake in error.mistakes) from error
