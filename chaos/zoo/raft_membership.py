"""Wrong Rafts that change their members wrongly. Each overrides correct code, and names the property that it breaks."""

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
        """See `Membership.may_change`; this is the rule as first published."""
        return self.configurations[-1][0] <= self.commit or self.configurations[-1][0] == 0


class VoterChecksMembership(Raft):
    """Zoo 21. Refuses its vote to servers outside *its* configuration, which may be old: none can win (liveness)."""

    def on_request_vote(self, candidate: NodeId, request: RequestVote) -> None:
        """See `Elections.on_request_vote`; this one checks the candidate's membership."""
        if not self.configuration.is_voter(candidate):
            self.node.send(candidate, Vote(self.term, False))
            return
        super().on_request_vote(candidate, request)


class RestartsOnCommittedConfiguration(Raft):
    """Zoo 22. After a restart uses the last committed configuration, not the last one in its log (election safety)."""

    def adopt_logged_configurations(self) -> None:
        """See `RaftBase.adopt_logged_configurations`; this one waits for their commit."""

    def configuration_committed(self, index: int) -> None:
        """See `Membership.configuration_committed`; only here it learns of one that it had."""
        command = self.log[index].command
        if isinstance(command, Configuration) and index > self.configurations[-1][0]:
            self.reach(command, index)
        super().configuration_committed(index)


class LearnersCount(Raft):
    """Zoo 23. Counts learners in the quorum: entries that only they hold are acknowledged (leader completeness)."""

    def advance_commit(self) -> None:
        """See `Replication.advance_commit`; this one counts every member."""
        real = self.configuration
        self.configuration = msgspec.structs.replace(real, voters=real.members)
        super().advance_commit()
        if self.configuration.serial == real.serial:
            self.configuration = real


class LeavesUncommittedJoint(Raft):
    """Zoo 24. A leader that finds a joint configuration in its log leaves it before it is committed (overlap)."""

    def become_leader(self) -> None:
        """See `Elections.become_leader`; this one goes on where the last leader stopped, too soon."""
        super().become_leader()
        if self.configuration.is_joint:
            self.append_configuration(leave_joint(self.configuration))


class VoterAtOnce(Raft):
    """Zoo 25. Lets an empty server vote at once: the leader may lose its quorum with it (availability)."""

    def learners_first(self, target: Target) -> Configuration | None:
        """See `Membership.learners_first`; this one skips that step."""
        return None

    def have_caught_up(self, target: Target) -> bool:
        """See `Membership.have_caught_up`; this one does not look."""
        return True


class LeavesJointToOthers(Raft):
    """Leaves a joint configuration only if it began it: the old members are needed for ever (liveness)."""

    def leave_joint(self) -> None:
        """See `Membership.leave_joint`; this one waits for a leader that is gone."""
        if self.log.term_at(self.configurations[-1][0]) == self.term:
            super().leave_joint()


class WitnessStands(Raft):
    """Stands as a witness that once was a voter, and leads with a log without payloads (leader completeness)."""

    def is_needed(self) -> bool:
        """See `Elections.is_needed`; this one goes by its earlier configurations even if it is a witness now."""
        known = max((index for index, _ in self.configurations if index <= self.commit), default=0)
        earlier = (configuration for index, configuration in self.configurations if index >= known)
        return super().is_needed() or any(configuration.may_lead(self.node.id) for configuration in earlier)


class ForcedKeepsWitnesses(Raft):
    """Keeps the witnesses that it knew when a quorum was forced (a server without payloads becomes a full member)."""

    def in_force(self) -> Configuration:
        """See `Membership.in_force`; this one ignores what its log has gained or lost since."""
        return self.forced if self.forced is not None and self.is_forced() else super().in_force()


class WitnessTooSoon(Raft):
    """Sends entries without payload to a server that doesn't know yet that it is a witness (liveness)."""

    def for_witness(self, peer: NodeId, entries: tuple[Entry, ...], first: int) -> tuple[Entry, ...]:
        """See `Replication.for_witness`; this one strips them all."""
        return tuple(map(without_payload, entries))


class ForcedQuorumReturns(Raft):
    """Ranks a forced quorum above its log if it had seen more changes: two leaders commit (state machine safety).

    The more a server had seen when the quorum was forced, the longer the others need to overtake it.
    """

    def is_forced(self) -> bool:
        """See `Membership.is_forced`; this one compares how many changes there were."""
        return self.forced is not None and self.forced.serial > self.configurations[-1][1].serial


class ForcedTermComesAgain(Raft):
    """After a forced quorum uses the next term, in which a lost server may have led (election safety)."""

    def next_era(self, command: int = -1) -> int:
        """See `Membership.next_era`; this one takes the next term."""
        return self.term + 1


class ForcedQuorumsShareTerms(Raft):
    """Forces a quorum in the terms of another that it never heard of: a term has two leaders (election safety)."""

    def next_era(self, command: int = -1) -> int:
        """See `Membership.next_era`; this one goes by what it knows itself."""
        return super().next_era(-1)


class KeepsWhatWasGivenUp(Raft):
    """Keeps what a forced quorum has dropped, in place of entries that it acknowledges (a write is lost)."""

    def is_denied(self, previous: LogId, entries: tuple[Entry, ...] = ()) -> bool:
        """See `Replication.is_denied`; this one does not look."""
        return False


class OldMembersReturn(Raft):
    """Treats a snapshot's members as being as new as its last entry: forced ones are forgotten (liveness)."""

    def is_forced(self) -> bool:
        """See `Membership.is_forced`; this one compares terms of entries, which a snapshot has only one of."""
        index, latest = self.configurations[-1]
        return self.forced is not None and not (latest.forced and self.log.term_at(index) >= self.forced.forced)


class StartsOverForLateMessage(Raft):
    """Mistakes a late message for the end of its leader's log, and drops its own log (leader completeness)."""

    def is_denied(self, previous: LogId, entries: tuple[Entry, ...] = ()) -> bool:
        """See `Replication.is_denied`; this one ignores whose log it is."""
        if previous.index + len(entries) < self.log.start:
            return self.forced is not None
        return super().is_denied(previous, entries)


class TakesStateForSnapshot(Raft):
    """Acknowledges a snapshot up to what it had committed, though a quorum was forced since (leader completeness)."""

    def on_install_snapshot(self, leader: NodeId, request: InstallSnapshot) -> None:
        """See `Snapshots.on_install_snapshot`; this one trusts that all that was committed is the leader's too."""
        if request.term >= self.term and request.last.index <= self.commit:
            self.follow(leader, request.term)
            self.node.send(leader, Appended(self.term, self.commit, request.round))
        else:
            super().on_install_snapshot(leader, request)


class PassesOnForEver(Raft):
    """Forwards commands that were forwarded to it: a refused command is carried out (every command ends once)."""

    def pass_on(self, request: OperatorsCommand) -> None:
        """See `Commands.pass_on`; this one leaves the leader's term out."""
        if self.leader is not None and self.leader != self.node.id:
            self.node.send(self.leader, request)


class LeavesWithCommands(Raft):
    """Keeps its open commands when it is removed: one that no other server got never ends (operators are obeyed)."""

    def ask_about_commands(self) -> None:
        """See `Commands.ask_about_commands`; this one waits for a leader that never contacts it."""


class JudgesRemovalAlone(Raft):
    """Ends its commands only if its own log says that it was removed: some never end (operators are obeyed)."""

    def ask_about_commands(self) -> None:
        """See `Commands.ask_about_commands`; this one asks nobody, though a removed follower never gets that entry."""
        if self.node.id in self.configuration.members:
            return
        for number, order in tuple(self.orders.items()):
            if order.request is not None and not self.is_under_way(order.request):
                self.end(number, "" if self.holds(order.request) else REMOVED)


class RefusesOnlyTheLast(Raft):
    """Refuses only the last of several commands for the same impossible members (operators are obeyed)."""

    def give_up_goal(self, goal: Reconfigure, reason: str) -> None:
        """See `Membership.give_up_goal`; this one leaves the earlier commands open."""
        self.node.emit(ChangeRefused(reason))
        self.goal = None
        self.end(goal.command, reason)


class IgnoresSecondForce(Raft):
    """Takes a new command to force the same quorum for a copy: it never ends (operators are obeyed)."""

    def is_copy(self, request: ForceQuorum) -> bool:
        """See `Membership.is_copy`; this one goes by the named servers even if the command has a new number."""
        return request.command in self.orders or self.is_forced_to(request.nodes)


class RefusesForGood(Raft):
    """Ignores later copies of a command that it has refused for a removed server (operators are obeyed)."""

    def refuse_for_removed(self, sender: NodeId, asked: CommandOpen) -> None:
        """See `Commands.refuse_for_removed`; this one says "ask again", and then does not listen."""
        self.end(asked.request.command, LEADER_GONE)
        self.note(asked.request.command, Order(None, self.term))


class WaitsInJoint(Raft):
    """Counts a change as under way in a joint configuration that stays: it never ends (operators are obeyed)."""

    def stays_joint_against(self, request: Reconfigure | ChangeMembers) -> bool:
        """See `Commands.stays_joint_against`; this one does not look."""
        return False


class ChangesBelowForced(Raft):
    """Ranks its changes below a forced quorum that it missed: two leaders commit (state machine safety)."""

    def append_configuration(self, configuration: Configuration) -> None:
        """See `Membership.append_configuration`; this one knows only the forced quorums of its own log."""
        self.add(Entry(self.term, configuration))


class RemembersRefusal(Raft):
    """Ignores a command for good that was refused while it was removed, even as a leader (operators are obeyed)."""

    def refuse_for_removed(self, sender: NodeId, asked: CommandOpen) -> None:
        """See `Commands.refuse_for_removed`; this one notifies the removed server that the command has ended."""
        super().refuse_for_removed(sender, asked)
        self.node.send(sender, CommandEnded(asked.request.command))


class ReportsOnce(Raft):
    """Never reports the end of a command if it crashes just after saving it (operators are obeyed)."""

    def report_ends(self) -> None:
        """See `Commands.report_ends`; this one takes a saved end for a reported one."""


class DoneIfForcedHere(Raft):
    """Reports a forced quorum as done although its leader keeps the old members (operators are obeyed)."""

    def holds(self, request: OperatorsCommand) -> bool:
        """See `Commands.holds`; this one goes by its own members, not by the committed ones."""
        return (isinstance(request, ForceQuorum) and self.is_forced_to(request.nodes)) or super().holds(request)
