"""What a real server said or did stands in the table of harms."""

import json

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from support.command import splitbrain
from support.requirements import skip_without
from support.stores.made_harms import users
from support.stores.made_periods import cut, failed, scenarios_of

from splitbrain.experiments.results.harms.cells.cause_words import exits_note
from splitbrain.experiments.results.harms.evidence.replies import nothing_found
from splitbrain.experiments.results.store.harms import Exit, FirstReply, Reply

pytestmark = pytest.mark.costly

virtual = skip_without("virtual-servers")

BODY = "[/b] <i>no table</i>"
SERVER = f"""
import os, socket, sys
listener = socket.create_server(("", 8000))
while True:
    with listener.accept()[0] as peer:
        if not (request := peer.recv(9999)):
            continue
        if os.path.exists("poison"):
            os.remove("poison")
            sys.exit("lost the pool")
        status = request.split()[1][1:4].decode()
        peer.sendall(f"HTTP/1.1 {{status}} X\\r\\nContent-Length: {len(BODY) + 1}\\r\\n\\r\\n{BODY}\\x1b".encode())
"""
PANICS = r"""
import os, socket, sys
listener, file = socket.create_server(("", 8000)), open("data", "w")
while True:
    with listener.accept()[0] as peer:
        if peer.recv(9999):
            try:
                os.fsync(file)
            except OSError:
                sys.exit("panic: [/b] no term\x1b\n\ngoroutine 8 [running]:" + "\nmain.save()\n\t/main.go:7 +0xae" * 9)
            peer.sendall(b"HTTP/1.1 200 X\r\nContent-Length: 0\r\n\r\n")
"""


def screen_and_json(folder, client, workload, *, source=SERVER, restart="100ms", **keys):
    """Of a run whose server answers with the status in the path."""
    (folder / "server.py").write_text(source)
    server = {"run": 'exec "$PYTHON" -S "$CLIENT_DIR/server.py"', "clock": "virtual", "restart": restart}
    system = {"server": server | {"client": {"http": 8000, **client}}}
    file = {"name": "web", "cluster": {"nodes": 1}, "system": system, "workload": workload, "duration": "1s", **keys}
    (folder / "web.yaml").write_text(json.dumps(file))
    screen = splitbrain("run", folder / "web.yaml", store=folder / "runs").out
    record = splitbrain("show", "@last", "--json", store=folder / "runs").document
    return " ".join(screen.split()), record


@pytest.mark.slow
@virtual
def test_a_status_and_its_body_are_shown_as_text_and_no_log_is_named(tmp_path):
    workload = {"calls": {"rate": "20/s", "mix": {"page": "100%"}}}
    screen, record = screen_and_json(tmp_path, {"page": "GET /500"}, workload)
    assert "HTTP 500 [1]" in screen
    assert f"[1] the first HTTP 500 said: {BODY}" in screen
    assert f"the server said: {BODY}" in screen
    assert "\x1b" not in screen
    assert "logs/" not in screen
    assert [one["reply"]["status"] for one in record["usual_harms"] if one["kind"] == "failed"] == [500]
    splitbrain("report", "@last", "--out", tmp_path / "page.html", store=tmp_path / "runs")
    page = (tmp_path / "page.html").read_text()
    assert "&lt;i&gt;no table" in page
    assert BODY not in page


@virtual
def test_a_wrong_path_is_shown_beside_the_writes_that_seem_lost(tmp_path):
    client = {"add": "POST /201/{key}/{value}", "read": "GET /404/{key}"}
    screen, _ = screen_and_json(tmp_path, client, {"set": {"rate": "20/s"}}, final={"wait": "100ms"})
    assert "writes lost; every answered read got HTTP 404" in screen


@pytest.mark.slow
@virtual
def test_an_exit_stands_in_the_row_of_the_step_before_it(tmp_path):
    chaos = [{"at": "500ms", "name": "poison", "command": {"nodes": "n1", "run": "touch poison"}}]
    workload = {"calls": {"rate": "20/s", "mix": {"page": "100%"}}}
    screen, record = screen_and_json(tmp_path, {"page": "GET /200"}, workload, chaos=chaos)
    assert screen.count("n1 exits [") == 1
    assert "n1 ended with status 1, after lost the pool" in screen
    assert [(one["server"], one["count"], one["fault"]) for one in record["exits"]] == [("n1", 1, "poison")]


@pytest.mark.sampled(every=2)
@virtual
@pytest.mark.parametrize("restart", [None, "100ms"])
def test_a_panic_that_a_fault_excuses_is_shown_once_with_its_message(tmp_path, restart):
    chaos = [{"at": "300ms", "for": "400ms", "failed_fsync": {"nodes": "n1"}}]
    workload = {"calls": {"rate": "20/s", "mix": {"page": "100%"}}}
    screen, record = screen_and_json(tmp_path, {"page": "GET /"}, workload, source=PANICS, restart=restart, chaos=chaos)
    assert screen.count(r"n1 ended with status 1, after panic: [/b] no term\x1b") == 1
    assert [(ended["count"], ended["fault"]) for ended in record["other_exits"]] == [(1, "failed_fsync")]
    assert record["exits"] == []
    assert record["ok"]


def test_an_earlier_exit_hides_no_other_reason():
    lines = {"n1": "bye", "n2": "panic: gap", "n3": "bye"}
    exits = [Exit(server=server, status=2, count=1, at_ms=5, line=line) for server, line in lines.items()]
    assert exits_note(exits) == "n1 and n3 ended with status 2, after bye; n2 ended with status 2, after panic: gap"


@given(st.lists(st.tuples(st.sampled_from(users(function="read")), st.sampled_from([200, 404, 500]))))
def test_every_read_got_404_only_if_none_in_any_region_got_a_value(reads):
    writes = users("eu", "write")
    every = [(writes[0], 200), *reads]
    replies = [FirstReply(who, "failed" if status == 500 else None, Reply(status=status)) for who, status in every]
    assert bool(nothing_found(replies, writes)) == ({status for _, status in reads} - {500} == {404})


@settings(max_examples=10)
@given(st.lists(st.lists(st.booleans(), min_size=1, max_size=3), min_size=4, max_size=4), st.booleans())
def test_no_joining_of_seeds_places_or_failures_hides_an_exit_or_invents_one(exited, is_harmed):
    exits = (Exit(server="n1", status=1, count=1, at_ms=7_000, fault="deploy"),)
    seeds = dict(zip([(name, place) for name in "xy" for place in ("app", "db")], exited, strict=True))
    run = cut(*[failed(6, 8)] * is_harmed)
    results = {key: [run.having(exits=exits * one) for one in own] for key, own in seeds.items()}
    made = scenarios_of({name: [{place: results[name, place] for place in ("app", "db")}] for name in "xy"})
    rows = [row for row in made.rows if "n1 exits" in row.cells[0].text]
    shown = {(name, place) for row in rows for name in row.names for place in row.places or ("app", "db")}
    assert shown == {key for key, own in seeds.items() if any(own)}


@virtual
def test_a_real_server_is_starting_until_it_answers(tmp_path):
    screen, record = screen_and_json(
        tmp_path,
        {"page": "GET /200"},
        {"calls": {"rate": "20/s", "mix": {"page": "100%"}, "timeout": "200ms"}},
        source=f"import time; time.sleep(2){SERVER}",
        chaos=[{"at": "1s", "for": "200ms", "kill": "n1"}],
        duration="5s",
    )
    (outage,) = record["outages"]
    assert outage["kind"] == "no_server"
    assert 2200 <= outage["length_ms"] < 2600
    assert [harm["cause"]["kind"] for harm in record["harms"] if harm["kind"] == "failed"] == ["starting"]
    assert "starting" in screen
