"""Maelstrom's options become the experiment that they describe, and bad ones exit with 254."""

import shlex
import sys
from collections import Counter

import pytest
import yaml
from support.command import splitbrain
from support.maelstrom import maelstrom

from splitbrain.actors.settings import SECOND
from splitbrain.experiments.define.spec.quantities import duration_ns
from splitbrain.experiments.tools.maelstrom.experiment import WORKLOADS
from splitbrain.experiments.tools.maelstrom.nemesis import nemesis_steps

ROUTING = {"choose": "session", "failover": "never"}


def file_of(line, *arguments):
    said = maelstrom(f"file {line}", "challenge_node.py", *arguments)
    assert said.code == 0, said.err
    return yaml.safe_load(said.out), said.err


def test_the_defaults_are_maelstroms():
    file, warnings = file_of("")
    assert file["cluster"] == {"nodes": 5, "latency": {"distribution": "constant", "mean": "0s"}}
    assert file["workload"] == {"lin-kv": {"clients": 5, "rate": "5/s", "routing": ROUTING, "timeout": "1s"}}
    assert duration_ns(file["duration"]) == 60 * SECOND
    assert "chaos" not in file
    assert not warnings


@pytest.mark.costly
@pytest.mark.parametrize("workload", WORKLOADS)
def test_each_workload_gives_a_valid_file(workload, tmp_path):
    said = maelstrom(f"file -w {workload} --nemesis partition,kill,pause,one-way --key-count 3 --latency 5")
    (file := tmp_path / "made.yaml").write_text(said.out)
    assert (said.code, splitbrain("validate", file).code) == (0, 0)


@pytest.mark.costly
@pytest.mark.parametrize(
    ("line", "path", "value"),
    [
        ("--node-count 3 --concurrency 2n", "workload.lin-kv.clients", 6),
        ("--concurrency 7", "workload.lin-kv.clients", 7),
        ("--rate 0.5", "workload.lin-kv.rate", "0.5/s"),
        ("--latency 250", "workload.lin-kv.timeout", "2500ms"),
        ("--latency 7 --latency-dist exponential", "cluster.latency", {"distribution": "exponential", "mean": "7ms"}),
        ("--nodes n0,n1", "cluster.nodes", 2),
        ("-n a -n b -n c", "cluster.nodes", 3),
        ("--nodes a,b --node-count 4", "cluster.nodes", 4),
        ("--time-limit=2.5 --no-ssh --username root", "duration", "2500ms"),
        ("-w broadcast --topology tree4", "workload.broadcast.topology", "tree4"),
        ("-w kafka --max-writes-per-key 9", "workload.kafka-log.max_writes_per_key", 9),
        ("-w txn-list-append --max-txn-length 2", "workload.txn-list-append.max_txn_length", 2),
        (
            "-w txn-rw-register --consistency-models PL-2,serializable",
            "check",
            ["read-committed", "serializable", "replicated"],
        ),
        ("--availability total", "expect", ["ok_fraction >= 1"]),
        ("--availability .9", "expect", ["ok_fraction >= 0.9"]),
        ("--clock real", "system.program.clock", "real"),
        ("--date 2040-02-29", "system.program.date", "2040-02-29"),
        ("--env A=b=c --env B=", "system.program.env", {"A": "b=c", "B": ""}),
        ("-w broadcast --max-latency 600", "expect", ["stable_latency_max_ms < 600ms"]),
        ("--seed 9", "seed", 9),
    ],
)
def test_an_option_sets_its_key(line, path, value):
    found = file_of(line)[0]
    for key in path.split("."):
        found = found[key]
    assert found == value


@pytest.mark.parametrize("dash", ["\u2013-", "\u2014", "\u2013", "-\u2013"])
def test_an_en_dash_is_named_and_the_partition_happens(dash):
    file, warnings = file_of(f"{dash}nemesis partition")
    assert file == file_of("--nemesis partition")[0]
    assert "en dash" in warnings


def test_options_among_the_programs_arguments_go_to_both():
    arguments = ["unique", "--time-limit", "30", "\u2013-nemesis", "partition", "--topology", "star", "--rate=9"]
    file, warnings = file_of("-w broadcast --rate 3", *arguments, "--seed", "5")
    assert shlex.split(file["system"]["program"]["command"])[3:] == [*arguments, "--seed", "5"]
    assert (file["duration"], file["seed"], "partition" in file["chaos"][0]) == ("30s", 1, True)
    assert file["workload"]["broadcast"] == {"clients": 5, "rate": "3/s", "routing": ROUTING, "topology": "grid"}
    assert warnings.count("follows `--`") == 2


def test_a_word_without_an_option_is_named():
    assert "`kill` belongs to no option" in file_of("--nemesis partition kill")[1]


@pytest.mark.costly
@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("test -w queue", "lin-kv"),
        ("test --node-count 0", "--node-count"),
        ("test --node-count 100000", "--node-count"),
        ("test --nodes ,", "must name a node"),
        ("test --concurrency 2m", "2n"),
        ("test --rate nan", "--rate"),
        ("test --time-limit -1", "--time-limit"),
        ("test --nemesis partition,fire", "pause"),
        ("test --nemesis kill --nemesis-interval 0.001", "--nemesis-interval"),
        ("test --availability 90", "total"),
        ("test --consistency-models read-comitted", "read-committed"),
        ("test \u2013-nemesys partition", "--nemesis"),
        ("file --latency-dist normal", "exponential"),
        ("hunt --budget soon", "--budget"),
        ("serve", "splitbrain report"),
        ("tset", "tset"),
        ("test --date tomorrow", "--date"),
        ("test --date 9999-01-01", "--date"),
        ("test --env NOT_SET_ANYWHERE", "--env"),
        ("test --env 1=2", "--env"),
        ("test -w echo --max-latency 5", "--max-latency"),
        ("--fast", "--fast"),
    ],
)
def test_bad_arguments_exit_with_254(line, words, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    said = maelstrom(line)
    assert (said.code, words in said.err, "Traceback" in said.err) == (254, True, False), said.err
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize("command", ["test", "hunt", "file"])
def test_a_missing_program_is_a_bad_argument(command, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for arguments in ([], ["--bin", "./absent"]):
        said = splitbrain("maelstrom", command, *arguments)
        assert (said.code, "--bin" in said.err) == (254, True), said.err


def test_a_path_with_spaces_stays_one_word(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (program := tmp_path / "my 'node'").symlink_to(sys.executable)
    file = splitbrain("maelstrom", "file", "--bin", program.name, "--json").document
    assert shlex.split(file["system"]["program"]["command"]) == [str(program)]


def test_each_nemesis_starts_and_stops_in_turn_at_the_mean_interval():
    nemeses = ("partition", "kill", "pause")
    steps = nemesis_steps(nemeses, seed=1, servers=7, duration_ns=2000 * SECOND, interval_ns=2 * SECOND)
    for fault in nemeses:
        periods = [(duration_ns(step["at"]), duration_ns(step["for"])) for step in steps if fault in step]
        times = [time for at, length in periods for time in (at, at + length)]
        assert times == sorted(times)
        assert len(times) == pytest.approx(1000, rel=0.1)
    shapes = Counter(str(*step["partition"].items()) for step in steps if "partition" in step)
    assert len(shapes) == 4


def test_no_run_with_a_nemesis_lacks_a_fault():
    settings = {"servers": 2, "duration_ns": 5 * SECOND, "interval_ns": 10 * SECOND}
    assert all(nemesis_steps(["partition"], seed=seed, **settings) for seed in range(100))


def test_one_way_partitions_have_a_direction():
    steps = file_of("--nemesis one-way --nemesis-interval 1")[0]["chaos"]
    assert {step["partition"]["direction"] for step in steps} == {"in", "out"}


def test_a_variable_for_logging_is_passed_on_or_named(monkeypatch):
    monkeypatch.setenv("RUST_LOG", "debug")
    assert "--env RUST_LOG" in file_of("")[1]
    file, warnings = file_of("--env RUST_LOG")
    assert (file["system"]["program"]["inherited_variables"], warnings) == (["RUST_LOG"], "")
