"""Commands about experiment files: validate, schema, new, explain."""

from functools import cache
from pathlib import Path

import jsonschema
import msgspec
import pytest
from support.command import SMALL, TWO, refused, splitbrain, write

from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.define.spec.document import parse


@cache
def schema() -> jsonschema.Draft202012Validator:
    """What `splitbrain schema` prints, read once: to see that it is a schema itself takes a second."""
    document = splitbrain("schema").document
    jsonschema.Draft202012Validator.check_schema(document)
    return jsonschema.Draft202012Validator(document)


class TestFiles:
    """validate, schema, new, explain."""

    def test_a_valid_file(self, tmp_path: Path) -> None:
        document = splitbrain("validate", write(tmp_path), "--json").document
        assert (document["valid"], document["problems"], document["runs"]) == (True, [], 1)
        assert "small.yaml: valid; 1 run" in splitbrain("validate", write(tmp_path)).out

    def test_all_problems_at_once_one_a_line(self, tmp_path: Path) -> None:
        path = write(tmp_path, SMALL.replace("nodes: 3", "node: 3").replace("duration: 3s", "duration: 3"))
        err = refused(splitbrain("validate", path))
        assert err.splitlines() == [
            f"{path}:3: cluster.node: unknown key 'node'; did you mean nodes?",
            f"{path}:6: duration: 3 is not a time such as 150ms or 2s; it needs a unit: 3ms or 3s? Write duration: 3s",
        ]
        problems = splitbrain("validate", path, "--json").document["problems"]
        assert [(one["line"], one["path"]) for one in problems] == [(3, "cluster.node"), (6, "duration")]

    def test_values_that_cannot_be_read_hide_no_other_mistake(self, tmp_path: Path) -> None:
        """One round, not two: what can be read is checked without them."""
        text = SMALL.replace("rate: 50/s", "rate: 50").replace("[linearizable]", "[linearizble]")
        said = splitbrain("validate", write(tmp_path, text.replace("availability", "avalability")), "--json")
        assert [one["path"] for one in said.document["problems"]] == ["workload.register.rate", "check[0]", "expect[0]"]

    @pytest.mark.parametrize("wrong", ["nodes: three", "nodse: 3"])
    def test_nothing_is_made_up_about_what_cannot_be_read(self, tmp_path: Path, wrong: str) -> None:
        """Which servers there are is not known then, so that n3 is no mistake."""
        text = SMALL.replace("nodes: 3", wrong).replace("nodes: random", "nodes: n3")
        said = splitbrain("validate", write(tmp_path, text), "--json")
        assert [one["path"].split(".")[0] for one in said.document["problems"]] == ["cluster"]

    def test_values_that_a_hunt_may_draw_are_read_too(self, tmp_path: Path) -> None:
        hunt = "hunt: {vary: {cluster.nodes: [4, many], system.raft.bach: [1]}}\n"
        said = splitbrain("validate", write(tmp_path, SMALL + hunt))
        assert said.code == 2
        first, second = said.err.splitlines()
        assert "hunt.vary.cluster.nodes[1]: 'many'" in first
        assert "did you mean batch?" in second

    def test_what_is_odd_is_a_warning_and_no_error(self, tmp_path: Path) -> None:
        said = splitbrain("validate", write(tmp_path, SMALL.replace("at: 1s", "every: 100ms")))
        assert said.code == 0
        assert "small.yaml:8: chaos[0].for: the fault is injected again before it has healed (warning)" in said.out
        (warning,) = splitbrain("validate", tmp_path / "small.yaml", "--json").document["warnings"]
        assert warning["name"] == "step-times"

    def test_the_plan_and_its_timeline(self, tmp_path: Path) -> None:
        said = splitbrain("validate", write(tmp_path, TWO), "--plan")
        assert [
            line.split("  |")[0].strip() for line in said.out.splitlines() if "raft" in line or "crash" in line
        ] == [
            "small a: 3 servers with raft, 3s",
            "1s",
            "small b: 3 servers with raft, 3s",
            "1s",
        ], "once for all seeds"
        assert "election_timeout" not in said.out
        document = splitbrain("validate", write(tmp_path), "--plan", "--json").document
        assert msgspec.convert(document["plans"][0], dict)["experiment"] == "small"
        assert [bar["start_ns"] for bar in document["timelines"][0]] == [1_000_000_000]

    @pytest.mark.costly
    @pytest.mark.sampled(every=138)
    @pytest.mark.parametrize("path", sorted(CATALOG.glob("*.yaml")), ids=lambda path: path.stem)
    def test_every_catalogue_file_is_valid_and_so_says_the_schema(self, path: Path) -> None:
        assert splitbrain("validate", path).code == 0
        schema().validate(parse(path.read_text(), "f").plain())
        assert path.stem == parse(path.read_text(), "f").plain()["name"]

    @pytest.mark.costly
    @pytest.mark.sampled(every=3)
    @pytest.mark.parametrize("name", ["first", "123", "null", "1e5", "on", "a.b-c"])
    def test_a_new_file_is_valid_runs_and_names_itself(
        self, tmp_path: Path, name: str, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        monkeypatch.chdir(tmp_path)
        assert splitbrain("new", name, "--json").document == {"file": f"{name}.yaml"}
        assert splitbrain("validate", f"{name}.yaml").code == 0
        plain = parse((tmp_path / f"{name}.yaml").read_text(), "f").plain()
        assert plain["name"] == name
        schema().validate(plain)

    @pytest.mark.costly
    def test_a_new_file_holds_what_it_expects(self, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        monkeypatch.chdir(tmp_path)
        splitbrain("new", "first")
        assert splitbrain("run", "first.yaml", store=tmp_path / "s").code == 0

    @pytest.mark.parametrize("name", ["", "a b", "-x/../", "none/x", "a" * 300, "é", "x\n"])
    def test_a_name_that_no_file_can_have(self, tmp_path: Path, name: str, monkeypatch: pytest.MonkeyPatch) -> None:
        monkeypatch.chdir(tmp_path)
        refused(splitbrain("new", "--", name))
        assert list(tmp_path.iterdir()) == []

    def test_a_file_is_replaced_only_by_force(self, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        monkeypatch.chdir(tmp_path)
        write(tmp_path, "mine", "x.yaml")
        assert "there already" in refused(splitbrain("new", "x"))
        assert (tmp_path / "x.yaml").read_text() == "mine"
        assert splitbrain("new", "x", "--force").code == 0

    def test_explain_says_what_a_term_is_and_which_file_shows_it(self) -> None:
        said = splitbrain("explain", "partition")
        assert all(word in said.out for word in ("partition (fault)", "isolate", "example: splitbrain run "))
        document = splitbrain("explain", "partition", "--json").document
        assert document["terms"][0]["kind"] == "fault"
        assert [row["key"] for row in document["terms"][0]["settings"]][:3] == ["isolate", "halves", "between"]
        assert any("split-brain" in path for path in document["shown_by"])

    @pytest.mark.costly
    def test_explain_lists_the_settings_of_a_key(self) -> None:
        out = splitbrain("explain", "retry").out
        assert all(word in out for word in ("attempts", "after", "500ms", "backoff", "jitter", "budget"))
        term, concept = splitbrain("explain", "hunt", "--json").document["terms"]
        assert concept["kind"] == "term"
        assert {row["key"]: row["default"] for row in term["settings"]}["calm"] == "0s"

    @pytest.mark.costly
    def test_an_unknown_term_is_told_which_comes_near(self) -> None:
        assert "did you mean partition" in refused(splitbrain("explain", "partiton"))
