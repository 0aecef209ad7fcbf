"""A count that is compared with a share is an error."""

from pathlib import Path

import pytest
from support.command import splitbrain, write

from splitbrain.experiments.define.spec.load import load_spec
from splitbrain.experiments.define.spec.problem import InvalidFile

FILE = """name: small
cluster: {nodes: 3}
system: raft
workload: {register: {clients: 2, rate: 20/s}}
duration: 1s
"""


def lines_refused(folder: Path, more: str) -> list[int]:
    try:
        load_spec(write(folder, FILE + more))
    except InvalidFile as error:
        problems = error.problems
    else:
        problems = ()
    assert all("is a count" in problem.message for problem in problems)
    return [problem.line for problem in problems]


@pytest.mark.parametrize(
    ("line", "is_refused"),
    [
        ("failed <= 5%", True),
        ("5% >= failed[op=read]", True),
        ("failed + unknown_outcomes <= 1% in 90% of runs", True),
        ("2 * failed <= 5%", True),
        ("ok >= availability", True),
        ("ok >= 0.9 * availability", True),
        ("ok >= operations - 5%", True),
        ("(ok + 5%) / operations >= 1", True),
        ("failed <= 5", False),
        ("failed <= 5% * operations", False),
        ("ok >= operations * (100% - 5%)", False),
        ("ok >= availability * operations - 1", False),
        ("failed / operations <= 5%", False),
        ("failed / 2000 <= 5%", False),
        ("0.001 * failed <= 5%", False),
        ("availability >= 0.95", False),
        ("1 - availability <= 5%", False),
        ("latency_p50_ms / latency_max_ms <= 90%", False),
        ("latency_p50_ms <= 90% * latency_max_ms", False),
    ],
)
def test_an_expectation(tmp_path: Path, line: str, is_refused: bool) -> None:
    assert lines_refused(tmp_path, f'expect:\n  - "{line}"\n') == [7] * is_refused


@pytest.mark.parametrize(
    "more",
    [
        "variants: {a: {}, b: {system.raft.pre_vote: true}}\nexpect: [a.failed <= b.failed + 5%]",
        "check: [linearizable]\nclaim: [{id: C1, says: few fail, metric: failed, figure: 5%, verdict: holds}]",
        "check: [linearizable]\nclaim: [{id: C1, says: few fail, metric: failed, at_most: 5%}]",
        "check: [linearizable]\nsize: {given: {part: 5%}, sums: {lost: {sum: part, says: 5%, measured: failed}}}",
        "check: [linearizable]\nhunt: {sometimes: [failed > 5%]}",
    ],
)
def test_a_line_of_a_group_a_claim_and_a_sum(tmp_path: Path, more: str) -> None:
    assert lines_refused(tmp_path, more) == [7]


@pytest.mark.parametrize("command", ["validate", "run"])
def test_the_command_refuses_the_file(tmp_path: Path, command: str) -> None:
    said = splitbrain(command, write(tmp_path, FILE + "expect: [rejected <= 5%]"), store=tmp_path / "runs")
    assert said.code == 2
    assert "small.yaml:6: expect[0]: rejected is a count, so 5% is just the number 0.05" in said.out + said.err
