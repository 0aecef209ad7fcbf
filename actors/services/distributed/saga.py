"""A saga: the steps of a transfer are applied one after another, each at once and visibly to all.

Debits come first, then credits. If a step is refused, or not answered after `tries`, the steps are compensated in
reverse order, including the one that may have been applied. The last step that can be refused is the **pivot**: once it
has succeeded, the saga is never compensated. From then on each step is retried until it succeeds.

The saga's direction is on disk. After a crash, a saga without a direction yet tries its steps again; one that has
turned forward or back keeps that direction. Each step has a key, the saga and its number, so that it happens once.

Source: Garcia-Molina, Salem, "Sagas", 1987.
"""

from collections.abc import Iterable, Sequence
from typing import Any

from splitbrain.actors.flow import Failed, Refused
from splitbrain.actors.message import Value
from splitbrain.actors.services.distributed.transfers import Change, Changes, by_service, changes_in, reads_in
from splitbrain.actors.services.rows import Name, RowsService, RowsSettings, answer_row

SAGA = "saga/"  # request -> (direction, steps), until it is over
OPEN, FORWARD, BACK = "open", "forward", "back"


class SagaSettings(RowsSettings, frozen=True):
    """The settings of a saga."""

    tries: int = 3  # how often a step is tried before the saga is compensated

    def problems(self) -> list[tuple[str, str]]:
        return super().problems() + ([("tries", "it must be at least 1")] if self.tries < 1 else [])


class Saga(RowsService):
    """The saga's coordinator. It calls services that have `do`, `undo` and `look`, such as `accounts`."""

    settings_type = SagaSettings
    settings: SagaSettings

    def start(self) -> None:
        """Resume the unfinished sagas."""
        super().start()
        self._unanswered: set[Name] = set()  # sagas that turn back because a step got no answer
        for request, (direction, steps) in self.under(SAGA):
            name = Name(*map(int, request.split(".")))
            self.asked[name.process] = name.serial, self.spawn(self.carry_out(name, self.run(name, steps, direction)))

    async def on_transfer(self, _: str, value: Any) -> Value:
        """Run a transfer as a saga."""
        steps = tuple(sorted(changes_in(value), key=lambda change: change[1] >= 0))  # debits come first
        if not by_service(steps).keys() <= self.node.services.keys():
            raise Refused("no such place")
        return await self.once(lambda name: self.begin(name, steps))

    async def on_read(self, _: str, value: Any) -> Value:
        """Read accounts without isolation: `value` has their names. Returns: (account, balance) of each."""
        accounts = reads_in(value)
        calls = [
            self.call(service, "look", "", tuple(account for account, _ in changes))
            for service, changes in by_service(accounts).items()
        ]
        balances: dict[str, int] = {}
        for call in calls:
            balances |= dict(await call)
        return tuple((account, balances[account]) for account, _ in accounts)

    async def begin(self, name: Name, steps: Changes) -> None:
        """Begin a saga. No call leaves before it is on disk."""
        self.turn(name, OPEN, steps)
        await self.run(name, steps)

    def turn(self, name: Name, direction: str, steps: Changes) -> None:
        """Save the direction of a saga. Its next calls leave once that is on disk."""
        self.write(self.row(name, (direction, steps)))

    def row(self, name: Name, state: Value = None) -> dict[str, Value]:
        """The row of a saga; without a state it is over."""
        return {f"{SAGA}{name.process}.{name.serial}": state}

    async def run(self, name: Name, steps: Changes, direction: str = OPEN) -> None:
        """Run the steps, forward or back, from the saga's present direction."""
        numbered = tuple(enumerate(steps))
        pivot = sum(change < 0 for _, change in steps)  # the number of debits: only they can be refused
        if direction == OPEN:
            direction = FORWARD if await self.attempt(name, numbered[:pivot]) else BACK
            self.turn(name, direction, steps)
        if direction == FORWARD:
            for number, step in numbered[pivot:]:
                await self.insist(service_of(step), "do", key_of(name, number), step)
            self.write(self.row(name) | answer_row(name))
        else:
            await self.take_back(name, numbered[:pivot])
            self.write(self.row(name))
            reason = "timed-out" if name in self._unanswered else "taken back"  # availability counts only the second
            self._unanswered.discard(name)
            raise Refused(reason)

    async def attempt(self, name: Name, steps: Iterable[tuple[int, Change]]) -> bool:
        """Apply the steps up to the pivot. Returns: whether all succeeded."""
        for number, step in steps:
            if not await self.is_done(name, number, step):
                return False
        return True

    async def take_back(self, name: Name, steps: Sequence[tuple[int, Change]]) -> None:
        """Undo all steps up to the pivot, since any of them may have been sent before a crash."""
        for number, step in reversed(steps):
            await self.insist(service_of(step), "undo", key_of(name, number), step)

    async def is_done(self, name: Name, number: int, step: Change) -> bool:
        """Try a step up to `tries` times. Returns whether it is known to be done; an unanswered one may be done too."""
        for _ in range(self.settings.tries):
            try:
                await self.call(service_of(step), "do", key_of(name, number), step)
            except Failed as why:
                if why.kind == "refused":
                    return False
                await self.sleep(self.settings.retry_pause_ns)
            else:
                return True
        self._unanswered.add(name)
        return False


def service_of(step: Change) -> str:
    """The service that holds a step's account."""
    return step[0].partition("/")[0]


def key_of(name: Name, number: int) -> str:
    """The key of a step."""
    return f"{name.process}.{name.serial}.{number}"
