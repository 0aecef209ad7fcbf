"""In virtual time a set-up runs once for many runs, and no run can tell whether it was the first."""

import time

import pytest
from support.requirements import skip_without
from support.witnessed_run import SERVE, server, witness

from splitbrain.cluster.user_imports import UserImports

pytestmark = skip_without("virtual-servers")

FILL = """
mkdir -m 750 data /run/own; od -An -N8 -tx8 /dev/urandom > data/id; ln -s id data/link; truncate -s 1G data/sparse
echo $NAME > /tmp/name; touch -d @5 data/old; chmod 400 data/old; chmod 710 .; sleep 1; echo filled
"""
SHOW = """
echo id $(cat data/link); ls -fil --full-time . data /run/own
echo files $(cat /tmp/name; stat -c %a . data /run/own data/old; stat -c %Y data/old; stat -c %s data/sparse)
"""


def run(setup, show, **keys):
    return witness(**{"nodes": 1, "duration": "100ms"} | keys, system=server(setup=setup, run=f"{show}\n{SERVE}"))


def said(result, word, node="n1"):
    return [" ".join(line.words[1:]) for line in result.logged(node, word)]


@pytest.mark.slow
def test_a_run_is_the_same_with_a_cold_cache_and_after_another_seed():
    with UserImports():
        cold = run(FILL, SHOW, seed=1)
    with UserImports():
        run(FILL, SHOW, seed=2)
        time.sleep(2.1)  # a stepper hides only those real times of files that are from about its own start on
        warm = run(FILL, SHOW, seed=1)
    assert (warm.lines, warm.digest) == (cold.lines, cold.digest)
    assert said(warm, "files") == [f"n1 710 750 750 400 5 {1 << 30}"]
    assert said(warm, "filled") == [""]


@pytest.mark.slow
def test_it_runs_once_in_each_call_of_the_library(tmp_path):
    def copied(text):
        (tmp_path / "source").write_text(text)
        return said(run(f"cp {tmp_path}/source .", "echo copied $(cat source)"), "copied")

    with UserImports():
        assert copied("first") == copied("second") == ["first"]
    with UserImports():
        assert copied("third") == ["third"]


@pytest.mark.slow
def test_each_server_and_each_wipe_draws_its_own_random_bytes():
    wipe = {"at": "100ms", "wipe": {"nodes": "n1"}, "for": "100ms", "max_affected": "all"}
    result = run("od -An -N8 -tx8 /dev/urandom > id", "echo id $(cat id)", nodes=2, duration="500ms", chaos=[wipe])
    assert len({*said(result, "id"), *said(result, "id", "n2")}) == 3


@pytest.mark.costly
@pytest.mark.sampled(every=4)
@pytest.mark.parametrize(
    ("setup", "check"),
    [
        ("(sleep 1; touch late) &", "sleep 2; test -e late"),
        ("touch one; ln one other", "test one -ef other"),
        ("mkfifo pipe", "test -p pipe"),
        ("[ $NAME = n2 ] || { sleep 1; timeout 1 bash -c ': </dev/tcp/n2/1' 2>error || true; }", "grep refused error"),
    ],
    ids=["daemon", "hard link", "named pipe", "network"],
)
def test_a_set_up_that_no_copy_can_replace_runs_in_the_server(setup, check):
    assert said(run(setup, f"if {check}; then echo checked; fi", nodes=2), "checked") == [""]
