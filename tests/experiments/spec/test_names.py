"""A setting that names a service, a function or a server that is not there is told, and not passed over."""

import pytest

from splitbrain.experiments.define.spec import InvalidFile, load_spec

FILE = """
name: t
services:
  shop: {sender: {}}
  log: {nodes: 3, broker: {}}
  keeper: {keeper: {}}
  consumer: {worker: {}}
  inbox: {inbox: {}}
  web: {web: {workers: 5, queue: 10, important: [read], hedged: [look, read]}}
  cache: {cache: {}}
  db: {nodes: 3, database: {}}
  accounts: {nodes: 3, accounts: {raft: {preferred: accounts2}}}
workload: {messages: {rate: 10/s}}
duration: 5s
check: [delivered]
"""


def problems(tmp_path, text: str) -> list[tuple[str, str]]:
    path = tmp_path / "f.yaml"
    path.write_text(text)
    try:
        load_spec(path)
    except InvalidFile as wrong:
        return [(one.path, one.message) for one in wrong.problems]
    return []


def test_names_of_what_is_there_are_right(tmp_path):
    assert problems(tmp_path, FILE) == []


def test_a_server_may_be_named_by_its_number_among_all(tmp_path):
    assert problems(tmp_path, FILE.replace("accounts2", "n14")) == []


@pytest.mark.parametrize(
    ("right", "wrong", "path", "says"),
    [
        ("sender: {}", "sender: {effects: inbxo}", "services.shop", "sender calls a service 'inbxo'"),
        ("  inbox: {inbox: {}}\n", "", "services.consumer", "worker calls a service 'inbox'"),
        ("important: [read]", "important: [raed]", "services.web.web.important[0]", "'raed'; did you mean read?"),
        ("hedged: [look, read]", "hedged: [look, raed]", "services.web.web.hedged[1]", "'raed'; did you mean read?"),
        ("accounts2", "n2", "services.accounts.accounts.raft.preferred", "'n2' is not a server or region of it"),
    ],
)
def test_others_are_told(tmp_path, right, wrong, path, says):
    ((where, message),) = problems(tmp_path, FILE.replace(right, wrong))
    assert where == path
    assert says in message


def test_who_needs_the_keeper_says_so(tmp_path):
    text = FILE.replace("keeper: {keeper: {}}", "zk: {keeper: {}}").replace("broker: {}", "broker: {keeper: zk}")
    assert [where for where, _ in problems(tmp_path, text)] == ["services.shop", "services.consumer"]


def test_what_a_system_without_a_list_of_functions_answers_is_not_known(tmp_path):
    assert problems(tmp_path, FILE.replace("database: {}", "raft: {}").replace("[look, read]", "[look, cas]")) == []
