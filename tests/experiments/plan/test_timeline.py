"""What `validate --plan` draws is what the run will do, as far as that is known."""

import pytest

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.timeline import bars
from splitbrain.experiments.run.request import Changes, plans_of_mapping


def planned(step: dict[str, object]) -> Plan:
    file = {
        "name": "drawn",
        "cluster": {"nodes": 5},
        "system": "raft",
        "workload": "register",
        "duration": "20s",
        "chaos": [{"at": "1s", "for": "2s", **step}],
    }
    return plans_of_mapping(file, Changes()).plans[0]


@pytest.mark.parametrize(
    ("fault", "later"),
    [
        ({"crash": {"nodes": "n1"}}, False),
        ({"crash": {"nodes": "minority"}}, False),
        ({"crash": {"nodes": "not primary"}}, True),
        ({"crash": {"nodes": ["n1", "random 2"]}}, True),
        ({"pause": {"nodes": "hottest"}}, True),
        ({"partition": {"isolate": "n1"}}, False),
        ({"partition": {"between": ["n1", "leader"]}}, True),
        ({"partition": {"halves": "random"}}, True),
        ({"partition": {"bridge": "n3"}}, True),
    ],
)
def test_a_target_that_only_the_run_can_tell_is_marked_so(fault: dict[str, object], later: bool) -> None:
    (bar,) = bars(planned(fault))
    assert bar.resolved_later is later


def test_a_step_is_as_long_as_all_its_repeats() -> None:
    (bar,) = bars(planned({"crash": {"nodes": "n1"}, "repeat": 3}))
    assert bar.end_ns - bar.start_ns == 6_000_000_000


@pytest.mark.parametrize(
    ("step", "lasts_s"),
    [
        ({"crash": {"nodes": "n1"}}, 19),  # nobody heals it before the end
        ({"reconnect": {}}, 0),
        ({"transfer": {"to": "n2"}}, 0),
        ({"restart": {"nodes": "all", "down": "3s"}}, 3),
        ({"rolling_restart": {"nodes": "not n1", "down": "1s", "pause": "1s"}}, 8),
        ({"crash": {"nodes": "n1"}, "until": "9s"}, 8),
        ({"sequence": [{"wait": "1s"}, {"crash": {"nodes": "n1"}, "until": "5s"}, {"reconnect": {}}]}, 4),
        ({"together": [{"wait": "1s"}, {"restart": {"nodes": "n1", "down": "2s"}, "repeat": 2}]}, 4),
    ],
)
def test_a_bar_ends_where_the_fault_will(step: dict[str, object], lasts_s: int) -> None:
    (bar,) = bars(planned({"for": None, **step}))
    assert bar.end_ns - bar.start_ns == lasts_s * 1_000_000_000


def test_what_a_bar_does_not_show_is_said() -> None:
    crash = {"crash": {"nodes": "n1"}, "for": "2s", "until": "leader changes"}
    (bar,) = bars(planned({"for": None, "sequence": [crash], "probability": "50%", "repeat": 3}))
    assert bar.what == "sequence [crash {nodes: n1} for 2s at most until leader changes] 3 times with a chance of 0.5"
