"""Mutants of the Dynamo-style store: failure detection, ring changes, operators' commands and hint expiry."""

from msgspec.structs import replace

from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.node import Actor
from splitbrain.actors.operator import ChangeMembers, CommandRefused
from splitbrain.actors.protocols.dynamo.command_gossip import CommandExchange
from splitbrain.actors.protocols.dynamo.dynamo import Dynamo
from splitbrain.actors.protocols.dynamo.hints import Hint
from splitbrain.actors.protocols.dynamo.membership_gossip import JOINING, LEAVING, LEFT, NORMAL, Rumour
from splitbrain.actors.protocols.dynamo.messages import Fetched, Moved, WriteReplica
from splitbrain.actors.protocols.dynamo.replica import Replica, encode
from splitbrain.actors.protocols.dynamo.ring import seat_of
from splitbrain.actors.protocols.dynamo.ring_commands import names_of
from splitbrain.actors.protocols.dynamo.targets import Target
from splitbrain.actors.protocols.dynamo.write import Writes
from splitbrain.actors.state.consistency import Requirements
from splitbrain.actors.state.fingerprint import fingerprint_of
from splitbrain.actors.state.ring import Ring
from splitbrain.chaos.zoo.fact import Fact

FOR_EVER_NS = 1 << 62


class HelperForgets(Dynamo):
    """Drops an indirect probe at the end of its own protocol period (a node that answers is suspected)."""

    def forget_relays(self) -> None:
        """Bug: drops all relayed probes, however recent."""
        self.relays.clear()


class OutageIsInterval(Dynamo):
    """Counts a node's downtime as an ordinary interval between heartbeats (the next crash is noticed late)."""

    def start_detector(self) -> None:
        super().start_detector()
        for arrivals in self.arrivals.values():
            arrivals.longest_ns = FOR_EVER_NS


class BurstShortensIntervals(Dynamo):
    """Learns its heartbeat interval from the burst that queued up while it was paused (false deaths)."""

    def start_detector(self) -> None:
        super().start_detector()
        for arrivals in self.arrivals.values():
            arrivals.period_ns = 0


class BlamesOthers(Dynamo):
    """Marks the others as dead when it was paused itself (false deaths)."""

    def stood_still_ns(self) -> int:
        self.due_ns = 0
        return 0


class MissesEarlyPause(Dynamo):
    """Does not notice a pause that begins before its first period (false deaths)."""

    def begin_periods(self, timer: str) -> None:
        super().begin_periods(timer)
        self.due_ns = 0


class DeadByHearsay(Dynamo):
    """Believes a rumour of a node's death although it gets its heartbeats (one cut link causes false deaths)."""

    def as_seen_here(self, rumour: Rumour) -> Rumour:
        return rumour


class SeatFallsBack(Dynamo):
    """Returns a replaced node's ring position to it, even if it is dead (the ring is stuck, operators are ignored)."""

    def vacate(self, seat: int) -> None:
        """Bug: the earlier holders of the token ranges are not marked as left."""


class OldCommandCounts(Dynamo):
    """Obeys whichever copy of a command comes last (a removed node joins again, and the other way round)."""

    def is_called_off(self, number: int) -> bool:
        return False


class WaitsForTheDead(Dynamo):
    """Lets a change wait for a dead member that an operator removes meanwhile (both wait for each other for ever)."""

    def dead_to_go(self) -> dict[NodeId, NodeId | None]:
        return {}


class EndsBesideAnother(Dynamo):
    """Ends its change while another is under way (that node owns partitions that it never fetched: keys are lost)."""

    def complete_if_moved(self) -> None:
        """Bug: does not check for other changes in progress."""
        state = self.record_of(self.node.id).place
        if state not in (JOINING, LEAVING):
            super().complete_if_moved()
        elif self.change and not self.awaited():
            self.describe_self(place=NORMAL if state == JOINING else LEFT)


class ChangeByItsGoal(EndsBesideAnother):
    """Identifies a ring change only by its resulting members (it waits for a node whose own change has ended)."""

    def present_change(self) -> int:
        """Bug: the fingerprint leaves out the current ring."""
        since = max(self.record_of(node).since for node in self.changers())
        return fingerprint_of(encode((since, self.next_ring.members)))

    def on_moved(self, gainer: NodeId, moved: Moved) -> None:
        """Bug: a node that is joining or leaving processes each report only once."""
        if gainer not in self.moved or self.node.id not in self.changers():
            super().on_moved(gainer, moved)


class ReportsBeforeFetching(Dynamo):
    """Keeps the timer of an earlier change, and reports at once that it has all keys of the next (they are lost)."""

    def begin_change(self) -> None:
        if self.next_ring is self.ring:
            self.change, self.pulls = 0, []
        elif (change := self.present_change()) != self.change:
            self.change, self.pulls, self.moved = change, [], []
            self.node.set_timer("change", self.settings.ring_delay_ns)


class OldNewsDropsKeys(Dynamo):
    """Drops the keys that it has fetched when it learns late that another change was cancelled (they are lost)."""

    def record_changed(self, former: Rumour, rumour: Rumour) -> None:
        """Bug: restarts the transfer without checking whether that node is joining or leaving."""
        super().record_changed(former, rumour)
        if former.place == rumour.place and former.since != rumour.since:
            self.begin_anew()


class SkipsRingBetween(Dynamo):
    """Drops the keys fetched for a change if it learns of the next change before the first ends (they are lost)."""

    def rings_between(self) -> list[Ring]:
        return []


class RemindsNobody(Dynamo):
    """Does not reopen a command whose node has changed state (a dead node that was joining blocks all changes)."""

    def remind_if_undone(self, node: NodeId) -> None:
        """Bug: the command stays closed."""


class LearnsNoCommands(Dynamo):
    """Adopts no command from gossip (a server that has missed the last one removes a member that is to stay)."""

    def on_command_exchange(self, peer: NodeId, news: CommandExchange) -> None:
        taken = tuple(filter(self.takes, news.commands))
        numbers = {change.command for change in taken}
        done = tuple(number for number in news.done if number in numbers)
        refusals = tuple(refusal for refusal in news.refusals if refusal.command in numbers)
        super().on_command_exchange(peer, CommandExchange(news.exchange, taken, done, refusals))

    def takes(self, change: ChangeMembers) -> bool:
        """Whether to adopt a gossiped command and its outcome."""
        return change.command in self.commands


class IgnoresRefusals(Dynamo):
    """Keeps a command open that another server has refused (it is carried out long afterwards, or blocks others)."""

    def adopt(self, refusal: CommandRefused) -> None:
        """Bug: ignores the other server's refusal."""


class BelievesAnyRefusal(Dynamo):
    """Adopts the refusal of a cut-off server that considered a live member dead (that member never leaves)."""

    def believes(self, peer: NodeId, refusal: CommandRefused) -> bool:
        return True

    def withdraw(self, refusal: CommandRefused) -> None:
        """Bug: a refusal is never withdrawn."""


class EmptiesRing(Dynamo):
    """Accepts its removal as dead although it is the last member (after a partition the ring is empty)."""

    def stay(self) -> None:
        """Bug: does not announce that it is still a member."""

    def enough(self, needs: Requirements, targets: list[Target]) -> bool:
        """Skip `LastMember.enough`, so that each server of an empty ring serves all keys alone."""
        return Writes.enough(self, needs, targets)


class HandsNothingOver(EmptiesRing):
    """Leaves without a transfer if no partition gets a new owner (those that stay lack writes, or leave as well)."""

    def region_loses(self, partition: int) -> bool:
        return False


class TimerOverrides(Dynamo):
    """Obeys `join_after` and `leave_after` despite an operator's command (a removed node owns keys that it lacks)."""

    def follows_settings(self, place: int) -> bool:
        return True


class WaitsForTheLeft(Dynamo):
    """Does not believe that a node has left while another joins at its token ranges (the ring is stuck for ever)."""

    def is_being_replaced(self, record: Rumour) -> bool:
        others = (other for other in self.records.values() if other.node != record.node)
        return any(other.place == JOINING and seat_of(other) == seat_of(record) for other in others)


class RemovesLastOwner(EmptiesRing):
    """Removes the only member, which is dead, when its replacement has just cancelled its join (all keys are lost)."""

    def let_dead_go(self, change: ChangeMembers) -> None:
        for node in change.leaving:
            self.let_go(node, replaced=node in self.successors(change))


class OnlyFirstRepeats(LearnsNoCommands):
    """Relies on the first live server to resend commands (a command that that server has missed never ends)."""

    def executors(self, change: ChangeMembers) -> set[NodeId]:
        return super().executors(change) if self.deputy() == self.node.id else set()

    def takes(self, change: ChangeMembers) -> bool:
        """Adopt no new command that names this server, or gossip would mask the bug."""
        return super().takes(change) or self.node.id not in names_of(change)


class DoneForGood(Dynamo):
    """Does not repeat a finished command that an earlier one undoes later (a member that is to stay leaves)."""

    def reopen_if_undone(self) -> None:
        """Bug: the command stays closed."""


class AsksTheRemoved(Dynamo):
    """Waits for a dead node's keys while it is removed, if the other owners are fewer than a read quorum (for ever)."""

    def is_given_up(self, node: NodeId) -> bool:
        return False


class ForgetsStepBack(DoneForGood):
    """Does not save that a change was cancelled (after a restart an old rumour starts it again)."""

    def has_ever_moved(self, record: Rumour) -> bool:
        return self.has_moved(record)


class WaitsForNoGainer(HandsNothingOver):
    """Completes a dead node's removal only when a node reports that it has fetched keys (never, if none gains any)."""

    def on_change(self) -> None:
        """Bug: if no node gains keys, it checks only once whether the change is complete."""
        super().on_change()
        if not self.awaited():
            self.node.cancel_timer("fetch_again")


class ReplacedAnyway(DoneForGood):
    """Keeps replacing a member that a later command retains (it leaves, though the command is reported as done)."""

    def heirs(self, node: NodeId) -> list[NodeId]:
        return []


class LateBatchCounts(Dynamo):
    """Accepts a batch requested before a restart as the answer to its current request (keys are skipped)."""

    def on_fetched(self, source: NodeId, fetched: Fetched) -> None:
        """Bug: checks only that the batch begins after the last key, not which request it answers."""
        if not fetched.copies or fetched.copies[0][0] > self.pulled_upto:
            super().on_fetched(source, replace(fetched, number=self.fetch))


class TrustsOldRing(Dynamo):
    """After a pause or crash, uses its outdated view of the ring (a removed node brings back deleted values)."""

    def ask_for_ring(self) -> None:
        """Bug: does not request the current ring."""


class AnswersByOldRing(Dynamo):
    """Continues anti-entropy exchanges that began before its pause (a removed node brings back deleted values)."""

    def say(self, peer: NodeId, message: Message, keys: int = 0) -> None:
        """Bug: sends without checking that its ring is still current."""
        self.node.send(peer, message)

    def came_back(self) -> None:
        """A node that stays outside the ring keeps its partitions for now: dropping them would mask the bug."""
        last = self.commands.get(self.last_command(self.node.id))
        if last is None or self.node.id in last.coming or self.settings.anti_entropy == "none":
            super().came_back()


class HintWaitsInMail(Dynamo):
    """Treats a hint as fresh although it waited in the inbox during a pause (deleted values come back)."""

    def on_write_replica(self, coordinator: NodeId, write: WriteReplica) -> None:
        """Bug: accepts every hint, whatever its age."""
        Replica.on_write_replica(self, coordinator, write)


class HintAgesWithFirst(Dynamo):
    """Expires a hint by the age of the first write that it held (a newer write that replaced it is lost too)."""

    def joined(self, held: Hint, fresh: Hint) -> Hint:
        return replace(super().joined(held, fresh), since_ns=min(held.since_ns, fresh.since_ns))


MEMBERS: dict[str, type[Actor]] = {
    "helper-forgets": HelperForgets,
    "outage-is-interval": OutageIsInterval,
    "burst-shortens-intervals": BurstShortensIntervals,
    "blames-others": BlamesOthers,
    "misses-early-pause": MissesEarlyPause,
    "dead-by-hearsay": DeadByHearsay,
    "seat-falls-back": SeatFallsBack,
    "old-command-counts": OldCommandCounts,
    "waits-for-the-dead": WaitsForTheDead,
    "change-by-its-goal": ChangeByItsGoal,
    "late-batch-counts": LateBatchCounts,
    "trusts-old-ring": TrustsOldRing,
    "answers-by-old-ring": AnswersByOldRing,
    "hint-ages-with-first": HintAgesWithFirst,
    "hint-waits-in-mail": HintWaitsInMail,
    "reports-before-fetching": ReportsBeforeFetching,
    "old-news-drops-keys": OldNewsDropsKeys,
    "forgets-step-back": ForgetsStepBack,
    "waits-for-no-gainer": WaitsForNoGainer,
    "replaced-anyway": ReplacedAnyway,
    "done-for-good": DoneForGood,
    "reminds-nobody": RemindsNobody,
    "only-first-repeats": OnlyFirstRepeats,
    "asks-the-removed": AsksTheRemoved,
    "skips-ring-between": SkipsRingBetween,
    "ends-beside-another": EndsBesideAnother,
    "learns-no-commands": LearnsNoCommands,
    "ignores-refusals": IgnoresRefusals,
    "hands-nothing-over": HandsNothingOver,
    "timer-overrides": TimerOverrides,
    "removes-last-owner": RemovesLastOwner,
    "waits-for-the-left": WaitsForTheLeft,
    "believes-any-refusal": BelievesAnyRefusal,
    "empties-ring": EmptiesRing,
}

SWIM = "Das and others, SWIM, 2002"
PHI = "Hayashibara and others, The phi accrual failure detector, 2004"
CASSANDRA = "Cassandra's failure detector and token metadata"

MEMBERS_FACTS: dict[str, Fact] = {
    "helper-forgets": Fact("the living are not taken for dead", f"{SWIM}, §3.1"),
    "outage-is-interval": Fact("crashes are noticed", CASSANDRA),
    "burst-shortens-intervals": Fact("the living are not taken for dead", "a bug fixed in splitbrain, found by a hunt"),
    "blames-others": Fact("the living are not taken for dead", f"{CASSANDRA}; Lifeguard, 2018"),
    "misses-early-pause": Fact("the living are not taken for dead", "a bug fixed in splitbrain, found by a hunt"),
    "dead-by-hearsay": Fact("the living are not taken for dead", PHI),
    "seat-falls-back": Fact("operators are obeyed", CASSANDRA),
    "old-command-counts": Fact("operators are obeyed", "general knowledge"),
    "waits-for-the-dead": Fact("operators are obeyed", "a bug fixed in splitbrain"),
    "change-by-its-goal": Fact("operators are obeyed", "a bug fixed in splitbrain, found by a hunt"),
    "late-batch-counts": Fact("acknowledged writes are kept", "general knowledge"),
    "trusts-old-ring": Fact("deletes are final", "a bug fixed in splitbrain"),
    "answers-by-old-ring": Fact("deletes are final", "a bug fixed in splitbrain"),
    "hint-ages-with-first": Fact("replicas converge", "a bug fixed in splitbrain"),
    "hint-waits-in-mail": Fact("deletes are final", "a bug fixed in splitbrain"),
    "reports-before-fetching": Fact("acknowledged writes are kept", "a bug fixed in splitbrain"),
    "old-news-drops-keys": Fact("acknowledged writes are kept", "a bug fixed in splitbrain"),
    "forgets-step-back": Fact("operators are obeyed", "a bug fixed in splitbrain"),
    "waits-for-no-gainer": Fact("operators are obeyed", "a bug fixed in splitbrain"),
    "replaced-anyway": Fact("operators are obeyed", "a bug fixed in splitbrain"),
    "skips-ring-between": Fact("acknowledged writes are kept", "a bug fixed in splitbrain, found by a hunt"),
    "ends-beside-another": Fact("acknowledged writes are kept", "a bug fixed in splitbrain, found by a hunt"),
    "done-for-good": Fact("operators are obeyed", "a bug fixed in splitbrain, found by a hunt"),
    "reminds-nobody": Fact("operators are obeyed", "a bug fixed in splitbrain"),
    "only-first-repeats": Fact("operators are obeyed", "a bug fixed in splitbrain, found by a hunt"),
    "asks-the-removed": Fact("operators are obeyed", "a bug fixed in splitbrain, found by a hunt"),
    "learns-no-commands": Fact("operators are obeyed", "a bug fixed in splitbrain"),
    "waits-for-the-left": Fact("operators are obeyed", "a bug fixed in splitbrain"),
    "ignores-refusals": Fact("operators are obeyed", "a bug fixed in splitbrain"),
    "believes-any-refusal": Fact("operators are obeyed", "a bug fixed in splitbrain"),
    "empties-ring": Fact("operators are obeyed", "a bug fixed in splitbrain"),
    "hands-nothing-over": Fact("acknowledged writes are kept", "a bug fixed in splitbrain"),
    "timer-overrides": Fact("acknowledged writes are kept", "a bug fixed in splitbrain"),
    "removes-last-owner": Fact("acknowledged writes are kept", "a bug fixed in splitbrain"),
}
