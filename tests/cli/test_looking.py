"""Commands that look at recorded runs: list, show, check, compare."""

import shutil
from pathlib import Path

import pytest
from support.command import refused, splitbrain

from splitbrain.experiments.views.reference import glossary


class TestLooking:
    """list, show, check, compare."""

    def test_the_last_run_comes_first(self, store: Path) -> None:
        rows = splitbrain("list", "--json", store=store).document["runs"]
        assert [row["seed"] for row in rows] == [2, 1]
        assert {row["state"] for row in rows} == {"complete"}
        assert rows[0]["created_ns"] > rows[1]["created_ns"]
        assert all(row["run"] in splitbrain("list", store=store).out for row in rows)

    def test_an_empty_store_is_no_error(self, tmp_path: Path) -> None:
        assert splitbrain("list", "--json", store=tmp_path).document == {"runs": []}
        assert "no runs in" in splitbrain("list", store=tmp_path).out

    @pytest.mark.sampled(every=8)
    @pytest.mark.parametrize("what", glossary.LISTS)
    def test_every_list_has_a_line_of_help_for_each_row(self, what: str) -> None:
        rows = splitbrain("list", what, "--json").document[what]
        assert rows
        assert all(row["name"] and row["line"] for row in rows)
        topics = {(row["topic"],) if "topic" in row else () for row in rows}
        shown = "".join(splitbrain("list", what, *topic).out for topic in topics)
        assert all(row["name"] in shown for row in rows)

    @pytest.mark.parametrize("name", ["@last", "@last~1", "run", "dir", "prefix"])
    def test_a_run_has_several_names(self, store: Path, name: str) -> None:
        row = splitbrain("list", "--json", store=store).document["runs"][0]
        names = {"run": row["run"], "dir": row["dir"], "prefix": Path(row["dir"]).name}
        said = splitbrain("show", names.get(name, name), "--json", store=store)
        assert said.code == 0
        assert (said.document["run"] == row["run"]) is (name != "@last~1")

    def test_check_judges_again_from_the_folder_alone(self, store: Path) -> None:
        said = splitbrain("check", "@last", "--json", store=store)
        assert (said.code, said.document["ok"]) == (0, True)
        assert said.document["verdicts"]["linearizable"]["valid"] is True
        assert splitbrain("check", "@last", store=store).out.rstrip().endswith("ok")

    def test_compare_names_what_differs_and_every_ratio(self, store: Path) -> None:
        document = splitbrain("compare", "@last~1", "@last", "--json", store=store).document
        assert {"identical", "differs", "metrics", "verdicts"} <= document.keys()
        assert document["identical"] is False
        assert document["differs"] == [{"path": "seed", "a": 1, "b": 2}]
        for row in document["metrics"]:
            assert {"name", "a", "b", "ratio", "low", "high", "word", "pairs"} <= row.keys()
            if row["a"] and row["b"] is not None:
                assert row["ratio"] == pytest.approx(row["b"] / row["a"])

    def test_a_run_is_identical_to_itself_run_again(self, store: Path) -> None:
        again = splitbrain("run", "@last", "--json", store=store).document["runs"][0]
        document = splitbrain("compare", "@last~1", "@last", "--json", store=store).document
        assert (document["identical"], document["differs"]) == (True, [])
        shutil.rmtree(again["dir"])

    @pytest.mark.sampled(every=3)
    @pytest.mark.parametrize("command", ["show", "check", "compare"])
    @pytest.mark.parametrize("name", ["nope", "@lost", "@last~99", "", "a" * 300, ".", "/dev/null", "\udcff"])
    def test_a_run_that_is_not_there_is_one_error(self, store: Path, command: str, name: str) -> None:
        names = [name, name] if command == "compare" else [name]
        refused(splitbrain(command, *names, store=store))
        assert "error" in splitbrain(command, *names, "--json", store=store).document
