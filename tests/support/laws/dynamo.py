"""Dynamo's laws, each on the experiment that a seed draws.

To search further: `PYTHONPATH=tests python -m support.laws.dynamo FIRST_SEED CPU_MINUTES`.
"""

from collections import defaultdict
from dataclasses import replace
from random import Random
from statistics import median

from support.laws.dynamo_fallbacks import with_stopped_owners
from support.laws.dynamo_log import counted_dots, require_unique, with_restarts
from support.laws.dynamo_oracle import Oracle
from support.laws.experiment import draw_clients, require, run, scheduled, search
from support.laws.network import SMALL, draw_faults, draw_layout
from support.laws.settings import as_file, draw_settings, time_text

from splitbrain.actors.events.replicas import Held
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.actors.settings import MS, SECOND

FAULT_NS = 2 * SECOND  # by when all faults have begun
JUDGED_NS = 4 * SECOND
JITTER_NS = MS // 4  # by which a median may be below the nominal round trips
LEAST_SAMPLES = 9  # of a median


def draw_experiment(rng, *, has_faults, avoid_silent, rate=30, sizes=SMALL):
    """An oracle, and its experiment without a schedule. `avoid_silent=False` takes that correction out."""
    layout = draw_layout(rng, sizes)
    given = {"avoid_silent": avoid_silent}
    if sizes != SMALL:
        given["n"] = rng.choice([2, 3, 3])  # the oracle tries all sets of owners
    settings = draw_settings(rng, DynamoSettings, layout, given=given)
    clients, routing, retry = draw_clients(rng, layout, client_timeout_ns(settings), rate=rate)
    workload = {"keys": rng.choice([6, 30]) if has_faults else 40, "mix": {"get": "50%", "put": "40%", "delete": "10%"}}
    document = {
        "name": "law",
        "seed": rng.randrange(10**6),
        "cluster": layout.as_file(),
        "system": {"dynamo": as_file(settings)},
        "workload": {"siblings": clients | workload},
    }
    return Oracle(layout, settings, routing, retry, draw_faults(rng, layout) if has_faults else []), document


def client_timeout_ns(settings):
    return max(settings.timeout_ns, settings.read_timeout_ns or 0) + SECOND


def ring_settled_ns(oracle):
    """How long the changes of the ring take, one after the other."""
    settings = oracle.settings
    each_ns = 4 * settings.ring_delay_ns + 4 * settings.probe_every_ns + settings.join_every_ns
    return oracle.ring_changes * (FAULT_NS + (oracle.leaving + settings.spares) * each_ns)


def under_faults(seed, *, avoid_silent=True, sizes=SMALL):
    """The promised checks pass, users with a quorum are answered, and those without get no write acknowledged.

    Returns: how many operations had to be answered, and how many had to fail.
    """
    rng = Random(f"dynamo faults {seed}")
    oracle, document = draw_experiment(rng, has_faults=True, avoid_silent=avoid_silent, sizes=sizes)
    settings, timeout_ns = oracle.settings, client_timeout_ns(oracle.settings)
    silent = max(map(oracle.count_silent, oracle.layout.users))
    judged_ns = FAULT_NS + SECOND + silent * timeout_ns  # clients leave a silent server after a timeout
    heal_ns = judged_ns + JUDGED_NS + timeout_ns
    wait_ns = 30 * max(settings.probe_every_ns, settings.anti_entropy_every_ns) + ring_settled_ns(oracle)
    faults = dict(zip(rng.sample(range(SECOND, FAULT_NS, MS), len(oracle.faults)), oracle.faults, strict=True))
    document |= {
        "duration": time_text(heal_ns + 2 * SECOND),
        "chaos": [scheduled(fault, at_ns, heal_ns) | {"max_affected": "all"} for at_ns, fault in faults.items()],
        "final": {"wait": time_text(wait_ns)},
        "check": oracle.promised_checks(),
    }
    with counted_dots() as dots:
        trial = run(document)
    require_unique(dots, document)
    require(not trial.violated and not trial.error, f"a promise is broken: {trial.error or trial.reasons}", document)
    skipped = {step.planned_ns for step in trial.recording.skipped}  # as when their server was down already
    oracle = replace(oracle, faults=[fault for at_ns, fault in faults.items() if at_ns not in skipped])
    answered = refused = 0
    for (user, function), operations in by_user(trial.recording, judged_ns, judged_ns + JUDGED_NS).items():
        if oracle.must_answer(user, function):
            excused = first_timeouts(trial.recording, oracle, user)
            failed = [op for op in operations if op.outcome != "ok" and op.error != "too-many-siblings"]
            failed = [op for op in failed if op not in excused]
            require(not failed, f"{user} has a quorum, but {len(failed)} failed: {failed[:1]}", document)
            answered += len(operations)
        if function == "put" and not oracle.may_acknowledge(user):
            done = [op for op in operations if op.outcome == "ok" and op.return_ns < heal_ns]
            require(not done, f"{user} has no quorum, but wrote: {done[:1]}", document)
            refused += len(operations)
    return answered, refused


def first_timeouts(recording, oracle, user):
    """What clients lose to each silent server: the operations of one timeout, from when they first try it."""
    lost, left, until_ns = [], oracle.count_silent(user), FAULT_NS
    for op in recording.history:
        if op.error == "timed-out" and recording.topology.regions[op.node] == user:
            if op.invoke_ns > until_ns and left:
                left, until_ns = left - 1, op.invoke_ns + client_timeout_ns(oracle.settings)
            if op.invoke_ns <= until_ns:
                lost.append(op)
    return lost


def without_faults(seed, *, avoid_silent=True, sizes=SMALL):
    """The median latency is what the round trips give, at any rate. Returns: how many medians were judged."""
    rng = Random(f"dynamo calm {seed}")
    rate = rng.choice([1, 3, 10, 30, 100])
    oracle, document = draw_experiment(rng, has_faults=False, avoid_silent=avoid_silent, rate=rate, sizes=sizes)
    begin_ns = 2 * SECOND + ring_settled_ns(oracle)
    end_ns = begin_ns + 5 * LEAST_SAMPLES * len(oracle.layout.users) * SECOND // rate
    document |= {"duration": time_text(end_ns + SECOND), "check": ["values-written"]}
    trial = run(document)
    require(not trial.violated and not trial.error, f"a promise is broken: {trial.error or trial.reasons}", document)
    if oracle.holds_up_writes or (oracle.settings.clients == "pinned" and oracle.may_time_out):
        return 0  # pinned clients leave a server whose requests time out
    owners, judged = defaultdict(set), 0  # a key's owners are the servers that stored its writes
    for seen in trial.recording.events:
        if isinstance(seen.event, Held) and seen.event.fingerprint and seen.time_ns > begin_ns:
            owners[seen.event.key].add(f"n{seen.node + 1}")
    is_busy = rate * oracle.layout.fsync_ns >= SECOND / 2  # a request and its reply then both wait for others' syncs
    slack_ns = oracle.layout.fsync_ns * (2 if is_busy else 1)
    for (user, function), operations in by_user(trial.recording, begin_ns, end_ns).items():
        done = [op for op in operations if op.outcome == "ok" and op.key in owners]
        remote = [op for op in done if not oracle.within(owners[op.key], user)]  # the others would hide their median
        for ops in (group for group in (done, remote) if len(group) >= LEAST_SAMPLES):
            times = [(op.return_ns - op.invoke_ns, *oracle.latencies_ns(user, function, owners[op.key])) for op in ops]
            early_ns = median(least_ns - took_ns for took_ns, least_ns, _ in times)
            late_ns = median(took_ns - most_ns for took_ns, _, most_ns in times)
            require(early_ns <= JITTER_NS, f"{function} in {user} is {early_ns} ns too fast", document)
            require(late_ns <= slack_ns, f"{function} in {user} is {late_ns} ns too slow", document)
            judged += 1
    return judged


def by_user(recording, begin_ns, end_ns):
    """The operations that began in a period, by their region and `get` or `put`. A delete is a put."""
    groups = defaultdict(list)
    for op in recording.history:
        if begin_ns <= op.invoke_ns < end_ns:
            groups[recording.topology.regions[op.node], "get" if op.function == "get" else "put"].append(op)
    return groups


if __name__ == "__main__":
    search(under_faults, without_faults, with_restarts, with_stopped_owners)
