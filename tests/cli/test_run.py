"""`splitbrain run`: what it answers for a file, and for the plan of an earlier run."""

import json
import shutil
from pathlib import Path
from typing import Any

import pytest
from support.command import SMALL, TWO, refused, splitbrain, write

from splitbrain.experiments.define.plan.plan import decode
from splitbrain.experiments.define.spec.document import parse
from splitbrain.experiments.measure.metrics import METRICS

RUN_KEYS = [
    "run", "dir", "experiment", "variant", "fabric", "seed", "params", "digest", "verdicts", "expect", "metrics",
    "messages", "wall_s", "virtual_s", "no_value", "harms", "usual_harms", "outages", "exits", "start_harms",
    "as_usual", "periods",
]  # fmt: skip


class TestRun:
    def test_the_document_is_the_contract(self, tmp_path: Path) -> None:
        document = splitbrain("run", write(tmp_path), "--json", store=tmp_path / "s").document
        assert {"runs", "group", "expect", "ok"} <= document.keys()
        (run,) = document["runs"]
        assert list(run) == [*RUN_KEYS]
        assert document["ok"] is True

    @pytest.mark.parametrize("end", ["}", ", }  # by hand"])
    def test_a_file_in_json_is_an_experiment_as_it_is_for_validate(self, tmp_path: Path, end: str) -> None:
        path = write(tmp_path, json.dumps(parse(SMALL, "small").plain()).removesuffix("}") + end, "small.json")
        assert splitbrain("validate", path, "--json").document["runs"] == 1
        (run,) = splitbrain("run", path, "--json", store=tmp_path / "s").document["runs"]
        assert run["experiment"] == "small"
        assert run["verdicts"]["linearizable"]["valid"] is True
        assert [line.keys() for line in run["expect"]] == [{"text", "holds", "value"}]
        assert {name.partition("[")[0] for name in run["metrics"]} <= METRICS.keys()
        assert all(isinstance(value, int | float) for value in run["metrics"].values())
        assert (run["fabric"], run["seed"], run["experiment"], run["virtual_s"]) == ("sim", 1, "small", 3.5)
        assert Path(run["dir"]).parent == tmp_path / "s"

    @pytest.mark.costly
    def test_variants_are_compared_at_the_top_and_paired_by_seed(self, tmp_path: Path) -> None:
        lines = "['a.latency_p50_ms <= b.latency_p50_ms', 'availability >= 1% in 90% of runs', 'b: ok >= 1']"
        path = write(tmp_path, TWO.replace("[availability >= 1%]", lines))
        document = splitbrain("run", path, "--json", store=tmp_path / "s").document
        assert [(run["variant"], run["seed"]) for run in document["runs"]] == [("a", 1), ("a", 2), ("b", 1), ("b", 2)]
        assert [(line["text"], line["holds"], line["variants"]) for line in document["expect"]] == [
            ("a.latency_p50_ms <= b.latency_p50_ms", True, ["a", "b"]),
            ("availability >= 1% in 90% of runs", True, []),
        ]
        assert [len(line["value"]) for line in document["expect"]] == [2, 4]
        assert [len(run["expect"]) for run in document["runs"]] == [0, 0, 1, 1]
        assert len({run["dir"] for run in document["runs"]}) == 4

    @pytest.mark.costly
    @pytest.mark.parametrize(("sign", "code"), [("<=", 0), (">", 1)])
    def test_a_file_is_ok_if_the_cure_beats_the_naive_way_and_the_same_file_reversed_is_not(
        self, tmp_path: Path, sign: str, code: int
    ) -> None:
        text = TWO.replace("[availability >= 1%]", f"['a.latency_p50_ms {sign} b.latency_p50_ms']")
        said = splitbrain("run", write(tmp_path, text), "--json", store=tmp_path / "s")
        assert said.code == code
        assert said.document["ok"] is (code == 0)

    def test_one_variant_alone_is_not_judged_by_lines_that_speak_of_others(self, tmp_path: Path) -> None:
        text = TWO.replace("[availability >= 1%]", "['a.latency_p50_ms > b.latency_p50_ms', 'availability >= 1%']")
        said = splitbrain("run", write(tmp_path, text), "--variant", "a", "--json", store=tmp_path / "s")
        assert (said.code, said.document["expect"]) == (0, [])
        assert [run["seed"] for run in said.document["runs"]] == [1, 2]

    def test_a_violated_expectation_is_exit_code_1_and_ends_with_what_broke(self, tmp_path: Path) -> None:
        path = write(tmp_path, SMALL.replace("[availability >= 1%]", "[latency_p50_ms <= 1ns]"))
        said = splitbrain("run", path, store=tmp_path / "s")
        assert said.code == 1
        broke, _, replay, *_ = said.out[said.out.index("latency_p50_ms <= 1ns failed") :].splitlines()
        assert "measured" in broke
        assert replay.startswith("replay: splitbrain run ")
        again = splitbrain(*replay.removeprefix("replay: splitbrain ").split(), "--json", store=tmp_path / "s")
        assert again.code == 1

    def test_an_unknown_expectation_is_exit_code_1_and_said_apart(self, tmp_path: Path) -> None:
        said = splitbrain(
            "run",
            write(tmp_path, SMALL.replace("availability >= 1%", "bytes_sent <= 1B")),
            "--json",
            store=tmp_path / "s",
        )
        assert said.code == 1
        assert said.document["runs"][0]["expect"] == [{"text": "bytes_sent <= 1B", "holds": "unknown", "value": None}]

    def test_a_plan_repeats_its_run_exactly(self, store: Path) -> None:
        first = splitbrain("show", "@last~1", "--json", store=store).document
        for target in (Path(first["dir"]) / "plan.json", first["dir"], first["run"]):
            again = splitbrain("run", target, "--json", store=store).document["runs"][0]
            assert again["digest"] == first["digest"]
            shutil.rmtree(again["dir"])

    def test_what_the_command_line_sets_is_in_the_plan_and_among_the_parameters(self, tmp_path: Path) -> None:
        said = splitbrain(
            "run", write(tmp_path), "--set", "cluster.nodes=5", "--duration", "2s", "--seed", 9, "--repeat", 2,
            "--json", store=tmp_path / "s",
        )  # fmt: skip
        runs = said.document["runs"]
        assert [run["seed"] for run in runs] == [9, 10]
        plan = decode((Path(runs[0]["dir"]) / "plan.json").read_bytes())
        assert (len(plan.cluster.regions), plan.duration_ns) == (5, 2_000_000_000)
        assert runs[0]["params"]["cluster.nodes"] == "5"

    @pytest.mark.costly
    def test_what_is_odd_about_the_file_is_told_before_it_runs(self, tmp_path: Path) -> None:
        file = write(tmp_path)
        assert "no effect" in splitbrain("run", file, "--set", "system.raft.staleness=1s", store=tmp_path).err
        assert "no effect" not in splitbrain("run", file, "--set", "cluster.nodes=5", store=tmp_path).err

    def test_the_view_shows_what_no_client_was_free_for(self, tmp_path: Path) -> None:
        """Else all operations end well, and the system was not available."""
        busy = SMALL.replace("rate: 50/s, clients: 3", "rate: 500/s, clients: 1")
        assert "never sent" in splitbrain("run", write(tmp_path, busy), store=tmp_path).out
        assert "never sent" not in splitbrain("run", write(tmp_path), store=tmp_path).out

    def test_the_view_for_people_has_the_tables_and_no_escape_signs(self, tmp_path: Path) -> None:
        said = splitbrain("run", write(tmp_path), "--full", store=tmp_path / "s")
        assert all(word in said.out for word in ("p99 ms", "crash", "linearizable", "passed", "measured", "look: "))
        assert "\x1b" not in said.out + said.err

    @pytest.mark.parametrize(
        ("args", "says"),
        [
            (["none.yaml"], "none.yaml: the file can't be read: No such file"),
            (["a" * 300], "names no run"),
            ([""], "this is a folder"),
            (["."], "this is a folder"),
            (["@last"], "there is no run"),
            (["FILE", "--variant", "x"], "no such variant; there is none"),
            (["FILE", "--set", "duration"], "write it as path=value"),
            (["FILE", "--set", "=5"], "write it as path=value"),
            (["FILE", "--set", "seed=\udcff"], "--set seed="),
            (["FILE", "--duration", "5"], "--set duration=5: duration: 5 is not a time such as 150ms or 2s"),
            (["FILE", "--seed", str(1 << 63)], "is not a seed"),
            (["FILE", "--seed", "-1"], "Invalid value for '--seed'"),
            (["FILE", "--fabric", "cloud"], "'cloud' is not one of"),
            (["FILE", "--repeat", "1000000"], "the limit is 100,000"),
            (["FILE", "--store", "/proc/none/x"], "no run folder can be made in /proc/none/x"),
            ([], "Missing argument 'FILE'"),
        ],
    )  # fmt: skip
    @pytest.mark.parametrize("as_json", [False, True])
    def test_wrong_input_is_one_error_and_exit_code_2(
        self, tmp_path: Path, args: list[str], says: str, as_json: bool
    ) -> None:
        path = str(write(tmp_path))
        given = [path if arg == "FILE" else arg for arg in args]
        said = splitbrain("run", *given, *(["--json"] if as_json else []), store=tmp_path / "s")
        assert says in refused(said)
        if as_json and said.out:
            assert says in said.document["error"]
        elif not as_json:
            assert said.out == ""
        assert not (tmp_path / "s").exists() or not any((tmp_path / "s").iterdir())


class TestPlans:
    """A plan.json that somebody wrote by hand."""

    @pytest.mark.parametrize(
        ("change", "says"),
        [
            ({"duration_ns": -5}, "duration_ns is -5"),
            ({"warm_up_ns": 10**18}, "it lies between 0 and the duration"),
            ({"seed": -1}, "the seed is -1"),
            ({"fabric": "cloud"}, "there is no fabric 'cloud'"),
            ({"format": 99}, "format 99 is newer"),
            ({"system": {"name": "rafft", "settings": {}}}, "'rafft' is not known here"),
            ({"system": {"name": "raft", "settings": {"batch_sizes": 1}}}, "batch_sizes"),
            ({"system": {"name": "raft", "settings": {"mutant": "x"}}}, "'x' is not known here"),
            ({"workloads": []}, "there is no workload"),
            ({"workloads": [{"called": "r", "name": "register", "settings": {"clients": 0}}]}, "r.clients: "),
            ({"check": ["linearisable"]}, "did you mean linearizable"),
            ({"expect": ["availability > "]}, "the line ends"),
            ({"chaos": [{"fault": "crash", "settings": {}}]}, "nodes"),
            ({"chaos": [{"fault": "crahs", "settings": {}}]}, "'crahs' is not known here"),
            ({"chaos": [{"fault": "crash", "settings": {"nodes": ["n1"]}, "at_ns": -1}]}, "at_ns is -1"),
            ({"claims": [{"id": "C", "says": "", "metric": "x", "figure": "1"}]}, "there is no metric 'x'"),
            ({"cluster": {"regions": [], "latency": "lan"}}, "0 servers"),
            ({"cluster": {"regions": ["mars"], "latency": "aws-2025"}}, "no region 'mars'"),
            ({"cluster": {"regions": ["lan"], "latency": "lann"}}, "did you mean lan?"),
            ("not json", "is not a plan"),
            ("{}", "missing required field"),
            ("", "is not a plan"),
            ("\udcff", "is not a plan"),
        ],
    )  # fmt: skip
    def test_what_cannot_be_run_is_refused_before_anything_runs(
        self, store: Path, tmp_path: Path, change: Any, says: str
    ) -> None:
        kept = Path(splitbrain("show", "@last", "--json", store=store).document["dir"]) / "plan.json"
        path = tmp_path / "plan.json"
        plain = json.loads(kept.read_bytes())
        plain.pop("origin")
        text = change if isinstance(change, str) else json.dumps(plain | change)
        path.write_bytes(text.encode("utf-8", "surrogateescape"))
        assert says in refused(splitbrain("run", path, store=tmp_path / "s"))
        assert not (tmp_path / "s").exists()

    @pytest.mark.parametrize(
        ("args", "says"),
        [
            (["--set", "duration=5s"], "is a resolved plan, whose values are fixed"),
            (["--duration", "5s"], "is a resolved plan"),
            (["--variant", "a"], "is a resolved plan"),
            (["--seed", str(1 << 63)], "seeds end at"),
            (["--seed", str(10**40)], "seeds end at"),
            (["--repeat", "1000000"], "100,000 are allowed"),
        ],
    )
    def test_what_a_plan_has_settled_is_not_changed(self, store: Path, args: list[str], says: str) -> None:
        assert says in refused(splitbrain("run", "@last", *args, store=store))
