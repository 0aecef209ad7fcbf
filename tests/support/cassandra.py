"""The outcomes of dynamo-vs-cassandra as data, and the rule by which the model agrees with Cassandra."""

import json
from pathlib import Path

import splitbrain

MEASURED = Path(__file__).with_name("cassandra_outcomes.json")
LEVELS = ("quorum", "one")
SLOW_MS = 100  # shorter waits depend on the time for computing, which neither side has


def outcome_of(run):
    """For each kind of harm, the functions that it hit, their harmed share and its length. `lost` is a count."""
    outcome = {}
    for harm in run.stored.summary.impact.harms:
        if harm.kind == "lost" and not harm.lacking:
            outcome["lost"] = harm.count
        elif harm.kind in ("failed", "stale") or (harm.kind == "slow" and harm.wait_ms >= SLOW_MS):
            functions = sorted({group.function for group in harm.users})
            measured = {
                "functions": functions,
                "share": round(harm.share, 2),
                "length_s": round(harm.length_ms / 1e3, 1),
            }
            outcome.setdefault(harm.kind, measured)  # the worst comes first
    return outcome


def outcomes_of(side, level, store, scenario=None):
    """Run the variant of `model` or `cassandra` at a level. Returns: `LEVEL/SCENARIO` -> the outcome of its run."""
    result = splitbrain.run("dynamo-vs-cassandra", variant=f"{side}-{level}", scenario=scenario, store=store)
    assert result.ok
    return {f"{level}/{run.stored.summary.params['scenario']}": outcome_of(run) for run in result.runs}


def read_measured():
    return json.loads(MEASURED.read_text())


def write_measured(changed):
    outcomes = read_measured() | changed
    lines = (f"  {json.dumps(case)}: {json.dumps(outcomes[case])}" for case in sorted(outcomes))
    MEASURED.write_text("{\n" + ",\n".join(lines) + "\n}\n")


def differences(one, other):
    """The kinds of harm on which two outcomes disagree."""
    return {kind for kind in one.keys() | other.keys() if not _agree(kind, one.get(kind), other.get(kind))}


def _agree(kind, one, other):
    """How many writes are lost, and so how many reads are stale, depends on when the servers last synced."""
    if one is None or other is None or kind in ("lost", "stale"):
        return (one is None) == (other is None)
    return (
        one["functions"] == other["functions"]
        and abs(one["share"] - other["share"]) <= 0.1
        and abs(one["length_s"] - other["length_s"]) <= max(1, other["length_s"] / 3)
    )
