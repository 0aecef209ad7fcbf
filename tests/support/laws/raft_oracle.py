"""What Raft owes its users, from reachability and round trips alone. It imports nothing of splitbrain."""

from dataclasses import dataclass
from itertools import combinations, product

from support.laws.network import MS, Layout, delivers, reached

RETRY_PAUSE_NS = 50 * MS


@dataclass(frozen=True)
class Cluster:
    """A drawn cluster and its clients. Of the settings and the routing, only declared fields are read."""

    layout: Layout
    settings: object
    routing: object
    read_at: str

    @property
    def voters(self):
        return list(self.layout.servers)[: self.settings.voters]

    @property
    def members(self):
        return list(self.layout.servers)[: len(self.voters) + self.settings.learners]

    @property
    def witnesses(self):
        return set(self.voters[len(self.voters) - self.settings.witnesses :])

    @property
    def is_like_etcd(self):
        raft = self.settings
        return bool(raft.like_etcd) and raft.forward and raft.parallel_write and raft.check_quorum == "shortest"

    @property
    def notifies_removed(self):
        return self.settings.removal_notices in ("auto", True)

    def first_servers(self, user):
        """Those that a user's operations go to first, unless it follows the leader."""
        return list(self.layout.servers) if self.routing.choose == "spread" else self.layout.servers_in(user)


# who is answered


def removed_by(faults):
    return {server for fault in faults for server in fault.removed}


def voter_sets(cluster, faults):
    """The voters after any part of the removals, since another fault may keep one from being committed."""
    removed = sorted(removed_by(faults))
    parts = (part for size in range(len(removed) + 1) for part in combinations(removed, size))
    return [voters for part in parts if (voters := set(cluster.voters) - set(part)) - cluster.witnesses]


def possible_leaders(cluster, faults):
    """The servers that may exchange messages with a majority."""
    return {
        leader
        for voters in voter_sets(cluster, faults)
        for leader in voters - cluster.witnesses
        if 2 * sum(delivers(faults, leader, one) and delivers(faults, one, leader) for one in voters) > len(voters)
    }


def has_path(layout, faults, sender, receiver):
    """Whether a message may arrive, directly or by way of servers."""
    senders = {sender}
    for _ in layout.servers:
        senders |= {to for one, to in product(senders, layout.servers) if delivers(faults, one, to)}
    return any(delivers(faults, one, receiver) for one in senders)


def may_write(cluster, faults, user):
    return any(
        has_path(cluster.layout, faults, user, leader) and has_path(cluster.layout, faults, leader, user)
        for leader in possible_leaders(cluster, faults)
    )


def has_working_quorum(cluster, faults, voters):
    """Whether a majority all reach each other. A witness may have the best log, unless they reach all who store one."""
    for quorum in map(set, combinations(voters, len(voters) // 2 + 1)):
        needed = quorum | (set(cluster.voters) - cluster.witnesses if quorum & cluster.witnesses else set())
        if all(needed <= reached(cluster.layout, faults, server) for server in needed):
            return True
    return False


def owed_answers(cluster, faults, user):
    """Which of a user's operations must be answered once the cluster has settled: "all", "some" or "none"."""
    layout, settings, leaders = cluster.layout, cluster.settings, possible_leaders(cluster, faults)
    has_quorum = all(has_working_quorum(cluster, faults, voters) for voters in voter_sets(cluster, faults))
    if not has_quorum or not leaders <= reached(layout, faults, user):
        return "none"
    led = {server for server in reached(layout, faults, user) if leaders <= reached(layout, faults, server)}
    strays = {one for one in set(layout.servers) - led if any(delivers(faults, one, to) for to in (user, *led))}
    unaware = set() if cluster.notifies_removed else removed_by(faults)
    if (strays or unaware) and not (settings.pre_vote and settings.check_quorum):
        return "none"
    serving = led & set(cluster.members) - removed_by(faults)
    first = set(cluster.first_servers(user))
    if not {"anywhere": serving, "region": first & serving, "never": first <= serving}[cluster.routing.failover]:
        return "none"
    return "some" if strays or (unaware and cluster.is_like_etcd) else "all"


# how long an answer takes


def quorum_rtt_ns(cluster, leader):
    return sorted(cluster.layout.rtt_ns(leader, voter) for voter in cluster.voters)[len(cluster.voters) // 2]


def commit_ns(cluster, leader):
    syncs = 1 if cluster.settings.parallel_write or len(cluster.voters) == 1 else 2
    return quorum_rtt_ns(cluster, leader) + syncs * cluster.layout.fsync_ns


def other_syncs_ns(cluster):
    """The most that an operation usually waits for the syncs of frequent snapshots, and of etcd's loop or database."""
    every = cluster.settings.snapshot_every
    return 2 * cluster.layout.fsync_ns * (cluster.is_like_etcd + (every is not None and every <= 5))


def write_ns(cluster, user, first, leader):
    """The latency of a command that goes to the server `first`, and then through the log."""
    rtt_ns = cluster.layout.rtt_ns
    if first == leader or (cluster.is_like_etcd and first not in cluster.witnesses):
        way_ns = rtt_ns(user, first) + rtt_ns(first, leader)
    elif cluster.settings.forward and not cluster.is_like_etcd:
        way_ns = (rtt_ns(user, first) + rtt_ns(first, leader) + rtt_ns(leader, user)) // 2
    else:
        way_ns = rtt_ns(user, first) + rtt_ns(user, leader)
    return way_ns + commit_ns(cluster, leader)


def reads_ns(cluster, user, first, leader):
    """The latencies of a read that bypasses the log: two, if a lease or a bound on staleness may have run out."""
    settings, rtt_ns = cluster.settings, cluster.layout.rtt_ns
    is_served_there = first == leader or (settings.reads in ("follower", "stale") and first not in cluster.witnesses)
    local_ns = rtt_ns(user, first) + (0 if is_served_there else rtt_ns(user, leader))
    asked_ns = local_ns + (rtt_ns(first, leader) if is_served_there else 0)
    confirmed_ns = asked_ns + quorum_rtt_ns(cluster, leader)
    if settings.reads == "stale" and settings.staleness_ns is None:
        return [local_ns]
    if settings.upgrade:  # servers of the first version read through the log, after a redirect
        return [confirmed_ns, asked_ns + commit_ns(cluster, leader) + max(rtt_ns(user, leader), rtt_ns(first, leader))]
    if settings.reads == "lease":
        shortest_ns, drift = settings.election_timeout_ns[0], settings.clock_drift
        renewal_ns = (settings.heartbeat_ns or shortest_ns // 3) + quorum_rtt_ns(cluster, leader)
        return [local_ns] if renewal_ns < shortest_ns * (1 - drift) / (1 + drift) else [local_ns, confirmed_ns]
    return [local_ns, confirmed_ns] if settings.reads == "stale" else [confirmed_ns]


def latency_range_ns(cluster, user, function, leaders):
    """The shortest and the longest latency of an idle cluster, over the servers that a user may send to."""
    firsts, choose, leader = cluster.first_servers(user), cluster.routing.choose, leaders[-1]
    if choose in ("auto", "leader") and not (function == "read" and cluster.read_at == "near"):
        is_redirected = not cluster.is_like_etcd and function == "write"
        firsts = [leader] if is_redirected else [*firsts, leader]
        if cluster.is_like_etcd and cluster.settings.reads in ("read-index", "lease"):
            firsts += leaders  # a read's redirect named a former leader, which goes on answering writes
    search_ns = 0
    if not set(firsts) <= set(cluster.members):  # such a server names no leader, so the client draws another
        firsts = list(cluster.layout.servers)
        search_ns = 2 * len(firsts) * (RETRY_PAUSE_NS + cluster.layout.longest_rtt_ns)
    if function == "write" or cluster.settings.reads == "log":
        times_ns = [write_ns(cluster, user, first, leader) for first in firsts]
    else:
        times_ns = [time_ns for first in firsts for time_ns in reads_ns(cluster, user, first, leader)]
    return min(times_ns), max(times_ns) + search_ns
