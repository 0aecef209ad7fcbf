"""A user's annotations may name what only a type checker imports."""

from typing import TYPE_CHECKING

from splitbrain.actors.annotations import declares, declaring_class, signature_of

if TYPE_CHECKING:
    from decimal import Decimal


class Account:
    balance: Decimal

    def pay(self, amount: Decimal) -> None: ...


class Savings(Account):
    interest: Decimal


def test_a_field_belongs_to_the_class_that_declares_it():
    assert (declares(Savings, "interest"), declares(Savings, "balance")) == (True, False)
    assert (declaring_class(Savings, "balance"), declaring_class(Savings, "missing")) == (Account, Savings)


def test_a_signature_is_read_without_its_annotations():
    assert list(signature_of(Account.pay).parameters) == ["self", "amount"]
