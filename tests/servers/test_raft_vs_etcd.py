"""The emulated Raft beside real etcd."""

import pytest
from support.command import splitbrain
from support.real_servers import needs

pytestmark = [pytest.mark.ray, pytest.mark.slow, needs("etcd")]


def test_both_variants_meet_the_same_expectations(tmp_path):
    said = splitbrain("run", "raft-vs-etcd", store=tmp_path / "runs")
    assert said.code == 0, said.out + said.err
