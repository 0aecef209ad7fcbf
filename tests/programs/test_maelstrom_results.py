"""`maelstrom test`: exit codes, the last line, and the files in store/latest."""

import json
import re
from collections.abc import Mapping, Sequence
from pathlib import Path
from statistics import mean

import edn_format
import pytest
from support.command import splitbrain
from support.maelstrom import maelstrom
from support.search import sized
from support.toolchains import needs_stepper

pytestmark = [pytest.mark.costly, needs_stepper]
LATEST = Path("store/latest")
SHORT = "--node-count 2 --time-limit 1 --rate 50"


@pytest.fixture(autouse=True)
def _in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def plain(value):
    """EDN as JSON reads it."""
    if isinstance(value, Mapping):
        return {str(plain(key)): plain(item) for key, item in value.items()}
    if isinstance(value, Sequence) and not isinstance(value, str):
        return [plain(item) for item in value]
    return value.name if isinstance(value, edn_format.Keyword) else value


def results():
    read = plain(edn_format.loads((LATEST / "results.edn").read_text()))
    assert read == json.loads((LATEST / "results.json").read_text())
    return read


def history():
    return [plain(edn_format.loads(line)) for line in (LATEST / "history.edn").read_text().splitlines()]


def test_a_valid_broadcast_has_the_fields_that_people_read():
    said = maelstrom(f"test -w broadcast {SHORT} --latency 100")
    assert (said.code, said.out.splitlines()[-1]) == (0, "Everything looks good!")
    found, invokes = results(), [event for event in history() if event["type"] == "invoke"]
    values = sum(event["f"] == "broadcast" for event in invokes)
    assert found["valid?"] is True
    assert found["stats"]["count"] == found["stats"]["ok-count"] == len(invokes)
    assert found["workload"]["attempt-count"] == found["workload"]["stable-count"] == values
    assert found["net"]["clients"]["msg-count"] == 2 * len(invokes)
    assert found["net"]["servers"]["msgs-per-op"] >= 2 * values / len(invokes)
    latencies = found["workload"]["stable-latencies"]
    assert list(latencies) == ["0", "0.5", "0.95", "0.99", "1"]
    assert 50 < latencies["1"] <= 100
    assert {event["node"] for event in invokes if event.get("final?")} == {"n0", "n1"}
    assert (LATEST / "node-logs" / "n1.log").read_text() == "n1 got\n"
    assert len((LATEST / "history.txt").read_text().splitlines()) == 2 * len(invokes)
    assert (LATEST / "run" / "plan.json").is_file()
    assert LATEST.resolve() == Path("store/current").resolve() == Path("store/broadcast/latest").resolve()


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("line", "node", "last", "fields"),
    [
        ("-w g-set", "workload_node.py g-set skips-n0", r"lost: n0 at .* lacks \d+, which n1", "lost-count lost"),
        ("-w pn-counter", "workload_node.py pn-counter skips-n0", r"wrong sum: n0", "final-reads acceptable"),
        ("-w unique-ids", "workload_node.py unique-ids local", r"both returned 1", "duplicated-count duplicated range"),
        ("-w echo", "workload_node.py echo shouts", r"n\d answered .*PLEASE ECHO", "errors"),
        ("-w lin-kv", "store_node.py", r"read", "failures"),
        ("-w txn-list-append", "store_node.py", r"violates", "anomaly-types anomalies not also-not"),
        ("-w kafka", "store_node.py", r"offset", "error-types"),
    ],
)
def test_the_last_line_names_the_wrong_answer(line, node, last, fields):
    said = maelstrom(f"test {line} {SHORT}", *node.split())
    assert said.code == 1
    assert re.fullmatch(f"Analysis invalid! .*{last}.*", said.out.splitlines()[-1]), said.out
    found = results()
    assert found["valid?"] is found["workload"]["valid?"] is False
    assert all(found["workload"][name] for name in fields.split())


def test_a_program_that_exits_is_invalid_and_shows_its_last_output():
    said = maelstrom(f"test -w broadcast {SHORT}", "moody_node.py", "raise")
    verdict = said.out.partition("Analysis invalid!")[2]
    assert (said.code, "n0 exited with status 1" in verdict, "KeyError: 'planted'" in verdict) == (1, True, True)
    assert "also:" not in said.out


def test_a_function_that_never_succeeds_is_invalid():
    said = maelstrom(f"test -w unique-ids {SHORT} --concurrency 30", "challenge_node.py", "mute")
    assert (said.code, "no generate succeeded" in said.out.splitlines()[-1]) == (1, True)


def test_a_run_without_requests_is_unknown():
    said = maelstrom("test -w echo --node-count 1 --rate 0.000001")
    assert (said.code, "no request" in said.out.splitlines()[-1]) == (2, True)
    assert (LATEST / "results.edn").read_text().endswith(":valid? :unknown}\n")
    assert results()["stats"]["count"] == 0


@pytest.mark.parametrize(("share", "code"), [("total", 1), ("0.3", 0)])
def test_availability(share, code):
    said = maelstrom(f"test -w g-set {SHORT} --availability {share}", "workload_node.py", "g-set", "error-13")
    assert (said.code, "error 13" in said.out) == (code, bool(code))
    stats = (found := results())["stats"]
    assert 0 < stats["info-count"] < stats["count"]
    assert 0.3 < found["availability"]["ok-fraction"] < 1


def test_a_store_that_cannot_be_written_is_an_error_of_the_harness():
    Path("store").write_text("")
    said = maelstrom("test -w echo --node-count 1 --time-limit 1")
    assert (said.code, "can't be written" in said.err) == (255, True)


def test_the_history_has_the_nemeses_and_can_be_checked_again():
    faults = "--nemesis partition,kill,pause --nemesis-interval 0.3"
    maelstrom(f"test -w g-counter {SHORT} {faults}")
    events = history()
    functions = {event["f"] for event in events if event["process"] == "nemesis"}
    assert functions == {"start-partition", "stop-partition", "kill", "start", "pause", "resume"}
    assert [event["index"] for event in events] == list(range(len(events)))
    assert [event["time"] for event in events] == sorted(event["time"] for event in events)
    assert sum(log.read_text().count("got") for log in (LATEST / "node-logs").iterdir()) > 2
    again = splitbrain("check", LATEST / "history.edn", "--model", "g-counter")
    assert again.code == (0 if results()["workload"]["valid?"] else 1), again.err


def test_several_tests_stop_at_the_first_that_is_not_valid():
    line = "test -w broadcast --node-count 2 --time-limit 1 --test-count 3 --json"
    assert [run["seed"] for run in maelstrom(line).document["runs"]] == [1, 2, 3]
    assert len(list(Path("store/broadcast").glob("2*"))) == 3
    document = maelstrom(f"{line} --rate 50 --nemesis partition", "challenge_node.py", "once").document
    assert (document["valid"], len(document["runs"])) == (False, 1)


def test_the_file_gives_the_run_of_the_test():
    options = f"-w broadcast {SHORT} --nemesis partition --latency 9 --latency-dist uniform --seed 4"
    Path("made.yaml").write_text(maelstrom(f"file {options}").out)
    digests = [said.document["runs"][0]["digest"] for said in (maelstrom(f"test {options} --json"), _run("made.yaml"))]
    assert digests[0] == digests[1]


def _run(file):
    return splitbrain("run", file, "--json")


@pytest.mark.parametrize(
    ("shape", "longest"), [("constant", (20, 21)), ("uniform", (38, 41)), ("exponential", (70, 400))]
)
@pytest.mark.sampled(every=2)
def test_only_messages_between_servers_have_the_latency(shape, longest):
    logs = "--log-net-send --log-net-recv --log-stderr"
    said = maelstrom(
        f"test -w broadcast --node-count 2 --time-limit 1 --rate 300 --latency 20 --latency-dist {shape} {logs}"
    )
    assert "n0: n0 got" in said.err
    sent, delays = {}, {True: [], False: []}
    for time, event, text in re.findall(r"^(\d+\.\d+) (send|recv) (.*)$", said.err, re.MULTILINE):
        if event == "send":
            sent[text] = float(time)
        else:
            delays['"c' not in text.partition("body")[0]].append(1000 * (float(time) - sent[text]))
    assert mean(delays[True]) == pytest.approx(20, rel=0.2)
    assert longest[0] <= round(max(delays[True])) < longest[1]
    assert max(delays[False]) < 1


BROADCAST = "-w broadcast --time-limit 20 --node-count"
TRANSACTIONS = "-w txn-rw-register --time-limit 20 --rate 1000 --concurrency 2n --availability total --node-count"
CHALLENGES = [
    "-w echo --node-count 1 --time-limit 10",
    "-w unique-ids --time-limit 30 --rate 1000 --node-count 3 --availability total --nemesis partition",
    f"{BROADCAST} 1 --rate 10",
    f"{BROADCAST} 25 --rate 100 --latency 100 --nemesis partition",
    "-w g-counter --node-count 3 --rate 100 --time-limit 20 --nemesis partition",
    "-w kafka --node-count 2 --concurrency 2n --time-limit 20 --rate 1000",
    f"{TRANSACTIONS} 1 --consistency-models read-uncommitted",
    f"{TRANSACTIONS} 2 --consistency-models read-committed \u2013-nemesis partition",
]
SIMILAR_CHALLENGES = [
    f"{BROADCAST} 5 --rate 10",
    f"{BROADCAST} 5 --rate 10 --nemesis partition",
    f"{BROADCAST} 25 --rate 100 --latency 100",
    "-w kafka --node-count 1 --concurrency 2n --time-limit 20 --rate 1000",
    f"{TRANSACTIONS} 2 --consistency-models read-uncommitted",
    f"{TRANSACTIONS} 2 --consistency-models read-uncommitted --nemesis partition",
]


@pytest.mark.slow
@pytest.mark.parametrize("line", sized(CHALLENGES, search=CHALLENGES + SIMILAR_CHALLENGES))
def test_the_commands_of_gossip_glomers(line):
    said = maelstrom(f"test {line}")
    assert (said.code, said.out.splitlines()[-1]) == (0, "Everything looks good!")
    assert results()["stats"]["ok-count"] > 30
    assert (":start-partition" in (LATEST / "history.edn").read_text()) == ("nemesis" in line)


@pytest.mark.parametrize(
    ("options", "way", "valid"), [("-w txn-list-append", "abort", False), ("-w lin-kv --rate 0.000001", "", "unknown")]
)
def test_json_has_results_with_keywords(options, way, valid):
    said = maelstrom(f"test {SHORT} {options} --json", "store_node.py", way)
    assert said.document["valid"] == valid
    assert said.document["runs"][0]["results"] == results()


@pytest.mark.parametrize(("way", "code"), [("conflict", 0), ("no-cas", 1)])
def test_a_compare_may_fail_but_not_always(way, code):
    said = maelstrom("test -w lin-kv --node-count 1 --concurrency 2n --time-limit 1 --rate 200", "store_node.py", way)
    assert said.code == code
    assert ("no cas succeeded" in said.out) == bool(code)


def test_check_takes_the_run_of_a_store_folder_and_refuses_a_kafka_history():
    maelstrom("test -w kafka --node-count 1 --time-limit 1 --rate 50", "store_node.py")
    assert splitbrain("check", LATEST, "--json").document["verdicts"]["kafka"]["valid"] is True
    said = splitbrain("check", LATEST / "history.edn", "--model", "kafka")
    assert said.code == 2
    assert "splitbrain check store/latest" in " ".join(said.err.split())


def test_check_does_not_take_a_definite_error_for_a_time_out():
    maelstrom("test -w lin-kv --node-count 1 --time-limit 1 --rate 100", "store_node.py", "forget", "conflict")
    said = splitbrain("check", LATEST / "history.edn", "--model", "cas-register")
    assert said.code == 1
    assert "failed with a timeout" not in said.out


def test_fewer_clients_than_servers_give_a_warning():
    assert "only 2 of the 5 servers" in " ".join(maelstrom("file -w echo --concurrency 2").err.split())
