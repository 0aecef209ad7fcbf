"""A read model of a ledger's accounts: it responds at once, from rows that lag a little behind the events.

After an `upgrade` to version 2, it also computes each account's turnover. It builds that model from all old events, and
meanwhile responds from the old one.
"""

from typing import Any, ClassVar

from splitbrain.actors.events.event_stores import EventsShown, ModelReplaced
from splitbrain.actors.message import Event, Value
from splitbrain.actors.node import Growing
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.services.cores import Cores, problems_of
from splitbrain.actors.services.events.accounts import FORMS, balances, turnovers
from splitbrain.actors.services.events.projection import Projection, Rows
from splitbrain.actors.services.events.streams import Streams
from splitbrain.actors.services.events.upcasters import Upcasters
from splitbrain.actors.settings import DurationNs, MutantName


class BalancesSettings(ServiceSettings, frozen=True):
    """The settings of the read model."""

    store: str = "events"  # the event store that it follows
    row_ns: DurationNs = 0  # CPU time for each row that a batch of events changes
    look_ns: DurationNs = 0  # CPU time to answer a read
    cores: int = 16  # reads and row changes that it works on at once
    mutant: MutantName | None = None

    def problems(self) -> list[tuple[str, str]]:
        problems = [(name, "it can't be below 0") for name in ("row_ns", "look_ns") if getattr(self, name) < 0]
        return super().problems() + problems + problems_of(self.cores)


class Balances(Service):
    """One replica of the read model."""

    settings_type = BalancesSettings
    settings: BalancesSettings
    versions = 2
    logs: ClassVar = {"balances": Rows, "turnovers": Rows}
    events: ClassVar[tuple[type[Event], ...]] = (EventsShown, ModelReplaced)
    projection_type: ClassVar[type[Projection]] = Projection
    forms: ClassVar[Upcasters] = FORMS

    @classmethod
    def needs_services(cls, settings: BalancesSettings) -> tuple[str, ...]:
        return (settings.store,)

    def start(self) -> None:
        streams, stored = Streams(self, self.settings.store, self.forms), self.node.load()
        self.cores = Cores(self, self.settings.cores)
        self.model = self.projection_type(streams, stored, "balances", balances, work=self.change)
        if self.node.version >= self.versions:
            self.model = self.projection_type(
                streams, stored, "turnovers", turnovers, replaces=self.model, work=self.change
            )
        self.spawn(self.model.follow())

    async def change(self, rows: int) -> None:
        """Spend the CPU time for changing some rows."""
        if self.settings.row_ns:
            await self.cores.work(rows * self.settings.row_ns)

    async def on_look(self, account: str) -> Value:
        """(version, cents, time of the last movement) of an account, and its turnover once that is known."""
        if self.settings.look_ns:
            await self.cores.work(self.settings.look_ns)
        row: Any = self.model.row(account)
        return row or (0, 0, 0)

    def grows(self) -> dict[Growing, int]:
        return {"position": self.model.answering.position}

    def state(self) -> dict[str, Any]:
        answers = self.model.answering
        return {"log": answers.log, "position": answers.position, "rows": dict(answers.rows)}
