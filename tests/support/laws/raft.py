"""Raft's laws, each a function of a seed that returns what it could judge. See tests/laws/test_raft_laws.py.

To search: PYTHONPATH=tests python -m support.laws.raft FIRST_SEED CPU_MINUTES
"""

from itertools import product
from math import ceil
from random import Random
from statistics import median

from support.laws import raft_oracle as oracle
from support.laws.experiment import draw_clients, require, run, scheduled, search
from support.laws.network import FAULTS, Fault, draw_faults, draw_layout
from support.laws.settings import as_file, draw_settings, time_text

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.actors.settings import MS, SECOND
from splitbrain.experiments.define.spec.problem import InvalidFile
from splitbrain.experiments.run.trial import plan_of

# Even draws would seldom combine the settings that most users have.
ETCD = {"forward": True, "parallel_write": True, "check_quorum": "shortest"}
PRESETS = ({}, {"pre_vote": True}, ETCD, ETCD | {"pre_vote": True, "like_etcd": "auto", "removal_notices": "auto"})
ANSWERS = (None, "session-expired")  # a small `session_entries` asks for that error
ELECTIONS = 10  # longest election time-outs, within which a working quorum has a leader


def round_ns(layout):
    """The longest time of a vote or a commit."""
    return layout.longest_rtt_ns + 2 * layout.fsync_ns


def draw_raft(rng, layout, **fixed):
    """Settings whose election time-outs are well above a round, as the manual demands."""
    shortest_ms = max(150, 4 * round_ns(layout) // MS) * rng.choice([1, 2])
    given = {
        "election_timeout_ns": (shortest_ms * MS, int(shortest_ms * rng.choice([1.25, 2, 2])) * MS),
        "heartbeat_ns": lambda rng, _: rng.choice([None, int(shortest_ms * rng.choice([0.1, 0.1, 0.4, 0.6])) * MS]),
    }
    return draw_settings(rng, RaftSettings, layout, given=given | rng.choice(PRESETS) | fixed)


def draw_cluster(rng, *, timeouts, **fixed):
    """A `Cluster`, and its valid experiment without faults. Clients wait for so many shortest election time-outs."""
    while True:
        layout = draw_layout(rng)
        settings = draw_raft(rng, layout, **fixed)
        clients, routing, _ = draw_clients(rng, layout, int(timeouts * settings.election_timeout_ns[0]))
        document = {
            "name": "law",
            "seed": rng.randrange(10**6),
            "cluster": layout.as_file(),
            "system": {"raft": as_file(settings)},
            "workload": {"register": clients},
            "duration": "10s",
        }
        try:
            plan_of(document)
        except InvalidFile:  # some rules need the whole file, such as that a first leader is a voter
            continue
        return oracle.Cluster(layout, settings, routing, clients["read_at"]), document


def set_load(document, *, every_ns, duration_ns, **keys):
    document["workload"]["register"] |= {"rate": f"{SECOND / every_ns:.2f}/s", **keys}
    document["duration"] = time_text(duration_ns)


def passed(document):
    """The trial of an experiment, which must have broken no check."""
    trial = run(document)
    require(not (trial.violated or trial.error or trial.is_cut_off), trial.error or trial.reasons, document)
    return trial


def operations_of(recording, user, since_ns):
    regions = recording.topology.regions
    return [one for one in recording.history if regions[one.node] == user and one.invoke_ns >= since_ns]


# safety


def _leader_fault(rng, _):
    """A fault wherever the leader is. Like the next kind, it has no model of reachability, and safety needs none."""
    steps = [
        {"partition": {"isolate": "leader"}},
        {"partition": {"isolate": "leader", "direction": rng.choice(["in", "out"])}},
        {rng.choice(["crash", "pause"]): {"nodes": "leader"}},
    ]
    return Fault(rng.choice(steps))


def _operation(rng, _):
    steps = [
        {"transfer": {"to": "random"}},
        {"kill": {"nodes": "leader", "grace": "1s"}},
        {"rolling_restart": {"nodes": "all", "down": "20ms", "pause": "20ms"}},
        {"crash": {"nodes": "all"}, "max_affected": "all"},
        {"add_node": {"nodes": "random"}},
    ]
    return Fault(rng.choice(steps))


def draw_episode(rng, cluster):
    """One or two faults. Often the first leaves the leader a bare majority, so that each server's promise counts."""
    layout, kinds = cluster.layout, rng.choice([FAULTS, (_leader_fault,), (_operation, rng.choice(FAULTS))])
    if rng.random() < 0.5:
        return draw_faults(rng, layout, kinds)
    minority = ["follower"] * max(1, (len(cluster.voters) - 1) // 2)
    return [Fault({"partition": {"between": ["leader", minority]}}), rng.choice(kinds)(rng, layout)]


def draw_safety_experiment(seed, **fixed):
    """Six episodes of one or two faults, while one clock drifts by as much as the settings allow."""
    rng = Random(f"safety {seed}")
    cluster, document = draw_cluster(rng, timeouts=rng.choice([0.5, 2]), **fixed)
    settings, timeout_ns = cluster.settings, cluster.settings.election_timeout_ns[1]
    steps = document["chaos"] = []
    for episode_ns in range(2 * timeout_ns, 32 * timeout_ns, 5 * timeout_ns):
        for number, fault in enumerate(draw_episode(rng, cluster)):
            begin_ns = episode_ns + number * rng.randrange(0, 3 * timeout_ns, MS)
            steps.append(scheduled(fault, begin_ns, episode_ns + 4 * timeout_ns))
    if ppm := int(settings.clock_drift * 1e6) * rng.choice([-1, 0, 1]):
        steps.append({"at": "1ms", "clock_drift": {"nodes": "random", "ppm": ppm}})
    set_load(document, every_ns=timeout_ns // 10, duration_ns=35 * timeout_ns, keys=2)
    document["check"] = ["raft-safety", "invariants", *(["linearizable"] if settings.reads != "stale" else [])]
    return cluster, document


def safety(seed):
    """No fault loses a committed write, lets a leader's lease overlap the next leader, or breaks linearizability."""
    return passed(draw_safety_experiment(seed)[1]).decided


def bounded_staleness(seed):
    """A stale read has every write that was acknowledged `staleness` before it began, by the slowest clock."""

    def staleness_ns(rng, drawn):
        return int(drawn["election_timeout_ns"][1] * rng.choice([0.3, 1, 2]))

    cluster, document = draw_safety_experiment(seed, reads="stale", staleness_ns=staleness_ns)
    slowest_ppm = min([0, *(step["clock_drift"]["ppm"] for step in document["chaos"] if "clock_drift" in step)])
    within_ns = ceil(cluster.settings.staleness_ns / (1 + slowest_ppm / 1e6))
    document["check"] = [{"staleness": {"within": time_text(within_ns)}}]
    return passed(document).decided


# availability


def availability(seed):
    """Users who reach a working quorum are answered, and those who reach none get no write acknowledged."""
    rng = Random(f"availability {seed}")
    cluster, document = draw_cluster(rng, timeouts=8)
    layout, (shortest_ns, longest_ns) = cluster.layout, cluster.settings.election_timeout_ns
    faults, timeout_ns = draw_faults(rng, layout), 8 * shortest_ns
    broken_ns = 6 * longest_ns + 200 * MS  # the grace of a kill
    settled_ns = broken_ns + ELECTIONS * longest_ns + len(layout.servers) * timeout_ns + cluster.routing.probe_every_ns
    end_ns = settled_ns + 4 * timeout_ns
    document["chaos"] = [
        scheduled(fault, rng.randrange(3 * longest_ns, 6 * longest_ns, MS), end_ns) | {"max_affected": "all"}
        for fault in faults
    ]
    window = cluster.settings.batch * cluster.settings.in_flight
    set_load(document, every_ns=max(shortest_ns // 3, 3 * round_ns(layout) // window), duration_ns=end_ns, clients=120)
    recording, judged = passed(document).recording, []
    for user in layout.users:
        if not oracle.may_write(cluster, faults, user):
            writes = [one for one in operations_of(recording, user, broken_ns) if one.function == "write"]
            acknowledged = [one for one in writes if one.outcome == "ok" and one.return_ns < end_ns]
            require(not acknowledged, f"{user} reaches no quorum, but has written: {acknowledged[:1]}", document)
            judged.append("no write")
        elif (owed := oracle.owed_answers(cluster, faults, user)) != "none":
            errors = [
                one.error for one in operations_of(recording, user, settled_ns) if one.invoke_ns < end_ns - timeout_ns
            ]
            failed = [error for error in errors if error not in ANSWERS]
            holds = not failed or (owed == "some" and len(failed) < len(errors))
            require(holds, f"{user} is owed {owed} answers, but {len(failed)} of {len(errors)} failed", document)
            judged.append(owed)
    return judged


# latency


def latency(seed):
    """Without faults the leader stays, and each user's median latency is what the round trips and syncs give."""
    cluster, document = draw_cluster(Random(f"latency {seed}"), timeouts=8)
    layout, settled_ns = cluster.layout, ELECTIONS * cluster.settings.election_timeout_ns[1]
    every_ns = 6 * round_ns(layout)  # so that few operations wait for another
    set_load(document, every_ns=every_ns, duration_ns=settled_ns + 40 * len(layout.users) * every_ns, clients=120)
    recording, judged = passed(document).recording, []
    elected = [one for one in recording.events if isinstance(one.event, RoleChanged) and one.event.role == "leader"]
    require(elected and elected[-1].time_ns < settled_ns, "no leader stays", document)
    for user, function in product(layout.users, ("read", "write")):
        if oracle.owed_answers(cluster, [], user) == "none":
            continue
        operations = [one for one in operations_of(recording, user, settled_ns) if one.function == function]
        median_ns = median(one.ended_ns - one.invoke_ns for one in operations if one.ended_ns)
        least_ns, most_ns = oracle.latency_range_ns(cluster, user, function, [f"n{one.node + 1}" for one in elected])
        holds = 0.9 * least_ns <= median_ns <= 1.1 * most_ns + oracle.other_syncs_ns(cluster) + MS
        require(holds, f"{function} in {user}: {median_ns / MS} ms, not {least_ns / MS} to {most_ns / MS}", document)
        judged.append("exact" if most_ns <= 1.1 * least_ns else "range")
    return judged


if __name__ == "__main__":
    search(safety, bounded_staleness, availability, latency)
