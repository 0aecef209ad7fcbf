"""Raft mutants with bugs in membership changes, forced quorums and operators' commands."""

import msgspec

from splitbrain.actors.message import NodeId
from splitbrain.actors.operator import ChangeMembers
from splitbrain.actors.protocols.raft.base import without_payload
from splitbrain.actors.protocols.raft.commands import LEADER_GONE, REMOVED
from splitbrain.actors.protocols.raft.messages import (
    Appended,
    ChangeRefused,
    CommandEnded,
    CommandOpen,
    ForceQuorum,
    InstallSnapshot,
    OperatorsCommand,
    Reconfigure,
    RequestVote,
    Vote,
)
from splitbrain.actors.protocols.raft.pending import Order
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.state.configuration import Configuration, Target, leave_joint
from splitbrain.actors.state.log import Entry, LogId


class ChangeBeforeOwnCommit(Raft):
    """Zoo 16. Changes members before an entry of its term is committed: two leaders (configurations overlap).

    Source: Ongaro, "bug in single-server membership changes", raft-dev, 2015.
    """

    def may_change(self) -> bool:
        """Bug: the rule as first published, which needs no committed entry of the current term."""
        return self.configurations[-1][0] <= self.commit or self.configurations[-1][0] == 0


class VoterChecksMembership(Raft):
    """Zoo 21. Refuses its vote to servers outside *its* configuration, which may be old: none can win (liveness)."""

    def on_request_vote(self, candidate: NodeId, request: RequestVote) -> None:
        """Bug: checks the candidate's membership."""
        if not self.configuration.is_voter(candidate):
            self.node.send(candidate, Vote(self.term, False))
            return
        super().on_request_vote(candidate, request)


class RestartsOnCommittedConfiguration(Raft):
    """Zoo 22. After a restart uses the last committed configuration, not the last one in its log (election safety)."""

    def adopt_logged_configurations(self) -> None:
        """Bug: adopts no configuration from the log until it is committed."""

    def configuration_committed(self, index: int) -> None:
        """Adopt a logged configuration only now that it is committed."""
        command = self.log[index].command
        if isinstance(command, Configuration) and index > self.configurations[-1][0]:
            self.reach(command, index)
        super().configuration_committed(index)


class LearnersCount(Raft):
    """Zoo 23. Counts learners in the quorum: entries that only they hold are acknowledged (leader completeness)."""

    def advance_commit(self) -> None:
        """Bug: counts every member as a voter."""
        real = self.configuration
        self.configuration = msgspec.structs.replace(real, voters=real.members)
        super().advance_commit()
        if self.configuration.serial == real.serial:
            self.configuration = real


class LeavesUncommittedJoint(Raft):
    """Zoo 24. A leader that finds a joint configuration in its log leaves it before it is committed (overlap)."""

    def become_leader(self) -> None:
        """Bug: continues the last leader's change without waiting for its commit."""
        super().become_leader()
        if self.configuration.is_joint:
            self.append_configuration(leave_joint(self.configuration))


class VoterAtOnce(Raft):
    """Zoo 25. Lets an empty server vote at once: the leader may lose its quorum with it (availability)."""

    def learners_first(self, target: Target) -> Configuration | None:
        """Bug: skips the learner phase."""
        return None

    def have_caught_up(self, target: Target) -> bool:
        """Bug: does not check the new servers' progress."""
        return True


class LeavesJointToOthers(Raft):
    """Leaves a joint configuration only if it created it: the old members are needed for ever (liveness)."""

    def leave_joint(self) -> None:
        """Bug: leaves a joint configuration of an earlier term to that term's leader, which is gone."""
        if self.log.term_at(self.configurations[-1][0]) == self.term:
            super().leave_joint()


class WitnessStands(Raft):
    """Runs for leader as a witness that was once a voter, with a log without payloads (leader completeness)."""

    def is_needed(self) -> bool:
        """Bug: goes by its earlier configurations even if it is a witness now."""
        last_committed = max((index for index, _ in self.configurations if index <= self.commit), default=0)
        earlier = (configuration for index, configuration in self.configurations if index >= last_committed)
        return super().is_needed() or any(configuration.may_lead(self.node.id) for configuration in earlier)


class ForcedKeepsWitnesses(Raft):
    """Keeps the witnesses that it knew when a quorum was forced (a server without payloads becomes a full member)."""

    def in_force(self) -> Configuration:
        """Bug: ignores what the log has gained or lost since the quorum was forced."""
        return self.forced if self.forced is not None and self.is_forced() else super().in_force()


class WitnessTooSoon(Raft):
    """Sends entries without payload to a server that doesn't know yet that it is a witness (liveness)."""

    def for_witness(self, peer: NodeId, entries: tuple[Entry, ...], first: int) -> tuple[Entry, ...]:
        """Bug: strips the payload of every entry."""
        return tuple(map(without_payload, entries))


class ForcedQuorumReturns(Raft):
    """Ranks a forced quorum above its log if it had seen more changes: two leaders commit (state machine safety).

    The more a server had seen when the quorum was forced, the longer the others need to overtake it.
    """

    def is_forced(self) -> bool:
        """Bug: compares the serial numbers of the configurations."""
        return self.forced is not None and self.forced.serial > self.configurations[-1][1].serial


class ForcedTermComesAgain(Raft):
    """After a forced quorum uses the next term, in which a lost server may have led (election safety)."""

    def next_era(self, command: int = -1) -> int:
        """Bug: simply the next term."""
        return self.term + 1


class ForcedQuorumsShareTerms(Raft):
    """Forces a quorum in the terms of another that it never heard of: a term has two leaders (election safety)."""

    def next_era(self, command: int = -1) -> int:
        """Bug: ignores the command's number, and goes only by the terms that it knows."""
        return super().next_era(-1)


class KeepsWhatWasGivenUp(Raft):
    """Keeps what a forced quorum has dropped, in place of entries that it acknowledges (a write is lost)."""

    def is_denied(self, previous: LogId, entries: tuple[Entry, ...] = ()) -> bool:
        """Bug: never detects the conflict."""
        return False


class OldMembersReturn(Raft):
    """Treats a snapshot's members as being as new as its last entry: forced ones are forgotten (liveness)."""

    def is_forced(self) -> bool:
        """Bug: compares the terms of entries, though a snapshot keeps only that of its last entry."""
        index, latest = self.configurations[-1]
        return self.forced is not None and not (latest.forced and self.log.term_at(index) >= self.forced.forced)


class StartsOverForLateMessage(Raft):
    """Mistakes a late message for the end of its leader's log, and drops its own log (leader completeness)."""

    def is_denied(self, previous: LogId, entries: tuple[Entry, ...] = ()) -> bool:
        """Bug: treats any message that ends before the snapshot as a conflict, once a quorum was forced."""
        if previous.index + len(entries) < self.log.start:
            return self.forced is not None
        return super().is_denied(previous, entries)


class TakesStateForSnapshot(Raft):
    """Acknowledges a snapshot up to what it had committed, though a quorum was forced since (leader completeness)."""

    def on_install_snapshot(self, leader: NodeId, request: InstallSnapshot) -> None:
        """Bug: assumes that the leader has every entry that was committed here."""
        if request.term >= self.term and request.last.index <= self.commit:
            self.follow(leader, request.term)
            self.node.send(leader, Appended(self.term, self.commit, request.round))
        else:
            super().on_install_snapshot(leader, request)


class PassesOnForEver(Raft):
    """Forwards commands that were forwarded to it: a refused command is carried out (every command ends once)."""

    def pass_on(self, request: OperatorsCommand) -> None:
        """Bug: forwards the command without the leader's term."""
        if self.leader is not None and self.leader != self.node.id:
            self.node.send(self.leader, request)


class LeavesWithCommands(Raft):
    """Keeps its open commands when it is removed: one that no other server got never ends (operators are obeyed)."""

    def ask_about_commands(self) -> None:
        """Bug: queries nobody, and so waits for a leader that never contacts it."""


class JudgesRemovalAlone(Raft):
    """Ends its commands only if its own log shows that it was removed: some never end (operators are obeyed)."""

    def ask_about_commands(self) -> None:
        """Bug: queries nobody, though a removed follower never receives the entry that removes it."""
        if self.node.id in self.configuration.members:
            return
        for number, order in tuple(self.orders.items()):
            if order.request is not None and not self.is_under_way(order.request):
                self.end(number, "" if self.holds(order.request) else REMOVED)


class RefusesOnlyTheLast(Raft):
    """Refuses only the last of several commands for the same impossible members (operators are obeyed)."""

    def give_up_goal(self, goal: Reconfigure, reason: str) -> None:
        """Bug: leaves the earlier commands open."""
        self.node.emit(ChangeRefused(reason))
        self.goal = None
        self.end(goal.command, reason)


class IgnoresSecondForce(Raft):
    """Mistakes a new command to force the same quorum for a duplicate: it never ends (operators are obeyed)."""

    def is_copy(self, request: ForceQuorum) -> bool:
        """Bug: compares the named servers even if the command has a new number."""
        return request.command in self.orders or self.is_forced_to(request.nodes)


class RefusesForGood(Raft):
    """Ignores later copies of a command that it has refused for a removed server (operators are obeyed)."""

    def refuse_for_removed(self, sender: NodeId, asked: CommandOpen) -> None:
        """Bug: invites a retry, but records the command as ended and so ignores the retry."""
        self.end(asked.request.command, LEADER_GONE)
        self.note(asked.request.command, Order(None, self.term))


class WaitsInJoint(Raft):
    """Counts a change as under way in a joint configuration that stays: it never ends (operators are obeyed)."""

    def stays_joint_against(self, request: Reconfigure | ChangeMembers) -> bool:
        """Bug: never notices that the joint configuration blocks the change."""
        return False


class ChangesBelowForced(Raft):
    """Ranks its changes below a forced quorum that it missed: two leaders commit (state machine safety)."""

    def append_configuration(self, configuration: Configuration) -> None:
        """Bug: outranks only the forced quorums in its own log."""
        self.add(Entry(self.term, configuration))


class RemembersRefusal(Raft):
    """Ignores for ever a command that was refused while it was removed, even as a leader (operators are obeyed)."""

    def refuse_for_removed(self, sender: NodeId, asked: CommandOpen) -> None:
        """Bug: also notifies the removed server that the command has ended."""
        super().refuse_for_removed(sender, asked)
        self.node.send(sender, CommandEnded(asked.request.command))


class ReportsOnce(Raft):
    """Never reports the end of a command if it crashes just after saving it (operators are obeyed)."""

    def report_ends(self) -> None:
        """Bug: assumes that every saved outcome was also emitted."""


class DoneIfForcedHere(Raft):
    """Reports a forced quorum as done although its leader keeps the old members (operators are obeyed)."""

    def holds(self, request: OperatorsCommand) -> bool:
        """Bug: checks its own forced members, not the committed configuration."""
        return (isinstance(request, ForceQuorum) and self.is_forced_to(request.nodes)) or super().holds(request)
