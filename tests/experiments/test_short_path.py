"""Paths as commands print them."""

from splitbrain.experiments.text.short_path import near


def test_a_path_stays_absolute_once_the_current_folder_is_gone(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert near(tmp_path / "runs") == "runs"
    tmp_path.rmdir()
    assert near(tmp_path / "runs") == str(tmp_path / "runs")
