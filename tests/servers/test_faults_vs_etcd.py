"""The emulated Raft beside real etcd in virtual time, fault by fault. With `-s`, it prints a row for each.

Only a search compares all faults, because fewer seeds would disagree by chance.
"""

from math import inf
from statistics import median

import pytest
import yaml
from support.command import ROOT
from support.requirements import skip_without
from support.search import sized

import splitbrain
from splitbrain.actors.election import RoleChanged
from splitbrain.actors.settings import MS

pytestmark = [pytest.mark.slow, skip_without("virtual-servers", "etcd")]

SEEDS = 15  # election timeouts are random: one fault's outage ranges from 0.9 to 2.7 s


def experiments():
    """Each fault's name, and an experiment that has only that fault."""
    for name in ("faults-vs-etcd", "region-faults-vs-etcd"):
        experiment = yaml.safe_load((ROOT / "experiments" / "catalog" / f"{name}.yaml").read_text())
        for fault, variant in experiment["variants"].items():
            yield fault, experiment | {"variants": {fault: variant}}


EXPERIMENTS = dict(experiments())


def by_system(values):
    """Those of the emulated Raft's runs, which are the first half, and those of etcd's."""
    return values[: len(values) // 2], values[len(values) // 2 :]


def medians(result, metric):
    return map(median, by_system([run.metrics[metric] for run in result.runs]))


@pytest.mark.parametrize(
    "fault", ["leader-region-cut", "outage-then-slow-disk", "follower-mute", "leader-flapping", "backbone-detour"]
)
def test_both_stay_linearizable_across_regions(tmp_path, fault):
    assert splitbrain.run(EXPERIMENTS[fault] | {"repeat": 1}, store=tmp_path).ok


@pytest.mark.parametrize("fault", sized(["isolate-leader"], search=list(EXPERIMENTS)))
def test_the_share_answered_and_the_longest_outage_agree(tmp_path, fault):
    result = splitbrain.run(EXPERIMENTS[fault] | {"repeat": SEEDS}, store=tmp_path)
    answered, real_answered = medians(result, "availability")
    outage_ms, real_outage_ms = medians(result, "longest_outage_ms")
    print(f"| `{fault}` | {answered:.0%} / {real_answered:.0%} | {outage_ms:,.0f} / {real_outage_ms:,.0f} |")
    assert result.ok
    assert answered == pytest.approx(real_answered, abs=0.05)
    assert outage_ms == pytest.approx(real_outage_ms, rel=0.25, abs=200)


def upper_quartile(values):
    return sorted(values)[len(values) * 3 // 4]


def replacement_ms(run, fault_ms):
    """How long after the fault's start another server leads."""
    for observed in run.recording().events:
        is_election = isinstance(observed.event, RoleChanged) and observed.event.role == "leader"
        if is_election and observed.time_ns > fault_ms * MS:
            return observed.time_ns / MS - fault_ms
    return inf


@pytest.mark.search
@pytest.mark.parametrize(("fault_ms", "agree"), [(6000, False), (6060, True)])
def test_a_far_leader_is_replaced_as_soon_unless_the_delay_begins_just_after_a_heartbeat(tmp_path, fault_ms, agree):
    """A run of etcd begins just after a heartbeat, whose acknowledgement TCP delays by 40 ms.

    In both systems, about half of the seeds elect before the first late heartbeat arrives. A median would fall on
    either side by chance, so this compares the upper quartiles.
    """
    delay = {"at": f"{fault_ms}ms", "for": "6900ms", "delay": {"nodes": "leader", "peers": "all", "time": "1200ms"}}
    experiment = EXPERIMENTS["slow-leader"] | {
        "workload": {"register": {"rate": "10/s", "mix": {"read": "50%", "write": "50%"}, "timeout": "5s"}},
        "duration": "13s",
        "repeat": 9,
        "variants": {"far-leader": {"chaos": [delay]}},
    }
    result = splitbrain.run(experiment, store=tmp_path)
    model_ms, real_ms = map(upper_quartile, by_system([replacement_ms(run, fault_ms) for run in result.runs]))
    print(f"| `far-leader` at {fault_ms:,} ms | {model_ms:,.0f} / {real_ms:,.0f} |")
    assert result.ok
    if agree:
        assert model_ms == pytest.approx(real_ms, rel=0.25)
    else:
        assert model_ms < 0.75 * real_ms
