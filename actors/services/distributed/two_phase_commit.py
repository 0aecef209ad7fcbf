"""The coordinator of two-phase commit: all accounts of a transfer change, at whichever services, or none does.

First it asks each participant for a promise. If all have given it, the decision to commit is written to the disk, and
is final. Then the commit is sent to the participants until each has acknowledged it. **Presumed abort**: only commits
are written. A transaction that is neither on disk nor being decided was aborted, so a coordinator has nothing to look
up after a crash.

A participant that has promised is blocked until it knows the decision, and only the coordinator does. On one server a
crash of the coordinator blocks it for as long as that lasts. On several, the next leader of their Raft group answers.

Reads are transactions as well. When all participants have promised, all their accounts are locked, so the balances are
of one moment. As there is nothing to carry out, a read is always aborted.

Source: Mohan, Lindsay, Obermarck, "Transaction management in the R* distributed database management system", 1986.
"""

from typing import Any

from splitbrain.actors.flow import Failed, Refused
from splitbrain.actors.message import Value
from splitbrain.actors.services.distributed.transfers import Changes, by_place, changes_in, reads_in
from splitbrain.actors.services.rows import Name, RowsService, answer_row

COMMIT = "commit/"  # transaction -> its participants, until all have acknowledged


class TwoPhaseCommit(RowsService):
    """The coordinator. It calls services that have `prepare`, `commit` and `abort`, such as `accounts`."""

    def start(self) -> None:
        """See `Actor.start`: commits that not all participants have acknowledged are sent again."""
        super().start()
        self.me = next(name for name, servers in self.node.services.items() if self.node.id in servers)
        self.voting: set[str] = set()  # transactions that are yet to be decided
        for name, places in self.under(COMMIT):
            self.spawn(self.tell(name, places))

    async def on_transfer(self, _: str, value: Any) -> Value:
        """Carry out a transfer."""
        changes = changes_in(value)
        self.refuse_unknown(changes)
        return await self.once(lambda name: self.transfer(name, changes))

    async def on_read(self, _: str, value: Any) -> Value:
        """Read accounts at one moment: `value` has their names. Returns: (account, balance) of each."""
        changes = reads_in(value)
        self.refuse_unknown(changes)
        return await self.once(lambda name: self.read(name, changes))

    def on_outcome(self, key: str) -> str:
        """The outcome of a transaction, for a participant that has promised it."""
        self.confirm()
        if key in self.voting:
            return "open"
        return "committed" if COMMIT + key in self.rows else "aborted"

    def refuse_unknown(self, changes: Changes) -> None:
        """Raise Refused if there is no such service."""
        if not by_place(changes).keys() <= self.node.services.keys():
            raise Refused("no such place")

    def begin(self, name: Name) -> str:
        """The name of a transaction. One that is begun again after a crash is another one."""
        transaction = f"{name.process}.{name.serial}.{self.node.incarnation}"
        self.voting.add(transaction)
        return transaction

    async def transfer(self, name: Name, changes: Changes) -> None:
        """Collect the promises, decide, and send the decision."""
        transaction, places = self.begin(name), by_place(changes)
        await self.promises(transaction, places)
        self.decide(transaction, tuple(places), name)
        self.voting.discard(transaction)
        self.spawn(self.tell(transaction, tuple(places)))

    async def read(self, name: Name, changes: Changes) -> Value:
        """Collect the promises, which return the balances, and then abort to release the locks."""
        transaction, places = self.begin(name), by_place(changes)
        balances = await self.promises(transaction, places)
        self.confirm()  # another leader may have aborted at the first participant before the last one promised
        self.abort(transaction, places)
        return tuple((account, balances[account]) for account, _ in changes)

    async def promises(self, transaction: str, places: dict[str, Changes]) -> dict[str, int]:
        """Ask all participants at once. Returns: the balances. Aborts and raises Refused unless all promise in time."""
        calls = [self.call(place, "prepare", transaction, (self.me, changes)) for place, changes in places.items()]
        balances: dict[str, int] = {}
        try:
            for call in calls:
                balances |= dict(await call)
        except Failed as why:
            self.abort(transaction, places)
            raise Refused(why.error) from why
        return balances

    def decide(self, transaction: str, places: tuple[str, ...], name: Name) -> None:
        """Commit. This record is the decision; the client's answer is part of it."""
        self.write({COMMIT + transaction: places} | answer_row(name))

    def abort(self, transaction: str, places: dict[str, Changes]) -> None:
        """Send the participants an abort, once. One that misses it will ask for the outcome."""
        self.voting.discard(transaction)
        for place in places:
            self.call(place, "abort", transaction)

    async def tell(self, transaction: str, places: tuple[str, ...]) -> None:
        """Send all participants a commit until each has acknowledged it; then forget it, since none will ask."""
        for delivery in [self.spawn(self.insist(place, "commit", transaction)) for place in places]:
            await delivery
        self.write({COMMIT + transaction: None})
