"""Warnings on files that run as written, but answer another question than they seem to ask."""

from pathlib import Path
from typing import get_args

import pytest
from msgspec.structs import fields

from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.experiments.define.plan.actors import class_of
from splitbrain.experiments.define.plan.plan import PartPlan
from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.load import spec_of
from splitbrain.experiments.define.spec.warning_table import Warn
from splitbrain.experiments.run.trial import plan_of


def warned(system="raft", workload=None, **keys):
    """The last key of each warning's path. Each must have a name from the table."""
    file = {"name": "x", "cluster": {"nodes": 12}, "system": system, "duration": "60s", "check": ["linearizable"]}
    file["workload"] = {"register": {"rate": "10/s"} | (workload or {})}
    warnings = spec_of(tree_of(file | keys, "x"), Path("x"), {}).warnings
    assert {problem.name for problem in warnings} <= {warning.label for warning in Warn}
    return [problem.path.split(".")[-1] for problem in warnings]


@pytest.mark.parametrize(
    ("system", "keys", "more", "paths"),
    [
        ("dynamo", 8, {}, ["keys"]),
        ("multi-raft", 8, {}, ["keys"]),
        ("dynamo", 8, {"cluster": {"nodes": 6}}, ["keys"]),
        ("dynamo", 20, {"cluster": {"nodes": 4}}, []),
        ("dynamo", 8, {"cluster": {"nodes": 6}, "chaos": [{"at": "1s", "crash": {"nodes": "random"}}]}, ["keys"]),
        ("dynamo", 1200, {}, []),
        ("raft", 1, {}, []),
        ({"dynamo": {"n": 12}}, 1, {}, []),
        ("dynamo", 8, {"chaos": []}, []),
        ("dynamo", 8, {"expect": ["death_suspected_mean_ms <= 5s"]}, []),
    ],
)
def test_keys_must_cover_the_servers_of_a_partitioned_store(system, keys, more, paths):
    assert warned(system, {"keys": keys}, **{"chaos": [{"at": "1s", "crash": {"nodes": "n1"}}]} | more) == paths


@pytest.mark.parametrize(
    ("settings", "keys", "paths"),
    [({"groups": 32}, 8, ["keys"]), ({"groups": 32}, 320, []), ({"split_keys": 50}, 50, ["keys"])],
)
def test_groups_need_keys_to_hold_and_to_split(settings, keys, paths):
    assert warned({"multi-raft": settings}, {"keys": keys}) == paths


@pytest.mark.parametrize(("nodes", "paths"), [(5, []), (30, []), (2_000, ["keys"])])
def test_the_default_keys_are_too_few_only_at_the_limit_on_final_reads(nodes, paths):
    assert warned("dynamo", cluster={"nodes": nodes}, chaos=[{"at": "1s", "crash": {"nodes": "n1"}}]) == paths


def warned_of_services(services, workload):
    file = {"name": "x", "services": services, "workload": workload, "duration": "9s", "expect": ["availability > 0"]}
    return [problem.path for problem in spec_of(tree_of(file, "x"), Path("x"), {}).warnings]


@pytest.mark.parametrize(("partitions", "paths"), [(6, []), (100, ["workload.messages.keys"])])
def test_partitions_need_keys_from_their_senders(partitions, paths):
    log = {"nodes": 3, "broker": {"partitions": partitions}}
    services = {"shop": {"sender": {}}, "log": log, "keeper": {"keeper": {}}, "inbox": {"inbox": {}}}
    assert warned_of_services(services, {"messages": {"rate": "9/s", "keys": 50}}) == paths


@pytest.mark.parametrize(
    ("settings", "time", "paths"),
    [
        ({}, "3s", ["parallel_write"]),
        ({}, "30ms", []),
        ({"like_etcd": False}, "3s", []),
        ({"forward": True, "check_quorum": "shortest"}, "3s", []),
    ],
)
def test_a_stalled_disk_deposes_no_leader_that_only_writes_in_parallel(settings, time, paths):
    stall = {"at": "1s", "for": "5s", "slow_fsync": {"nodes": "leader", "time": time}}
    assert warned({"raft": {"parallel_write": True, **settings}}, chaos=[stall]) == paths


@pytest.mark.costly
@pytest.mark.parametrize(("like_etcd", "forward"), [(True, True), ("auto", True), ("auto", False), (False, True)])
@pytest.mark.parametrize(("module", "base"), [("raft", "Raft"), ("like_etcd.requests", "EtcdLikeRaft")])
def test_a_subclass_is_told_if_it_lacks_what_the_built_in_raft_runs(tmp_path, module, base, like_etcd, forward):
    code = f"from splitbrain.actors.protocols.raft.{module} import {base}\n\nclass Own({base}): ...\n"
    (tmp_path / "own.py").write_text(code)
    own = f"{tmp_path}/own.py:Own"
    settings = {"parallel_write": True, "forward": forward, "check_quorum": "shortest", "like_etcd": like_etcd}
    mine, built_in = (class_of(PartPlan(name=name, settings=settings)) for name in (own, "raft"))
    assert (mine.__name__, built_in.__name__) == ("Own", "EtcdLikeRaft" if like_etcd and forward else "Raft")
    assert warned({"use": own, "with": settings}) == ([] if issubclass(mine, built_in) else ["like_etcd"])


def test_too_few_keys_for_both_servers_and_groups_are_one_warning():
    assert warned({"multi-raft": {"groups": 32}}, {"keys": 8}, chaos=[{"at": "1s", "crash": {"nodes": "n1"}}]) == [
        "keys"
    ]


def other_values(field):
    """Values for a setting of Raft that its type allows, if they are few."""
    kinds = get_args(field.type) or (field.type,)
    words = [word for kind in kinds for word in (get_args(kind) or (kind,)) if isinstance(word, str)]
    return [True, False, *words] if bool in kinds else words


CHOICES = [(field.name, value) for field in fields(RaftSettings) for value in other_values(field)]


@pytest.mark.parametrize(("key", "value"), [choice for choice in CHOICES if choice[0] != "like_etcd"])
def test_a_key_gets_one_warning_exactly_if_it_turns_off_the_model_that_like_chose(key, value):
    stall = {"at": "1s", "for": "5s", "slow_fsync": {"nodes": "leader", "time": "3s"}}
    file = {"name": "x", "system": {"raft": {"like": "etcd", key: value}}, "cluster": {"nodes": 3}, "chaos": [stall]}
    file |= {"workload": "register", "duration": "10s"}
    warnings = spec_of(tree_of(file, "x"), Path("x"), {}).warnings
    of_model = [(one.path, "like_etcd" in one.message) for one in warnings if one.name == Warn.ETCD_MODEL.label]
    has_model = class_of(plan_of(file).system).__name__ != "Raft"
    assert of_model == ([] if has_model else [(f"system.raft.{key}", True)])


def test_turning_the_model_of_etcd_off_on_purpose_gets_no_warning():
    assert warned({"raft": {"like": "etcd", "check_quorum": True, "like_etcd": False}}) == []


def test_the_values_of_a_matrix_share_the_warning_of_their_key():
    matrix = {"system.raft.check_quorum": [True, False, "shortest"]}
    assert warned({"raft": {"like": "etcd"}}, matrix=matrix) == ["check_quorum"]
