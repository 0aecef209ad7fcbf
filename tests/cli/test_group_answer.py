"""What `run` and `show` print of several runs, in a terminal of 80 columns."""

import json
import re
from pathlib import Path

import pytest
from support.command import TWO, splitbrain, write
from support.stores.made_store import make_run

from splitbrain.experiments.compare.designs import of_group
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.overview.cell import Row, VariantCell
from splitbrain.experiments.results.overview.results import expectation_results
from splitbrain.experiments.results.store.index import SUMMARY
from splitbrain.experiments.views.tables.grid import grid

FIGURES = dict.fromkeys(("availability", "downtime_ms"), 0.5)
FIGURES |= dict.fromkeys(("longest_outage_ms", "throughput_ops_s", "latency_p50_ms", "latency_p99_ms"), 12345.6)


@pytest.fixture(autouse=True)
def _narrow(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COLUMNS", "80")


def shown(store: Path) -> str:
    said = splitbrain("show", "@last-group", store=store)
    assert said.code == 0, said
    return said.out


@pytest.mark.costly
def test_what_broke_is_a_line_a_variant_with_counts(tmp_path: Path) -> None:
    """Eight runs of one variant would hide the other."""
    verdicts = {
        "calm": {"linearizable": Verdict(valid=True, checked=9)},
        "late": {"recovers": Verdict(valid="unknown", checked=0, reason="nothing broke")},
        "stale": {"linearizable": Verdict(valid=False, checked=9, reason="k1 is stale")},
    }
    for number in range(24):
        variant = ("calm", "late", "stale")[number % 3]
        make_run(tmp_path, number, group="g", variant=variant, verdicts=verdicts[variant], ok=variant == "calm")
    lines = [" ".join(line.split()) for line in shown(tmp_path).splitlines()]
    assert "8 of 24 runs ok, 8 failed, 8 unknown" in lines
    start = lines.index("variant runs ok checks that did not pass")
    assert lines[start + 1 : start + 4] == [
        "calm 8 of 8",
        "late 0 of 8 recovers is unknown in 8 runs (run 00000001: nothing broke)",
        "stale 0 of 8 linearizable failed in 8 runs (run 00000002: k1 is stale)",
    ]


@pytest.mark.parametrize(
    ("name", "variants", "copies"),
    [("a-rather-long-name", 2, 2), ("a-lengthy-name", 12, 12), ("a-name-that-is-longer-than-most", 12, 1)],
)
def test_ids_heads_and_figures_are_whole(tmp_path: Path, name: str, variants: int, copies: int) -> None:
    """If the table of variants is too wide, the values that all share stand once, below it."""
    names = [f"{name}-{number}" for number in range(variants)]
    for number, variant in enumerate(names):
        make_run(tmp_path, number, group="g", variant=variant, metrics=FIGURES)
    text = shown(tmp_path)
    assert "…" not in text
    words = text.split()
    assert {f"{number:08x}" for number in range(variants)} | set(names) | {"availability", "p99"} <= set(words)
    assert words.count("12,345.6") == variants * 2, "two in the line of a run"
    raw = text.partition("Raw metrics")[2]
    assert raw.count("12 s") + raw.count("12,346/s") == copies * 3, "three in its variant's column"
    assert max(len(line.rstrip()) for line in text.splitlines()) <= 80


def test_checks_that_all_runs_pass_are_named_once(tmp_path: Path) -> None:
    for number in range(3):
        verdicts = {"linearizable": Verdict(valid=True, checked=9), "raft-safety": Verdict(valid=True, checked=9)}
        make_run(tmp_path, number, group="g", verdicts=verdicts)
    assert "3 of 3 runs ok; passed in all: linearizable, raft-safety" in shown(tmp_path).splitlines()


@pytest.mark.costly
def test_a_check_that_should_fail_passes_unexpectedly(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COLUMNS", "200")
    file = write(tmp_path, TWO.replace("availability >= 1%", "linearizable is invalid"))
    said = splitbrain("run", file, "--variant", "a", store=tmp_path / "runs")
    assert "seed 1 and 1 more: linearizable passed unexpectedly: the file expects this check to fail" in said.out
    everything = splitbrain("show", "@last-group", store=tmp_path / "runs").out
    assert "linearizable passed unexpectedly in 2 runs (run " in everything


def test_what_broke_has_the_notes_of_a_single_run(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COLUMNS", "300")
    missed = [{"text": "availability >= 90%", "holds": False, "value": 0.5}]
    for number in range(2):
        metrics = {"availability": 0.5, "unsent": 40.0}
        summary = make_run(tmp_path, number, group="g", metrics=metrics, ok=False, notes=("a host was lost",)) / SUMMARY
        summary.write_text(json.dumps(json.loads(summary.read_text()) | {"expect": missed}))
    text = shown(tmp_path)
    assert "(run 00000000: measured 50%; 40 operations were never sent, as all clients were busy: with more" in text
    assert text.count("note on run 00000000: a host was lost") == 1


def test_an_expectation_that_the_file_repeats_counts_once_in_a_run(tmp_path: Path) -> None:
    met = {"text": "availability >= 50%", "holds": True, "value": 0.5}
    summary = make_run(tmp_path, 0, group="g", metrics={"availability": 0.5}) / SUMMARY
    summary.write_text(json.dumps(json.loads(summary.read_text()) | {"expect": [met, met]}))
    assert expectation_results([open_run(summary.parent).summary]) == {"availability >= 50%": ["passed"]}


@pytest.mark.costly
def test_an_interrupt_during_the_comparison_keeps_the_cases_of_the_runs(tmp_path, monkeypatch):
    def interrupt(*_):
        raise KeyboardInterrupt

    monkeypatch.setattr(of_group, "compare_designs", interrupt)
    said = splitbrain("run", write(tmp_path, TWO), "--junit", tmp_path / "cases.xml", store=tmp_path / "runs")
    assert (said.code, said.out) == (130, "")
    assert (tmp_path / "cases.xml").read_text().count(" on sim, seed ") == 4


@pytest.mark.costly
@pytest.mark.parametrize(("length", "stated"), [("1250ms", ["1.25 s"]), ("300ms", [])])
def test_the_length_of_faults_is_stated_exactly_and_only_if_they_agree(tmp_path, length, stated):
    steps = f"[{{at: 1600ms, for: {length}, pause: n1}}, {{at: 200ms, for: 1250ms, pause: n2}}]"
    file = "name: two\nsystem: raft\ncluster: {nodes: 3}\nworkload: {register: {rate: 5/s}}\nduration: 3s\n"
    file += f"scenarios: {{healthy: [], paused: {steps}}}\n"
    said = splitbrain("run", write(tmp_path, file), store=tmp_path / "runs")
    assert re.findall(r"faults last (.*)", said.out) == stated


def test_results_that_all_variants_share_break_only_between_each_other():
    titles = ("availability", "latency p50", "time without a leader")
    rows = [Row(title, title, (VariantCell("5 ms"),) * 4) for title in titles]
    lines = [line.plain for line in grid("", list("abcd"), rows, 40)[-3:]]
    assert lines == ["in all: availability 5 ms;", "  latency p50 5 ms;", "  time without a leader 5 ms"]
