"""The membership of a Raft cluster as a value, and its allowed changes as pure functions.

A server uses the latest configuration in its log, committed or not (Ongaro and Ousterhout 2014, §6). There are two ways
to change it: by one voter, so that the old and new majorities always overlap (Ongaro, "Consensus: bridging theory and
practice", 2014, §4.1), or by joint consensus, in which both sets must agree until the joint configuration is left
(§4.3).
"""

from collections.abc import Collection, Mapping
from itertools import combinations
from typing import ClassVar

import msgspec

from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.state.quorum import Election, agreed, both, election, majority


class InvalidChange(ValueError):
    """A change that is not allowed; the message has the reason."""


class Configuration(Message, frozen=True):
    """Members by role. As a log entry it takes effect as soon as it is appended."""

    voters: tuple[NodeId, ...]
    outgoing: tuple[NodeId, ...] = ()  # while the configuration is joint: the voters of the old one
    learners: tuple[NodeId, ...] = ()  # get the log, but don't count for majorities
    witnesses: tuple[NodeId, ...] = ()  # store no payload and never lead; stay listed even after they have left
    leave: bool = True  # if joint: whether the leader leaves it automatically once it is committed
    serial: int = 0  # counts the changes since the cluster began
    forced: int = 0  # the first term of a quorum that an operator forced; 0: none

    process: ClassVar[int] = -2  # identifies configurations in events, where commands have their client's process

    @property
    def is_joint(self) -> bool:
        return bool(self.outgoing)

    @property
    def voter_sets(self) -> tuple[tuple[NodeId, ...], ...]:
        """The sets that must each supply a quorum: two while it is joint."""
        return (self.voters, self.outgoing) if self.outgoing else (self.voters,)

    @property
    def members(self) -> tuple[NodeId, ...]:
        """All nodes that get the log."""
        return tuple(sorted({*self.voters, *self.outgoing, *self.learners}))

    def is_voter(self, node: NodeId) -> bool:
        """Whether this node's vote counts in either set."""
        return node in self.voters or node in self.outgoing

    def may_lead(self, node: NodeId) -> bool:
        return self.is_voter(node) and node not in self.witnesses

    def agreed(self, reached: Mapping[NodeId, int]) -> int:
        """The largest index that a majority, of both sets if joint, has reached."""
        index = agreed(self.voters, reached)
        return min(index, agreed(self.outgoing, reached)) if self.outgoing else index

    def election(self, granted: Collection[NodeId], refused: Collection[NodeId] = ()) -> Election:
        """The state of an election: a candidate needs a majority of each set."""
        state = election(self.voters, granted, refused)
        return both(state, election(self.outgoing, granted, refused)) if self.outgoing else state


def overlap(one: Configuration, other: Configuration) -> bool:
    """Whether every majority of one configuration shares a node with every majority of the other.

    This is also the right test for other quorums. With those, all changes are joint, so that successive configurations
    have a whole set of voters in common.
    """
    voter_sets = [voters for voters in (other.voters, other.outgoing) if voters]
    if any(majorities_overlap(mine, voters) for mine in (one.voters, one.outgoing) if mine for voters in voter_sets):
        return True
    members = sorted({*one.members, *other.members})
    subsets = [set(chosen) for size in range(len(members) + 1) for chosen in combinations(members, size)]
    their_quorums = [chosen for chosen in subsets if other.election(chosen) == "won"]
    return all(chosen & quorum for chosen in subsets if one.election(chosen) == "won" for quorum in their_quorums)


def majorities_overlap(one: tuple[NodeId, ...], other: tuple[NodeId, ...]) -> bool:
    """Whether each majority of one set shares a node with each majority of the other.

    A majority takes nodes that are in both sets only if its set has too few others. The majorities overlap if together
    they need more of these common nodes than there are.
    """
    common = len(set(one) & set(other))
    needed = (majority(len(voters)) - (len(voters) - common) for voters in (one, other))
    return sum(max(0, share) for share in needed) > common


class Target(Message, frozen=True):
    """The membership that a change aims for."""

    voters: tuple[NodeId, ...]
    learners: tuple[NodeId, ...] = ()
    witnesses: tuple[NodeId, ...] = ()

    def is_reached(self, now: Configuration) -> bool:
        """Whether the configuration has exactly these members, and is not joint."""
        same = (now.voters, now.learners) == (self.voters, self.learners)
        return same and not now.is_joint and set(now.witnesses) & set(now.members) == set(self.witnesses)


def normal(target: Target) -> Target:
    """The target with its members in order. Raises InvalidChange if no cluster could work with them."""
    voters, learners, witnesses = (
        tuple(sorted(set(part))) for part in (target.voters, target.learners, target.witnesses)
    )
    if not voters:
        raise InvalidChange("a cluster needs a voter")
    if set(voters) & set(learners):
        raise InvalidChange("a node is a voter or a learner, not both")
    if not set(witnesses) <= set(voters):
        raise InvalidChange("a witness is one of the voters")
    if set(witnesses) == set(voters):
        raise InvalidChange("witnesses alone store nothing; a voter that is none must stay")
    return Target(voters, learners, witnesses)


def follow_up(now: Configuration, target: Target, *, joint: bool, leave: bool = True) -> Configuration:
    """The configuration to append next on the way to the target.

    A change of at most one voter is made at once, unless joint consensus is requested; a larger one always needs it.

    Raises: InvalidChange if a change is under way, nothing would change, or a witness, even one that left, would turn
        into a full member or back: its disk has the wrong data for that.
    """
    target = normal(target)
    if now.is_joint:
        raise InvalidChange("the configuration is joint: it must be left first")
    if target.is_reached(now):
        raise InvalidChange("these are the members already")
    full = {*target.voters, *target.learners} - set(target.witnesses)
    if full & set(now.witnesses):
        raise InvalidChange("a witness stores no payload, so it can't become a full member")
    if set(target.witnesses) & {*now.voters, *now.learners} - set(now.witnesses):
        raise InvalidChange("a full member can't become a witness; remove it first")
    changed = set(target.voters) ^ set(now.voters)
    outgoing = now.voters if joint or len(changed) > 1 else ()
    witnesses = tuple(sorted({*target.witnesses, *now.witnesses}))
    return Configuration(target.voters, outgoing, target.learners, witnesses, leave, now.serial + 1, now.forced)


def leave_joint(now: Configuration) -> Configuration:
    """The configuration C-new after C-old,new. Raises InvalidChange if there is nothing to leave."""
    if not now.is_joint:
        raise InvalidChange("the configuration is not joint")
    return Configuration(now.voters, (), now.learners, now.witnesses, serial=now.serial + 1, forced=now.forced)


def catching_up(now: Configuration, target: Target) -> Configuration | None:
    """The step that lets new voters get the log before they count (thesis §4.2.1): they become learners first.

    Returns: None if every voter of the target is a member.
    """
    missing = set(target.voters) - set(now.members)
    if not missing:
        return None
    learners = tuple(sorted({*now.learners, *missing}))
    witnesses = tuple(sorted({*now.witnesses, *(missing & set(target.witnesses))}))
    return msgspec.structs.replace(now, learners=learners, witnesses=witnesses, serial=now.serial + 1)
