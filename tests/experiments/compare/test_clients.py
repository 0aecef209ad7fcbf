"""Differences between the sides' clients."""

from pathlib import Path

import pytest
from support.command import write
from support.stores.compared_runs import stored

from splitbrain.experiments.compare import Comparison, Runs, compare_sides
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import load_spec

FILE = """\
name: clients
cluster: {regions: {us-east-1: 2, eu-west-1: 1}}
system: dynamo
workload: {register: {rate: 100/s}}
duration: 1s
"""


def edited(folder: Path, old: str, new: str) -> Comparison:
    plans = (unfold(load_spec(write(folder, text)), fabric="sim")[0] for text in (FILE, FILE.replace(old, new)))
    return compare_sides([Runs(name, [stored(plan=plan)]) for name, plan in zip("xy", plans, strict=True)])


@pytest.mark.parametrize(("new", "key"), [("200/s", "rate"), ("100/s, clients: 900", "clients")])
def test_only_a_given_number_of_clients_is_a_difference(tmp_path: Path, new: str, key: str) -> None:
    comparison = edited(tmp_path, "100/s", new)
    assert [difference.path for difference in comparison.differs] == [f"workload.register.{key}"]
    assert not comparison.warnings


@pytest.mark.parametrize(
    ("old", "new", "says"),
    [
        ("rate", "routing: {failover: never}, rate", "differ in workload.register.routing"),
        ("rate", "client_regions: {eu-west-1: 100%}, rate", "differ in workload.register.client_regions"),
        ("eu-west-1", "eu-west-2", "the users moved with the servers: x has 50% in us-east-1 and 50% in eu-west-1; y"),
    ],
)
def test_other_clients_are_a_warning(tmp_path: Path, old: str, new: str, says: str) -> None:
    (warning,) = edited(tmp_path, old, new).to_json()["warnings"]
    assert says in warning


def test_the_same_users_are_no_warning_however_the_file_says_it(tmp_path: Path) -> None:
    assert not edited(tmp_path, "rate", "client_regions: {us-east-1: 50%, eu-west-1: 50%}, rate").warnings
