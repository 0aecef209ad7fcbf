"""The coordinator of two-phase commit: all accounts of a transfer change, at whichever services, or none does.

First it sends `prepare` to each participant. If all vote yes, the decision to commit is written to the disk, and is
final. Then the commit is sent to the participants until each has acknowledged it. **Presumed abort**: only commits are
written. A transaction that is neither on disk nor being decided was aborted, so a coordinator has nothing to look up
after a crash.

A prepared participant is blocked until it learns the decision, which only the coordinator knows. On one server, a crash
of the coordinator blocks it until the restart. On several, the next leader of their Raft group responds.

Reads are transactions as well. When all participants are prepared, all their accounts are locked, so the balances are
of one moment. As there is nothing to apply, a read is always aborted.

Source: Mohan, Lindsay, Obermarck, "Transaction management in the R* distributed database management system", 1986.
"""

from typing import Any

from splitbrain.actors.flow import Failed, Refused
from splitbrain.actors.message import Value
from splitbrain.actors.services.distributed.transfers import Changes, by_service, changes_in, reads_in
from splitbrain.actors.services.rows import Name, RowsService, answer_row

COMMIT = "commit/"  # transaction -> its participants, until all have acknowledged


class TwoPhaseCommit(RowsService):
    """The coordinator. It calls services that have `prepare`, `commit` and `abort`, such as `accounts`."""

    def start(self) -> None:
        """Resend the commits that not all participants have acknowledged."""
        super().start()
        self.me = next(name for name, servers in self.node.services.items() if self.node.id in servers)
        self.voting: set[str] = set()  # transactions that are yet to be decided
        for name, participants in self.under(COMMIT):
            self.spawn(self.tell(name, participants))

    async def on_transfer(self, _: str, value: Any) -> Value:
        """Run a transfer as a distributed transaction."""
        changes = changes_in(value)
        self.refuse_unknown(changes)
        return await self.once(lambda name: self.transfer(name, changes))

    async def on_read(self, _: str, value: Any) -> Value:
        """Read accounts at one moment: `value` has their names. Returns: (account, balance) of each."""
        changes = reads_in(value)
        self.refuse_unknown(changes)
        return await self.once(lambda name: self.read(name, changes))

    def on_outcome(self, key: str) -> str:
        """The outcome of a transaction, for a prepared participant: "open", "committed" or "aborted"."""
        self.confirm()
        if key in self.voting:
            return "open"
        return "committed" if COMMIT + key in self.rows else "aborted"

    def refuse_unknown(self, changes: Changes) -> None:
        """Raise Refused if an account names a service that does not exist."""
        if not by_service(changes).keys() <= self.node.services.keys():
            raise Refused("no such place")

    def begin(self, name: Name) -> str:
        """Open a transaction and return its name, which differs if its request is run again after a crash."""
        transaction = f"{name.process}.{name.serial}.{self.node.incarnation}"
        self.voting.add(transaction)
        return transaction

    async def transfer(self, name: Name, changes: Changes) -> None:
        """Collect the votes, decide, and send the decision."""
        transaction, participants = self.begin(name), by_service(changes)
        await self.promises(transaction, participants)
        self.decide(transaction, tuple(participants), name)
        self.voting.discard(transaction)
        self.spawn(self.tell(transaction, tuple(participants)))

    async def read(self, name: Name, changes: Changes) -> Value:
        """Prepare all participants, which return the balances, and then abort to release the locks."""
        transaction, participants = self.begin(name), by_service(changes)
        balances = await self.promises(transaction, participants)
        self.confirm()  # another leader may have aborted at the first participant before the last one was prepared
        self.abort(transaction, participants)
        return tuple((account, balances[account]) for account, _ in changes)

    async def promises(self, transaction: str, places: dict[str, Changes]) -> dict[str, int]:
        """Prepare all participants at once. Returns: the balances. Aborts and raises Refused unless all vote yes."""
        calls = [self.call(service, "prepare", transaction, (self.me, changes)) for service, changes in places.items()]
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
        """Send the participants an abort, once. One that misses it will query the outcome."""
        self.voting.discard(transaction)
        for service in places:
            self.call(service, "abort", transaction)

    async def tell(self, transaction: str, places: tuple[str, ...]) -> None:
        """Send the commit until every participant has acknowledged it; then forget it, since none will query it."""
        for delivery in [self.spawn(self.insist(service, "commit", transaction)) for service in places]:
            await delivery
        self.write({COMMIT + transaction: None})
