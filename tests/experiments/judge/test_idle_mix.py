"""The steps of a mix may all be passed over, but a run without any of its faults has not tested the mix."""

import pytest

import splitbrain


@pytest.mark.parametrize(("duration", "is_ok"), [("300ms", False), ("8s", True)])
def test_a_mix_must_inject_some_fault(tmp_path, duration, is_ok):
    file = {"name": "mix", "cluster": {"nodes": 3}, "system": "dynamo", "workload": {"register": {"rate": "20/s"}}}
    (run,) = splitbrain.run(file | {"duration": duration, "chaos": "clock-storm"}, store=tmp_path).runs
    assert (run.ok, run.metrics["faults_injected"] > 0) == (is_ok, is_ok)
    if not is_ok:
        assert run.stored.summary.beside_harms.verdicts["schedule"].reason.endswith("tested; raise duration")
