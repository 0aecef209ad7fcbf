"""A setting without effect is warned of, and the table of what settings need agrees with the code."""

import copy
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from support.command import ROOT, SMALL, splitbrain, write

from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.idle_settings import is_idle
from splitbrain.experiments.define.spec.load import Spec, load_spec, spec_of
from splitbrain.experiments.define.spec.parts import systems_of
from splitbrain.experiments.define.spec.setting_needs import NEEDS, RETRY
from splitbrain.experiments.run.sweep import axis_of, plan_sweep
from splitbrain.experiments.run.trial import try_document
from splitbrain.experiments.tools.search.hunt.swarm import put

STALENESS = SMALL.replace("system: raft", "system:\n  raft: {staleness: 300ms}")
SAYS = "small.yaml:5: system.raft.staleness: it has no effect here; it needs reads: stale (warning)"


def spec(document: dict[str, Any]) -> Spec:
    return spec_of(tree_of(document, "file"), Path("file"), {})


@pytest.mark.costly
@pytest.mark.parametrize(
    "command",
    [("validate",), ("run",), ("hunt", "--runs", 1, "--jobs", 1), ("sweep", "--over", "system.raft.reads=lease")],
)
def test_each_command_warns_and_goes_on(tmp_path: Path, command: tuple[Any, ...]) -> None:
    said = splitbrain(command[0], write(tmp_path, STALENESS), *command[1:], store=tmp_path / "runs")
    assert said.code != 2, said
    assert (said.out + said.err).count(SAYS) == 1


def test_a_sweep_with_a_point_where_it_has_an_effect_does_not_warn(tmp_path: Path) -> None:
    axes = [axis_of("system.raft.reads=log,stale")]
    assert plan_sweep(write(tmp_path, STALENESS), axes, sets={}, fabric="sim").warnings == ()


@pytest.mark.costly
@pytest.mark.parametrize(
    ("lines", "idle"),
    [
        ("system: {dynamo: {anti_entropy: none, anti_entropy_every: 1s}}", ["anti_entropy_every"]),
        ("system: {dynamo: {anti_entropy: none, detector: none}}", []),
        ("system: {dynamo: {speculative_retry: 0s, relay: false}}", []),
        ("system: {raft: {trailing: 5}}\nvariants: {a: {}, b: {system.raft.snapshot_every: 9}}", []),
        (
            "system: {raft: {}}\nvariants: {a: {system.raft.trailing: 5}, b: {system.raft.snapshot_every: 9}}",
            ["trailing"],
        ),
        ("system: {raft: {trailing: 5}}\nmatrix: {system.raft.snapshot_every: [null, 9]}", []),
        ("system: {raft: {trailing: 5}}\nhunt: {vary: {system.raft.snapshot_every: [null, 9]}}", []),
        ("system: {raft: {trailing: 5}}\nhunt: {vary: {system.raft: [{snapshot_every: 9, trailing: 5}]}}", []),
        ("system: {raft: {}}\nhunt: {vary: {system.raft.trailing: [1, 5]}}", ["trailing"]),
        (
            "system: {raft: {trailing: 5}}\nchaos: [{at: 1s, configure: {nodes: all, setting: snapshot_every, to: 9}}]",
            [],
        ),
        (
            "system: {dynamo: {join_every: 1s}}\n"
            "hunt: {vary: {system.dynamo.spares: [2], system.dynamo.join_after: [1s]}}",
            [],
        ),
        ("system: {raft: {batch: 5}}\ncluster: {nodes: 1}", ["batch"]),
        ("system: {raft: {batch: 5}}\ncluster: {nodes: 1}\nhunt: {vary: {cluster.nodes: [1, 3]}}", []),
        ("system: {dynamo: {tombstone_grace: 5h}}\nworkload: siblings", ["tombstone_grace"]),
        ("system: {dynamo: {tombstone_grace: 5h}}\nworkload: {siblings: {mix: {put: 90%, delete: 10%}}}", []),
        ("system: {cache: {retry: {after: 1s}}}", ["retry"]),
        ("workload: {register: {retry: {after: 1s}}}", ["after"]),
    ],
)
def test_only_what_is_written_and_has_an_effect_in_no_run_is_warned_of(lines: str, idle: list[str]) -> None:
    document = yaml.safe_load(SMALL) | {"check": [], "chaos": []} | yaml.safe_load(lines)
    assert [problem.path.rpartition(".")[2] for problem in spec(document).idle] == idle


@pytest.mark.slow
def test_the_catalogue_has_no_setting_without_effect() -> None:
    files = sorted((ROOT / "experiments" / "catalog").glob("*.yaml"))
    assert files
    assert [problem for file in files for problem in load_spec(file).idle] == []


OTHER: dict[str, Any] = {
    **dict.fromkeys(("timeout", "retry_pause", "retry.after", "limiter_timeout", "tombstones", "every"), "3ms"),
    **dict.fromkeys(("staleness", "speculative_retry", "handoff_every", "hint_lifetime", "anti_entropy_every"), "7ms"),
    **dict.fromkeys(("tombstone_grace", "join_after", "join_every", "leave_after", "lifetime", "poll", "row"), "7ms"),
    **dict.fromkeys(("replace_after", "most_off", "most_ahead", "left_open", "mail_timeout", "look_again"), "1ms"),
    **dict.fromkeys(("trailing", "chunk", "promote_lag", "batch", "in_flight", "in_flight_kb", "connections"), 1),
    **dict.fromkeys(("burst", "cores", "siblings_most", "indirect", "suspicion_periods", "tokens", "replaces"), 1),
    **dict.fromkeys(("leavers", "transfer_bytes_s", "rows", "raft.trailing", "raft.chunk", "raft.promote_lag"), 1),
    **dict.fromkeys(("siblings_warn", "racks", "at_once", "drift_ppm"), 2),
    **dict.fromkeys(("breaker", "relay", "forward", "looks_first", "idempotent", "exact_each_quorum"), True),
    **dict.fromkeys(("sync_every", "hint_flush_every", "hint_window"), "7ms"),
    "speculative_percentile": "90%",
    "timestamps": "client",
    "announce_members": False,
    **dict.fromkeys(("clock_drift", "raft.clock_drift", "retry.jitter", "retry.budget"), "30%"),
    **dict.fromkeys(("beta", "phi_threshold", "retry.backoff"), 1.5),
    **dict.fromkeys(("strict_reconfig_check", "raft.strict_reconfig_check"), True),
    **dict.fromkeys(("hold_until_ready", "raft.hold_until_ready"), True),
    "probe_every": "400ms",
    "probe_timeout": "20ms",
    "commit_every": "300ms",
    "retry": {"attempts": 3, "after": "1ms"},
    "raft": {"election_timeout": "10ms..20ms"},
    "hedged": ["read"],
    "rate": "1/s",
    "algorithm": "fixed-window",
    "without_limiter": "closed",
    "confirm": "all",
    "spread": "nodes",
    "named_by": "place",
}
"""Setting -> a value far from its default."""

IDLE_TIMERS = {"hint_flush_every", "speculative_percentile"}  # their timers fire in vain, which a digest shows
WRITES = "{register: {rate: 100/s, keys: 2, timeout: 200ms}}"
READS = "{register: {rate: 200/s, mix: {read: 100%}}}"
MESSAGES = "{messages: {rate: 50/s, settle: 200ms}}"
CRASH = "[{at: 400ms, crash: {nodes: n1}, for: 300ms}]"
PLAIN = "conflicts: lww, anti_entropy: none, tombstones: keep, partitioner: hash, spread: nodes"
SYSTEMS = [
    ("raft: {}", 3),
    ("raft: {}", 1),
    ("multi-raft: {groups: 2}", 3),
    ("multi-raft: {groups: 2}", 1),
    (f"dynamo: {{{PLAIN}, detector: none, quorum: strict, hinted_handoff: false, timeout: 50ms}}", 5),
    ("dynamo: {detector: phi, probe_every: 20ms, spares: 1, join_after: 100ms, ring_delay: 50ms}", 5),
    ("dynamo: {storage: memory}", 3),
    ("dynamo: {leave_after: 100ms, probe_every: 50ms, probe_timeout: 10ms}", 5),
]
"""Systems with their servers, and settings under which needs are not met."""

LOG = "log: {nodes: 3, broker: {}}, inbox: {inbox: {}}"
SHOP = "cache: {cache: {lifetime: 50ms}}, queue: {queue: {RAFT}}"
ACCOUNTS = "east: {accounts: {RAFT}}, west: {accounts: {}}"
SERVICES = [
    ("api: {api: {}}", READS),
    ("api: {api: {limit: central}}, limiter: {limiter: {algorithm: sliding-window}}", READS),
    (f"web: {{web: {{}}}}, db: {{database: {{}}}}, {SHOP}", WRITES),
    (f"web: {{site: {{}}}}, db: {{database: {{}}}}, {SHOP}", WRITES),
    (f"web: {{shop-front: {{}}}}, db: {{relational: {{}}}}, {SHOP}", WRITES),
    ("store: {nodes: 3, registers: {stamps: wall}}", WRITES),
    ("store: {registers: {follow: time}}, time: {time-server: {}}", WRITES),
    ("db: {log-shipping: {}}, monitor: {monitor: {RAFT}}", WRITES),
    ("db: {transactions: {RAFT}}", "{predicate: {rate: 50/s}}"),
    ("ledger: {ledger: {}}, events: {event-store: {RAFT}}, balances: {balances: {}}", "{ledger: {rate: 50/s}}"),
    (f"commit: {{two-phase-commit: {{RAFT}}}}, {ACCOUNTS}", "{transfers: {rate: 50/s, settle: 200ms}}"),
    (f"saga: {{saga: {{RAFT}}}}, {ACCOUNTS}", "{transfers: {rate: 50/s, settle: 200ms}}"),
    ("orders: {outbox: {publish: log, RAFT}}, inbox: {inbox: {RAFT}}", "{orders: {rate: 50/s, settle: 200ms}}"),
    ("likes: {likes: {}}, shard: {nodes: 2, shard: {}}", "{calls: {rate: 300/s, mix: {like: 50%, read: 50%}}}"),
    ("intake: {intake: {}}, store: {row-store: {}}", MESSAGES),
    (
        f"shop: {{sender: {{acks: leader, idempotent: false}}}}, {LOG}, keeper: {{keeper: {{RAFT}}}}, "
        "out: {nodes: 3, broker: {}}, worker: {worker: {commit: together, to: out, group: {faster: 100}}}",
        MESSAGES,
    ),
]
"""Services with a workload. RAFT marks those that are tried with one server, and with three."""


def cases() -> Iterator[str]:
    for system, servers in SYSTEMS:
        chaos = CRASH if servers > 1 else "[]"
        yield f"system: {{{system}}}\ncluster: {{nodes: {servers}}}\nworkload: {WRITES}\nchaos: {chaos}"
    for services, workload in SERVICES:
        three = re.sub(r"([\w-]+: {[^{}]*)RAFT", r"nodes: 3, \1raft: {snapshot_every: null}", services)
        for one in dict.fromkeys((services.replace("RAFT", ""), three)):
            yield f"services: {{{one}}}\nworkload: {workload}"


def idle_in(document: dict[str, Any]) -> set[str]:
    return {problem.path for problem in spec(document).idle}


def changed(case: str) -> tuple[dict[str, Any], dict[str, Any], set[tuple[str, str]]]:
    """A case; the same with other values for all settings that are said to have no effect in it; these, by system."""
    before = {"name": "case", "duration": "1s", **yaml.safe_load(case)}
    after, found, idle = before, set(), idle_in(before)
    file = spec(before).points[0].file
    for system in systems_of(file).values():
        for key in (RETRY if hasattr(system.settings, "retry") else {}) | NEEDS.get(system.name, {}):
            path, tried = ".".join((*map(str, system.path), key)), copy.deepcopy(after)
            put(tried, path, copy.deepcopy(OTHER[key]))
            if OTHER[key] is False and is_idle(file, (*system.path, key)):  # what is turned off gets no warning
                after = tried
                found.add((system.name, key))
            elif (now := idle_in(tried)) >= {path, *(one for one in idle if not one.startswith(f"{path}."))}:
                after, idle = tried, now
                found.add((system.name, key))
    return before, after, found


@pytest.mark.slow
def test_a_setting_whose_need_is_not_met_leaves_the_digest_as_it_is() -> None:
    tried = set()
    for case in cases():
        before, after, found = changed(case)
        one, other = try_document(before), try_document(after)
        assert (one.error, one.operations > 0) == (None, True), before
        dynamo = after.get("system", {}).get("dynamo", {})
        for key in sorted(IDLE_TIMERS & dynamo.keys()):
            assert (one.messages, one.operations) == (other.messages, other.operations), after
            del dynamo[key]
            other = try_document(after)
        assert (one.messages, one.entries) == (other.messages, other.entries), after
        for broker in (part["broker"] for part in after.get("services", {}).values() if "broker" in part):
            del broker["tombstones"]  # brokers tell its value to those who ask for the leaders
            other = try_document(after)
        assert one.digest == other.digest, after
        tried |= found
    listed = {(system, key) for system, needs in NEEDS.items() for key in needs} | {("web", key) for key in RETRY}
    assert listed - tried == set(), "each row of the table needs a case"
