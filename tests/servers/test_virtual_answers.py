"""The check `servers-answer` on real servers."""

import re

import pytest
from support.real_servers import needs, run_unprivileged
from support.shell_servers import SERVE, write_experiment

pytestmark = [needs("virtual-servers"), pytest.mark.costly]

SLOW_CLIENT = """\
import time
from splitbrain.servers import Connection


class Client(Connection):
    def invoke(self, function, key, value):
        time.sleep(2)
"""


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("clients", [1, 3])
def test_reads_that_are_still_open_at_the_end_prove_nothing(tmp_path, clients):
    file = write_experiment(
        tmp_path,
        SERVE,
        {"clock": "virtual"},
        cluster={"nodes": 1},
        workload={"register": {"clients": clients, "timeout": "3s"}},
        final={"wait": "1s", "timeout": "100ms"},
        check=["servers-answer"],
    )
    (tmp_path / "client.py").write_text(SLOW_CLIENT)
    said = run_unprivileged("run", file, folder=tmp_path)
    assert re.search(r"servers-answer is unknown: .*final reads had not succeeded", said.out), said.out + said.err
