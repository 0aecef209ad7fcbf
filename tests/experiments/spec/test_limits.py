"""Every number of a file has a limit, and a file beyond one is refused with its line."""

import math
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

import msgspec
import pytest
import yaml
from support.command import splitbrain

from splitbrain.actors.protocols.multi_raft.settings import MultiRaftSettings
from splitbrain.actors.settings import MAX_INT64, Settings, Unit
from splitbrain.actors.systems import SYSTEMS
from splitbrain.actors.workload import Workload
from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.define.spec import limits, quantities
from splitbrain.experiments.define.spec.document import parse, tree_of
from splitbrain.experiments.define.spec.load import spec_of
from splitbrain.experiments.define.spec.parts import WrongSettings, own_settings
from splitbrain.experiments.define.spec.problem import InvalidFile, Problem, path_text
from splitbrain.experiments.define.spec.schema import json_schema
from splitbrain.experiments.define.spec.short_forms import bare_key
from splitbrain.experiments.run.request import Changes, plans_of_mapping
from splitbrain.experiments.tools.search.hunt.swarm import swarm_of_mapping

SCHEMA = json_schema()
BASE = {"name": "t", "cluster": {"nodes": 3}, "system": "raft", "workload": "register", "duration": "2s"}
NO_TIME = {"nodes": 3, "fsync": "0s", "latency": {"a": {"a": "0ms"}}}
BEYOND = {
    "150ms": ("367d", "366d"),
    "1s..2s": ("1s..367d", "366d"),
    "30s": ("367d", "366d"),
    "200/s": ("10000001/s", "10,000,000/s"),
    "5%": ("101%", "100%"),
    "64KiB": ("1e22TB", "1e+33 B"),
    "1MB/s": ("1e22TB/s", "1e+33 B"),
    "1Gbit/s": ("1e22TB/s", "1e+33 B"),
}
"""The schema's example of a unit -> a value beyond its limit, and that limit."""

COST_NOTHING = """
accounts at_once balance bandwidth batch buffer burst by checkpoint_every chunk connections cores count customers
density disk_size disk_throughput failures faster in_flight_kb indirect keep_files keys largest learners leavers
max_affected merge_keys messages min_in_sync min_replicas_to_write most most_receives page poll_records products
promote_lag queue quorum r racks rate replaces rows rows_in_memory session_entries siblings_most siblings_warn
snapshot_every spares split_keys stock suspicion_periods to trailing transfer_bytes_s tries uncommitted_kb voters w wait
waits_for workers writes writes_per_key max_writes_per_key nth order_after rotate_after first_seat
"""
"""The keys that have only the general limit: each is compared, or is the range of a draw. Before adding one, run it at
that limit. If memory or time grow with it, give it a `Most`, or a row in `limits.PRODUCTS`."""


class Number(NamedTuple):
    """A numeric key with a value beyond its limit."""

    path: tuple[str | int, ...]
    beyond: Any
    limit: str


def numbers(rule: Any, path: tuple[str | int, ...], seen: set[str]) -> Iterator[Number]:
    """The numeric keys below a part of the schema; those of a model at the first place where it stands."""
    if not isinstance(rule, dict):
        return
    if "$ref" in rule and rule["$ref"] not in seen:
        seen.add(rule["$ref"])
        yield from numbers(SCHEMA["$defs"][rule["$ref"].rpartition("/")[2]], path, seen)
    for choice in (*rule.get("anyOf", ()), *rule.get("oneOf", ())):
        yield from numbers(choice, path, seen)
    for key, inner in rule.get("properties", {}).items():
        yield from numbers(inner, (*path, key), seen)
    if path[-1] != "latency" and rule.get("description") != Unit.MIX.value:
        yield from numbers(rule.get("additionalProperties"), (*path, "some"), seen)
    if path != ("seed",):
        yield from numbers(rule.get("items"), (*path, 0), seen)
    if rule.get("type") == "number" and path[-1] in ("beta", "length", "phi_threshold"):
        return  # infinity means always, or never
    if rule.get("type") in ("integer", "number") and "enum" not in rule:
        assert "maximum" in rule, f"{path} has no limit"
        most = rule["maximum"]
        yield Number(path, most + 1, f"{most:,}")
    elif "maximum" in rule:  # a size
        yield Number(path, f"{rule['maximum'] // 1000 + 1}kB", f"{rule['maximum']:,}")
    elif rule.get("type") == "string" and rule.get("examples", [""])[0] in BEYOND:
        yield Number(path, *BEYOND[rule["examples"][0]])
    elif "[0-9" in rule.get("pattern", "") and "examples" in rule:
        raise AssertionError(f"{path} has a unit that BEYOND lacks")


def all_numbers() -> list[Number]:
    seen: set[str] = set()
    return [one for key, rule in SCHEMA["properties"].items() for one in numbers(rule, (key,), seen)]


def nested(path: tuple[str | int, ...], value: Any) -> Any:
    for key in reversed(path):
        value = [value] if key == 0 else {key: value}
    return value


def refused(text: str) -> tuple[Problem, ...]:
    with pytest.raises(InvalidFile) as error:
        spec_of(parse(text, "f.yaml"), Path("f.yaml"), {})
    return tuple(error.value.problems)


def file_with(**changes: Any) -> str:
    """A file with one key a line."""
    given = {key: value for key, value in (BASE | changes).items() if value is not None}
    return "".join(f"{key}: {value}\n" for key, value in given.items()).replace("'", "")


@pytest.mark.slow
def test_each_numeric_key_is_refused_beyond_its_limit_with_its_line() -> None:
    found = all_numbers()
    assert len(found) > 500
    for path, beyond, limit in found:
        text = yaml.dump(nested(path, beyond), Dumper=yaml.CSafeDumper)
        long = (*path, bare_key(path[-1])) if path[-1] in FAULTS and path[-2] == 0 and bare_key(path[-1]) else path
        (problem,) = (one for one in refused(text) if one.path == path_text(long))
        assert (problem.file, problem.line) == ("f.yaml", text.count("\n"))
        assert limit in problem.message, path


def test_a_key_has_only_the_general_limit_if_it_is_known_to_cost_nothing() -> None:
    general = (f"{quantities.MAX_WHOLE:,}", "1e+33 B")
    in_products = {product.key for products in limits.PRODUCTS.values() for product in products}
    keys = {one.path[-1] for one in all_numbers() if one.limit in general}
    # Its only limit is that of the final reads, so that an error advises a value that fits.
    in_final_reads = {"preload"}
    assert keys - in_products - in_final_reads == set(COST_NOTHING.split())


@pytest.mark.parametrize(
    ("changes", "line", "path", "says"),
    [
        ({"system": {"multi-raft": {"groups": 10**6}}}, 3, "system.multi-raft.groups", "replicas is 3,000,000"),
        ({"system": {"multi-raft": {"replicas": 10**9}}}, 3, "system.multi-raft.replicas", "the limit is"),
        ({"system": {"multi-raft": {"groups": 10**4}}, "cluster": {"nodes": 10**4}}, 3, "system.multi-raft.groups",
         "groups x servers"),
        ({"system": None, "cluster": {}, "services": {"db": {"nodes": 3, "groups": 10**6, "raft": {}}}}, 5,
         "services.db.groups", "the limit is 2,000,000"),
        ({"system": {"dynamo": {"tokens": 10**9}}}, 3, "system.dynamo.tokens", "tokens x servers"),
        ({"system": {"dynamo": {"partitions": 10**9}}}, 3, "system.dynamo.partitions", "100,000,000"),
        ({"system": {"raft": {"heartbeat": "1ns"}}}, 3, "system.raft.heartbeat", "6,000,000,000 rounds"),
        ({"workload": {"register": {"rate": "1e12/s"}}}, 4, "workload.register.rate", "more than 10,000,000/s"),
        ({"workload": {"register": {"rate": "1e3/s"}}}, 4, "workload.register.rate", ": 1000/s"),
        ({"workload": {"register": {"keys": 10**30}}}, 4, "workload.register.keys", "the limit is 9,999,"),
        ({"workload": {"register": {"clients": "1e12"}}}, 4, "workload.register.clients", "the limit is 100,000"),
        ({"workload": {"register": {"rate": "1000000/s"}}, "duration": "1d"}, 4, "workload.register.rate",
         "86,400,000,000 operations"),
        ({"workload": {"register": {"timeout": "1ns"}}}, 4, "workload.register.timeout", "in a closed loop"),
        ({"cluster": NO_TIME}, 4, "workload.register", "give the workload a rate"),
        ({"duration": "1e999999999s"}, 5, "duration", "longer than a year"),
        ({"system": "dynamo", "chaos": [{"at": "1s", "configure": {"nodes": "n1", "setting": "tokens", "to": 10**9}}]},
         6, "chaos[0].configure.to", "tokens: with 1,000,000,000, tokens x servers"),
        ({"chaos": [{"at": "0s", "clock_strobe": {"nodes": "n1", "by": "1s", "time": "1ns"}}]}, 6,
         "chaos[0].clock_strobe.time", "2,000,000,000 rounds"),
        ({"chaos": [{"at": "1s", "repeat": 10**5, "one_of": [{"repeat": 10**5, "wait": "0s"}]}]}, 6, "chaos",
         "10,000,000,000 injections"),
        ({"system": "dynamo", "matrix": {"system.dynamo.tokens": [1, 10**9]}}, 6, "system.dynamo.tokens", "the limit"),
    ],
)  # fmt: skip
def test_what_is_too_large_is_refused_with_its_line(changes: dict[str, Any], line: int, path: str, says: str) -> None:
    (problem,) = refused(file_with(**changes))
    assert (problem.line, problem.path) == (line, path)
    assert says in problem.message


@pytest.mark.parametrize(
    "changes",
    [
        {"system": {"multi-raft": {"groups": 500_000}}},
        {"system": {"dynamo": {"tokens": 10**9, "partitioner": "modulo"}}},
        {"system": {"dynamo": {"anti_entropy": "none", "anti_entropy_every": "1ns"}}},
        {"workload": {"register": {"rate": "1000000/s"}}, "duration": "1d", "chaos": {"stop_when": ["open > 5"]}},
        {"chaos": [{"at": "1s", "configure": {"nodes": "n1", "setting": "snapshot_every", "to": 10**18}}]},
        {"cluster": NO_TIME, "chaos": [{"at": "0s", "delay": {"nodes": "all", "time": "20ms"}}]},
        {"workload": {"register": {"clients": 1000, "timeout": "20ms"}}, "duration": "6h",
         "chaos": [{"at": "0s", "slow_client": {"time": "1h"}}]},
        {"cluster": {"nodes": 3, "bandwidth": "999999999999999999TB/ms"}},
        {"duration": "366d", "workload": {"register": {"rate": "1/s"}}},
    ],
)  # fmt: skip
def test_what_a_machine_can_finish_is_valid(changes: dict[str, Any]) -> None:
    assert spec_of(parse(file_with(**changes), "f.yaml"), Path("f.yaml"), {}).points


@pytest.mark.parametrize("value", [10**30, -(10**30), 10**5000, math.inf, math.nan], ids=range(5))
@pytest.mark.parametrize(
    "path", [("seed",), ("duration",), ("cluster", "density"), ("workload", "register", "retry", "backoff")]
)
def test_a_program_that_gives_an_absurd_number_gets_a_problem(path: tuple[str, ...], value: float) -> None:
    with pytest.raises(InvalidFile) as error:
        spec_of(tree_of(BASE | nested(path, value), "<mapping>"), Path("<mapping>"), {})
    assert [one.path for one in error.value.problems] == [path_text(path)]


@pytest.mark.parametrize("changes", [{"cluster": NO_TIME}, {"system": {"raft": {"heartbeat": "1ns"}}}])
def test_rounds_are_not_limited_in_real_time(changes: dict[str, Any]) -> None:
    assert plans_of_mapping(BASE | changes, Changes(fabric="ray")).plans
    with pytest.raises(InvalidFile, match="rounds"):
        plans_of_mapping(BASE | changes, Changes())


def test_a_run_with_infinite_settings_can_be_replayed(tmp_path: Path) -> None:
    path = tmp_path / "f.yaml"
    system = {"dynamo": {"detector": "phi", "phi_threshold": "1e999"}}
    chaos = [{"at": "1s", "bursty_loss": {"nodes": "n1", "share": "5%", "length": "1e999"}}]
    path.write_text(file_with(system=system, workload={"register": {"rate": "20/s"}}, chaos=chaos))
    assert splitbrain("run", path, "--quiet", store=tmp_path).code == 0
    assert splitbrain("replay", "@last", store=tmp_path).code == 0


def test_a_hunt_is_refused_if_its_largest_values_are_too_large_together() -> None:
    vary = {"cluster.nodes": [3, 1000], "system.dynamo.tokens": [1, 10**6]}
    with pytest.raises(InvalidFile, match="tokens x servers is 1,000,000,000"):
        swarm_of_mapping(BASE | {"system": {"dynamo": {}}, "chaos": [], "hunt": {"vary": vary}})


def test_the_tables_name_only_settings_that_exist() -> None:
    kinds = {base.__name__: base for system in SYSTEMS.values() for base in system.settings_type.__mro__}
    products = {name: [one.key for one in some if one.key] for name, some in limits.PRODUCTS.items()}
    for table, known in ((limits.PERIODS, kinds), (products, kinds), (limits.FAULT_PERIODS, FAULTS)):
        for name, fields in table.items():
            assert set(fields) <= set(known[name].__struct_fields__)


def test_the_settings_of_a_stored_plan_are_decoded_without_limits() -> None:
    assert msgspec.convert({"groups": 10**9}, MultiRaftSettings).groups == 10**9


def test_a_class_of_the_user_has_only_the_limits_that_it_declares_or_inherits() -> None:
    class Mine(Settings, frozen=True):
        groups: int = 1

    class Load(Workload, frozen=True):
        pass

    assert own_settings(Mine, {"groups": 10**30}).groups == 10**30
    with pytest.raises(WrongSettings, match="the limit is 100,000"):
        own_settings(Load, {"clients": 10**6})


def test_keys_that_cost_nothing_run_at_their_limit(tmp_path: Path) -> None:
    most = quantities.MAX_WHOLE
    raft = {"election_timeout": "100ms..200ms", **dict.fromkeys(("batch", "in_flight", "snapshot_every"), MAX_INT64)}
    raft |= dict.fromkeys(("trailing", "chunk", "promote_lag"), most)
    path = tmp_path / "f.yaml"
    workload = {"register": {"keys": most, "rate": "50/s"}}
    path.write_text(file_with(system={"raft": raft}, workload=workload, expect=["ok >= 10"]))
    assert splitbrain("run", path, "--quiet", store=tmp_path).code == 0


def test_a_sum_that_outgrows_64_bits_fails_the_run_in_a_line(tmp_path: Path) -> None:
    services = {"bank": {"ledger": {}}, "events": {"event-store": {}}}
    workload = {"ledger": {"most": MAX_INT64, "accounts": 1, "deposits": "100%", "rate": "50/s"}}
    path = tmp_path / "f.yaml"
    path.write_text(file_with(system=None, cluster={}, services=services, workload=workload))
    said = splitbrain("run", path, "--json", store=tmp_path)
    assert said.code == 3
    assert "does not fit into 64 bits" in said.out


def test_tombstones_without_a_grace_period_are_confirmed_and_collected(tmp_path: Path) -> None:
    dynamo = {"tombstones": "confirmed", "tombstone_grace": "0s", "hinted_handoff": "false", "timeout": "100ms"}
    workload = {"siblings": {"rate": "50/s", "mix": {"put": "50%", "delete": "50%"}}}
    path = tmp_path / "f.yaml"
    path.write_text(file_with(system={"dynamo": dynamo}, workload=workload))
    assert splitbrain("run", path, "--quiet", store=tmp_path).code == 0
    said = splitbrain("sql", "SELECT 1 FROM events WHERE kind = 'Collected'", "--json", store=tmp_path)
    assert said.document["rows"]
