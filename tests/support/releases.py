"""The runs, findings and recorded facts in `tests/released`. Only this module knows that the stores are packed."""

import atexit
import json
import os
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

import pytest
from support.command import ROOT

PACKED = ROOT / "tests" / "released"
RELEASES = (
    "8c98307",
    "d2d33dd",
    "3bfab59",
    "4e8ac39",
    "7b718d8",
    "8cb6d9d",
    "90b72ae",
    "ef2f991",
    "49eeb5e",
    "ec6ae12",
    "22c26c8",
    "37106d1",
)
"""Oldest first."""


def unpacked() -> Path:
    """A copy of each release's folder, with its archives unpacked.

    Each process makes its own, so none sees a half-made copy, or one that an earlier run of the tests has changed.
    """
    folder = Path(tempfile.mkdtemp(prefix="splitbrain-releases-")).resolve()
    atexit.register(remove_copy, folder, os.getpid())
    for release in RELEASES:
        shutil.copytree(PACKED / release, folder / release, ignore=shutil.ignore_patterns("*.tar.xz"))
        for file in (PACKED / release).glob("*.tar.xz"):
            with tarfile.open(file) as archive:
                archive.extractall(folder / release, filter="data")
    return folder


def remove_copy(folder: Path, owner: int) -> None:
    if os.getpid() == owner:  # a fork inherits the functions of `atexit`
        shutil.rmtree(folder)


RELEASED = unpacked()
"""Has a folder for each release. All tests of a process share it, so copy a store before a command writes to it."""
MADE_IN = "/tmp/release"  # the path that a release's folder had when its runs were made
FINDINGS = sorted(
    path
    for pattern in ("*/store/found/**/*.yaml", "*/store/played/*.yaml", "*/programs/*/counterexamples/**/*.yaml")
    for path in RELEASED.glob(pattern)
)
DIGESTS = {RELEASED / path: digest for path, digest in json.loads((PACKED / "digests.json").read_text()).items()}
"""A run or finding -> today's digest, if it recorded none or its system was corrected since."""
LAST = RELEASED / RELEASES[-1]
LAST_REVISION = max(json.loads(plan.read_text())["defaults"] for plan in LAST.glob("store/*/plan.json"))
RAISE_REVISION = "If runs are meant to change, raise REVISION, and write the upgrade step."
INCIDENTAL = re.compile(
    r"\.ok = \d"  # the value of the metric `ok`
    r"|\.no_value\b"  # the metrics that have no value
    r"|\.evidence\..*\.name = "  # the operations in an anomaly
    r"|\.(p_holm|needed) = "  # these depend on how many metrics there are
    r"|^\.nodes\.\w+\.state\."  # a node's attributes, in `replay`
    r"|^\.faults\[\]\.metrics\."  # the metrics that a fault made worse, in `why`
)
"""Facts that describe one run, and promise nothing about the next."""


def observed(scenario, folder):
    """Step -> today's facts. It runs in a process of its own, as it did when the facts were recorded."""
    command, env = [sys.executable, PACKED / "observe.py"], {"PYTHONPATH": str(ROOT), "PATH": os.environ["PATH"]}
    subprocess.run(command, input=scenario, cwd=folder, env=env, text=True, check=True)
    return {step: set(facts) for step, facts in json.loads((folder / "observed.json").read_text()).items()}


def assert_none_lost(lost, advice=""):
    """Fail with the first few facts of each step that no longer hold."""
    lines = []
    for step, facts in lost.items():
        if promised := sorted((fact for fact in facts if not INCIDENTAL.search(fact)), key=len):
            lines.append(f"`{step[:100]}` lost {len(promised)} facts: {'; '.join(promised[:12])}")
    if lines:
        pytest.fail("\n".join([*lines, advice]), pytrace=False)


def relocated(file: Path, folder: Path) -> Path:
    """A file of a release; or its copy in `folder`, if the paths in it must lead to the release's programs."""
    if MADE_IN not in (text := file.read_text()):
        return file
    release = RELEASED / file.relative_to(RELEASED).parts[0]
    (folder / file.name).write_text(text.replace(MADE_IN, str(release)))
    return folder / file.name


def runs_program(file: Path) -> bool:
    """Whether an experiment file or a plan needs the stepper."""
    return any(words in file.read_text() for words in ("system: {program:", '"name": "program"'))


def keeps_digest_here(file: Path) -> bool:
    """Whether any machine can repeat a file's digest. That of a program depends on the build of its interpreter."""
    return not runs_program(file)
