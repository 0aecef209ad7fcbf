# cython: language_level=3
"""Raft's invariants, compiled: a first look after each handler, which only ever says that all of them hold.

In any doubt the check in Python runs, so it is always `invariants.py` that finds a mistake and words it.
"""

include "layout.pxi"

from functools import cache

from splitbrain.actors.layout import fields_of
from splitbrain.actors.protocols.raft.base import FORCED_TERMS as FORCED_TERMS_
from splitbrain.actors.protocols.raft.invariants import Invariants
from splitbrain.actors.state.configuration import overlap

DEF MOST_FOLLOWERS = 32
DEF OWN_VALUES = 4  # of `Invariants.grows`, before those of the followers

cdef long long FORCED_TERMS = FORCED_TERMS_

STANDS_FOR = (
    *("check", "check_leader", "in_force", "is_needed", "is_witness", "grows"),
    *("check_with_peers", "can_win", "last_on_disk", "era", "check_match"),
)
cdef dict COPIED = {name: getattr(Invariants, name) for name in (*STANDS_FOR, *fields_of(RaftBase))}


@cache
def fits(kind: type) -> bool:
    """Whether a class overrides none of the methods that are done without here, and hides no field."""
    return all(getattr(kind, name) is copied for name, copied in COPIED.items())


def quick_check(actor: object, peers: dict | None, look: object) -> object:
    """The compiled `Actor.quick_check`."""
    return QuickCheck(actor, peers, look) if fits(type(actor)) else look


cdef class QuickCheck:
    """The check of one incarnation of a server."""

    cdef RaftBase raft
    cdef dict peers
    cdef object look
    cdef dict grown  # the last result of `grows`, which `look` keeps too; None: there is none to go by
    cdef list names  # its keys, and what they were made of
    cdef long long term, lives
    cdef long long[MOST_FOLLOWERS] followers, losses
    cdef long long[OWN_VALUES + MOST_FOLLOWERS] values

    def __init__(self, RaftBase raft, dict peers, object look) -> None:
        self.raft, self.peers, self.look = raft, peers, look

    def __call__(self, *given: object) -> None:
        try:
            if is_sound(self.raft) and agrees_with(self.raft, self.peers) and self.has_grown():
                return
        except Exception:
            pass  # a wrong state may break the checks themselves
        grown = self.look(*given)
        try:
            self.note(grown)
        except Exception:
            self.grown = None

    cdef int note(self, dict grown) except -1:
        """Keep the result of `grows`, to bring it up to date for as long as its names stay the same."""
        cdef Progress follower
        cdef int place
        self.grown = None
        if grown is None or len(<dict?>self.raft.progress) > MOST_FOLLOWERS:
            return 0
        self.names, self.term, self.lives = list(grown), self.raft.term, self.raft.lives
        for place, value in enumerate(grown.values()):
            self.values[place] = value
        for place, (peer, follower) in enumerate((<dict>self.raft.progress).items()):
            self.followers[place], self.losses[place] = peer, follower.losses
        self.grown = grown
        return 0

    cdef bint has_grown(self) except -1:
        """See `Invariants.grows`: whether its names are the same, and no value is less than before."""
        cdef RaftBase raft = self.raft
        cdef Log log = log_of(raft)
        cdef Progress follower
        cdef int place = 0
        if self.grown is None or len(<dict?>raft.progress) + OWN_VALUES != len(self.names):
            return False
        if <long long>raft.term != self.term or <long long>raft.lives != self.lives:
            return False
        for peer, follower in (<dict>raft.progress).items():
            if <long long>peer != self.followers[place] or <long long>follower.losses != self.losses[place]:
                return False
            if not self.grows_to(OWN_VALUES + place, follower.match):
                return False
            place += 1
        return (
            self.grows_to(1, raft.commit)
            and self.grows_to(2, raft.voted_for is not None)
            and self.grows_to(3, <long long>log.last_index if last_id(log).term == self.term else 0)
        )

    cdef bint grows_to(self, int place, long long value) except -1:
        """Whether a value is no less than before; it is noted if so."""
        if value > self.values[place]:
            self.values[place] = value
            self.grown[self.names[place]] = value
        return value == self.values[place]


# one server


cdef bint is_sound(RaftBase raft) except -1:
    """The compiled `Invariants.check`."""
    cdef Log log = log_of(raft)
    cdef Configuration configuration = members_of(raft.configuration)
    cdef long long commit = raft.commit, start = log.start
    if <long long>raft.applied != commit or not start <= commit <= <long long>log.last_index:
        return False
    if start != 0 and raft.snapshot is None:
        return False
    logged = (<list?>raft.configurations)[-1][1]
    if raft.forced is None:
        if not is_same(configuration, logged):
            return False
    elif not is_same(configuration, (<object>raft).in_force()):
        return False
    elif configuration.forced != max(raft.forced.forced, logged.forced):
        return False
    elif configuration.witnesses != logged.witnesses:
        return False
    if raft.role != "follower" and (raft.rotten is not None or is_witness(raft)):
        return False
    if raft.role == "leader":
        return leads_soundly(raft, configuration)
    if raft.waiting or raft.progress:
        return False
    return raft.role != "candidate" or (raft.voted_for == raft.node.id and is_needed(raft))


cdef bint leads_soundly(RaftBase raft, Configuration configuration) except -1:
    """The compiled `Invariants.check_leader`."""
    cdef Progress follower
    cdef long long last = log_of(raft).last_index, match
    cdef unsigned long long followed = 0, members
    me = raft.node.id
    if raft.leader != me or raft.voted_for != me:
        return False
    for peer, follower in (<dict?>raft.progress).items():
        if type(follower) is not Progress:
            return False
        match = follower.match
        if match >= <long long>follower.next or match > last:
            return False
        followed |= bit(peer)
    members = bits(configuration.voters) | bits(configuration.outgoing) | bits(configuration.learners)
    return followed == members & ~bit(me)


cdef bint is_needed(RaftBase raft) except -1:
    """The compiled `Elections.is_needed`."""
    cdef unsigned long long me = bit(raft.node.id)
    if may_lead(members_of(raft.configuration)) & me:
        return True
    if is_witness(raft):
        return False
    for index, configuration in reversed(<list?>raft.configurations):
        if may_lead(members_of(configuration)) & me:
            return True
        if <long long>index <= <long long>raft.commit:
            break
    return False


cdef bint is_witness(RaftBase raft) except -1:
    """The compiled `RaftBase.is_witness`."""
    return (bits(members_of(raft.configuration).witnesses) & bit(raft.node.id)) != 0


# a leader and its peers


cdef bint agrees_with(RaftBase raft, dict peers) except -1:
    """The compiled `Invariants.check_with_peers`."""
    if peers is None or raft.role != "leader":
        return True
    cdef RaftBase peer
    cdef long long term = raft.term, commit = raft.commit
    cdef Place committed = Place(term_at(log_of(raft), commit), commit)
    for peer in peers.values():
        if type(peer) is not type(raft):
            return False
    if committed.term < term and raft.configurations[-1][0] <= raft.commit and not raft.forced:
        (<object>raft).check_votes(peers)
    for node, peer in peers.items():
        if <long long>peer.commit < commit and not holds(log_of(peer), committed):
            if can_win(peer, peers):
                return False
        elif <long long>peer.term <= term and not is_same(peer.configuration, raft.configuration):
            if can_win(peer, peers) and not overlap(peer.configuration, raft.configuration):
                return False
        if <long long>peer.term == term:
            follower = (<dict>raft.progress).get(node)
            if follower is not None and peer.leader == raft.leader:
                if not matches(log_of(raft), log_of(peer), (<Progress?>follower).match):
                    return False
        elif peer.role == "leader" and <long long>peer.term < term and era(peer) == era(raft):
            if (<object>peer).holds_lease():
                return False
    return True


cdef bint can_win(RaftBase raft, dict peers) except -1:
    """The compiled `Invariants.can_win`."""
    cdef RaftBase peer
    cdef Configuration configuration = members_of(raft.configuration)
    cdef Place last = last_id(log_of(raft)), other
    cdef unsigned long long votes = 0
    if raft.rotten or not is_needed(raft):
        return False
    for node, peer in peers.items():
        if not peer.rotten:
            other = last_on_disk(peer)
            if other.term < last.term or (other.term == last.term and other.index <= last.index):
                votes |= bit(node)
    for peer in peers.values():
        if peer.forced or era(peer):
            return False
    return elects(configuration.voters, votes) and elects(configuration.outgoing, votes)


cdef Place last_on_disk(RaftBase raft) except *:
    """The compiled `Invariants.last_on_disk`."""
    cdef Log log = log_of(raft)
    cdef long long stored = raft.stored
    if (<RaftSettings?>raft.settings).parallel_write and stored > <long long>log.start:
        return Place(term_at(log, stored), stored)
    return last_id(log)


cdef long long era(RaftBase raft) except? -1:
    """The compiled `Invariants.era`."""
    return <long long>members_of(raft.configuration).forced // FORCED_TERMS


cdef bint matches(Log mine, Log its, long long match) except -1:
    """The compiled `Invariants.check_match`."""
    if <long long>mine.start <= match and <long long>its.start <= match <= <long long>its.last_index:
        return term_at(mine, match) == term_at(its, match)
    return True


# logs and members. What these don't know raises an error, and so is left to Python.


cdef struct Place:
    long long term
    long long index


cdef Log log_of(RaftBase raft):
    if type(raft.log) is not Log:
        raise TypeError
    return <Log>raft.log


cdef long long term_at(Log log, long long index) except? -1:
    """The compiled `Log.term_at`."""
    cdef long long place = index - <long long>log.start - 1
    if place < -1:
        raise IndexError
    return log.start_term if place == -1 else (<Entry?>(<list?>log.entries)[place]).term


cdef Place last_id(Log log) except *:
    """The compiled `Log.last_id`."""
    return Place((<Entry?>(<list?>log.entries)[-1]).term if log.entries else log.start_term, log.last_index)


cdef bint holds(Log log, Place place) except -1:
    """The compiled `Log.holds`."""
    return -1 <= place.index - <long long>log.start - 1 < len(log.entries) and term_at(log, place.index) == place.term


cdef Configuration members_of(object configuration):
    if type(configuration) is not Configuration:
        raise TypeError
    return <Configuration>configuration


cdef bint is_same(object one, object other) except -1:
    return one is other or one == other


cdef unsigned long long may_lead(Configuration configuration) except? 0:
    """The nodes of which `Configuration.may_lead` is true."""
    return (bits(configuration.voters) | bits(configuration.outgoing)) & ~bits(configuration.witnesses)


cdef bint elects(tuple voters, unsigned long long votes) except -1:
    """Whether `quorum.election` is won."""
    cdef Py_ssize_t granted = 0
    for voter in voters:
        granted += (bit(voter) & votes) != 0
    return not voters or 2 * granted > len(voters)


cdef unsigned long long bits(tuple nodes) except? 0:
    """A set of nodes, as one bit for each."""
    cdef unsigned long long found = 0
    for node in nodes:
        found |= bit(node)
    return found


cdef unsigned long long bit(long long node) except 0:
    if not 0 <= node < 64:
        raise OverflowError
    return 1ULL << node
