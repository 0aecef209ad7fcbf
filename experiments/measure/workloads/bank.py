"""Transactions that move money between accounts, and transactions that read all accounts. The total never changes.

A transfer reads two balances and writes both, so it needs snapshot isolation. A store begins empty, so the first
transaction that finds an account missing opens it.
"""

import random
from collections.abc import Callable
from typing import Annotated, Any, ClassVar

from splitbrain.actors.message import Value
from splitbrain.actors.services.transactions.client import Step, TransactionWorkload
from splitbrain.actors.settings import Most, Share

_MAX_ACCOUNTS = 1_000


class Bank(TransactionWorkload, frozen=True):
    """Transfers between accounts, and reads of all of them, each in one transaction."""

    model: ClassVar = "bank"
    _follows_key_zipf: ClassVar = True

    accounts: Annotated[int, Most(_MAX_ACCOUNTS)] = 4  # how many accounts there are; fewer give more conflicts
    balance: int = 100  # the initial balance of each account
    largest: int = 20  # the largest amount of a transfer; no transfer overdraws an account
    reads: Share = 0.5  # the percentage of transactions that read all accounts

    def plan(self, draws: random.Random) -> Value:
        """Draw (accounts, amount): all accounts and 0 for a read, or the source and the target of a transfer."""
        names = tuple(f"a{number + 1}" for number in range(self.accounts))
        if draws.random() < self.reads:
            return names, 0
        return tuple(names[index] for index in self._draw_two_accounts(draws)), draws.randint(1, self.largest)

    def _draw_two_accounts(self, draws: random.Random) -> list[int]:
        """Draw the indices of a source and a different target."""
        if not self.key_zipf:
            return draws.sample(range(self.accounts), 2)
        pair: set[int] = set()
        while len(pair) < 2:
            pair.add(self._draw_key_index(draws, self.accounts))
        return draws.sample(sorted(pair), 2)  # in either direction, or the hottest account would run dry

    def steps(self, plan: Any, done: tuple[Step, ...], unique: Callable[[], int]) -> tuple[Step, ...]:
        names, amount = plan
        if not done:
            return tuple(("r", name, None) for name in names)
        if len(done) > len(names):
            return ()
        found = {name: balance for _, name, balance in done}
        balances = {name: self.balance if balance is None else balance for name, balance in found.items()}
        if amount <= balances[names[0]]:
            balances[names[0]] -= amount
            balances[names[1]] += amount
        # All transactions write in the same order, so they never deadlock.
        return tuple(("w", name, balances[name]) for name in sorted(names) if balances[name] != found[name])

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        if not 2 <= self.accounts <= _MAX_ACCOUNTS:
            problems.append(("accounts", f"it must be from 2 to {_MAX_ACCOUNTS:,}"))
        amounts = {"balance": self.balance, "largest": self.largest}
        return problems + [(field, "it must be at least 1") for field, amount in amounts.items() if amount < 1]
