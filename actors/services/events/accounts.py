"""The events of accounts in three schema versions ("forms"): an example of a schema that has changed twice."""

from collections.abc import Mapping

from splitbrain.actors.message import Value
from splitbrain.actors.request_formats import CENTS
from splitbrain.actors.services.events.projection import Row
from splitbrain.actors.services.events.streams import Event
from splitbrain.actors.services.events.upcasters import Upcasters

FORMS = Upcasters(
    {  # form 2 counts in cents
        "deposited": lambda amount: ("deposited", amount * CENTS),
        "withdrawn": lambda amount: ("withdrawn", amount * CENTS),
    },
    {  # form 3 has one kind of event for both directions
        "deposited": lambda cents: ("moved", cents),
        "withdrawn": lambda cents: ("moved", -cents),
    },
)


def moved(form: int, amount: int) -> tuple[str, Value]:
    """The event for a deposit or withdrawal, as written in the schema version `form`."""
    if form == FORMS.latest:
        return "moved", amount * CENTS
    return "deposited" if amount > 0 else "withdrawn", abs(amount) * (CENTS if form > 1 else 1)


def balance(cents: int, kind: str, data: int) -> int:
    """An account's balance after an event, in cents."""
    return cents + data if kind == "moved" else cents


def balances(row: Row, event: Event) -> Mapping[str, Value]:
    """The first read model: (version, cents, time) of each account."""
    _, cents, _ = row(event.stream) or (0, 0, 0)
    return {event.stream: (event.version, balance(cents, event.kind, event.data), event.at_ns)}


def turnovers(row: Row, event: Event) -> Mapping[str, Value]:
    """The second read model: also the turnover of each account."""
    _, cents, _, turnover = row(event.stream) or (0, 0, 0, 0)
    moved = abs(event.data) if event.kind == "moved" else 0
    return {event.stream: (event.version, balance(cents, event.kind, event.data), event.at_ns, turnover + moved)}
