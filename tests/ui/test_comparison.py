"""Which sides the chosen runs become, and the file that the page is saved as."""

import re
from html import unescape

import pytest
from support.command import SMALL, splitbrain, write

from splitbrain.experiments.results.store.index import entries
from splitbrain.experiments.results.store.marks import tag

pytestmark = pytest.mark.costly


def test_runs_that_differ_only_in_their_seed_are_one_side(client_of, swept):
    runs = [entry.run for entry in entries(swept) if entry.matrix == {"cluster.fsync": "4ms"}]
    client = client_of(swept)
    assert ">dynamo against raft<" in client.get("/compare", query_string={"pick": runs}).text
    assert client.get("/compare", query_string={"pick": runs, "sides": "run"}).text.count('"whole":') == 4


def test_also_if_each_was_run_by_its_own_command(client_of, tmp_path):
    file, store = write(tmp_path, SMALL), tmp_path / "runs"
    for seed, fsync in ((1, "1ms"), (2, "1ms"), (1, "2ms")):
        splitbrain("run", file, "--seed", str(seed), "--set", f"cluster.fsync={fsync}", store=store)
    page = client_of(store).get("/compare", query_string={"pick": [entry.run for entry in entries(store)]}).text
    assert ">fsync=2ms against fsync=1ms<" in page


def test_a_tag_is_a_side_with_its_newest_runs(client_of, tmp_path):
    file, store = write(tmp_path, SMALL), tmp_path / "runs"
    for name, fsync in (("main", "9ms"), ("main", "1ms"), ("next", "2ms")):
        splitbrain("run", file, "--set", f"cluster.fsync={fsync}", store=store)
        tag(store / entries(store)[-1].folder, add=(name,))
    for query in ({"pick": ["main", "next"]}, {"sides": "tag"}):
        page = client_of(store).get("/compare", query_string=query).text
        assert ">next against main<" in page
        assert "1 older run from before a change of cluster.fsync" in page
        assert entries(store)[0].run not in page


@pytest.mark.slow
def test_a_saved_page_has_the_reports_answer_and_refers_to_no_server(client_of, swept, tmp_path):
    client, group = client_of(swept), entries(swept)[0].group
    shown = client.get("/group", query_string={"id": group, "token": "the-token"}).text
    saved = client.get(unescape(re.search(r'href="([^"]*)" download', shown)[1]))
    splitbrain("report", group, "-o", tmp_path / "page.html", store=swept)
    pages = saved.text, (tmp_path / "page.html").read_text()
    assert len({re.search("<header.*?</header>", page, re.DOTALL)[0] for page in pages}) == 1
    assert saved.headers["Content-Disposition"].startswith("attachment")
    assert {address[:1] for address in re.findall(r' (?:href|src)="(?!data:)([^"]*)"', saved.text)} == {"#"}
    assert "the-token" not in saved.text + shown


def test_the_older_group_is_the_baseline_in_any_order_of_ticking(client_of, tmp_path):
    file, store = write(tmp_path, SMALL), tmp_path / "runs"
    for fsync in ("9ms", "1ms"):
        splitbrain("run", file, "--repeat", "2", "--jobs", "1", "--set", f"cluster.fsync={fsync}", store=store)
    client, runs = client_of(store), [entry.run for entry in entries(store)]
    older, newer = dict.fromkeys(entry.group for entry in entries(store))
    for picked in ([older, newer], [newer, older], runs[::-1]):
        assert ">fsync=1ms against fsync=9ms<" in client.get("/compare", query_string={"pick": picked}).text
    page = client.get("/compare", query_string={"pick": [older, newer], "baseline": newer}).text
    assert ">fsync=9ms against fsync=1ms<" in page


def test_identical_runs_count_once_unless_the_user_picks_them(client_of, tmp_path):
    file, store = write(tmp_path, SMALL), tmp_path / "runs"
    for fsync in ("1ms", "1ms", "2ms"):
        splitbrain("run", file, "--set", f"cluster.fsync={fsync}", store=store)
    for query, sides in (({"by": "run"}, 2), ({"pick": [entry.run for entry in entries(store)]}, 3)):
        page = client_of(store).get("/compare", query_string=query).text
        assert re.search('id="menu-baseline".*?</select>', page)[0].count("<option") == sides
