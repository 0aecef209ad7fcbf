"""Server 0 alone, in term 2, with a log of two entries of terms 1 and 2. Other keywords are Raft's settings.

Its election time-out is 150 to 300 ms, its clock is at 0, and its node has recorded nothing yet.
"""

from support.fabrics.fake_node import command, tell
from support.raft.alone import CLIENT, disk, entries, heartbeat, paper, raft

from splitbrain.actors.client import Request
from splitbrain.actors.protocols.raft.messages import Appended, LogStored, Vote
from splitbrain.actors.protocols.raft.raft import Raft


def restarted(*, servers=3, kind=Raft, rotten_end=None, **settings):
    """It knows no leader. With `rotten_end`, bit rot has destroyed its further entries, up to that index."""
    stored = disk(2, entries(1, 2))
    if rotten_end is not None:
        stored.rotten["log"] = rotten_end
    return raft(stored, servers=servers, kind=kind, settings=paper(**settings))


def following(*, commit=2, **settings):
    """It follows server 1."""
    server, node = restarted(**settings)
    tell(server, 1, heartbeat(server, commit=commit))
    node.forget()
    return server, node


def elected(*, servers=3, kind=Raft, **settings):
    """It leads, but has committed nothing."""
    server, node = raft(disk(1, entries(1)), servers=servers, kind=kind, settings=paper(**settings))
    win_election(server)
    node.forget()
    return server, node


def leading(**settings):
    """It leads, and all members have acknowledged its log."""
    server, node = elected(**settings)
    acknowledge(server, *server.others())
    node.forget()
    return server, node


def win_election(server):
    server.become_candidate()
    for voter in server.other_voters():
        tell(server, voter, Vote(server.term, True))


def acknowledge(server, *followers):
    """These followers, and the leader's own disk, acknowledge the log and the round as they are now."""
    reply = Appended(server.term, server.log.last_index, server.round)
    if server.settings.parallel_write:
        tell(server, 0, LogStored(reply.term, reply.match))
    for follower in followers:
        tell(server, follower, reply)


def request(server, function="write", *, process=7, serial=1):
    """A client's command arrives. Returns that command."""
    sent = command(process, serial, function)
    tell(server, CLIENT, Request(sent))
    return sent
