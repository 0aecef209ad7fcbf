"""A client of one's own for a built-in server."""

import subprocess
import sys

import pytest
from support.command import ROOT, splitbrain
from support.real_servers import needs, run_unprivileged

from splitbrain import load_run


@pytest.fixture
def mine(tmp_path):
    assert splitbrain("new", tmp_path / "mine", "--from", "real-etcd-locks").code == 0
    return tmp_path / "mine.yaml"


def test_it_keeps_the_membership_faults(mine):
    mine.write_text(mine.read_text().replace("chaos:\n", "chaos:\n  - {at: 1s, transfer: {to: n2}}\n"))
    said = splitbrain("validate", mine, "--json")
    assert (said.code, said.document["warnings"]) == (0, [])


@pytest.mark.parametrize(
    ("old", "new", "says"),
    [
        ("Locking(EtcdConnection)", "Locking", "Locking is no splitbrain.servers.Connection"),
        ("    def invoke", "    async def invoke", "Locking.invoke must be a blocking method"),
        ('("add", "read")', '("read",)', "add it to Locking.functions"),
    ],
)
def test_it_is_validated(mine, old, new, says):
    client = mine.with_name("etcd_locks.py")
    client.write_text(client.read_text().replace(old, new))
    said = splitbrain("validate", mine)
    assert said.code == 2
    assert says in " ".join(said.err.split())


def test_a_probe_that_is_never_called_gets_a_warning(mine):
    client = mine.with_name("etcd_locks.py")
    client.write_text(client.read_text().replace("    def invoke", "    def role(self): ...\n\n    def invoke"))
    assert "Locking.role is never called" in str(splitbrain("validate", mine, "--json").document["warnings"])


def test_all_public_names_are_imported_without_the_extra():
    code = "import sys; sys.modules.update(redis=None, psycopg=None); from splitbrain.servers import *"
    assert subprocess.run([sys.executable, "-c", code], cwd=ROOT).returncode == 0


@pytest.mark.ray
@pytest.mark.slow
@needs("etcd")
def test_a_paused_holder_loses_updates_unless_it_is_fenced(mine, tmp_path):
    said = run_unprivileged("run", mine, "--json", folder=tmp_path)
    assert said.code == 0, said.out + said.err
    mine.with_name("etcd_locks.py").write_text("raise SystemExit('reading a run executes nothing')")
    (fencing,) = (load_run(run["dir"]) for run in said.document["runs"] if run["variant"] == "fencing")
    assert any("fenced" in (operation.error or "") for operation in fencing.recording().history)
    assert "class Fenced" in (fencing.stored.path / "code.json").read_text()
    assert splitbrain("check", fencing.stored.path).code == 0
