"""Whole logs of Jepsen, times that are placeholders, fences, and the mark of final reads."""

import json
from pathlib import Path
from typing import Any

import pytest
from support.command import Said, refused, splitbrain

from splitbrain.experiments.measure.formats import events, read_history

ENTRIES = {
    "file": "2024-05-06 07:08:09,000{{GMT}}\tINFO\t[jepsen worker 0] jepsen.{}: {}\n",
    "console": "INFO [2024-05-06 07:08:09,000] jepsen worker 0 - jepsen.{} {}\n",
    "brackets": "[main] INFO  jepsen.{} - {}\n",
}
SETTINGS = "Running test:\n{:generator ({:type :invoke, :f :read})\n :concurrency 2 :name :demo\n"
STALE = [(0, "invoke", "write", 1), (0, "ok", "write", 1), (1, "invoke", "read", None), (1, "ok", "read", None)]
COUNTED = [
    *((0, "invoke", "add", 3), (0, "ok", "add", 3), (1, "invoke", "read", None), (1, "ok", "read", 0)),
    *((0, "invoke", "add", 4), (0, "info", "add", 4), (1, "invoke", "read", None)),
]


def check(folder: Path, text: str, model: str, *options: str) -> Said:
    (folder / "history").write_text(text)
    return splitbrain("check", folder / "history", "--model", model, *options)


def answer(folder: Path, text: str, model: str) -> dict[str, Any]:
    return dict(check(folder, text, model, "--json").document)


def log(done: list[Any], entry: str = ENTRIES["file"], logger: str = "util") -> str:
    return "".join(entry.format(logger, f"{who}\t:{kind}\t:{f}\t{nil(value)}") for who, kind, f, value in done)


def edn(done: list[Any], more: str = "") -> str:
    return "".join(
        f"{{:process {who}, :type :{kind}, :f :{f}, :value {nil(value)}{more}}}\n" for who, kind, f, value in done
    )


def json_events(done: list[Any], **more: Any) -> str:
    return "".join(
        json.dumps(dict(zip(("process", "type", "f", "value"), one, strict=True)) | more) + "\n" for one in done
    )


def csv(done: list[Any], name: str, cell: Any) -> str:
    return f"process,type,f,value,{name}\n" + "".join(
        f"{who},{kind},{f},{nil(value)},{cell}\n" for who, kind, f, value in done
    )


def nil(value: Any) -> Any:
    return "nil" if value is None else value


@pytest.mark.parametrize("entry", ENTRIES.values(), ids=ENTRIES)
@pytest.mark.parametrize("length", [1, 10_000], ids=["short settings", "settings longer than what is looked at"])
def test_a_log_is_recognised_whatever_else_is_logged(entry: str, length: int, tmp_path: Path) -> None:
    text = entry.format("core", SETTINGS + " :nodes [1 :n1]\n" * length + "}") + log(STALE, entry, "print")
    text += entry.format("core", "{:valid? false\n :model {:value 1 :at 2}}") + "\nAnalysis invalid!\n"
    found = answer(tmp_path, text, "register")
    assert (found["valid"], found["ops"]) == (False, 2)


def test_a_log_whose_first_lines_were_cut_off_is_recognised(tmp_path: Path) -> None:
    assert answer(tmp_path, "{:name :demo}\n" + log(STALE), "register")["ops"] == 2


def test_a_log_of_a_test_that_never_began_says_so(tmp_path: Path) -> None:
    assert "no operation in it" in refused(check(tmp_path, ENTRIES["file"].format("core", SETTINGS), "register"))


@pytest.mark.parametrize("text", [edn(STALE), json_events(STALE), csv(STALE, "node", 1)], ids=["edn", "json", "csv"])
class TestOtherFormats:
    def test_an_entry_of_a_log_may_be_their_title(self, text: str, tmp_path: Path) -> None:
        assert answer(tmp_path, ENTRIES["file"].format("core", "History:") + text, "register")["ops"] == 2

    @pytest.mark.parametrize("fence", ["```", "~~~~"])
    def test_fences_are_left_out_and_lines_keep_their_numbers(self, text: str, fence: str, tmp_path: Path) -> None:
        found = answer(tmp_path, f"It failed:\n\n{fence}text\n{text}{fence}\n", "register")
        (anomaly,) = found["anomalies"]["not-linearizable"]
        assert anomaly["operation"]["line"] == 6 + text.startswith("process")


def test_a_heading_and_a_fence_with_attributes_are_left_out(tmp_path: Path) -> None:
    read = "{:process 0, :type :invoke, :f :read}\n{:process 0, :type :ok, :f :read, :value 1}\n"
    assert answer(tmp_path, f'# A bug\n\n```clojure title="history.edn"\n{read}```\n', "register")["valid"] is False


def test_operations_in_a_second_fence_count_too(tmp_path: Path) -> None:
    assert answer(tmp_path, f"```\n{edn(STALE[:2])}```\n\n```\n{edn(STALE[2:])}```", "register")["valid"] is False


@pytest.mark.parametrize("time", [0, 1_000])
@pytest.mark.parametrize("chunk", [2, events.ROWS])
def test_one_time_for_all_events_is_a_placeholder(
    time: int, chunk: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(events, "ROWS", chunk)
    for text in (edn(STALE, f", :time {time}"), json_events(STALE, time=time), csv(STALE, "time", time)):
        found = answer(tmp_path, text, "register")
        assert (found["valid"], "placeholder" in found["notes"][0]) == (False, True)


def test_operations_that_only_touch_are_concurrent_with_a_note(tmp_path: Path) -> None:
    found = answer(tmp_path, edn(STALE[:3], ", :time 0") + edn(STALE[3:], ", :time 1"), "register")
    assert (found["valid"], "taken as concurrent" in found["notes"][0]) == (True, True)


def test_operations_that_all_have_one_time_get_a_note(tmp_path: Path) -> None:
    text = "client,f,value,call,return\n0,write,1,0,0\n1,read,,0,0\n"
    assert "all operations have the same time" in answer(tmp_path, text, "register")["notes"][0]


@pytest.mark.parametrize(("last", "valid"), [(3, True), (7, True), (0, False), (5, False)])
def test_final_reads_are_known_in_every_format(last: int, valid: bool, tmp_path: Path) -> None:
    before, final = COUNTED[:-1], [COUNTED[-1], (1, "ok", "read", last)]
    waiting = ENTRIES["file"].format("generator.interpreter", "Waiting for recovery...")
    for text in (
        edn(before) + edn(final, ", :final? true"),
        json_events(before) + json_events(final, **{"final?": True}),
        csv(before, "final", "") + csv(final, "final", "true").partition("\n")[2],
        f"client,f,value,call,return,final\n0,add,3,1,2,\n1,read,0,3,4,false\n0,add,4,5,,\n1,read,{last},6,7,true\n",
        log(before) + waiting + log(final),
    ):
        found = answer(tmp_path, text, "pn-counter")
        assert found["valid"] is valid
        assert "not known" not in str(found.get("notes"))
    assert answer(tmp_path, edn(before + final), "g-counter")["valid"] == "unknown"
    assert "--model pn-counter" in answer(tmp_path, edn(before) + edn(final, ", :final? true"), "counter")["notes"][-1]


@pytest.mark.parametrize("model", ["register", "linearizable", "sequential", "causal"])
def test_a_failed_write_that_was_read_is_named(model: str, tmp_path: Path) -> None:
    text = edn(STALE[:1]) + edn([(0, "fail", "write", 1)], ", :error :timeout") + edn([STALE[2], (1, "ok", "read", 1)])
    found = answer(tmp_path, text, model)
    assert "operation 0 (write" in found["explanation"]
    assert "which would have written it, failed" in found["explanation"]
    assert any("must be recorded as info" in note for note in found["notes"])


def test_the_counts_that_are_printed_are_those_of_all_cases(tmp_path: Path) -> None:
    text = edn([*STALE[:2], *[(0, "invoke", "read", None), (0, "ok", "read", None)] * 30])
    lines = check(tmp_path, text, "sessions").out.splitlines()
    assert lines[-3:] == ["  read-your-writes: 1", "  causal: 30", "  pram: 1"]
    assert lines[-4].startswith("read-your-writes: operation 0")


def test_lines_that_are_left_out_do_not_shift_the_final_marks(tmp_path: Path) -> None:
    (tmp_path / "history").write_text(
        "client,f,value,call,return,final\n0,add,3,2,1,\n1,read,0,5,6,true\n2,read,0,3,4,\n"
    )
    final = read_history(tmp_path / "history", lenient=True).history.final
    assert final is not None
    assert final.tolist() == [False, True]
