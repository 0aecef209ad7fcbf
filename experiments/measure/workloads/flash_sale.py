"""A flash sale on a transactional store: many buyers, few items, and reports that run while orders come in.

A product has a counter `sold/PRODUCT`. A buyer gets the next unsold item and an order `order/PRODUCT/NUMBER`, whose
value is the number of the item. Two orders of one item mean that it was oversold.
"""

import random
from collections.abc import Callable
from typing import Any, ClassVar, Literal

from splitbrain.actors.message import Value
from splitbrain.actors.services.transactions.client import Step, TransactionWorkload
from splitbrain.actors.services.transactions.counter import ORDER, SOLD, all_of


class FlashSale(TransactionWorkload, frozen=True):
    """Each buyer takes one item of a product, if one is left.

    With `read-write` a buyer reads the counter and writes it; `for-update` does so under a lock; `conditional` does it
    in one step.
    """

    model: ClassVar = "flash-sale"
    _follows_key_zipf: ClassVar = True

    products: int = 1  # how many products are on sale
    stock: int = 50  # items of each product
    take: Literal["read-write", "for-update", "conditional"] = "read-write"  # how a buyer changes the counter

    def plan(self, draws: random.Random) -> Value:
        """Draw the product to buy."""
        return f"p{self._draw_key_index(draws, self.products) + 1}"

    def steps(self, plan: Any, done: tuple[Step, ...], unique: Callable[[], int]) -> tuple[Step, ...]:
        counter = SOLD + plan
        if not done:
            if self.take == "conditional":
                return (("add", counter, (1, self.stock)),)
            return (("r" if self.take == "read-write" else "lock", counter, None),)
        if done[-1][1] != counter:  # the order has been written
            return ()
        count = done[-1][2] or 0
        order = f"{ORDER}{plan}/{unique()}"
        if done[-1][0] == "w":  # the conditional update took an item
            return (("w", order, count),)
        if self.take == "conditional" or count >= self.stock:
            return ()
        return (("w", counter, count + 1), ("w", order, count + 1))

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        problems += [(name, "at least 1 is needed") for name in ("products", "stock") if getattr(self, name) < 1]
        return problems


class Report(TransactionWorkload, frozen=True):
    """Reports read all counters, then all orders. The two agree if nothing changed in between."""

    model: ClassVar = "flash-sale"

    def plan(self, draws: random.Random) -> Value:
        """Draw nothing: all reports are the same."""
        return None

    def steps(self, plan: Any, done: tuple[Step, ...], unique: Callable[[], int]) -> tuple[Step, ...]:
        return () if done else (("range", all_of(SOLD), None), ("range", all_of(ORDER), None))
