"""Mutants of multi-Raft that lose data in splits, merges and moves, or in state that groups share."""

from typing import Any

import msgspec

from splitbrain.actors.client import Command, Reply
from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Actor, Stored
from splitbrain.actors.protocols.multi_raft.machine import Part, RangeMachine
from splitbrain.actors.protocols.multi_raft.multi_raft import MultiRaft, Snapshots
from splitbrain.actors.protocols.multi_raft.ranges import UNKNOWN, key_hash
from splitbrain.actors.protocols.multi_raft.replica import Replica
from splitbrain.actors.protocols.multi_raft.replica_node import scoped
from splitbrain.actors.state.configuration import Configuration
from splitbrain.actors.state.snapshot import Item, KeptValue, Snapshot
from splitbrain.chaos.zoo.fact import Fact


class SplitForgetsAnswersMachine(RangeMachine):
    """The state machine of `SplitForgetsAnswers`."""

    def sessions_from_now(self) -> tuple[Item, ...]:
        return ()


class SplitForgetsAnswers(MultiRaft):
    """A new group does not inherit the client sessions: a retried command is applied again (exactly once)."""

    machine_type = SplitForgetsAnswersMachine


class SplitKeepsKeysMachine(RangeMachine):
    """The state machine of `SplitKeepsKeys`."""

    def split(self, text: str, at: int) -> None:
        end, values = self.end, dict(self.values)
        super().split(text, at)
        self.end, self.values = end, values


class SplitKeepsKeys(MultiRaft):
    """Keeps answering for the keys that it has split off: two groups hold the same keys (linearizability)."""

    machine_type = SplitKeepsKeysMachine


class MergesWhileOpenMachine(RangeMachine):
    """The state machine of `MergesWhileOpen`."""

    def holds(self, key: str) -> bool:
        return self.first <= key_hash(key) < self.end


class MergesWhileOpen(MultiRaft):
    """Accepts commands after closing for a merge: the absorbing group gets only the earlier data (lost writes)."""

    machine_type = MergesWhileOpenMachine


class AbsorbsTwiceMachine(RangeMachine):
    """The state machine of `AbsorbsTwice`."""

    def absorb(self, text: str, at: int) -> None:
        part = msgspec.json.decode(text, type=Part)
        if part.range.group in self.absorbed and part.range.first < self.end:
            self.values.update({item.key: item.value for item in part.items if isinstance(item, KeptValue)})
        super().absorb(text, at)


class AbsorbsTwice(MultiRaft):
    """Forgets which groups it has absorbed: a late copy brings old values back (linearizability)."""

    machine_type = AbsorbsTwiceMachine


class ReopensFromSnapshotMachine(RangeMachine):
    """The state machine of `ReopensFromSnapshot`."""

    def load(self, items: Any) -> None:
        super().load(items)
        self.is_closed = False


class ReopensFromSnapshot(MultiRaft):
    """A snapshot does not record that the group has closed: restored, it accepts commands again (lost writes)."""

    machine_type = ReopensFromSnapshotMachine


class ReadsWhatHasMovedReplica(Replica):
    """The replica of `ReadsWhatHasMoved`."""

    def read_here(self, client: NodeId, command: Command) -> None:
        self.node.send(client, Reply(command.process, command.serial, None, self.machine.peek(command.key)))


class ReadsWhatHasMoved(MultiRaft):
    """Answers reads outside the log for keys that it has handed over: stale or empty values (linearizability)."""

    replica_type = ReadsWhatHasMovedReplica


class StrangerStandsReplica(Replica):
    """The replica of `StrangerStands`."""

    def is_needed(self) -> bool:
        return not self.configuration.voters or super().is_needed()


class StrangerStands(MultiRaft):
    """A replica that knows no members yet starts an election and wins it alone (leader completeness)."""

    replica_type = StrangerStandsReplica


class SplitWithLateMembersReplica(Replica):
    """The replica of `SplitWithLateMembers`."""

    def configuration_at(self, index: int) -> Configuration:
        return self.configuration if self.machine.born or index < self.applied else super().configuration_at(index)


class SplitWithLateMembers(MultiRaft):
    """A new group begins with the current members, not those at its split: its replicas disagree on them (§6)."""

    replica_type = SplitWithLateMembersReplica


class BeginsWithLess(MultiRaft):
    """Some servers leave a key out of a new group's initial data: its replicas differ for ever (log matching)."""

    def begin_group(self, part: Part, configuration: Configuration, *, leads: bool) -> None:
        items = part.items[self.node.id % 2 :]
        super().begin_group(msgspec.structs.replace(part, items=items), configuration, leads=leads)


class NewGroupVotesAnew(MultiRaft):
    """Forgets a vote that it cast before it applied the split: two leaders in one term (election safety)."""

    def begin_group(self, part: Part, configuration: Configuration, *, leads: bool) -> None:
        replica = self.replicas.get(part.range.group)
        if replica is not None and not replica.log.last_index:
            replica.term, replica.voted_for = 1, None
        super().begin_group(part, configuration, leads=leads)


class NumberComesAgain(MultiRaft):
    """Numbers new groups by an unsynced counter: after a crash a number is used twice (state machine safety)."""

    def parted(self, stored: Stored) -> dict[int, Stored]:
        parts = super().parted(stored)
        self.made = parts.pop(UNKNOWN, Stored()).facts.get("made", 0)
        return parts

    def new_group(self) -> int:
        self.made += 1
        self.node.save(**{scoped("made", UNKNOWN): self.made})
        return self.settings.groups + (self.made - 1) * len(self.node.peers) + self.node.id + 1


class SplitHidesRot(MultiRaft):
    """Recreates a group whose whole log is corrupted, and forgets what it acknowledged (leader completeness)."""

    def begin_group(self, part: Part, configuration: Configuration, *, leads: bool) -> None:
        replica = self.replicas.get(part.range.group)
        if replica is not None and not replica.log.last_index:
            replica.rotten = None
        super().begin_group(part, configuration, leads=leads)


class OneSnapshotForAll(MultiRaft):
    """Each group's snapshot overwrites those of the others, whose logs are compacted (durability)."""

    def save_snapshot(self, group: int, state: Snapshot, *, log: str, drop: int) -> None:
        self.node.snapshot(Snapshots(((group, state),)), log=log, drop=drop)


MULTI_RAFT: dict[str, type[Actor]] = {
    "split-forgets-answers": SplitForgetsAnswers,
    "split-keeps-keys": SplitKeepsKeys,
    "merges-while-open": MergesWhileOpen,
    "absorbs-twice": AbsorbsTwice,
    "reopens-from-snapshot": ReopensFromSnapshot,
    "reads-what-has-moved": ReadsWhatHasMoved,
    "stranger-stands": StrangerStands,
    "split-with-late-members": SplitWithLateMembers,
    "begins-with-less": BeginsWithLess,
    "new-group-votes-anew": NewGroupVotesAnew,
    "number-comes-again": NumberComesAgain,
    "split-hides-rot": SplitHidesRot,
    "one-snapshot-for-all": OneSnapshotForAll,
}

KNOWN = "general knowledge"
SPLITBRAIN = "a bug fixed in splitbrain"
COCKROACH = "CockroachDB's design document and its notes on splits and replica ids"

MULTI_RAFT_FACTS: dict[str, Fact] = {
    "split-forgets-answers": Fact("exactly once", KNOWN),
    "split-keeps-keys": Fact("linearizability", KNOWN),
    "merges-while-open": Fact("linearizability", KNOWN),
    "absorbs-twice": Fact("linearizability", KNOWN, hunted=False),
    # Needs a leader that was restored from a snapshot taken after its group had closed.
    "reopens-from-snapshot": Fact("linearizability", KNOWN, hunted=False),
    "reads-what-has-moved": Fact("linearizability", KNOWN),
    "stranger-stands": Fact("leader completeness", COCKROACH),
    "split-with-late-members": Fact("configurations overlap", KNOWN),
    "begins-with-less": Fact("log matching", KNOWN),
    "new-group-votes-anew": Fact("election safety", COCKROACH),
    "number-comes-again": Fact("state machine safety", SPLITBRAIN, hunted=False),  # needs `parallel_write`
    "split-hides-rot": Fact("leader completeness", SPLITBRAIN, hunted=False),  # needs a fault beyond the model
    "one-snapshot-for-all": Fact("linearizability", KNOWN),
}
