"""The built-in experiments with a proxy, a pool and a database show their bug, and its fix."""

import subprocess

import pytest
from support.command import splitbrain
from support.real_servers import needs, run_unprivileged
from support.search import sized


@pytest.mark.slow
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


@pytest.mark.slow
@pytest.mark.timeout(900)
@needs("virtual-servers", "go1.27")
def test_the_go_store_shows_its_bug_and_the_fix(tmp_path):
    assert splitbrain("new", tmp_path / "mine", "--from", "real-hashicorp-raft").code == 0
    subprocess.run(["go", "build", "-C", "raft_store"], cwd=tmp_path, check=True)
    repeat = sized(1, search=3)
    said = run_unprivileged("run", "mine.yaml", "--set", f"repeat={repeat}", "--jobs", 1, folder=tmp_path)
    assert (said.code, f"{2 * repeat} of {2 * repeat} runs ok" in said.out) == (0, True), said.out + said.err
