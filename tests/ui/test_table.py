"""Filters, ranks and pages, without a browser."""

import html
import re
import shutil

import pytest
from support.command import SMALL, ended, splitbrain, start, write
from support.releases import RELEASED

from splitbrain.experiments.results.store import checksums
from splitbrain.experiments.results.store.index import Entry, entries
from splitbrain.experiments.tools.ui.rows import rows_of
from splitbrain.experiments.tools.ui.table import listing
from splitbrain.experiments.tools.ui.table.ranking import best_value, doubts_about, ranking

OWN = """
from pathlib import Path
from splitbrain.actors.protocols.raft.raft import Raft

Path(MARK).touch()

class Own(Raft):
    def start(self):
        for number in range(9):
            self.node.count(f"starts_{number}")
        super().start()
"""


def shown(client, path="/", **query):
    answer = client.get(path, query_string=query)
    text = html.unescape(answer.text.partition("<main")[2].partition("</main>")[0])
    assert answer.status_code == 200, text
    return text


def listed(client, **query):
    return re.findall(r'id="open-(.*?)"', shown(client, **query))


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize(
    ("text", "count"),
    [
        ("RAFT", 4),
        ("-raft seed:1", 2),
        ('result:"failed as expected"', 4),
        ("linearizable!=failed and fsync = 0.5ms", 2),
        ("cluster.fsync>1ms", 4),
        ("nodes>=3 faults:partition", 8),
        ("raft p50<3ms", 2),
        ("raft latency_p50_ms<3", 2),
        ("availability>50% rate<=100/s throughput_ops_s>1/s", 8),
        ("availability>100%", 0),
        ("linearizable=invalid", 4),
        ("tag:none", 0),
        ("nothing-has-this", 0),
        ("ok", 8),
        ("result:ok", 8),
    ],
)
def test_a_filter_keeps_the_runs_that_pass_all_its_terms(client_of, swept_once, text, count):
    assert len(listed(client_of(swept_once), q=text)) == count


@pytest.mark.costly
@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("fsnyc=1", "did you mean cluster.fsync"),
        ("p99<soon", "no run has a column, metric or setting soon"),
        ("p99<5%", "a time is compared with a plain number or percentage"),
        ("fsync>1", "unit"),
        ("availability<99", "write 99%"),
        ("result:not ok", '"not ok"'),
        ("linearizable=false", "one of passed"),
    ],
)
def test_a_wrong_filter_is_explained(client_of, swept_once, text, message):
    assert message in shown(client_of(swept_once), q=text)


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("key", ["q", "sort", "page", "by", "metric", "setting", "of", "result", "path"])
def test_no_value_in_the_address_is_a_bug(client_of, swept_once, key):
    client = client_of(swept_once)
    for value in ("-", "-7", "9" * 5000, '\0["', "p99<1e999s", "fsync<1e999ms", "nodes<nan", "p99<1/0"):
        assert client.get("/", query_string={key: value}).status_code in (200, 404)


def test_settings_sort_by_amount_across_pages(client_of, swept_once, monkeypatch):
    monkeypatch.setattr(listing, "PAGE_ROWS", 4)
    client = client_of(swept_once)
    assert set(listed(client, sort="cluster.fsync", page=2)) == set(listed(client, q="fsync=4ms"))


def entry(name, latency_ms, answered=1.0, **more):
    metrics = {"latency_p99_ms": latency_ms, "availability": answered, "sales": latency_ms}
    usual = {"group": name, "state": "complete", "ok": True, "verdicts": {"safe": True}}
    return Entry(folder=name, metrics=metrics, **usual | more)


@pytest.mark.parametrize(
    ("flaw", "doubt"),
    [
        ({"verdicts": {"safe": False}}, "safe failed"),
        ({"ok": False, "verdicts": {"safe": "unknown"}}, "safe is unknown"),
        ({"ok": False, "unmet": {"uptime > 99%": False}}, "uptime > 99% failed"),
        ({"verdicts": {}}, "nothing was checked"),
        ({"answered": 0.4}, "answered only 40%"),
        ({"state": "interrupted"}, "interrupted"),
        ({"too_small": True, "ok": False, "unmet": {"uptime > 99%": "unknown"}}, "the machine was too small"),
        ({"group": "hidden"}, "safe failed with other seeds"),
    ],
)
def test_a_flawed_run_is_not_best(flaw, doubt):
    runs = [entry("flawed", 1, **flaw), entry("slow", 9, 0.99), entry("good", 5)]
    flawed, _, good = rows = rows_of(runs, "run")
    doubts = doubts_about(rows, [*runs, entry("hidden", 1, verdicts={"safe": False})])
    ranks = ranking(rows, "latency_p99_ms", doubts)
    assert (doubts, ranks.best, ranks.passed_over) == ({"flawed": doubt}, [good], [flawed])
    assert [best_value(rows, name, doubts) for name in ("latency_p99_ms", "availability", "sales")] == [5, 1, None]


def test_an_error_with_another_seed_counts_against_a_run():
    runs = [entry("lucky", 1), entry("raised", 1, group="lucky", state="failed", seed=2)]
    assert doubts_about(rows_of(runs[:1], "run"), runs) == {"lucky": "failed with other seeds"}


@pytest.mark.slow
def test_a_run_that_a_resumed_sweep_repeated_does_not_count(client_of, swept):
    run = next(one for one in entries(swept) if one.variant == "raft")
    killed = shutil.copytree(swept / run.folder, swept / "0-killed", ignore=shutil.ignore_patterns("summary.json"))
    listed = checksums.load(killed)
    initial = checksums.Checksums(listed.identity, {"plan.json": listed.files["plan.json"]})
    (killed / checksums.CHECKSUMS).write_bytes(initial.encoded())
    client = client_of(swept)
    assert "0-killed" in shown(client, result="cut off")
    assert not re.search("cut off|nothing was checked", shown(client, by="variant").partition("<tbody")[2])
    assert "8 of 8 runs ok" in shown(client, "/group", id=run.group)


@pytest.fixture
def altered(swept_once, monkeypatch):
    """The entries that the server lists, to change at will. The first two are Raft's seeds with the fast disk."""
    runs = sorted(
        entries(swept_once), key=lambda one: (one.variant != "raft", "500us" not in str(one.matrix), one.seed)
    )
    monkeypatch.setattr("splitbrain.experiments.tools.ui.served.entries", lambda store: runs)
    return runs


def test_several_experiments_are_ranked_only_on_request(client_of, swept_once, altered):
    altered[0].experiment = "other"
    altered[0].metrics |= {"availability": 0.5, "sales": 1}
    client = client_of(swept_once)
    assert not re.search("★|answered only|sort-sales", shown(client))
    assert "★" in shown(client, experiment="tune")
    assert "answered only 50%" in shown(client, sort="latency_p50_ms")


@pytest.mark.costly
def test_seeds_without_a_value_are_not_hidden(client_of, swept_once, altered):
    del altered[0].metrics["latency_p50_ms"]
    client = client_of(swept_once)
    assert "1 of 2 runs)" in shown(client, sort="latency_p50_ms")
    assert "or setting: 1 of 8 runs" in shown(client, "/compare", y="latency_p50_ms")


def starred(page, column):
    return re.findall(rf'class="figure best" data-name="{column}">.*?</span>(.*?)</td>', page)


@pytest.mark.costly
def test_downtime_is_shown_only_on_request_and_with_its_margin(client_of, swept_once):
    client = client_of(swept_once)
    assert 'data-name="total outage"' in shown(client)
    assert 'data-name="downtime' not in shown(client) + shown(client, by="group")
    assert 'data-name="downtime (late_margin 1s)"' in shown(client, sort="downtime_ms")
    assert "downtime (late_margin 1s) against cluster.fsync" in shown(client, "/compare", y="downtime_ms")


def test_the_outage_is_ranked_by_its_metric(client_of, swept_once, altered):
    for number, entry in enumerate(altered):
        entry.metrics |= {"availability": 1, "longest_outage_ms": 9000 - number}
    page = shown(client_of(swept_once), sort="longest_outage_ms")
    (best,) = starred(page, "longest outage")
    assert best.startswith("8,997 ms")  # of the last run of Raft; Dynamo's are not ranked
    assert "<strong>8,997 ms</strong>" in page


def test_a_lower_bound_is_marked_and_never_the_best(client_of, swept_once, altered):
    for number, entry in enumerate(altered):
        entry.metrics |= {"availability": 1, "recovery_max_ms": 4000 + number}
    altered[0].bounds = ("recovery_max_ms",)
    page = shown(client_of(swept_once), sort="recovery_max_ms")
    assert ">> 4,000 ms<" in page
    assert starred(page, "slowest recovery") == ["4,001 ms"]
    assert "only a lower bound (1)" in page


def test_a_failure_of_the_best_settings_in_another_command_is_named(client_of, swept_once, altered):
    altered[0].group, altered[0].verdicts = "other", {"safe": False}
    assert "same settings, and safe failed" in shown(client_of(swept_once), sort="latency_p50_ms")


def test_a_starved_run_is_not_ok_as_in_the_terminal(client_of, swept_once, altered):
    altered[0].ok, altered[0].too_small, altered[0].unmet = False, True, {"latency_p99_ms < 50": "unknown"}
    client = client_of(swept_once)
    assert listed(client, result="not ok") == listed(client, result="unknown") == [altered[0].run]
    assert re.search("not ok: unknown<.*?>the machine was too small", shown(client))
    assert "1 not ok: unknown" in shown(client, by="group")


@pytest.mark.costly
def test_one_setting_is_not_blamed_for_another(client_of, swept_once, altered):
    page = shown(client_of(swept_once), "/compare", pick=[altered[0].run, altered[-1].run])
    assert "raft and dynamo differ in fsync (500us, 4ms)" in page
    assert "may be the cause: system" in page


@pytest.mark.costly
def test_a_comparison_parts_variants_and_says_what_its_lines_lack(client_of, swept, tmp_path):
    splitbrain("run", write(tmp_path, re.sub("(warm_up|chaos):.*", "", SMALL)), "--duration", "20ms", store=swept)
    page = shown(client_of(swept), "/compare", by="group", sides="chosen")
    assert "tune: raft fsync=4ms" in page
    assert "no line: 1 of 9" in page


@pytest.mark.costly
def test_a_group_of_ok_runs_may_fail_as_a_whole(client_of, tmp_path):
    text = re.sub("expect:.*", "", SMALL) + "\nvariants: {a: {}, b: {}}\nexpect: [a.operations < b.operations]"
    assert splitbrain("run", write(tmp_path, text), store=tmp_path).code == 1
    for path in ("/", "/activity"):
        assert "an expectation failed" in shown(client_of(tmp_path), path, by="group")


@pytest.mark.costly
def test_damaged_and_removed_runs_are_named_and_the_others_shown(client_of, swept):
    lost_summary, lost_table, removed, *_ = entries(swept)
    (swept / lost_summary.folder / "summary.json").write_text("{")
    (swept / lost_table.folder / "history.parquet").write_text("")
    shutil.rmtree(swept / removed.folder)
    client = client_of(swept)
    assert listed(client, result="unreadable") == [lost_summary.run]
    assert "lacks 1 of its 8" in shown(client, by="group")
    assert "history.parquet is damaged" in client.get(f"/run?id={lost_table.run}").text
    for page in (shown(client, "/group", id=removed.group), shown(client, "/compare", pick=removed.group)):
        assert page.count("is damaged") == 2
        assert "of its 8 runs" in page


@pytest.mark.costly
def test_a_run_that_fails_as_expected_is_not_plainly_ok(client_of, swept_once):
    client = client_of(swept_once)
    page = shown(client, "/run", id=(run := listed(client, q="dynamo")[0]))
    assert "<strong>Failed as expected" in page
    assert f'href="/debug?run={run}"' in page


@pytest.mark.slow
def test_own_metrics_are_shown_and_no_own_code_is_executed(client_of, tmp_path):
    mark, store = tmp_path / "executed", tmp_path / "runs"
    code = write(tmp_path, OWN.replace("MARK", repr(str(mark))), "own.py")
    file = write(tmp_path, SMALL.replace("system: raft", f"system: {{use: '{code}:Own'}}"))
    said = ended(start("run", file, "--repeat", 2, store=store))  # so that this process has not loaded the code
    assert said.code == 0, said
    mark.unlink()
    (store / "played").mkdir()
    shutil.copy(file, store / "played")
    client, run = client_of(store), entries(store)[0]
    assert "Highest" in shown(client, q="starts_0>0 nodes=3", sort="-starts_8")
    for page in (shown(client, "/run", id=run.run), shown(client, "/group", id=run.group), shown(client, "/compare")):
        assert "to draw these: starts_8" in page
    for page in (shown(client, "/findings"), shown(client, "/finding", file="played/small.yaml")):
        assert "/debug?file=played%2Fsmall.yaml" in page
    assert not mark.exists()


@pytest.mark.slow
@pytest.mark.parametrize("release", ["8c98307", pytest.param("d2d33dd", marks=pytest.mark.slow)])
def test_runs_of_releases_are_shown(client_of, swept, release):
    shutil.copytree(RELEASED / release / "store", swept, dirs_exist_ok=True)
    client = client_of(swept)
    assert not listed(client, result="unreadable")
    for run in (old := listed(client, q="released")):
        shown(client, "/run", id=run)
    assert "made by revisions" in shown(client, "/compare", pick=[listed(client)[0], *old], sides="chosen")
