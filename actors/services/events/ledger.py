"""Event-sourced accounts: only deposits and withdrawals are stored, and a balance is computed from them.

Any server takes any request: it reads the newest snapshot and the events after it, decides, and appends its own event
unless another writer was faster.
"""

from typing import Annotated, Any, ClassVar

from splitbrain.actors.events.event_stores import Replayed
from splitbrain.actors.flow import Refused
from splitbrain.actors.message import Event, Value
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.services.events.accounts import FORMS, balance, moved
from splitbrain.actors.services.events.states import State, States
from splitbrain.actors.services.events.streams import Streams
from splitbrain.actors.settings import Most, MutantName


class LedgerSettings(ServiceSettings, frozen=True):
    """The settings of a ledger."""

    store: str = "events"  # the service that keeps its events
    snapshot_every: int | None = 100  # events between two snapshots; none: never
    expects_version: bool = True  # whether an append fails if the stream has changed since it was read
    form: Annotated[int, Most(FORMS.latest)] = FORMS.latest  # the schema version that it writes, 1 to 3; it reads all
    mutant: MutantName | None = None

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        if self.snapshot_every is not None and self.snapshot_every < 1:
            problems.append(("snapshot_every", "it must be at least 1; write none for no snapshots"))
        if not 1 <= self.form <= FORMS.latest:
            problems.append(("form", f"events have the forms 1 to {FORMS.latest}"))
        return problems


class Ledger(Service):
    """Answers with (version, cents, time of the last movement) of an account."""

    settings_type = LedgerSettings
    settings: LedgerSettings
    events: ClassVar[tuple[type[Event], ...]] = (Replayed,)

    @classmethod
    def needs_services(cls, settings: LedgerSettings) -> tuple[str, ...]:
        return (settings.store,)

    def start(self) -> None:
        self.streams = Streams(self, self.settings.store, FORMS, writes=self.settings.form)
        self.accounts = States(self.streams, balance, first=0, snapshot_every=self.settings.snapshot_every)

    async def on_move(self, account: str, amount: int) -> Value:
        """Deposit `amount`, or withdraw it if it is negative. Raises Refused if the balance is too low."""

        def decide(cents: int) -> list[tuple[str, Value]]:
            event = moved(self.settings.form, amount)
            if balance(cents, *self.accounts.latest(*event)) < 0:
                raise Refused("too little money")
            return [event]

        if self.settings.expects_version:
            return reply_for(await self.accounts.change(account, decide))
        state = await self.accounts.load(account)
        try:
            events, refused = decide(state.value), ""
        except Refused as why:
            events, refused = [], why.error  # stored, so that duplicates are refused too
        outcome = await self.streams.append(account, events, name=self.request.name, refused=refused)
        if outcome.refused:
            raise Refused(outcome.refused)
        return reply_for(await self.accounts.load(account, outcome.at_ns))

    async def on_balance(self, account: str) -> Value:
        """The balance of an account."""
        return reply_for(await self.accounts.load(account))

    async def on_past(self, account: str, ago_ns: int) -> Value:
        """The balance some time ago, and that time."""
        until_ns = self.node.now_ns() - ago_ns
        return *reply_for(await self.accounts.load(account, until_ns)), until_ns


def reply_for(state: State) -> tuple[Any, ...]:
    """The reply for an account's state: (version, cents, time)."""
    return state.version, state.value, state.at_ns
