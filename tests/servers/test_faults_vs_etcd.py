"""The emulated Raft beside real etcd in virtual time, fault by fault. With `-s`, it prints a row for each."""

from statistics import median

import pytest
import yaml
from support.command import ROOT
from support.requirements import skip_without

import splitbrain

pytestmark = [pytest.mark.slow, skip_without("virtual-servers", "etcd")]

SEEDS = 15  # election timeouts are random: one fault's outage ranges from 0.9 to 2.7 s


def cases():
    for name in ("faults-vs-etcd", "region-faults-vs-etcd"):
        experiment = yaml.safe_load((ROOT / "experiments" / "catalog" / f"{name}.yaml").read_text())
        for fault, variant in experiment["variants"].items():
            yield pytest.param(fault, experiment | {"variants": {fault: variant}, "repeat": SEEDS}, id=fault)


def medians(result, metric):
    """Of the emulated Raft's runs, which are the first half, and of etcd's."""
    values = [run.metrics[metric] for run in result.runs]
    return median(values[: len(values) // 2]), median(values[len(values) // 2 :])


@pytest.mark.parametrize(("fault", "experiment"), list(cases()))
def test_the_share_answered_and_the_longest_outage_agree(tmp_path, fault, experiment):
    result = splitbrain.run(experiment, store=tmp_path)
    answered, real_answered = medians(result, "availability")
    outage_ms, real_outage_ms = medians(result, "longest_outage_ms")
    print(f"| `{fault}` | {answered:.0%} / {real_answered:.0%} | {outage_ms:,.0f} / {real_outage_ms:,.0f} |")
    assert result.ok
    assert answered == pytest.approx(real_answered, abs=0.05)
    assert outage_ms == pytest.approx(real_outage_ms, rel=0.25, abs=200)
