"""Clones with the defaults of Git for Windows: CRLF, and no symbolic links."""

import re
import shutil
import subprocess
import sys

import pytest
from support.installations import ROOT
from support.requirements import require

FILES = (".gitattributes", "Makefile", "setup.cfg", "setup.py")
LINKS = [path for path in (ROOT / "splitbrain").iterdir() if path.is_symlink()]
STORED = "tests/released/0000000/programs/replies.txt"


@pytest.fixture
def clone(tmp_path):
    """Of a repository with the checkout's build files and links, and a release's file with both line ends."""
    require("git")
    origin = tmp_path / "origin"
    for folder in ("splitbrain", STORED.rpartition("/")[0]):
        (origin / folder).mkdir(parents=True)
    for name in (*FILES, *(link.relative_to(ROOT) for link in LINKS)):
        shutil.copy(ROOT / name, origin / name, follow_symlinks=False)
    (origin / STORED).write_bytes(b"+OK\r\nready\n")
    for command in (
        "init",
        "add .",
        "-c user.name=a -c user.email=a@example.com -c commit.gpgsign=false commit -m all",
        "clone -c core.autocrlf=true -c core.symlinks=false . ../clone",
    ):
        subprocess.run(["git", *command.split()], cwd=origin, check=True)
    return tmp_path / "clone"


def test_files_keep_their_bytes(clone):
    for name in (*FILES, STORED):
        assert (clone / name).read_bytes() == (clone.with_name("origin") / name).read_bytes()


@pytest.mark.costly
def test_the_build_refuses_it_with_a_remedy_that_restores_the_links(clone):
    ended = subprocess.run([sys.executable, "setup.py", "--version"], cwd=clone, capture_output=True, text=True)
    assert ended.returncode == 1
    subprocess.run(re.search("git config .*", ended.stderr)[0], shell=True, cwd=clone, check=True)
    assert all((clone / link.relative_to(ROOT)).readlink() == link.readlink() for link in LINKS)
