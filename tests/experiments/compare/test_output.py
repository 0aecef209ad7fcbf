"""A comparison as people, a CI and a pull request get it."""

import json
import re
import shutil
from io import StringIO
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import pytest
from hypothesis import given
from hypothesis import strategies as st
from rich.console import Console
from support.command import Said, splitbrain, write
from support.stores.compared_runs import compared, side, stored

from splitbrain.experiments.compare import Comparison, Runs, compare_sides
from splitbrain.experiments.compare import words as told
from splitbrain.experiments.compare.comparison import ShiftRow
from splitbrain.experiments.pipeline.comparisons import markdown, print_comparison
from splitbrain.experiments.views.report import changes
from splitbrain.experiments.views.report.markup import join
from splitbrain.experiments.views.terminal.comparison_junit import junit
from splitbrain.experiments.views.terminal.shift_picture import COLUMNS, picture

SLOWER = """\
name: cost
cluster: {nodes: 3, cpu: {message: 100us}}
system: raft
workload: {register: {rate: 200/s, clients: 5}}
duration: 2500ms
warm_up: 1s
check: [raft-safety]
expect: [availability >= 1%]
variants: {before: {}, after: {cluster.cpu.message: 400us}}
repeat: 4
"""


def shown(comparison: Comparison, width: int = 80, **options: bool) -> str:
    out = StringIO()
    print_comparison(Console(file=out, width=width, markup=False, emoji=False, highlight=False), comparison, **options)
    return out.getvalue()


def example(*names: str) -> Comparison:
    """A verdict and a metric that got worse, one that can't be told, and one that stayed."""
    rows = {
        "a": {
            "latency_p99_ms": [100.0, 104, 97, 101, 99],
            "latency_p50_ms": [10.0, 14, 9, 12, 8],
            "elections": [1] * 5,
        },
        "b": {
            "latency_p99_ms": [130.0, 135, 125, 133, 128],
            "latency_p50_ms": [11.0, 9, 14, 8, 13],
            "elections": [1] * 5,
        },
    }
    sides = []
    for name, metrics in rows.items():
        runs = [
            stored(seed + 1, {key: float(values[seed]) for key, values in metrics.items()},
                   verdicts={"linearizable": name == "a" or seed > 1}, commit=f"{name}" * 40)
            for seed in range(5)
        ]  # fmt: skip
        sides.append(Runs(names[len(sides)] if names else name, runs))
    return compare_sides(sides)


class TestTerminal:
    def test_the_table_comes_first_then_metrics_then_what_differs_then_the_verdict(self) -> None:
        text = shown(example(), full=True)
        order = [text.index(part) for part in (
            "failed in 2 of 5", "95% interval of", "what differs", "b is worse",
        )]  # fmt: skip
        assert order == sorted(order)
        assert "too few runs to say" in text

    def test_the_first_screen_has_no_identifier_and_no_interval(self) -> None:
        text = shown(example())
        assert re.search(r"latency p99 +100 ms +130 ms", text)
        assert not re.search(r"_ms|95%|what differs", text)

    def test_requested_metrics_have_their_identifiers_and_intervals(self) -> None:
        assert re.search(r"latency_p99_ms .* \+30.0% +\+\d", shown(example(), requested=True))

    def test_it_fits_80_columns(self) -> None:
        assert max(map(len, shown(example(), full=True).splitlines()[2:])) <= 80

    def test_what_is_identical_says_so(self) -> None:
        sides = [Runs(name, [stored(1, {"latency_p99_ms": 5.0}, digest="d")]) for name in "ab"]
        text = shown(compare_sides(sides))
        assert "identical: the same runs, bit for bit" in text
        assert "nothing differs" in text

    def test_several_sides_have_a_value_and_a_line_each(self) -> None:
        sides = [
            side(name, "latency_p99_ms", [5.0 * times, 5.1 * times, 5.3 * times, 5.2 * times * 1.001**times])
            for name, times in zip("xyz", (1, 2.01, 3), strict=True)
        ]
        text = shown(compare_sides(sides).with_baseline(is_chosen=True))
        assert [line.split() for line in text.splitlines()[-5:-1]] == [
            ["p99", "outcome"],
            ["x", "5.2", "ms", "baseline"],
            ["y", "10", "ms", "worse"],
            ["z", "15", "ms", "worse"],
        ]

    def test_every_view_has_the_verdict_and_has_names_for_letters(self) -> None:
        comparison = example("old", "new")
        line = "new is worse than old: it fails check linearizable, in 2 of 5 runs, "
        line += "and has latency p99 of 130 ms, not 100 ms."
        page = re.sub(r"<[^>]*>", " ", join(changes.verdict(comparison)))
        assert all(line in " ".join(view.split()) for view in (shown(comparison), markdown(comparison), page))
        body = re.sub(r"<[^>]*>", " ", join([changes.verdict(comparison), changes.details(comparison)]))
        for text in (shown(comparison), markdown(comparison), junit(comparison).decode(), body):
            assert not re.search(r"\bb\b|\bHolm\b|geometric", text)


class TestTitles:
    @pytest.mark.parametrize(
        ("names", "a", "b", "titles"),
        [
            (("@last~1", "@last"), {"variant": "raft"}, {"variant": "dynamo"}, ["raft", "dynamo"]),
            (("@last~1", "@last"), {"fabric": "sim"}, {"fabric": "ray"}, ["sim", "ray"]),
            (("@last~1", "@last"), {"seed": 1}, {"seed": 2}, ["seed 1", "seed 2"]),
            (("@last~1", "@last"), {}, {"duration_ns": 10**9, "seed": 2}, ["duration=10s", "duration=1s"]),
            (("main", "@last"), {"commit": "abc"}, {"commit": "def"}, ["main", "commit=def"]),
            (("main", "@last"), {}, {}, ["main", "@last"]),
            (("@last", "@last"), {}, {}, ["@last (1)", "@last (2)"]),
        ],
    )
    def test_a_reference_gives_way_to_what_differs(
        self, names: tuple[str, str], a: dict[str, Any], b: dict[str, Any], titles: list[str]
    ) -> None:
        comparison = compare_sides([Runs(names[0], [stored(**a)]), Runs(names[1], [stored(**b)])])
        assert [(one.name, one.title) for one in comparison.sides] == list(zip(names, titles, strict=True))


class TestFigures:
    @pytest.mark.parametrize(
        ("ratio", "text"), [(1.25, "+25.0%"), (0.5, "-50.0%"), (1.0, "0.0%"), (0.9999, "0.0%"), (3.14, "x3.14")]
    )
    def test_a_ratio_is_a_change(self, ratio: float, text: str) -> None:
        assert told.relative(ratio) == text

    @pytest.mark.parametrize(
        ("seeds", "text"),
        [((1, 2, 3, 7), "seeds 1..3, 7"), ((5,), "seed 5"), ((1, 3, 5, 7, 9), "seeds 1, 3, 5, 7, ...")],
    )
    def test_seeds_are_ranges(self, seeds: tuple[int, ...], text: str) -> None:
        assert told.seeds_text(seeds) == text


def test_no_interval_promises_less_than_nothing() -> None:
    """Differences from 3.6 to 0 have an interval that ends below zero, where no count can be."""
    (row,) = compared("failed", [3, 4, 3, 5, 3, 4, 3, 4], [0] * 8).shown
    assert (told.change(row), told.interval(row)) == ("-100.0%", "-100.0% to -82.8%")


def test_a_change_from_almost_nothing_is_given_in_the_metrics_unit() -> None:
    """The baseline's mean may be 0, so the ratio has no upper bound."""
    (row,) = compared("failed", [0, 0, 1, 0, 0], [3, 4, 5, 5, 4]).shown
    assert (row.low, told.change(row), told.interval(row)) == (None, "+4", "+3.12 to +4.88")


class TestPicture:
    @given(st.lists(st.tuples(st.floats(0.05, 20), st.floats(1, 5), st.booleans()), min_size=1, max_size=12))
    def test_the_dot_is_on_its_side_of_no_change_and_inside_its_interval(
        self, points: list[tuple[float, float, bool]]
    ) -> None:
        rows = [
            ShiftRow(per_mille=500, of="b", a=1.0, b=ratio, ratio=ratio, pairs=5,
                     low=ratio / wide if known else None, high=ratio * wide if known else None)
            for ratio, wide, known in points
        ]  # fmt: skip
        head, *lines = picture(rows, "b")
        scale = len(head) - COLUMNS
        zero = scale + COLUMNS // 2
        assert head[zero] == "0"
        assert max(map(len, (head, *lines))) <= 80
        for line, row in zip(lines, rows, strict=True):
            dot = line.index("o", scale)
            assert (dot > zero) <= (row.ratio > 1)
            assert (dot < zero) <= (row.ratio < 1)
            bars = [place for place, sign in enumerate(line) if place >= scale and sign in "-<>"]
            if bars:
                assert min(bars) - 1 <= dot <= max(bars) + 1

    def test_no_rows_no_picture(self) -> None:
        assert list(picture([], "b")) == []


class TestForMachines:
    def test_markdown_has_a_row_a_metric_and_no_open_cell(self) -> None:
        lines = markdown(example()).splitlines()
        table = [line for line in lines if line.startswith("|")]
        assert {
            line.replace("\\|", "").count("|")
            for line in table
            if "differs" not in line and "commit" not in line and "---" not in line
        } == {4}
        assert "| latency p99 | 100 ms | 130 ms (+30.0%) |" in table

    def test_names_mean_nothing_in_markdown_and_xml(self) -> None:
        evil = "a|b`<script>*x*_y_[z](w)\x00\n"
        sides = [
            Runs(evil, [stored(1, {"latency_p99_ms": 5.0}, experiment=evil, expect={evil: name == "a"})])
            for name in "ab"
        ]
        comparison = compare_sides(sides)
        assert "<script>" not in markdown(comparison).replace("\\<script\\>", "")
        root = ElementTree.fromstring(junit(comparison))
        assert next(root.iter("testcase")).get("name") == evil.replace("\x00", "\\x00")

    @pytest.mark.parametrize("control", ["\x00", "\x1b", "\x9b", "\u202e"])
    def test_markdown_escapes_control_characters(self, control: str) -> None:
        sides = [Runs(f"**{name}{control}", [stored(1, {"latency_p99_ms": 5.0})]) for name in "ab"]
        text = markdown(compare_sides(sides), full=True)
        assert control not in text
        assert ascii(control)[1:-1] in text

    def test_junit_fails_what_got_worse_and_skips_what_cannot_be_told(self) -> None:
        root = ElementTree.fromstring(junit(example()))
        ended = {case.get("name"): [child.tag for child in case] for case in root.iter("testcase")}
        assert ended == {
            "linearizable": ["failure"],
            "latency_p99_ms": ["failure"],
            "latency_p50_ms": ["skipped"],
            "elections": ["system-out"],
        }
        (suite,) = root
        assert (suite.get("tests"), suite.get("failures"), suite.get("skipped")) == ("4", "2", "1")
        assert suite.get("errors") == "0", "Jenkins's schema requires it"
        outcomes = [*root.iter("failure"), *root.iter("skipped")]
        assert all(outcome.text == outcome.get("message") for outcome in outcomes), "GitLab shows only the text"

    def test_the_document_is_the_contract(self) -> None:
        document = json.loads(json.dumps(example().to_json()))
        assert {"identical", "differs", "metrics", "verdicts"} <= document.keys()
        assert document["differs"] == [{"path": "commit", "a": "a" * 40, "b": "b" * 40}]
        assert document["verdicts"] == {"linearizable": {"a": True, "b": False}}
        for row in document["metrics"]:
            assert {"name", "a", "b", "ratio", "low", "high", "word", "pairs"} <= row.keys()


@pytest.fixture(scope="module")
def store(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A store with a group of two variants by four seeds, tagged, and one run of the same file again."""
    folder = tmp_path_factory.mktemp("compared")
    assert splitbrain("run", write(folder, SLOWER), store=folder / "runs").code == 0
    assert splitbrain("tag", "@last-group", "main", store=folder / "runs").code == 0
    return folder / "runs"


class TestCommand:
    def test_a_group_alone_is_split_by_its_variants(self, store: Path) -> None:
        document = splitbrain("compare", "@last-group", "--json", store=store).document
        assert [(side["name"], len(side["runs"])) for side in document["sides"]] == [("before", 4), ("after", 4)]
        assert document["differs"] == [
            {"path": "variant", "a": "before", "b": "after"},
            {"path": "cluster.cpu.message", "a": "100us", "b": "400us"},
        ]
        words = {row["name"]: row["word"] for row in document["metrics"]}
        assert words["latency_p50_ms"] == "worse"
        assert {row["pairs"] for row in document["metrics"]} == {4}

    def test_the_picture_has_the_percentiles_of_the_histories(self, store: Path) -> None:
        document = splitbrain("compare", "@last-group", "--full", "--json", store=store).document
        points = {row["per_mille"]: row for row in document["shift"]}
        assert {100, 500, 900, 990} <= points.keys()
        (median,) = [row for row in document["metrics"] if row["name"] == "latency_p50_ms"]
        assert points[500]["ratio"] == pytest.approx(median["ratio"])
        assert (points[500]["low"], points[500]["high"]) == pytest.approx((median["low"], median["high"]))
        assert "o marks the change" in splitbrain("compare", "@last-group", "--full", store=store).out

    @pytest.mark.costly
    def test_a_split_by_a_setting(self, store: Path) -> None:
        document = splitbrain("compare", "--group-by", "cluster.cpu.message", "--json", store=store).document
        assert [side["name"] for side in document["sides"]] == ["message=100us", "message=400us"]

    @pytest.mark.costly
    def test_the_baseline_comes_first(self, store: Path) -> None:
        document = splitbrain("compare", "@last-group", "--baseline", "after", "--json", store=store).document
        assert [side["name"] for side in document["sides"]] == ["after", "before"]
        assert {row["name"]: row["word"] for row in document["metrics"]}["latency_p50_ms"] == "better"

    @pytest.mark.costly
    def test_a_tag_is_a_baseline_for_runs_of_the_same_experiment(self, store: Path, tmp_path: Path) -> None:
        """The tagged runs of another experiment are no baseline; of this one, the variant with a partner is."""
        copy = tmp_path / "runs"
        shutil.copytree(store, copy)
        other = write(tmp_path, SLOWER.replace("name: cost", "name: other"), name="other.yaml")
        assert splitbrain("run", write(tmp_path, SLOWER), "--variant", "after", store=copy).code == 0
        document = splitbrain("compare", "@last-group", "--baseline", "main", "--json", store=copy).document
        assert [(side["name"], len(side["runs"])) for side in document["sides"]] == [("main", 4), ("@last-group", 4)]
        assert splitbrain("run", other, "--variant", "after", store=copy).code == 0
        refused = splitbrain("compare", "@last-group", "--baseline", "main", store=copy)
        assert (refused.code, "no run to compare these with" in refused.err) == (2, True)

    @pytest.mark.parametrize(("metric", "code"), [("latency_p50_ms", 1), ("throughput_ops_s", 0)])
    def test_fail_on_worse_is_exit_code_1_where_something_shown_got_worse(
        self, store: Path, metric: str, code: int
    ) -> None:
        assert splitbrain("compare", "@last-group", "--metric", metric, "--fail-on", "worse", store=store).code == code

    def test_a_better_run_fails_on_change_alone(self, store: Path) -> None:
        args = ("compare", "@last-group", "--baseline", "after", "--metric", "latency_p50_ms", "--fail-on")
        assert [splitbrain(*args, each, store=store).code for each in ("worse", "change")] == [0, 1]

    def test_markdown_and_junit(self, store: Path, tmp_path: Path) -> None:
        said = splitbrain("compare", "@last-group", "--markdown", "--junit", tmp_path / "j.xml", store=store)
        assert said.code == 0
        assert re.search(r"^\| [\d.]+-[\d.]+ s: without a fault \|", said.out, re.MULTILINE)
        root = ElementTree.parse(tmp_path / "j.xml").getroot()
        assert root.tag == "testsuites"
        assert re.search(r"\d+ more metrics with --all", root.findtext("testsuite/system-out", ""))

    @pytest.mark.costly
    @pytest.mark.parametrize(
        ("args", "says"),
        [
            (["@last"], "needs two designs"),
            (["@last", "@last~1", "--metric", "nope"], "--metric nope"),
            (["@last", "@last~1", "--fail-on", "x"], "'x' is not one of"),
            (["@last-group", "--group-by", "nope"], "--group-by nope: no run has it"),
            (["@last-group", "--baseline", "nope"], "names no run"),
            (["@last", "@last~1", "--junit", "/nope/x.xml"], "can't be written"),
        ],
    )
    def test_wrong_input_is_one_error(self, store: Path, args: list[str], says: str) -> None:
        said: Said = splitbrain("compare", *args, store=store)
        assert (said.code, says in said.err, "Traceback" in said.err) == (2, True, False)
