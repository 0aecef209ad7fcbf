"""The files of `splitbrain new --program`: an experiment, and copies of the example nodes."""

import shlex
from pathlib import Path

from splitbrain.experiments.define.examples import SUFFIXES, source_of

EXPERIMENT = """\
{build}# Run it:      splitbrain run {file}
# Hunt a bug:  add --mistake to the command, then: splitbrain hunt {file}
# Look it up:  splitbrain explain program; guides/programs.md in the manual
name: {name}
description: Every server gets every broadcast value, although a region is cut off for a while.

cluster:
  regions: {{us-east-1: 2, eu-west-1: 2, ap-southeast-1: 1}} # the servers n0 to n4; or nodes: 5

system:
  program:
    command: ./{program} # any program that speaks Maelstrom's protocol

workload:
  broadcast: {{clients: 6, rate: 10/s, topology: grid}}

duration: 10s

chaos: # the faults, and when they happen
  - {{at: 2s, partition: {{isolate: eu-west-1}}, for: 4s}}

final: {{wait: 5s}} # heal, wait, and read from every server

check: [final-reads]
"""


def files(path: Path, name: str, language: str) -> dict[Path, str]:
    """The text of each file: the experiment, whose `name` is given as YAML, its broadcast node, and an echo node."""
    nodes = {node: _path_of(node, path, language) for node in ("broadcast", "echo")}
    build = build_command(path, language)
    experiment = EXPERIMENT.format(
        name=name,
        file=path,
        build=f"# Build it:    {build}\n" if build else "",
        program=nodes["broadcast"].stem if build else nodes["broadcast"].name,
    )
    return {path: experiment} | {file: source_of(node, language).read_text("utf-8") for node, file in nodes.items()}


def build_command(path: Path, language: str) -> str | None:
    """The shell command that compiles the program of this experiment; None for a script."""
    source = _path_of("broadcast", path, language)
    return shlex.join(["go", "build", "-o", str(source.with_suffix("")), str(source)]) if language == "go" else None


def _path_of(node: str, experiment: Path, language: str) -> Path:
    return experiment.with_name(f"{experiment.stem}_{node}{SUFFIXES[language]}")
