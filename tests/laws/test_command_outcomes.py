"""Each stated outcome of an operator's command, its time and its bar agree with SQL over the events.

Every drawn step has a name and a time of its own, by which SQL finds its command.
"""

import json
import re
import shutil
from random import Random

import pytest
from support import command
from support.laws.harm_truth import time_ms
from support.releases import RELEASED

import splitbrain
from splitbrain.experiments.pipeline.periods import shown_periods
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store.query import query

COMMANDS = """
    WITH reports AS (
        SELECT run, kind, time_ns, (fields->>'command')::INT AS number, fields->>'reason' AS reason,
            (fields->>'takes_back')::INT AS takes_back
        FROM events WHERE kind LIKE 'Command%' OR kind = 'RefusalWithdrawn'
    ), given AS (FROM reports WHERE kind = 'CommandGiven' AND takes_back < 0)
    SELECT run, given.time_ns,
        min(later.time_ns) FILTER (later.kind = 'CommandDone'),
        list([later.time_ns::TEXT, later.reason]) FILTER (later.kind = 'CommandRefused'),
        count(*) FILTER (later.kind IN ('CommandSaved', 'RefusalWithdrawn')) > 0
    FROM given LEFT JOIN reports later USING (run, number) GROUP BY run, given.time_ns
"""
DURATION_S = 9
FILE = {
    "name": "drawn",
    "cluster": {"nodes": 4},
    "workload": {"register": {"rate": "5/s", "timeout": "300ms"}},
    "duration": f"{DURATION_S}s",
    "warm_up": "1s",
    "max_affected": "all",
    "check": [],
}
SERVERS = ["n1", "n2", "n3", "n4"]
OUTCOME = re.compile(
    r"(?P<past>not finished \()?"
    r"(?P<outcome>done|refused|not finished)(?: after (?P<times>[\d. ms]+(?:to [\d. ms]+)?s)|: (?P<reason>.*?))?"
    r"(?(past), past the end and with all faults healed\))(?: \(in (?P<runs>\d) of \d runs\))?"
)


def drawn_file(seed):
    draw = Random(seed)
    is_raft = seed % 2 == 0
    chaos = []
    for at_s in sorted(draw.sample(range(2, DURATION_S), 4)):
        server, other = draw.sample(SERVERS, 2)
        steps = [{"add_node": "n4"}, {"remove_node": server}, {"replace_node": {"nodes": server, "by": other}}]
        if is_raft:
            steps += [{"members": {"voters": draw.sample(SERVERS, 3)}}, {"transfer": {"to": server}}]
        else:
            steps += [{"repair": server}]
        chaos.append({"name": f"at{at_s}", "at": f"{at_s}s", "allow_empty": draw.random() < 0.5} | draw.choice(steps))
    for at_ms in draw.sample([1500, 2500, 4500], draw.randint(0, 2)):
        fault = draw.choice([{"kill": "random"}, {"partition": {"isolate": "random"}}])
        chaos.append({"at": f"{at_ms}ms", "for": draw.choice(["1s", "4s"])} | fault)
    system = {"raft": {"voters": 3, "pre_vote": True}} if is_raft else {"dynamo": {"spares": 1}}
    return FILE | {"system": system, "chaos": chaos, "seed": seed, "repeat": draw.choice([1, 3])}


def refusals_of(reports):
    """(at ns, reason, whether it is final) of each."""
    for at_ns, reason in reports or ():
        yield int(at_ns), reason.removesuffix("; ask again"), not reason.endswith("; ask again")


def assert_statements_hold(statements, commands, run_count):
    """`commands` has the SQL's row of each run in which the step gave its command."""
    counts = {"done": 0, "refused": 0, "not finished": 0}
    for statement in statements:
        stated = OUTCOME.fullmatch(statement.text)
        count = int(stated["runs"] or run_count)
        counts[stated["outcome"]] += count
        if stated["outcome"] == "done":
            took_ms = [
                (done_ns - given_ns) / 1e6
                for _, given_ns, done_ns, *_ in commands
                if done_ns and (done_ns >= DURATION_S * 10**9) == bool(stated["past"])
            ]
            times = re.findall(r"([\d.]+)(?: (m?s))?", stated["times"])
            stated_ms = [time_ms(number, unit or times[-1][1]) for number, unit in (times[0], times[-1])]
            assert len(took_ms) == count
            for said_ms, true_ms in zip(stated_ms, (min(took_ms), max(took_ms)), strict=True):
                assert said_ms == pytest.approx(true_ms, abs=1 if true_ms < 95 else 50, rel=0.05)
        elif stated["outcome"] == "refused":
            reasons = [
                {reason for _, reason, _ in refusals_of(reports)} for _, _, done, reports, _ in commands if not done
            ]
            assert count <= sum(stated["reason"] in of_run for of_run in reasons)
    undone = [(reports, was_accepted) for _, _, done_ns, reports, was_accepted in commands if not done_ns]
    assert sum(counts.values()) == len(commands)
    assert counts["done"] == len(commands) - len(undone)
    assert counts["not finished"] >= sum(not reports for reports, _ in undone)
    assert counts["refused"] >= sum(bool(reports) and not was_accepted for reports, was_accepted in undone)


def assert_bar_ends_with_command(summary, step, row):
    _, _, done_ns, reports, _ = row
    timeline = summary.effects.timeline
    (bar,) = (fault for fault in timeline.faults if fault.name == step)
    step_ns = (timeline.end_ns - timeline.begin_ns) / 50
    ends_ns = [done_ns] if done_ns else [timeline.end_ns, *(at_ns for at_ns, *_ in refusals_of(reports))]
    drawn_ns = timeline.begin_ns + (bar.first + bar.count) * step_ns
    assert any(abs(min(end_ns, timeline.end_ns) - drawn_ns) <= 1.5 * step_ns for end_ns in ends_ns)


@pytest.mark.costly
@pytest.mark.sampled(every=4)
@pytest.mark.parametrize("seed", range(24))
def test_each_stated_outcome_and_time_is_in_the_events(seed, tmp_path):
    runs = [
        Run(run.stored.plan, run.stored.summary)
        for run in splitbrain.run(drawn_file(seed), store=tmp_path, jobs=1).runs
    ]
    summaries = {summary.run: summary for _, summary in runs}
    given = query(tmp_path, COMMANDS).rows
    checked = 0
    for row in shown_periods({"": runs}).rows:
        (cell,), begin_s = row.cells, re.search(r"[\d.]+", row.title)[0]
        step = f"at{begin_s}"
        commands = [found for found in given if step == f"at{found[1] / 1e9:g}"]
        outcomes = [statement for statement in cell.statements if statement.aspect in ("done", "undone")]
        after_doubts = [one for one in cell.statements if not one.text.startswith(("not tested", "only in"))]
        assert after_doubts[: len(outcomes)] == outcomes
        only_some = re.search(r"only in (\d) of", cell.text)
        assert_statements_hold(outcomes, commands, int(only_some[1]) if only_some else len(runs))
        assert "not tested" not in cell.text or len(commands) < len(runs)
        for found in commands:
            assert_bar_ends_with_command(summaries[found[0]], step, found)
        checked += len(commands)
    assert checked == len(given) > 0


REASON = "n1 is the only member"
REMOVAL = [{"at": "2s", "remove_node": "n1"}]
ALONE = {"system": {"dynamo": {"spares": 3, "n": 1, "r": 1, "w": 1}}}
DESIGNS = {"alone": ALONE, "ring": {"system": "dynamo"}, "calm": {"system": "multi-raft", "chaos": []}}


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("may_fail", [False, True])
@pytest.mark.parametrize(
    "keys",
    [
        {"chaos": REMOVAL},
        {"chaos": REMOVAL, "variants": {name: DESIGNS[name] for name in ("alone", "ring")}},
        {"chaos": REMOVAL, "variants": DESIGNS},
        {"scenarios": {"calm": [], "shrink": REMOVAL}},
    ],
    ids=["one", "two", "three", "scenarios"],
)
def test_a_screen_has_a_refusal_once_and_does_not_call_it_untested(keys, may_fail, tmp_path):
    text = json.dumps(FILE | ALONE | {"duration": "4s"} | keys)
    if may_fail:
        text = text.replace('"remove_node"', '"allow_empty": true, "remove_node"')
    (tmp_path / "file.yaml").write_text(text)
    store = tmp_path / "runs"
    ran = command.splitbrain("run", tmp_path / "file.yaml", "--jobs", "1", store=store)
    assert ran.code == (0 if may_fail else 1), ran.err
    views = [ran, command.splitbrain("show", "@last-group", store=store)]
    if "scenarios" in keys:
        views.append(command.splitbrain("show", "@last-group", "--markdown", store=store))
    for view in views:
        assert (len(re.findall(r"refused\b", view.out)), view.out.count("not tested")) == (1, 0), view.out
    page = tmp_path / "page.html"
    command.splitbrain("report", "@last-group", "-o", page, store=store)
    assert f"refused: {REASON}" in page.read_text()


@pytest.mark.parametrize("name", ["removal", "repair"])
def test_a_run_of_a_release_has_its_outcomes(name, tmp_path):
    (folder,) = RELEASED.glob(f"49eeb5e/store/*-released-{name}-*")
    shown = command.splitbrain("show", shutil.copytree(folder, tmp_path / folder.name), store=tmp_path)
    assert re.search(rf"{name[:4]}.* n\d.*\n  done after \d", shown.out), shown.out


def test_the_bar_on_a_page_ends_where_its_command_was_done(tmp_path):
    (run,) = splitbrain.run(FILE | {"system": "raft", "duration": "4s", "chaos": REMOVAL}, store=tmp_path, jobs=1).runs
    ((_, given_ns, done_ns, *_),) = query(tmp_path, COMMANDS).rows
    command.splitbrain("report", run.stored.path, "-o", tmp_path / "page.html", store=tmp_path)
    assert f'"from":{given_ns},"to":{done_ns},' in (tmp_path / "page.html").read_text()
