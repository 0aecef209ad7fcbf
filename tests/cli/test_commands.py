"""What holds for every command: its document, its exit code, and nothing else on standard output."""

from pathlib import Path

import pytest
from support.command import SMALL, ended, splitbrain, start, write
from support.waiting import PATIENCE_S

from splitbrain.experiments.cli import COMMANDS


class TestTheCommandItself:
    @pytest.mark.parametrize("command", COMMANDS)
    def test_every_command_has_help(self, command: str) -> None:
        said = splitbrain(command, "--help")
        assert said.code == 0
        assert "--json" in said.out

    def test_an_unknown_command_is_told_which_comes_near(self) -> None:
        assert "did you mean validate" in splitbrain("valdate").err

    @pytest.mark.costly
    def test_as_a_process_it_prints_one_document_and_progress_goes_elsewhere(self, tmp_path: Path) -> None:
        said = ended(start("run", write(tmp_path), "--json", store=tmp_path / "s"))
        assert said.code == 0
        assert said.document["ok"] is True
        assert "small on sim, seed 1:  ok" in said.err

    @pytest.mark.costly
    def test_as_a_process_bad_input_is_exit_code_2_without_a_traceback(self, tmp_path: Path) -> None:
        said = ended(start("run", write(tmp_path, SMALL.replace("3s", "3")), "--json", store=tmp_path / "s"))
        assert said.code == 2
        assert "Traceback" not in said.err
        assert said.document["problems"]

    def test_as_a_process_a_wrong_option_is_a_document_too(self, tmp_path: Path) -> None:
        said = ended(start("run", "--json", "--seed", "x", store=tmp_path))
        assert said.code == 2
        assert "--seed" in said.document["error"]

    def test_a_reader_who_has_gone_changes_no_exit_code(self, tmp_path: Path) -> None:
        process = start("list", "metrics", store=tmp_path)
        assert process.stdout is not None
        assert process.stderr is not None
        process.stdout.close()
        err = process.stderr.read()
        process.stderr.close()
        assert (process.wait(PATIENCE_S), err) == (0, "")

    def test_bugs_keep_their_traceback(self, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        """What is not the user's fault must not look as if it were."""

        def fail(*_: object) -> None:
            raise ZeroDivisionError

        monkeypatch.setattr("splitbrain.experiments.cli.show.find_runs", fail)
        with pytest.raises(ZeroDivisionError):
            splitbrain("show", "x", store=tmp_path)
