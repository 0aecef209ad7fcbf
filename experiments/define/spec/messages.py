"""Error messages for the values and keys of a file, each with a remedy."""

from collections.abc import Iterable, Sequence
from typing import Any

from splitbrain.actors.settings import file_key
from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.define.spec.problem import Path
from splitbrain.experiments.text.near_words import meanings, parts_of, same_or_mistyped, there_are

TYPE_NAMES: dict[type, str] = {
    int: "a whole number",
    float: "a number",
    bool: "true or false",
    str: "a string",
    list: "a list",
    dict: "a mapping",
}
SYNONYMS = {
    "assert": "expect",
    "assertions": "expect",
    "client": "clients",
    "concurrency": "clients",
    "faults": "chaos",
    "length": "duration",
    "nemesis": "chaos",
    "replicas": "nodes",
    "runtime": "duration",
    "servers": "nodes",
    "stop": "crash",
    "threads": "clients",
    "users": "clients",
}
"""Other tools' names for our keys."""
STEP_SYNONYMS = {
    "clock_skew": "clock_jump",
    "duration": "for",
    "from": "start",
    "groups": "between",
    "heal": "for",
    "interval": "every",
    "latency": "delay",
    "parallel": "together",
    "recover": "for",
    "serial": "sequence",
    "sleep": "wait",
    "to": "end",
}
"""The same for the keys of steps; elsewhere these words mean other things."""
HEALING = frozenset(("heal", "recover", "restore", "resume", "rejoin", "unpause"))
UNFOLDED = {"variants": "{large: {cluster.nodes: 5}}", "matrix": "{cluster.nodes: [3, 5]}", "scenarios": "common"}
"""Keys that are gone when the file's model reads it, each with an example."""
USUAL = (
    *("raft", "dynamo", "log-shipping", "register", "set", "n", "r", "w", "quorum", "conflicts"),
    *("crash", "kill", "pause", "partition", "region_cut", "delay", "loss", "slow_fsync", "clock_jump"),
)
"""The keys that a message lists first."""
LISTS = {"system": "systems", "workload": "workloads", "chaos": "faults", "check": "checkers"}
"""Keys whose values are names from a table -> the table's name in `splitbrain list`."""
_PRODUCTS = {
    "broker": "kafka redpanda pulsar kinesis",
    "dynamo": "cassandra riak scylla scylladb dynamodb voldemort",
    "raft": "zookeeper consul paxos multi-paxos zab",
    "multi-raft": "cockroach cockroachdb tikv tidb spanner yugabyte yugabytedb",
    "log-shipping": "mysql mariadb mongo mongodb primary-backup primary_backup",
    "postgres": "postgresql pg",
    "redis": "valkey",
    "cache": "memcached memcache",
    "queue": "sqs rabbitmq activemq",
    "balancer": "nginx haproxy envoy",
    "edge": "cdn cloudfront varnish",
    "lock": "chubby redlock",
    "event-store": "eventstoredb",
    "two-phase-commit": "2pc xa",
    "typed-replica": "crdt crdts",
    "time-server": "ntp",
}
SIMILAR_SYSTEMS = {product: system for system, products in _PRODUCTS.items() for product in products.split()}
"""Well-known products and protocols, each with the built-in system that is most like it."""
SKIPPED_SYNCS = "to skip syncs and then lose power, use the step {at: 5s, lost_writes: {nodes: all}, for: 5s}"
_SYNC_SWITCHES = frozenset(("fsync", "sync", "no_fsync", "no_sync", "skip_fsync", "unsafe_no_fsync", "durable"))
LIKE = "like"
PAPER = "paper"
SYSTEM_OF_PRODUCT = {"cassandra": "dynamo", "etcd": "raft", PAPER: "raft"}
"""The values of `like`, each with the system that takes it. Their settings are in experiments/define/products."""


def like_line(product: str, key: str = "system") -> str:
    """The line of a file that selects a product for its system, or for the service of this name."""
    return f"{key}: {{{SYSTEM_OF_PRODUCT[product]}: {{{LIKE}: {product}}}}}"


def like_choices() -> str:
    """All that `like` can select."""
    return " or ".join(f"{system}: {{{LIKE}: {product}}}" for product, system in SYSTEM_OF_PRODUCT.items())


def not_of(kind: type, given: Any) -> str:
    """The message for a value of the wrong type."""
    return f"{shown(given)} is not {TYPE_NAMES[kind]}{_hint(kind, given)}"


def unknown_key(key: str, known: Iterable[str], parent: Path = ()) -> str:
    """The message for a key that is not allowed under `parent`."""
    above, known = [*map(str, parent)], [*known]
    if key.isdecimal():  # from a path such as chaos.3.at, if the list is shorter
        return f"there is no entry {key}; entries count from 0"
    if HEALING.intersection(parts_of(key)) and "until" in known:
        return (
            f"unknown key {key!r}; no step heals another: remove it, and give its time to the fault's step as `until`"
        )
    meant = (SYNONYMS | STEP_SYNONYMS).get(key.lower())
    if meant in known:
        return f"unknown key {key!r}; did you mean {meant}?"
    if key == "service" and above[:1] == ["workload"] and "rate" in known:
        return f"unknown key {key!r}; it belongs one level up, beside {above[-1]}: {{{above[-1]}: ..., service: NAME}}"
    if key == LIKE:
        return f"unknown key {key!r}; only these systems have it: {like_choices()}; a subclass of Raft takes {PAPER}"
    if key.lower() == "cassandra" and "dynamo" in known:
        real = "`splitbrain run dynamo-vs-cassandra` runs the real server beside it"
        line = like_line("cassandra", above[-1] if above else "system")
        return f"unknown key {key!r}; for its model write {line}; {real}"
    if (similar := SIMILAR_SYSTEMS.get(key.lower())) in known and "raft" in known:
        return (
            f"unknown key {key!r}; the most similar built-in system is {similar}; `splitbrain list systems` shows all"
        )
    if near := meanings(key, known) or same_or_mistyped(key, known):
        return f"unknown key {key!r}; did you mean {' or '.join(near)}?"
    if "_".join(parts_of(key)) in _SYNC_SWITCHES and ("sync_every" in known or above[-1:] == ["raft"]):
        remedy = "to respond before the sync, write sync_every: 1s" if "sync_every" in known else SKIPPED_SYNCS
        return f"unknown key {key!r}; {remedy}"
    if above[:1] == ["chaos"] and (keys := _fault_keys(key, above, known)):
        return f"unknown key {key!r}; {keys}"
    if above == ["chaos"]:
        return f"unknown key {key!r}; steps of the schedule go in a list, as in - {{at: 5s, crash: {{nodes: n1}}}}"
    if others := _systems_with(key) if above[:1] == ["system"] and len(above) == 2 else []:
        owners = f"it is a setting of {' and '.join(others)}, not of {above[1]}"
        return f"unknown key {key!r}; {owners}; here {there_are(known, _shown_by(above), key)}"
    if not above and (near := meanings(key, UNFOLDED) or same_or_mistyped(key, UNFOLDED)) and key not in near:
        return f"unknown key {key!r}; did you mean {near[0]}? It is written as {near[0]}: {UNFOLDED[near[0]]}"
    is_choice = above[-1:] in (["system"], ["workload"]) or "until" in known
    remedy = "" if is_choice else "leave it out, or use another: "
    listed = sorted(known, key=lambda name: name not in USUAL)
    return f"unknown key {key!r}; {remedy}{there_are(listed, _shown_by(above), key)}"


def _fault_keys(key: str, above: Sequence[str], known: Sequence[str]) -> str:
    """The keys of the fault that an unknown key of a step is in, or that it means; empty if there is none."""
    from splitbrain.experiments.define.spec.hints.steps import (  # lazy: it imports this module
        explained_keys,
        fault_meant,
    )

    if above[-1] in FAULTS:
        return f"leave it out, or use another: {explained_keys(above[-1])}"
    fault = fault_meant(key)
    return f"did you mean {fault}? It has {explained_keys(fault)}" if fault and fault in known else ""


def _systems_with(key: str) -> list[str]:
    """The systems that have a setting of this name."""
    from splitbrain.actors.systems import SYSTEMS  # lazy: importing all systems is slow

    return [
        name for name, kind in SYSTEMS.items() if key.lower() in map(file_key, kind.settings_type.__struct_fields__)
    ]


def _shown_by(above: Sequence[str]) -> str:
    """The command that lists the keys allowed under a path."""
    names = [part for part in above if not part.isdecimal()]
    if not names:
        return "`splitbrain list keys`"
    is_service = names[0] == "services" and len(names) == 2
    table = "systems" if is_service else LISTS.get(names[-1])
    return f"`splitbrain {f'list {table}' if table else f'explain {names[-1]}'}`"


def _hint(kind: type, given: Any) -> str:
    """A hint on how to correct a value, for example one that only YAML 1.1 accepts."""
    if kind is bool and isinstance(given, str) and given.lower() in ("yes", "on", "no", "off", "y", "n"):
        return f"; write {'true' if given.lower() in ('yes', 'on', 'y') else 'false'}"
    if kind is list and isinstance(given, dict) and given and all(map(str.isdecimal, given)):
        return f"; there is no entry {next(iter(given))}, entries count from 0"
    if kind is int and isinstance(given, float) and given.is_integer():
        return f"; write {given:.0f}"
    if kind is int and isinstance(given, str) and given.lstrip("+-0").isdecimal():
        return f"; write {int(given)}" if len(given) < 19 else "; it is too large"
    return ""


def shown(value: Any) -> str:
    """Format a value for an error message, shortened if it is long."""
    if isinstance(value, list | tuple):
        return "a list"
    if isinstance(value, dict):
        return "a mapping"
    if value is None:
        return "nothing"
    return cut(str(value).lower() if isinstance(value, bool) else repr(value) if isinstance(value, str) else value)


def cut(value: Any) -> str:
    """Format a string or a number without quotes, shortened to 60 characters."""
    if isinstance(value, int) and value.bit_length() > 1_000:  # Python refuses to print very long integers
        return "a number of more than 300 digits"
    text = str(value)
    return text if len(text) <= 60 else text[:57] + "..."
