"""The commands that repeat, explain and compare runs, on a program."""

import json

import pytest
from support import moody
from support.command import refused, splitbrain
from support.toolchains import needs_stepper

from splitbrain.actors.programs.lines import with_id

pytestmark = needs_stepper

PAUSE = [{"at": "100ms", "pause": {"nodes": "n0"}, "for": "200ms"}]


@pytest.fixture(autouse=True)
def _in_own_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.smoke
def test_a_run_is_replayed_and_traced_and_keeps_logs_and_hashes(tmp_path):
    done = moody.run("runs", chaos=PAUSE, record="messages")
    assert splitbrain("replay", "@last", "--json").document["same"] is True
    assert "n0  paused; " in splitbrain("replay", "@last", "--until", "150ms").out
    spans = json.loads(splitbrain("trace", "@last", "--to", "otlp").out.splitlines()[0])["resourceSpans"]
    assert {group["resource"]["attributes"][0]["value"]["stringValue"] for group in spans} == {"c1", "n0", "n1"}
    assert f"  {moody.NODE}\n" in (done.stored.path / "logs" / "program.version").read_text()
    splitbrain("report", "@last", "--out", "page.html")
    assert "I am n1" in (tmp_path / "page.html").read_text()


@pytest.mark.slow
def test_why_names_the_fault_unless_the_program_does_not_repeat_its_run(tmp_path):
    assert "step 1 (n0 paused) " in splitbrain("why", moody.write(tmp_path, chaos=PAUSE)).out
    assert "two runs of its program" in refused(splitbrain("why", moody.write(tmp_path, "pid", chaos=PAUSE)))


@pytest.mark.slow
@pytest.mark.parametrize(("mood", "code", "words"), [("", 0, "twice the same"), ("pid", 1, "the two runs diverge")])
def test_twice_tests_whether_a_program_repeats_its_run(mood, code, words, tmp_path):
    said = splitbrain("run", moody.write(tmp_path, mood), "--twice")
    assert said.code == code
    assert words in said.out


@pytest.mark.costly
@pytest.mark.parametrize(("clock", "words"), [("virtual", "# the same run, if"), ("real", "result may differ")])
def test_the_command_for_a_failed_run_says_whether_it_repeats(clock, words, tmp_path):
    assert words in splitbrain("run", moody.write(tmp_path, "raise", clock=clock)).out


def test_each_line_has_an_id_as_in_maelstrom():
    assert "id 0\nrequest from c0\nid 1\n" in moody.log_of(moody.run("runs", "numbered"), "n0")
    for line in (b' {"src":"n0","body":{"id":3}}\n', b'{"src":"n0", "id":7}\n'):
        assert [pair for pair in json.loads(with_id(line, 7), object_pairs_hook=list) if "id" in pair] == [("id", 7)]


@pytest.mark.parametrize("servers", [2, 3])
def test_fewer_clients_than_servers_give_a_warning(servers, tmp_path):
    said = splitbrain("validate", moody.write(tmp_path, cluster={"nodes": servers}))
    assert ("only 2 of the 3 servers" in " ".join((said.out + said.err).split())) == (servers == 3)


def test_twice_is_refused_in_real_time(tmp_path):
    assert "runs in real time" in refused(splitbrain("run", moody.write(tmp_path, clock="real"), "--twice"))


@pytest.mark.slow
def test_compare_shows_a_program_that_has_become_worse():
    for mood in ("", "raise"):
        moody.run("runs", mood)
    assert "servers-up" in splitbrain("compare", "@last~1", "@last").out.partition("is worse")[2]
