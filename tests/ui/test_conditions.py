"""The filter takes the conditions of `--where`."""

import html
import random
import re

import pytest
from msgspec.structs import replace
from support.command import SMALL, refused, splitbrain, write
from support.search import sized

from splitbrain import load_runs
from splitbrain.experiments.results.store.filters import RunFilter, filtered
from splitbrain.experiments.results.store.index import Entry, entries
from splitbrain.experiments.results.store.marks import note
from splitbrain.experiments.tools.ui.rows import Row
from splitbrain.experiments.tools.ui.table.ranking import doubts_about

pytestmark = pytest.mark.costly


def shown(client, text, by="run"):
    return html.unescape(client.get("/", query_string={"q": text, "by": by}).text)


def listed(client, text):
    return set(re.findall(r'id="open-(.*?)"', shown(client, text)))


@pytest.mark.sampled(every=2)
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


@pytest.mark.parametrize("text", ['"fast or not"', "(draft)", "FAST draft", '"f(x)"', '"OR"'])
def test_the_words_of_a_note_are_still_found(client_of, swept, text):
    first = entries(swept)[0]
    note(swept / first.folder, "fast or not, it is valid for f(x) (draft)")
    assert listed(client_of(swept), text) == {first.run}


@pytest.mark.sampled(every=2)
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


@pytest.mark.parametrize("text", ["system=raft", "nodes>0", "fsync=7ms", "p99<5ms", "linearizable=failed", "raft"])
def test_a_sound_filter_has_no_error(client_of, swept_once, text):
    assert 'role="alert"' not in shown(client_of(swept_once), text)


def test_variants_are_not_compared(client_of, swept_once):
    assert "selects single runs" in shown(client_of(swept_once), "raft.availability > dynamo.availability")


def test_the_table_of_designs_names_those_that_match_in_part(client_of, swept_once):
    assert "fsync=4ms (1 of 2)" in shown(client_of(swept_once), "raft: availability > 1% AND seed = 1", "variant")


@pytest.mark.slow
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


def terms_with_truths(runs):
    """Terms of every kind, each with its truth for each run: 1, 0, or 0.5 for unknown. AND is then min, and OR max."""

    def truths(test, applies=lambda run: True):
        return [float(test(run)) if applies(run) else 0.5 for run in runs]

    def is_raft(run):
        return run.variant == "raft"

    def has_slow_disk(run):
        return run.matrix["cluster.fsync"] == "4ms"

    median_ms = sorted(run.metrics["latency_p50_ms"] for run in runs)[len(runs) // 2]
    return {
        "raft": truths(is_raft),
        "variant:Dynamo": truths(lambda run: not is_raft(run)),
        "variant = 'raft'": truths(is_raft),
        "(seed = 1) IS NOT TRUE": truths(lambda run: run.seed != 1),
        "CASE WHEN seed = 1 THEN true END": truths(lambda run: True, applies=lambda run: run.seed == 1),
        "tag:end": truths(lambda run: False),
        "seed=2": truths(lambda run: run.seed == 2),
        "seed:1": truths(lambda run: run.seed == 1),
        "seed NOT IN (1, 7)": truths(lambda run: run.seed != 1),
        "ok": truths(lambda run: run.ok),
        'result:"failed as expected"': truths(lambda run: not run.verdicts["linearizable"]),
        "linearizable=passed": truths(lambda run: run.verdicts["linearizable"]),
        "linearizable is invalid": truths(lambda run: not run.verdicts["linearizable"]),
        "fsync>1ms": truths(has_slow_disk),
        "cluster.fsync = 4 ms": truths(has_slow_disk),
        "system.dynamo.r!=1": truths(lambda run: False, applies=lambda run: not is_raft(run)),
        "election_timeout>=100ms": truths(lambda run: True, applies=is_raft),
        f"p50 >= {median_ms:.6f}ms": truths(lambda run: run.metrics["latency_p50_ms"] >= median_ms),
        "raft: availability > 1%": truths(lambda run: True, applies=is_raft),
    }


def draw_condition(rng, terms, depth=2):
    """A text with its truths. A space binds as AND does, and NOT more tightly."""
    if not depth or rng.random() < 0.2:
        text, truths = rng.choice(list(terms.items()))
        if " " not in text and text != "seed=2" and rng.random() < 0.3:
            return f"-{text}", [float(truth != 1) for truth in truths]
        return (f"NOT {text}", [1 - truth for truth in truths]) if rng.random() < 0.2 else (text, truths)
    (first, of_first), (second, of_second) = (draw_condition(rng, terms, depth - 1) for _ in range(2))
    word = rng.choice([" ", " ", " AND ", " or "])
    truths = list(map(max if word == " or " else min, of_first, of_second, strict=True))
    return f"({first}{word}{second})" if word == " or " or rng.random() < 0.3 else f"{first}{word}{second}", truths


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(sized(6, search=40)))
def test_a_condition_selects_the_same_runs_in_the_ui_in_list_and_in_python(client_of, swept_once, seed):
    runs, rng, client = entries(swept_once), random.Random(seed), client_of(swept_once)
    for _ in range(3):
        text, truths = draw_condition(rng, terms_with_truths(runs))
        expected = {run.run for run, truth in zip(runs, truths, strict=True) if truth == 1}
        assert listed(client, text) == expected, text
        in_list = splitbrain("list", f"--where={text}", "--json", store=swept_once).document
        assert "error" not in in_list, text
        assert {row["run"] for row in in_list["runs"]} == expected, text
        if expected:
            assert {run.stored.origin.run for run in load_runs(where=text, store=swept_once).runs} == expected, text


def test_the_end_of_a_path_that_means_another_setting_in_other_runs_is_refused(client_of, tmp_path):
    store = tmp_path / "runs"
    splitbrain("run", write(tmp_path, SMALL + "final: {wait: 1s}"), store=store)
    assert len(listed(client_of(store), "timeout=500ms")) == 1
    splitbrain("run", write(tmp_path, SMALL.replace("register", "set")), store=store)
    error = "timeout is ambiguous; write one of workload.register.timeout, workload.set.timeout"
    assert error in shown(client_of(store), "timeout=500ms")
    assert error in refused(splitbrain("list", "--where", "timeout=500ms", store=store))


def test_compare_all_keeps_whole_designs_as_compare_does(client_of, swept_once):
    highest = max(entry.metrics["latency_p50_ms"] for entry in entries(swept_once))
    condition = f"latency_p50_ms[answered=true] < {highest - 1e-6:.6f}ms"  # it fails in one seed of one design
    sides = splitbrain("compare", "--where", condition, "--json", store=swept_once).document["sides"]
    page = client_of(swept_once).get("/compare", query_string={"q": condition}).text
    assert len(sides) == 3
    assert f"Filter: {condition}. It leaves out 1 of 4 designs in the store." in html.unescape(page)
    assert set(re.findall(r"/run\?id=(\w+)", page)) == {run for side in sides for run in side["runs"]}


def test_compare_all_says_which_seeds_the_filter_left_out(client_of, swept_once):
    assert "runs kept" in client_of(swept_once).get("/compare", query_string={"q": "seed:1"}).text


def test_a_design_that_fails_a_check_is_not_best(swept_once):
    rows = splitbrain("compare", "@last-group", "--json", store=swept_once).document["table"]["rows"]
    assert [row["best"] for row in rows if "dynamo" in row["title"]] == [[], []]
