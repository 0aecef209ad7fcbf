"""The emulated Raft beside real etcd in virtual time, fault by fault. With `-s`, it prints a row for each.

Only a search compares all faults, because fewer seeds would disagree by chance.
"""

from statistics import median

import pytest
import yaml
from support.command import ROOT
from support.requirements import skip_without
from support.search import sized

import splitbrain

pytestmark = [pytest.mark.slow, skip_without("virtual-servers", "etcd")]

SEEDS = 15  # election timeouts are random: one fault's outage ranges from 0.9 to 2.7 s


def experiments():
    """Each fault's name, and an experiment that has only that fault."""
    for name in ("faults-vs-etcd", "region-faults-vs-etcd"):
        experiment = yaml.safe_load((ROOT / "experiments" / "catalog" / f"{name}.yaml").read_text())
        for fault, variant in experiment["variants"].items():
            yield fault, experiment | {"variants": {fault: variant}}


EXPERIMENTS = dict(experiments())


def medians(result, metric):
    """Of the emulated Raft's runs, which are the first half, and of etcd's."""
    values = [run.metrics[metric] for run in result.runs]
    return median(values[: len(values) // 2]), median(values[len(values) // 2 :])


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
