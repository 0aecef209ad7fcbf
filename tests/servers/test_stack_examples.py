"""The built-in experiments with a proxy, a pool and a database show their bug, and its fix."""

import pytest
from support.command import splitbrain
from support.real_servers import needs, run_unprivileged


@pytest.mark.long
@pytest.mark.parametrize(
    "name",
    [
        pytest.param("real-haproxy", marks=needs("virtual-servers", "haproxy")),
        pytest.param("real-pgbouncer", marks=needs("virtual-servers", "postgres", "pgbouncer")),
        pytest.param("real-redis-wipe", marks=needs("virtual-servers", "redis")),
    ],
)
def test_a_copy_meets_the_expectations_of_the_bug_and_of_the_fix(tmp_path, name):
    assert splitbrain("new", tmp_path / "mine", "--from", name).code == 0
    said = run_unprivileged("run", "mine.yaml", folder=tmp_path)
    assert (said.code, "2 of 2 runs ok" in said.out) == (0, True), said.out + said.err
