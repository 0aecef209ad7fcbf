"""Transfers between the accounts that each customer has at several services.

A customer's accounts always have the same total, so a single read shows whether it saw part of a transfer.
"""

import random
from collections.abc import Iterable, Mapping
from typing import ClassVar

from splitbrain.actors.message import Value
from splitbrain.actors.settings import Share
from splitbrain.actors.settling import SettlingWorkload
from splitbrain.actors.workload import Call


class Transfers(SettlingWorkload, frozen=True):
    """Reads of a customer's accounts, and transfers in which all other accounts pay into one."""

    functions: ClassVar = ("transfer", "read")
    model: ClassVar = "transfers"
    _follows_key_zipf: ClassVar = True

    customers: int = 100  # number of customers; fewer give more conflicts
    places: tuple[str, ...] = ("east", "west")  # the services at which each customer has an account
    most: int = 40  # largest amount that one account pays at once
    reads: Share = 0.5  # the percentage of operations that read

    def call(self, rng: random.Random, unique: int, seen: Mapping[str, Value]) -> Call:
        key = f"k{self._draw_key_index(rng, self.customers) + 1}"
        if rng.random() < self.reads:
            return self.read(key)
        receiver, amount = rng.choice(self.places), rng.randint(1, self.most)
        change = {
            service: amount * (len(self.places) - 1) if service == receiver else -amount for service in self.places
        }
        return Call("transfer", key, tuple((f"{service}/{key}", change[service]) for service in self.places))

    def read(self, key: str) -> Call:
        """A read of all accounts of a customer."""
        return Call("read", key, tuple(f"{service}/{key}" for service in self.places))

    def settled_call(self, number: int) -> Call:
        return self.read(f"k{number % self.customers + 1}")

    def final_calls(self) -> Iterable[Call]:
        return map(self.settled_call, range(self.customers))

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        if self.customers < 1:
            problems.append(("customers", "at least 1 is needed"))
        if len(set(self.places)) < max(2, len(self.places)):
            problems.append(("places", "name at least 2 services, each once"))
        if self.most < 1:
            problems.append(("most", "it must be at least 1"))
        return problems
