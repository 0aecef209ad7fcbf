"""A store that gives contexts, and workloads that carry them, belong together; a file that parts them is refused."""

from pathlib import Path

import pytest

from splitbrain.experiments.define.spec import InvalidFile, load_spec

FILE = """
name: x
cluster: {{nodes: 3}}
system: {{{system}: {{}}}}
workload: {{{workload}: {settings}}}
duration: 1s
"""


def problems(tmp_path: Path, system: str, workload: str, settings: str = "{}") -> list[str]:
    path = tmp_path / "x.yaml"
    path.write_text(FILE.format(system=system, workload=workload, settings=settings))
    try:
        load_spec(path)
    except InvalidFile as error:
        return [problem.message for problem in error.problems]
    return []


@pytest.mark.parametrize(
    ("system", "workload", "settings", "said"),
    [
        ("dynamo", "siblings", "{}", ""),
        ("dynamo", "words", "{}", ""),
        ("dynamo", "register", "{mix: {read: 60%, write: 40%}}", ""),
        ("dynamo", "append", "{}", "dynamo has no function 'append'"),
        ("dynamo", "register", "{mix: {read: 60%, cas: 40%}}", "dynamo has no function 'cas'"),
        ("raft", "siblings", "{}", "siblings is for stores that give contexts: dynamo"),
        ("raft", "list-append", "{}", "list-append is for stores that run transactions: transactions"),
        ("raft", "register", "{}", ""),
    ],
)
def test_a_workload_must_ask_for_what_the_system_knows(tmp_path, system, workload, settings, said) -> None:
    found = problems(tmp_path, system, workload, settings)
    assert [message.split(";")[0] for message in found] == ([said] if said else [])


@pytest.mark.parametrize(
    ("settings", "said"),
    [
        ("{n: 3, r: 4}", "from 1 to n, which is 3; or a level such as quorum"),
        ("{r: any}", "any is for writes; a read needs at least one replica"),
        ("{partitioner: range}", "keys are split by their first letter, so the maximum is 26"),
    ],
)
def test_settings_that_do_not_go_together_are_refused(tmp_path, settings: str, said: str) -> None:
    path = tmp_path / "x.yaml"
    path.write_text(
        FILE.format(system="dynamo", workload="siblings", settings="{}").replace("dynamo: {}", f"dynamo: {settings}")
    )
    with pytest.raises(InvalidFile) as refused:
        load_spec(path)
    assert [problem.message for problem in refused.value.problems] == [said]


def test_a_put_on_a_hot_key_brings_what_was_seen_of_that_key(tmp_path: Path) -> None:
    """Not of the key that the workload had drawn first: its context would cover what nobody saw."""
    from splitbrain.experiments.run.trial import try_document

    document = {
        "name": "hot",
        "cluster": {"nodes": 1},
        "system": "dynamo",
        "workload": {"siblings": {"clients": 3, "rate": "60/s", "keys": 3, "settle": "1s"}},
        "duration": "3s",
        "seed": 2,
        "chaos": [{"at": "0s", "hot_key": {"share": "60%"}, "for": "2s"}],
        "check": ["writes-kept", "writes-visible"],
    }
    trial = try_document(document)
    assert (trial.faults, trial.violated) == (1, frozenset())
