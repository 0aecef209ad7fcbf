"""The law of Dynamo's read repair, on the experiment that a seed draws: what fallback nodes may miss."""

from collections import defaultdict
from random import Random

from support.laws.experiment import require, run

from splitbrain.actors.settings import MS, SECOND

REPAIR_NS = 20 * MS  # for a read's last reply and its repair, each behind a sync
STOP_NS = SECOND


def with_stopped_owners(seed, **given):
    """While some of a key's owners are stopped, only its first read misses it, and those that race with the repair.

    Returns: how many keys were missed.
    """
    rng = Random(f"dynamo fallbacks {seed}")
    n = rng.randint(2, 4)
    servers, stopped = n + rng.randint(1, 3), rng.randint(1, n - 1)
    nodes = [f"n{number + 1}" for number in rng.sample(range(servers), stopped)]
    settings = {
        "n": n,
        "r": rng.choice([1, rng.randint(1, n)]),
        "w": rng.randint(1, n),
        "conflicts": rng.choice(["dvv", "dvvset", "lww"]),
        "read_repair": rng.choice(["background", "blocking"]),
        "anti_entropy": rng.choice(["none", "merkle"]),
    }
    document = {
        "name": "law",
        "seed": rng.randrange(10**6),
        "cluster": {"nodes": servers},
        "system": {"dynamo": settings | given},
        "workload": {"register": {"rate": "80/s", "preload": 12, "keys": 1, "mix": {"read": "100%"}}},
        "warm_up": "900ms",
        "duration": "3s",
        "chaos": [{"at": "1s", "kill": {"nodes": nodes, "grace": "200ms"}, "max_affected": "all"}],
        "check": ["invariants"],
    }
    trial = run(document)
    require(not trial.violated and not trial.error, f"it failed: {trial.error or trial.reasons}", document)
    done = [op for op in trial.recording.history if op.outcome == "ok"]
    written = {op.key for op in done if op.function == "write" and op.return_ns < STOP_NS}
    reads = [op for op in done if op.function == "read" and op.key in written and op.invoke_ns > STOP_NS]
    require(len(reads) > 3 * len(written) > 0, "too few reads were answered to judge them", document)
    misses = defaultdict(list)
    for op in reads:
        if op.result is None:
            misses[op.key].append(op)
    for key, (first, *others) in misses.items():
        late = [op for op in others if op.invoke_ns > first.return_ns + REPAIR_NS]
        require(not late, f"{key} is missed again, {len(late)} times: {late[:1]}", document)
    return len(misses)
