"""The filter takes the conditions of `--where`."""

import html
import re

import pytest
from msgspec.structs import replace

from splitbrain.experiments.results.store.filters import RunFilter, filtered
from splitbrain.experiments.results.store.index import Entry, entries
from splitbrain.experiments.results.store.marks import note
from splitbrain.experiments.tools.ui.rows import Row
from splitbrain.experiments.tools.ui.table.ranking import doubts_about


def shown(client, text, by="run"):
    return html.unescape(client.get("/", query_string={"q": text, "by": by}).text)


def listed(client, text):
    return set(re.findall(r'id="open-(.*?)"', shown(client, text)))


@pytest.mark.parametrize(
    ("text", "condition"),
    [
        ("availability > 50% AND latency_p50_ms[op=write] < 1s AND cluster.fsync >= 1ms", None),
        ("NOT (linearizable is valid or seed = 1)", None),
        ("raft: linearizable is valid", None),
        ("raft: availability>1%", None),
        ("latency_p50_ms < 0.003 s", None),
        ("variant = 'raft'", None),
        ("cluster.fsync >= 4 ms", None),
        ("raft fsync=4ms OR seed:1", "variant = 'raft' AND cluster.fsync = 4ms OR seed = 1"),
        ("variant:raft latency_p50_ms[op=write]>0ms", "variant = 'raft'"),
        ("latency_p50_ms[op=write] > 0 ms -seed:1 raft", "variant = 'raft' AND seed != 1"),
        ("seed:1 linearizable is valid OR seed:9", "linearizable is valid AND seed = 1"),
    ],
)
def test_the_filter_selects_what_where_does(client_of, swept_once, text, condition):
    selected = {entry.run for entry in filtered(swept_once, entries(swept_once), RunFilter(where=condition or text))}
    assert 0 < len(selected) < 8
    assert listed(client_of(swept_once), text) == selected


@pytest.mark.parametrize("text", ["fast or not", "(draft)", "it is valid", "f(x)", '"OR"'])
def test_the_words_of_a_note_are_still_found(client_of, swept, text):
    first = entries(swept)[0]
    note(swept / first.folder, "fast or not, it is valid for f(x) (draft)")
    assert listed(client_of(swept), text) == {first.run}


@pytest.mark.parametrize(
    ("text", "says"),
    [
        ("pre_vote!=yes", "write true"),
        ("pre_vote!=yes OR seed:9", "write true"),
        ("system.raft.pre_vote != 'yes'", "write true"),
        ("availability < 99", "write 99%"),
    ],
)
def test_the_filter_refuses_impossible_values_as_where_does(client_of, swept_once, text, says):
    client = client_of(swept_once)
    assert says in shown(client, text)
    assert "Correct the filter" in shown(client, text)


@pytest.mark.parametrize("text", ["system=Raft", "nodes>0", "fsync=7ms", "p99<5ms", "linearizable=failed", "raft"])
def test_a_sound_filter_has_no_error(client_of, swept_once, text):
    assert 'role="alert"' not in shown(client_of(swept_once), text)


def test_variants_are_not_compared(client_of, swept_once):
    assert "selects single runs" in shown(client_of(swept_once), "raft.availability > dynamo.availability")


def test_the_table_of_designs_names_those_that_match_in_part(client_of, swept_once):
    assert "fsync=4ms (1 of 2)" in shown(client_of(swept_once), "raft: availability > 1% AND seed = 1", "variant")


def test_a_mistake_is_shown_at_the_field_until_it_is_corrected(visit, swept):
    page = visit(swept, "/?by=run")
    page.fill("#filter", "raft: latency_p50_ms[op=wirte] < 1s")
    page.wait_for_selector(".filters [role=alert]:has-text('did you mean write?')")
    page.fill("#filter", "raft: latency_p50_ms[op=write] < 1s")
    page.wait_for_selector("#count:text-is('4 of 8 runs')")
    assert not page.is_visible("#filter-problem")


@pytest.mark.parametrize(("by", "name"), [("variant", "raft fsync=4ms</a>"), ("run", ">fsync=4ms<")])
def test_a_name_keeps_the_settings_that_the_filter_made_equal(client_of, swept_once, by, name):
    assert name in shown(client_of(swept_once), "variant:raft fsync=4ms", by)


def test_the_ticked_metrics_of_variants_are_columns(client_of, swept_once):
    page = shown(client_of(swept_once), "", "variant")
    ticked = set(re.findall(r'id="metric-(\w+)" checked', page))
    assert "availability" in ticked
    assert ticked <= set(re.findall(r'id="sort-(\w+)"', page))


def test_a_failed_check_costs_the_other_seeds_their_stars_and_a_missed_expectation_does_not():
    good = Entry(folder="good", group="g", state="complete", ok=True, verdicts={"set": True})
    slow = replace(good, folder="slow", ok=False, unmet={"availability > 75%": False})
    wrong = replace(good, folder="wrong", ok=False, verdicts={"set": False})
    assert doubts_about([Row("run", [good])], [good, slow]) == {}
    assert doubts_about([Row("run", [good])], [good, wrong]) == {"good": "set failed with other seeds"}
