"""Raft's membership changes (§6; Ongaro's thesis, 2014, chapter 4): single-server changes and joint consensus.

A server uses the latest configuration in its log, committed or not. An operator names the new members, and the leader
plans the steps: new voters catch up as learners first (§4.2.1), unless `join_as` is `voter`; then one voter changes at
a time, or a joint configuration is entered and, once it is committed, left. A subclass with its own quorums always
takes the second way.

A forced quorum is done only when the named servers are the committed voters. A named server that misses the command
counts as lost. If it is elected all the same, it leads the old members and the command is refused. The servers that
obeyed keep the forced quorum until a membership change replaces it; if one of them is elected first, the command is
done after all. `raft-safety` checks only the survivors and the servers that join them, until a lost server leads again.
"""

import msgspec

from splitbrain.actors.events.logs import MembersChanged, QuorumForced
from splitbrain.actors.member_news import MemberNews, MemberRecord, announce
from splitbrain.actors.message import NodeId
from splitbrain.actors.operator import ChangeMembers
from splitbrain.actors.protocols.raft.base import FORCED_TERMS, RaftBase
from splitbrain.actors.protocols.raft.commands import Commands
from splitbrain.actors.protocols.raft.messages import ChangeRefused, ForceQuorum, LeaveJoint, Reconfigure
from splitbrain.actors.state.configuration import (
    Configuration,
    InvalidChange,
    Target,
    catching_up,
    follow_up,
    leave_joint,
    normal,
)
from splitbrain.actors.state.log import Entry
from splitbrain.actors.state.progress import Progress


class Membership(Commands):
    """The configuration in force, and the steps to the next one."""

    # the configuration in force

    def reach(self, configuration: Configuration, index: int) -> None:
        """Use a configuration from the moment when it is appended (§6)."""
        self.configurations.append((index, configuration))
        self.node.emit(MembersChanged(self.log.term_at(index), index, self.configuration, configuration))
        self.use(self.in_force())

    def revert_configurations(self, last: int) -> None:
        """Return to the configuration at index `last`, after the log was truncated there."""
        while self.configurations[-1][0] > last:
            self.configurations.pop()
        self.use(self.in_force())

    def in_force(self) -> Configuration:
        """The latest configuration in the log, committed or not (§6), unless an operator has forced another since.

        The witnesses always come from the log, which may have changed since, because it shows who lacks payloads.
        """
        logged = self.configurations[-1][1]
        if self.forced is None or not self.is_forced():
            return logged
        return msgspec.structs.replace(self.forced, witnesses=logged.witnesses)

    def use(self, configuration: Configuration) -> None:
        """Set the configuration; a leader begins to track new members."""
        self.configuration = configuration
        if self.role != "leader":
            return
        last = max(1, self.log.last_index)  # a new member gets the configuration itself first
        tracked = self.progress
        self.progress = {peer: tracked[peer] if peer in tracked else Progress(next=last) for peer in self.others()}
        if self.unconfirmed:
            self.node.set_timer("confirm", 0)  # the remaining members may have answered already, and not answer again

    def configuration_committed(self, index: int) -> None:
        """After the commit of a configuration, a leader outside it steps down (§4.2.2), and a joint one is left (§4.3).

        Also called for the first entry of a term: a new leader may already know that the last configuration is
        committed, and no other server would continue the change.
        """
        self.settle()
        announce_members(self)
        if self.role != "leader" or index < self.configurations[-1][0]:
            return
        if self.settings.sends_removal_notices and self.configuration.serial:
            self.node.set_timer("removal", 0)
        if not self.configuration.may_lead(self.node.id):
            self.become_follower(self.term)
        elif self.configuration.is_joint and (self.configuration.leave or self.leaving):
            self.leave_joint()

    def settle(self) -> None:
        """End the operators' commands that this commit completes, and a forced quorum that is now in the log."""
        if self.forced is not None and self.configurations[-1][0] <= self.commit and not self.is_forced():
            self.forced = None
            self.node.save(forced=None)  # else a restart would bring it back, whatever the members are by then
        if self.orders:
            self.judge_commands()

    def leave_joint(self) -> None:
        self.leaving = False
        self.append_configuration(leave_joint(self.configuration))

    def append_configuration(self, configuration: Configuration) -> None:
        """Append a configuration that outranks every quorum that was forced before this term.

        This leader may have missed such a command. Its followers that obeyed would otherwise ignore all its changes.
        """
        forced = max(configuration.forced, self.term - self.term % FORCED_TERMS)
        self.add(Entry(self.term, msgspec.structs.replace(configuration, forced=forced)))

    # changing the configuration

    def may_change(self) -> bool:
        """Whether a change may begin: none is under way, and an entry of this term is committed.

        The single-server change as first published lacked the second condition: Ongaro, "bug in single-server
        membership changes", raft-dev, 2015. Without it two leaders can commit changes that don't overlap.
        """
        settled = self.configurations[-1][0] <= self.commit
        return settled and self.log.term_at(self.commit) == self.term

    def on_reconfigure(self, _: NodeId, request: Reconfigure) -> None:
        """Handle an operator's list of new members; a follower forwards it."""
        if self.takes(request):
            self.aim_at(request)

    def on_change_members(self, sender: NodeId, change: ChangeMembers) -> None:
        """Handle an operator's command to add and remove voters, relative to the goal or else the current members."""
        if not self.takes(change):
            return
        members = self.goal or self.configuration
        voters = tuple(sorted({*members.voters, *change.coming} - set(change.leaving)))
        learners = tuple(node for node in members.learners if node not in (*change.coming, *change.leaving))
        witnesses = tuple(node for node in members.witnesses if node in voters)
        self.aim_at(Reconfigure(voters, learners, witnesses, command=change.command))

    def aim_at(self, goal: Reconfigure) -> None:
        """Set these members as the goal; commands for other members are refused."""
        self.goal = goal
        self.judge_commands()
        self.go_on_with_changes()

    def on_leave_joint(self, _: NodeId, request: LeaveJoint) -> None:
        """Leave a joint configuration on an operator's command, at once or when it is committed."""
        if not self.takes(request):
            return
        self.leaving = self.configuration.is_joint
        if self.leaving and self.may_change():
            self.leave_joint()
        self.judge_commands()

    def go_on_with_changes(self) -> None:
        """Take the next step towards the operator's goal, if that is possible now."""
        goal = self.goal
        if goal is None or self.role != "leader" or not self.may_change():
            return
        if self.holds(goal):
            self.goal = None
            self.judge_commands()
            return
        try:
            step = self.next_step(normal(Target(goal.voters, goal.learners, goal.witnesses)), goal)
        except InvalidChange as reason:
            self.give_up_goal(goal, str(reason))
            return
        if step is not None:
            self.append_configuration(step)

    def give_up_goal(self, goal: Reconfigure, reason: str) -> None:
        """Refuse all commands for a goal that can't be reached."""
        self.node.emit(ChangeRefused(reason))
        self.goal = None
        self.end(goal.command, reason)
        self.judge_commands(reason)  # an earlier command may have had the same goal

    def next_step(self, target: Target, goal: Reconfigure) -> Configuration | None:
        """The configuration to append now; None while new voters catch up. Raises InvalidChange."""
        if unknown := sorted(set(target.voters + target.learners) - set(self.node.peers)):
            raise InvalidChange(f"there is no server {unknown[0] + 1}")
        if self.configuration.is_joint:
            raise InvalidChange("the configuration is joint: it must be left first")
        if self.settings.join_as == "learner":
            first = self.learners_first(target)
            if first is not None:
                return first
            if not self.have_caught_up(target):
                return None
        if self._has_own_quorums and not goal.joint and target.voters != self.configuration.voters:
            # Only majorities are sure to intersect across a change of one voter. Two of six servers can miss four of
            # the former five, although they meet any five of the six.
            return follow_up(self.configuration, target, joint=True)
        return follow_up(self.configuration, target, joint=goal.joint, leave=goal.leave)

    def learners_first(self, target: Target) -> Configuration | None:
        """Make new voters learners first: they get the log before they count (thesis §4.2.1)."""
        return catching_up(self.configuration, target)

    def have_caught_up(self, target: Target) -> bool:
        """Whether the new voters answer, and lack only a few entries.

        Without writes a silent server lacks none, but as a voter it may cost the quorum.
        """
        fresh = [node for node in target.voters if not self.configuration.is_voter(node)]
        least = self.log.last_index - self.settings.promote_lag
        followers = [self.progress[node] for node in fresh]
        return all(follower.active and follower.match >= max(1, least) for follower in followers)

    # recovery from the permanent loss of a majority

    def on_force_quorum(self, _: NodeId, request: ForceQuorum) -> None:
        """UNSAFE: make the servers that an operator names the only voters (see `ForceQuorum`).

        The configuration overrides the log of this server, and is kept on disk, until a leader of a later term has
        appended it to the log and it is committed.
        """
        if self.is_copy(request):
            return
        if self.node.id not in request.nodes:
            self.refuse(request.command, "it is none of them")
            return
        forced = self.forced_members(request.nodes, self.configuration.serial + 1)
        if not any(map(forced.may_lead, forced.voters)):
            self.node.emit(ChangeRefused("witnesses alone store nothing"))
            self.refuse(request.command, "witnesses alone store nothing")
            return
        self.become_follower(self.next_era(request.command))
        self.watch(request)  # in the new term, so that no leader of the old members judges it
        self.node.save(forced=(forced.voters, forced.serial, self.term))
        self.resume_forced(forced.voters, forced.serial, self.term)
        self.reset_election_timer()

    def is_copy(self, request: ForceQuorum) -> bool:
        """Whether the command is a duplicate. A command without a number is recognised by the servers that it names."""
        if request.command >= 0:
            return request.command in self.orders
        return self.is_forced_to(request.nodes)

    def is_forced_to(self, nodes: tuple[NodeId, ...]) -> bool:
        """Whether a forced configuration of these servers overrides the log."""
        return self.is_forced() and set(self.configuration.voters) == set(nodes)

    def next_era(self, command: int = -1) -> int:
        """A term in which no lost server can have led, so that no two leaders share a term.

        That includes leaders of an earlier forced quorum, which this server may not know of. An operator's commands are
        numbered, so each begins its own range of terms.
        """
        return max(self.term // FORCED_TERMS + 1, command + 1) * FORCED_TERMS

    def is_forced(self) -> bool:
        """Whether a forced configuration still overrides the log, which has neither it nor a later one."""
        return self.forced is not None and self.configurations[-1][1].forced < self.forced.forced

    def resume_forced(self, voters: tuple[NodeId, ...], serial: int, term: int) -> None:
        """Put a forced configuration into force, also after a restart.

        Emits it at each start: the server may have crashed after the save, before the event left.
        """
        self.node.emit(QuorumForced(tuple(voters), self.log.last_id.term, self.log.last_index, term))
        self.forced = msgspec.structs.replace(self.forced_members(voters, serial), forced=term)
        self.use(self.in_force())

    def forced_members(self, voters: tuple[NodeId, ...], serial: int) -> Configuration:
        """The configuration with only these voters; a witness stays a witness, since it has no payload."""
        return Configuration(tuple(sorted(voters)), witnesses=self.configuration.witnesses, serial=serial)

    def confirm_forced(self) -> None:
        """As the leader of a forced configuration, append it to the log, so that all servers get it.

        It carries the leader's term, since no follower was forced in a later one.
        """
        if self.is_forced():
            self.append_configuration(msgspec.structs.replace(self.configuration, forced=self.term))


def announce_members(raft: RaftBase) -> None:
    """A leader announces the committed members to its callers; see `actors/member_news.py`.

    A member is left out until it has the configuration, so that callers don't begin to use one that never ran.
    """
    if raft.role != "leader" or not raft.settings._announces_members:
        return
    index, configuration = next(entry for entry in reversed(raft.configurations) if entry[0] <= raft.commit)
    peers, records = raft.node.peers, []
    if configuration.serial:
        version, members = (raft.log.term_at(raft.commit), raft.commit), set(configuration.members)
        lagging = {peer for peer, follower in raft.progress.items() if peer in members and follower.match < index}
        records = [MemberRecord(peer, version, peer in members) for peer in peers if peer not in lagging]
    announce(raft.node, MemberNews(raft._announced_spares(raft.settings, peers), tuple(records)))
