"""Orders the values of a setting by their size."""

from contextlib import suppress
from functools import lru_cache

from splitbrain.experiments.define.spec import quantities
from splitbrain.experiments.define.spec.document import HEXADECIMAL_ID


@lru_cache(maxsize=10_000)
def amount_of(text: str) -> tuple[str, float] | None:
    """The kind and the size of a value such as 3, 500us, 100/s or 5%; None for any other text."""
    if HEXADECIMAL_ID.fullmatch(text):
        return None
    with suppress(ValueError):
        return "number", float(text[:-1]) / 100 if text.endswith("%") else float(text)
    for read in (quantities.duration_ns, quantities.size_bytes, quantities.bandwidth_bytes_s, quantities.rate_s):
        with suppress(ValueError):
            return read.__name__, read(text)
    return None


def size_order(text: str) -> tuple[float, ...]:
    """A sort key that puts amounts in order of size, before other texts. A range counts by its start, then its end."""
    amounts = [amount_of(end) for end in text.split("..")]
    sizes = [amount[1] for amount in amounts if amount]
    return (0, *sizes) if len(sizes) == len(amounts) else (1,)


def natural_order(text: str) -> tuple[tuple[float, ...], str]:
    """Like `size_order`, with other texts in the order of the alphabet."""
    return size_order(text), text
