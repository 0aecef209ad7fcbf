"""What Ray changes in the process that joins it is undone. No Ray is started."""

from pathlib import Path

from splitbrain.cluster.ray_fabric.startup.process_state import restoring_process


def test_relative_paths_work_after_the_working_folder_was_replaced(tmp_path, monkeypatch):
    (job := tmp_path / "job").mkdir()
    monkeypatch.chdir(job)
    with restoring_process():
        job.rmdir()
        job.mkdir()
    assert Path("runs").resolve() == job / "runs"
