"""The variables that a server in virtual time gets only on request."""

import json

import pytest
from support.command import splitbrain
from support.requirements import skip_without
from support.witnessed_run import SERVE, experiment, server, witness

pytestmark = skip_without("virtual-servers")


def printed(command, cluster=None, **settings):
    """The words that a command prints after `seen`, by node."""
    system = server(run=f"echo seen {command}; {SERVE}", **settings)
    lines = witness(system=system, cluster=cluster or {"nodes": 1}, duration="100ms").lines
    return {line.node: line.words[1:] for line in lines if line.words[:1] == ["seen"]}


@pytest.mark.slow
def test_a_command_gets_its_region():
    cluster = {"regions": {"north": 1, "south": 1}, "latency": {"north": {"south": "2ms"}}}
    assert printed("${SPLITBRAIN_REGION}", cluster) == {"n1": ["north"], "n2": ["south"]}


@pytest.mark.costly
def test_a_server_in_a_zone_gets_the_region_of_that():
    assert printed("${SPLITBRAIN_REGION}", {"regions": ["us-east-1a"]}) == {"n1": ["us-east-1"]}


@pytest.mark.parametrize(
    ("value", "warns"), [("$ADDRESS:80", True), ("a${NAME}", True), ("$NAMES", False), ("$1", False)]
)
def test_a_value_that_mentions_a_variable_of_the_node_gets_a_warning(tmp_path, value, warns):
    (file := tmp_path / "file.yaml").write_text(json.dumps(experiment(system=server(variables={"ID": value}))))
    warnings = str(splitbrain("validate", file, "--json").document["warnings"])
    assert (f'run: export ID="{value}"; exec' in warnings) == warns


@pytest.mark.costly
def test_a_value_is_not_expanded():
    assert printed("$ID", variables={"ID": "$NAME"}) == {"n1": ["$NAME"]}


@pytest.mark.slow
def test_only_the_named_variables_are_inherited(monkeypatch, tmp_path):
    (tmp_path / "file").write_text("content")
    for name, value in {"FOLDER": tmp_path, "OTHER": "shell", "BOTH": "shell"}.items():
        monkeypatch.setenv(name, str(value))
    settings = {"inherited_variables": ["FOLDER", "BOTH", "UNSET"], "variables": {"BOTH": "file"}}
    command = '$(cat "$FOLDER/file") ${OTHER-none} $BOTH ${UNSET-none} $(env | grep -c ^SPLITBRAIN_REGION=)'
    assert printed(command, **settings) == {"n1": ["content", "none", "file", "none", "0"]}
