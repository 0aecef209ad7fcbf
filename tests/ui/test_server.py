"""Who is answered, with what, and how the command starts and ends."""

import json
import re
import shutil
import signal
import socket
from contextlib import closing
from itertools import takewhile

import pytest
from support.command import ended, refused, splitbrain, start

from splitbrain.benchmarks.ui import answer_s
from splitbrain.experiments.results.store.index import entries
from splitbrain.experiments.tools.ui import server
from splitbrain.experiments.tools.ui.app import create_app
from splitbrain.experiments.tools.ui.guard import HOST, Guard


@pytest.fixture
def stranger(tmp_path):
    return create_app(tmp_path, Guard(80, "secret")).test_client()


def test_no_route_answers_without_the_token(stranger):
    for rule in stranger.application.url_map.iter_rules():
        for method in rule.methods:
            answer = stranger.open(re.sub("<.*?>", "1", rule.rule) + "?token=wrông", method=method, json={})
            assert (answer.status_code, answer.headers.get("Set-Cookie")) == (403, None)


def test_the_token_sets_a_cookie_with_which_an_old_bookmark_works(stranger):
    answer = stranger.get("/?token=secret", headers={"Sec-Fetch-Site": "cross-site"})
    assert answer.status_code == 200
    assert answer.headers["Set-Cookie"] == "splitbrain-80=secret; HttpOnly; Path=/; SameSite=Strict"
    assert "frame-ancestors 'none'" in answer.headers["Content-Security-Policy"]
    assert stranger.get("/?token=old").status_code == 200


@pytest.mark.parametrize(
    "headers", [{"Host": "other.test"}, {"Host": "localhost:81"}, {"Origin": "null"}, {"Origin": "http://localhost:81"}]
)
def test_other_hosts_and_origins_are_refused_even_with_the_token(stranger, headers):
    assert stranger.get("/?token=secret", headers=headers).status_code == 403


@pytest.mark.parametrize("site", ["same-site", "cross-site"])
def test_another_page_cannot_use_the_cookie(client_of, tmp_path, site):
    assert client_of(tmp_path).get("/", headers={"Sec-Fetch-Site": site}).status_code == 403


def test_changes_need_a_post_with_json(client_of, tmp_path):
    client = client_of(tmp_path)
    answers = [client.get("/api/tags"), client.post("/api/tags", data="{}"), client.post("/api/tags", json=[1])]
    assert [(answer.status_code, *answer.json) for answer in answers] == [
        (405, "error"),
        (415, "error"),
        (400, "error"),
    ]


def test_no_file_outside_the_store_is_served(client_of, swept, tmp_path):
    for folder in (tmp_path, swept):
        (folder / "found").mkdir()
    (outside := tmp_path / "found" / "private.yaml").write_text("name: private")
    (swept / "found" / "private.yaml").symlink_to(outside)
    (swept / "played").symlink_to(outside.parent)
    client = client_of(swept)
    for name in (outside, "../found/private.yaml", "found/private.yaml", "played/private.yaml", "\0", "", "x" * 5000):
        assert client.get("/finding", query_string={"file": name}).status_code == 404
    assert "private.yaml" not in client.get("/findings").text


@pytest.mark.costly
@pytest.mark.parametrize("part", ["", "summary.json", "history.parquet"])
def test_a_run_behind_a_link_is_neither_shown_nor_tagged(client_of, swept, tmp_path, part):
    entry, client = entries(swept)[0], client_of(swept)
    inside = swept / entry.folder / part
    inside.symlink_to(outside := shutil.move(inside, tmp_path))
    for name in (entry.run, entry.folder, outside, f"../{entry.folder}"):
        assert client.get("/run", query_string={"id": name}).status_code in (400, 404)
        assert client.post("/api/tags", json={"rows": [name], "add": ["a"]}).status_code in (400, 404)
    assert "symbolic link" in client.get("/?result=unreadable").text


def test_a_taken_port_is_an_error_only_if_it_was_asked_for(tmp_path, monkeypatch):
    with socket.create_server((HOST, 0)) as taken:
        monkeypatch.setattr(server, "PORT", port := taken.getsockname()[1])
        with closing(server.Server(tmp_path, None)) as next_free:
            assert next_free.guard.port > port
        said = splitbrain("ui", "--port", port, "--no-open", "--json", store=tmp_path)
    assert f"port {port} is in use" in refused(said)
    assert "error" in said.document


@pytest.mark.costly
@pytest.mark.parametrize("number", [signal.SIGTERM, pytest.param(signal.SIGINT, marks=pytest.mark.slow)])
def test_the_command_prints_its_address_and_serves_until_a_signal(tmp_path, number):
    process = start("ui", "--port", 0, "--no-open", "--json", store=tmp_path / "missing")
    try:
        answer_s(json.loads("".join(takewhile("}\n".__ne__, process.stdout)) + "}")["url"])
    finally:
        process.send_signal(number)
    assert ended(process) == (0, "", "")
    assert not (tmp_path / "missing").exists()


def test_a_tag_cannot_take_the_name_of_an_experiment(client_of, swept):
    first = entries(swept)[0]
    answer = client_of(swept).post("/api/tags", json={"rows": [first.run], "add": [first.experiment]})
    assert "it names an experiment" in answer.text
    assert entries(swept)[0].tags == ()
