"""Histories of the kafka tests of Jepsen (EDN) and Maelstrom (its keys are texts), and of other tools (JSON)."""

from pathlib import Path

import pytest

from splitbrain.experiments.measure.checkers.foreign import Options, judge
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.formats import read_history

JEPSEN = """{:process 0, :type :invoke, :f :subscribe, :value [1 2], :time 1, :index 0}
{:process 0, :type :ok, :f :subscribe, :value [1 2], :time 2, :index 1}
{:process 0, :type :invoke, :f :txn, :value [[:send 1 10] [:poll] [:send 1 11]], :time 3, :index 2}
{:process 0, :type :ok, :f :txn, :value [[:send 1 [0 10]] [:poll {}] [:send 1 [1 11]]], :time 4, :index 3}
{:process 1, :type :invoke, :f :send, :value [[:send 2 10]], :time 5, :index 4}
{:process 1, :type :info, :f :send, :value [[:send 2 10]], :time 6, :index 5, :error :timeout}
{:process :nemesis, :type :info, :f :kill, :value nil, :time 7, :index 6}
{:process 2, :type :invoke, :f :crash, :value nil, :time 8, :index 7}
{:process 2, :type :info, :f :crash, :value nil, :time 9, :index 8}
{:process 3, :type :invoke, :f :assign, :value [1 2], :seek-to-beginning? true, :time 10, :index 9}
{:process 3, :type :ok, :f :assign, :value [1 2], :seek-to-beginning? true, :time 11, :index 10}
{:process 3, :type :invoke, :f :poll, :value [[:poll]], :time 12, :index 11, :poll-ms 1000}
{:process 3, :type :ok, :f :poll, :value [[:poll {1 [[0 10] [1 11]], 2 [[3 10]]}]], :time 13, :index 12}
"""
MAELSTROM = (
    JEPSEN.replace("send 1", 'send "1"')
    .replace("send 2", 'send "2"')
    .replace("{1 [[", '{"1" [[')
    .replace("2 [[", '"2" [[')
)
JSON = """{"process": 0, "type": "invoke", "f": "send", "value": [["send", "1", 10]]}
{"process": 0, "type": "ok", "f": "send", "value": [["send", "1", [0, 10]]]}
{"process": 0, "type": "invoke", "f": "send", "value": [["send", "1", 11]]}
{"process": 0, "type": "ok", "f": "send", "value": [["send", "1", [1, 11]]]}
{"process": 1, "type": "invoke", "f": "poll", "value": [["poll"]]}
{"process": 1, "type": "ok", "f": "poll", "value": [["poll", {"1": [[0, 10], [1, 11]]}]]}
{"process": 1, "type": "invoke", "f": "commit_offsets", "value": {"1": 1}}
{"process": 1, "type": "ok", "f": "commit_offsets", "value": {"1": 1}}
{"process": 2, "type": "invoke", "f": "list_committed_offsets", "value": ["1", "2"]}
{"process": 2, "type": "ok", "f": "list_committed_offsets", "value": {"1": 1}}
"""


def judged(tmp_path: Path, text: str) -> Verdict:
    path = tmp_path / "history"
    path.write_text(text)
    return judge(read_history(path).history, "kafka", Options())


@pytest.mark.parametrize(
    "text", [JEPSEN, f"[{JEPSEN}]", MAELSTROM, JSON], ids=["jepsen", "vector", "maelstrom", "json"]
)
def test_a_right_history_is_valid(tmp_path: Path, text: str) -> None:
    verdict = judged(tmp_path, text)
    assert verdict.valid is True, verdict.reason
    assert verdict.checked >= 2


@pytest.mark.parametrize(
    ("text", "before", "after", "kind"),
    [
        (JEPSEN, "{1 [[0 10] [1 11]]", "{1 [[1 11]]", "lost"),  # it began to read at the beginning
        (JSON, "[[0, 10], [1, 11]]", "[[1, 11], [0, 10]]", "repeated"),
        (JSON, "[[0, 10], [1, 11]]", "[[0, 10], [1, 10]]", "doubled"),
        (JSON, "[[0, 10], [1, 11]]", "[[0, 10], [1, 12]]", "other-value"),
        (JSON, '"value": {"1": 1}}\n', '"value": {"1": 0}}\n', "committed-offset"),
        (JEPSEN, "[[3 10]]", "[[3 12]]", "phantom"),
        (JEPSEN, "[:poll {}]", "[:poll {1 [[0 10]]}]", "precommitted-read"),
        (JEPSEN, "[:poll {}]", "[:poll {2 [[3 10]]}]", "G1c-realtime"),
    ],
)
def test_what_is_wrong_has_its_name(tmp_path: Path, text: str, before: str, after: str, kind: str) -> None:
    assert before in text
    head, _, tail = text.rpartition(before)
    verdict = judged(tmp_path, head + after + tail)
    assert verdict.valid is False
    assert kind in verdict.evidence["counts"]


def edn(*calls: tuple[int, str, str, str, str]) -> str:
    """Calls as (process, function, request, outcome, the value of the completion and further fields)."""
    return "".join(
        f"{{:process {process}, :type :invoke, :f :{name}, :value {request}}}\n"
        f"{{:process {process}, :type :{outcome}, :f :{name}, :value {result}}}\n"
        for process, name, request, outcome, result in calls
    )


SENDS = (0, "send", "[[:send 1 5] [:send 1 6] [:send 1 7]]")
SENT = "[[:send 1 [0 5]] [:send 1 [1 6]] [:send 1 [2 7]]]"


@pytest.mark.parametrize("outcome", ["fail", "info"])
def test_what_an_unsuccessful_transaction_polled_counts(tmp_path: Path, outcome: str) -> None:
    text = edn((*SENDS, "ok", SENT), (1, "txn", "[[:poll]]", outcome, "[[:poll {1 [[8 5]]}]]"))
    assert "doubled" in judged(tmp_path, text).evidence["counts"]


@pytest.mark.parametrize(("outcome", "kind"), [("info", "lost"), ("fail", "G1a")])
def test_the_offsets_of_a_transaction_count_once_it_is_known_to_have_committed(
    tmp_path: Path, outcome: str, kind: str
) -> None:
    text = edn((*SENDS, outcome, SENT), (1, "poll", "[[:poll]]", "ok", "[[:poll {1 [[2 7]]}]]"))
    assert set(judged(tmp_path, text).evidence["counts"]) == {kind}


@pytest.mark.parametrize(
    ("log", "valid"),
    [("", False), (", :rebalance-log [{:keys [2]}]", False), (", :rebalance-log [{:type :revoked, :keys [1]}]", True)],
)
def test_within_a_transaction_only_a_rebalance_moves_a_subscriber(tmp_path: Path, log: str, valid: bool) -> None:
    polls = "[[:poll {1 [[0 5] [1 6]]}] [:poll {1 [[0 5]]}]]" + log
    text = edn((*SENDS, "ok", SENT), (1, "subscribe", "[1]", "ok", "[1]"), (1, "txn", "[[:poll] [:poll]]", "ok", polls))
    assert judged(tmp_path, text).valid is valid


@pytest.mark.parametrize(("seeks", "valid"), [("true", True), ("false", False)])
def test_an_assign_in_json_may_seek_to_the_beginning(tmp_path: Path, seeks: str, valid: bool) -> None:
    assign = '{"process": 1, "type": "%s", "f": "assign", "value": ["1"], "seek-to-beginning?": %s}\n'
    polls_again = "".join(JSON.splitlines(keepends=True)[4:6])
    assert judged(tmp_path, JSON + assign % ("invoke", seeks) + assign % ("ok", seeks) + polls_again).valid is valid


@pytest.mark.parametrize(("again", "valid"), [("[0 5] [1 6] [2 7]", True), ("[1 6] [2 7]", True), ("[2 7]", False)])
def test_the_records_of_a_failed_first_poll_must_come_again(tmp_path: Path, again: str, valid: bool) -> None:
    text = edn(
        (*SENDS, "ok", SENT),
        (2, "poll", "[[:poll]]", "ok", "[[:poll {1 [[0 5] [1 6] [2 7]]}]]"),
        (1, "txn", "[[:poll]]", "fail", "[[:poll {1 [[1 6]]}]]"),
        (1, "txn", "[[:poll]]", "ok", f"[[:poll {{1 [{again}]}}]]"),
    )
    assert judged(tmp_path, text).valid is valid


@pytest.mark.parametrize(("seeks", "valid"), [("TRUE", True), ("", False)])
def test_an_assign_in_a_table_of_operations_may_seek_to_the_beginning(tmp_path: Path, seeks: str, valid: bool) -> None:
    text = f"""client;f;call;return;value;result;seek_to_beginning
0;send;1;2;[["send", 1, 5]];[["send", 1, [0, 5]]];
1;poll;3;4;[["poll"]];[["poll", [[1, [[0, 5]]]]]];
1;assign;5;6;[1];[1];{seeks}
1;poll;7;8;[["poll"]];[["poll", [[1, [[0, 5]]]]]];
"""
    assert judged(tmp_path, text).valid is valid


@pytest.mark.parametrize(("then", "valid"), [("[0 5]", True), ("[1 6]", True), ("[2 7]", False)])
def test_an_assign_in_a_log_may_have_sought_to_the_beginning(tmp_path: Path, then: str, valid: bool) -> None:
    calls = [(*SENDS, SENT), (1, "poll", "[[:poll]]", "[[:poll {1 [[0 5]]}]]"), (1, "assign", "[1]", "[1]")]
    calls.append((1, "poll", "[[:poll]]", f"[[:poll {{1 [{then}]}}]]"))
    calls.append((2, "poll", "[[:poll]]", "[[:poll {1 [[0 5] [1 6] [2 7]]}]]"))
    text = "".join(
        f"{who}\t:invoke\t:{f}\t{request}\n{who}\t:ok\t:{f}\t{result}\n" for who, f, request, result in calls
    )
    assert judged(tmp_path, text).valid is valid
