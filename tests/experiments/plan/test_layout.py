"""Where a plan's servers and users are."""

import pytest

from splitbrain.experiments.define.plan.layout import servers_by_region, users_by_region
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import load_spec

FILE = """name: layout
cluster: {regions: {a: 2, b: 1}, latency: {a: {b: 20ms, c: 30ms}, b: {c: 40ms}}}
system: raft
duration: 4s
workload: """


@pytest.mark.parametrize(
    ("workload", "users"),
    [
        ("{register: {rate: 10/s}}", {"a": 0.5, "b": 0.5}),
        ("{register: {clients: 1}}", {"a": 1}),
        ("{register: {clients: 5}}", {"a": 0.6, "b": 0.4}),
        ("{register: {rate: 10/s, client_regions: {a: 90%, c: 10%}}}", {"a": 0.9, "c": 0.1}),
        ("{register: {clients: 2, client_regions: {a: 90%, c: 10%}}}", {"a": 0.5, "c": 0.5}),
        (
            "[{name: x, register: {rate: 30/s, client_regions: a}},"
            " {name: y, register: {phases: [{for: 2s, rate: 5/s}, {for: 1s, rate: 15/s}], client_regions: c}}]",
            {"a": 0.75, "c": 0.25},
        ),
    ],
)
def test_users_are_where_the_load_comes_from(tmp_path, workload, users):
    (path := tmp_path / "layout.yaml").write_text(FILE + workload)
    (plan,) = unfold(load_spec(path), fabric="sim")
    assert users_by_region(plan) == pytest.approx(users)
    assert servers_by_region(plan) == {"a": 2, "b": 1}
