"""A shop on a transactional store. Each of its methods is a separate workload, with its own isolation level.

Products have counters and orders as in a flash sale. A customer has an account, whose balance only falls, so no balance
occurs twice. Charging a balance that another transaction has replaced is a lost update.
"""

import random
from collections.abc import Callable
from typing import Any, ClassVar, Literal

from splitbrain.actors.message import Value
from splitbrain.actors.services.transactions.client import Step, TransactionWorkload
from splitbrain.actors.services.transactions.counter import ORDER, SOLD, all_of

ACCOUNT = "account/"
BALANCE = 1_000_000  # initial balance of each customer

Method = Literal["charge", "reserve", "receipt", "browse", "report", "dashboard"]


class Shop(TransactionWorkload, frozen=True, kw_only=True):
    """Callers of one method.

    `charge` takes a price off a balance that it has read; `reserve` takes an item by one conditional update, and orders
    it; `receipt` reads a balance, `browse` a few counters; `report` reads all counters, then all orders; `dashboard`
    reads all counters.
    """

    model: ClassVar = "flash-sale"
    _follows_key_zipf: ClassVar = True

    method: Method  # the method that these clients call
    customers: int = 20  # how many customers there are, each with an account
    products: int = 10  # how many products there are, each with a counter

    def plan(self, draws: random.Random) -> Value:
        """Draw (customer, product, price)."""
        return (
            self._draw_key_index(draws, self.customers),
            self._draw_key_index(draws, self.products),
            draws.randrange(1, 100),
        )

    def steps(self, plan: Any, done: tuple[Step, ...], unique: Callable[[], int]) -> tuple[Step, ...]:
        customer, product, price = plan
        account, counter = f"{ACCOUNT}{customer}", f"{SOLD}p{product}"
        if not done:
            return {
                "charge": (("r", account, None),),
                "reserve": (("add", counter, (1, 1 << 40)),),
                "receipt": (("r", account, None),),
                "browse": tuple(("r", f"{SOLD}p{(product + offset) % self.products}", None) for offset in range(3)),
                "report": (("range", all_of(SOLD), None), ("range", all_of(ORDER), None)),
                "dashboard": (("range", all_of(SOLD), None),),
            }[self.method]
        _, last, value = done[-1]
        if self.method == "charge" and len(done) == 1:
            return (("w", account, (BALANCE if value is None else value) - price),)
        if self.method == "reserve" and last == counter:
            return (("w", f"{ORDER}p{product}/{unique()}", value),)
        return ()

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        problems += [(name, "at least 1 is needed") for name in ("customers", "products") if getattr(self, name) < 1]
        return problems
