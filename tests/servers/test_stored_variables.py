"""A real server gets the variables that it inherits, and no file of its run has their values."""

import pytest
import yaml
from support.command import ended, splitbrain
from support.real_servers import start_unprivileged
from support.requirements import skip_without
from support.witnessed_run import experiment, server

pytestmark = pytest.mark.slow

SECRET = "made-up-3f9a1c"
CLOCKS = [
    pytest.param("virtual", marks=skip_without("virtual-servers")),
    pytest.param("real", marks=[skip_without("real-servers"), pytest.mark.ray]),
]


@pytest.mark.parametrize("clock", CLOCKS)
def test_a_failed_run_with_its_kept_files_and_its_report_has_only_the_name(clock, tmp_path):
    command = "echo ${#API_TOKEN} > length; exit 7"
    system = server(run=command, clock=clock, inherited_variables=["API_TOKEN"], keep_files="1MiB")
    (tmp_path / "mine.yaml").write_text(yaml.safe_dump(experiment(nodes=1, system=system)))
    said = ended(start_unprivileged("run", "mine.yaml", folder=tmp_path, API_TOKEN=SECRET))
    assert [path.read_text() for path in tmp_path.glob("runs/*/nodes/n1/length")] == [f"{len(SECRET)}\n"], said
    assert splitbrain("report", store=tmp_path / "runs").code == 0
    assert SECRET not in said.out + said.err
    assert [path for path in tmp_path.rglob("*") if path.is_file() and SECRET.encode() in path.read_bytes()] == []
