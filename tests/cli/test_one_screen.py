"""`run` prints one screen: the verdict, strips over time, the periods, and the answer."""

import io
import re
import tempfile
from pathlib import Path

import numpy as np
import pytest
from click.testing import CliRunner
from msgspec.structs import replace
from support.command import SMALL, has_words, splitbrain, write

from splitbrain.experiments.cli import cli
from splitbrain.experiments.cli.run import answer
from splitbrain.experiments.compare.answer.verdict import result
from splitbrain.experiments.compare.designs.of_group import compare_designs
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.columns import RequestColumns
from splitbrain.experiments.pipeline.group_answer import judged_together
from splitbrain.experiments.pipeline.periods import shown_periods
from splitbrain.experiments.pipeline.screens import print_runs, run_series
from splitbrain.experiments.results.harms.evidence.evidence import Evidence
from splitbrain.experiments.results.harms.evidence.file import write_evidence
from splitbrain.experiments.results.harms.evidence.stored import read_evidence
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.opening import find_runs
from splitbrain.experiments.results.overview.results import overview
from splitbrain.experiments.results.store.harms import Harm, Impact, SlowAnswers
from splitbrain.experiments.results.store.timeline import FaultSteps, LeaderSteps, UserGroup
from splitbrain.experiments.run.execute import Finished
from splitbrain.experiments.views.strips.timeline import strips_of
from splitbrain.experiments.views.terminal.plain_console import PlainConsole

UP = "·" * 50
DIP = "·" * 10 + "█" * 10 + "·" * 30


@pytest.fixture(autouse=True)
def _terminal(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("SPLITBRAIN_STORE", raising=False)
    monkeypatch.setenv("COLUMNS", "80")


@pytest.fixture(scope="module")
def small(tmp_path_factory):
    folder = tmp_path_factory.mktemp("small")
    splitbrain("run", write(folder), store=folder / "runs")
    (run,) = find_runs(folder / "runs", "@last")
    return run


def strips_with_series(variants):
    return strips_of(variants, run_series(variants))


def with_timeline(run, served=None, **changes):
    """`served` has a request for each step, by region or by region and function: `█` fails, `r` is refused."""
    effects = replace(run.summary.effects, timeline=replace(run.summary.effects.timeline, **changes))
    if not served:
        return Run(run.plan, replace(run.summary, effects=effects))
    users = tuple(UserGroup(name.split()[0], "w", name.split()[-1]) for name in served)
    rows = [
        (group, step, step, 1, mark != "█", mark == "~", mark == "S", mark == "r", 0)
        for step, marks in enumerate(zip(*served.values(), strict=True))
        for group, mark in enumerate(marks)
        if mark != " "
    ]
    facts = replace(
        read_evidence(run.path).facts,
        span=Span(0, 50),
        faults=(),
        group_outages=None,
        users=users,
        closed_loops=frozenset(),
        errors=("", "refused: x"),
    )
    folder = Path(tempfile.mkdtemp(dir=run.path.parent.parent))
    write_evidence(
        folder, Evidence(facts, RequestColumns(*np.array(rows, np.int64).T.copy(), np.zeros(len(rows), np.int64)))
    )
    harms = tuple(
        Harm(kind="failed", users=(user,), share=1, length_ms=1, spans_ms=((0, 1),), cause=None, count=10)
        for user, marks in zip(users, served.values(), strict=True)
        if marks == DIP
    )
    slow = tuple(SlowAnswers(group, step, step, 0, 0) for group, step, _, _, _, is_slow, *_ in rows if is_slow)
    impact = Impact(users=users, harms=harms, slow_answers=slow)
    return Run(run.plan, replace(run.summary, dir=str(folder), effects=effects, impact=impact))


def outcomes_of(folder, text, baseline):
    screen_of(folder, text)
    return splitbrain("compare", "--baseline", baseline).out


def screen_of(folder, text):
    return splitbrain("run", write(folder, f"name: case\nduration: 5s\nwarm_up: 1s\n{text}")).out


def by_label(*runs):
    return {line.label: line.steps for line in strips_with_series({"": runs}).lines}


def titles(plan, summary):
    return [row.title for row in overview({"": [Run(plan, summary)]}).metrics]


def periods_of(folder):
    designs = {}
    for run in sorted(find_runs(folder / "runs", "@last-group"), key=lambda run: run.plan.place):
        designs.setdefault(run.plan.variant or "", []).append(Run(run.plan, run.summary))
    return shown_periods(designs)


@pytest.mark.costly
@pytest.mark.parametrize(("seeds", "most_lines"), [(1, 63), pytest.param(8, 85, marks=pytest.mark.slow)])
def test_the_demos_comparison_fits_one_screen_and_ends_with_its_answer(seeds, most_lines, tmp_path):
    """Five periods take 28 of the lines. Several seeds take more, since their leaders and worst runs differ."""
    out = splitbrain("run", "raft-vs-dynamo", "--repeat", seeds).out
    lines = out.splitlines()
    phrases = [one.text for row in periods_of(tmp_path).all_rows for cell in row.cells for one in cell.statements]
    assert max(map(len, lines)) <= 80
    assert lines[0].endswith(f"{2 * seeds} of {2 * seeds} runs ok")
    assert lines[1].endswith("; 60 requests/s; timeout 2s")
    assert all(has_words(out, phrase) for phrase in phrases)
    assert "raft (leader in " in out
    verdict = result(compare_designs(find_runs(tmp_path / "runs", "@last-group"))).split()
    assert out.split()[-len(verdict) :] == verdict
    raft, dynamo = re.findall(r" (?:eu|ap, eu|all users) +([·▁-█▒~sS]{50})", out)
    assert re.fullmatch("[▂-█]{7}[sS]{7}", raft[11:18] + dynamo[11:18])
    assert "eu-west-1 cut off [========]" in out
    whole = splitbrain("show", "@last-group").out.partition("\nrun ")[0]
    assert all(has_words(whole, phrase) for phrase in phrases)
    assert len(lines) <= most_lines


def test_a_single_run_has_its_digest_and_the_way_to_more(tmp_path):
    out = splitbrain("run", write(tmp_path)).out
    (run,) = find_runs(tmp_path / "runs", "@last")
    group = run.origin.group
    assert out.splitlines()[-2:] == [
        f"digest: {run.summary.digest[:16]} (a hash of all events; equal for identical runs)",
        f"more: `splitbrain show {group}`; report: `splitbrain report {group} --open`",
    ]
    assert splitbrain("show", group).out == splitbrain("show", "@last").out
    assert "writes_lost" not in out


def test_alike_designs_are_said_not_to_differ(tmp_path):
    out = splitbrain("run", write(tmp_path, f"{SMALL}\nvariants: {{a: {{}}, b: {{}}}}\n")).out
    verdict, _, _ = out.partition("\n\n2 of 2 designs meet the expectations")
    assert "identical" in verdict.splitlines()[-1]


@pytest.mark.costly
def test_many_designs_are_each_compared_with_the_baseline(tmp_path):
    out = outcomes_of(
        tmp_path,
        "system: raft\ncluster: {nodes: 3}\nworkload: {register: {rate: 30/s, timeout: 100ms}}\n"
        "chaos: [{at: 2s, crash: {nodes: [n1, n2]}, for: 2s}]\n"
        "variants: {three: {}, four: {cluster.nodes: 4}, five: {cluster.nodes: 5}}\n",
        baseline="three",
    )
    assert re.search(r"^five .* better\b", out, re.MULTILINE), out
    assert not re.search(r"^four .* (better|worse)\b", out, re.MULTILINE), out


@pytest.mark.costly
def test_the_point_of_a_matrix_with_the_slowest_failover_is_worse(tmp_path):
    out = outcomes_of(
        tmp_path,
        "system: raft\ncluster: {nodes: 3}\nworkload: {register: {rate: 30/s, timeout: 300ms}}\n"
        "chaos: [{at: 2500ms, crash: {nodes: leader}}]\n"
        "matrix: {system.raft.election_timeout: [100ms..150ms, 600ms..700ms, 1500ms..1700ms]}\n",
        baseline="election_timeout=100ms..150ms",
    )
    assert re.search(r"^1500ms..1700ms .* worse$", out, re.MULTILINE), out


def test_a_run_without_requests_has_its_metrics_and_claims_no_absence_of_harm(tmp_path):
    out = screen_of(
        tmp_path,
        "system: raft\ncluster: {nodes: 3}\nworkload: manual\nchaos: [{at: 2s, crash: {nodes: leader}, for: 2s}]\n"
        "check: [raft-safety]\nexpect: [elections > 0]\n",
    )
    assert re.search(r"^leader +n\d-+ *n\d-+$(.*\n)+.*raft-safety.*\nelections +\d", out, re.MULTILINE), out
    assert not re.search("no impact|no requests", out)


def test_a_shown_scenario_is_measured_against_its_calm_run(tmp_path):
    splitbrain(
        "run",
        write(
            tmp_path,
            "name: case\nduration: 3s\nsystem: dynamo\ncluster: {nodes: 3}\nworkload: {register: {rate: 30/s}}\n"
            "scenarios: {calm: [], slow: [{at: 0s, slow_fsync: {nodes: all, time: 200ms}}]}\n",
        ),
    )
    (slow,) = (run for run in find_runs(tmp_path / "runs", "@last-group") if run.plan.chaos)
    assert all(harm.kind != "slow" for harm in slow.summary.impact.harms)
    (row,) = shown_periods({"": [Run(slow.plan, slow.summary)]}).rows
    assert re.fullmatch(r"latency \d{3} ms", row.cells[0].text)
    shown = " ".join(splitbrain("show", slow.origin.run).out.split())
    assert re.search(r"reads take \d{3} ms, to the end; all writes take \d{3} ms, to the end", shown)


def test_strips_have_colours_in_a_terminal(small):
    plan, summary = with_timeline(small, served={"eu": DIP})
    done = [Finished(path=small.path, plan=plan, summary=summary, recording=None)]
    out = PlainConsole(file=io.StringIO(), width=80, force_terminal=True, color_system="standard", no_color=False)
    print_runs(out, done, "g1", judged_together(done, whole=True), total=1)
    assert f"\x1b[32m{'·' * 10}\x1b[0m\x1b[31m{'█' * 10}\x1b[0m" in out.file.getvalue()


def test_a_strip_shows_each_class_of_request_even_if_no_harm_names_it(small):
    assert by_label(with_timeline(small, served={"eu": "·█r~S ····" * 5}))["all users"] == "·██~S ····" * 5


def test_a_closed_loop_draws_the_throughput_that_it_lost_while_its_clients_hang(tmp_path):
    out = screen_of(
        tmp_path,
        "system: raft\ncluster: {nodes: 1}\nworkload: {register: {clients: 1, timeout: 3s, mix: {write: 100%}}}\n"
        "chaos: [{at: 3s, pause: {nodes: n1}, for: 1s}]\n",
    )
    assert re.search("all users ·{24}.█{12}..·{11}\n.*throughput lost", out, re.DOTALL), out


@pytest.mark.costly
@pytest.mark.parametrize("variants", ["{a: {}}", "{a: {}, b: {cluster.fsync: 20ms}}"])
def test_a_screen_that_is_too_long_keeps_the_leaders_strip_and_its_empty_lines(tmp_path, variants):
    out = screen_of(
        tmp_path,
        f"description: {'word ' * 700}\nsystem: raft\ncluster: {{nodes: 3}}\nworkload: {{register: {{rate: 20/s}}}}\n"
        f"chaos: {[{'at': f'{ms}ms', 'for': '200ms', 'pause': {'nodes': 'all'}} for ms in range(1400, 4800, 600)]}\n"
        f"variants: {variants}\n",
    )
    assert "word" not in out
    _heading, strips, periods, commands, *_ = out.split("\n\n")
    assert re.search(r"leader +n\d-", strips), out
    assert "1-1.4 s: without a fault" in periods
    assert "more: `splitbrain show" in commands


CLOSED = "{name: closed, register: {clients: 1, timeout: 3s, mix: {write: 100%}}}"


@pytest.mark.costly
@pytest.mark.parametrize("workloads", [CLOSED, f"{CLOSED}, {{name: open, register: {{rate: 9/s, timeout: 3s}}}}"])
def test_the_availability_of_a_closed_loop_is_its_time_served(tmp_path, workloads):
    """Its one client waits for two seconds of four, and all its requests are answered."""
    out = screen_of(
        tmp_path,
        f"system: raft\ncluster: {{nodes: 1}}\nworkload: [{workloads}]\n"
        "chaos: [{at: 2s, pause: {nodes: n1}, for: 2s}]\n",
    )
    assert re.search(r"^availability +50%$", out, re.MULTILINE), out


def test_full_prints_what_show_prints(tmp_path):
    assert splitbrain("run", write(tmp_path), "--full").out == splitbrain("show", "@last").out


@pytest.mark.costly
def test_show_lists_the_labelled_metrics_of_a_group(tmp_path):
    splitbrain("run", write(tmp_path), "--repeat", 2)
    assert "latency_p99_ms[op=read,during=crash]" in splitbrain("show", "@last-group", "--labels").out


def test_the_screen_is_ascii_if_the_encoding_has_no_blocks(tmp_path):
    out = CliRunner(charset="ascii").invoke(cli, ["run", str(write(tmp_path))]).stdout
    assert out.isascii()
    assert ". fine" in out
    assert "\\u" not in out


@pytest.mark.parametrize(("encoding", "unit"), [("ascii", "us"), ("utf-8", "µs")])
def test_microseconds_are_written_in_the_encoding_of_the_screen(encoding, unit):
    file = io.TextIOWrapper(io.BytesIO(), encoding)
    PlainConsole(file=file).print("333 µs")
    assert file.buffer.getvalue().decode() == f"333 {unit}\n"


@pytest.mark.costly
def test_compare_says_what_each_fault_of_its_table_was(tmp_path):
    (tmp_path / "two.yaml").write_text(
        "name: two\nsystem: dynamo\ncluster: {nodes: 3}\nworkload: {register: {rate: 20/s}}\nduration: 2s\n"
        "chaos: [{at: 500ms, crash: {nodes: n1}, for: 300ms}, {at: 1200ms, crash: {nodes: n2}, for: 300ms}]\n"
        "variants: {three: {}, four: {cluster.nodes: 4}}\n"
    )
    splitbrain("run", "two.yaml")
    out = splitbrain("compare", "@last-group", "--markdown").out
    assert re.search(r"\| 0.5-0.8 s: n1 crashed \|.*\| 1.2-1.5 s: n2 crashed \|", out, re.DOTALL), out


def test_a_failed_expectation_stays_on_the_screen_with_its_value_and_a_replay(tmp_path):
    said = splitbrain("run", write(tmp_path, SMALL.replace("availability >= 1%", "elections > 50")))
    assert (said.code, said.out.splitlines()[0].split("  ")[-1].strip()) == (1, "NOT OK")
    assert re.search(r"^elections > 50 failed: measured \d\n(.*\n)?replay: ", said.out, re.MULTILINE)


def test_an_expectation_only_adds_a_row(small):
    usual = titles(replace(small.plan, expect=()), small.summary)
    assert titles(replace(small.plan, expect=("messages_sent > 0",)), small.summary) == [*usual, "messages sent"]


def test_reads_and_writes_have_strips_of_their_own_where_they_differ(small):
    apart = by_label(with_timeline(small, served={"eu read": UP, "eu write": DIP}))
    assert (apart["reads"], apart["writes"]) == (UP, DIP)
    assert "all users" in by_label(with_timeline(small, served={"eu read": DIP, "eu write": DIP}))


def test_a_screen_with_room_has_the_description_and_what_was_expected(tmp_path):
    out = screen_of(
        tmp_path,
        "description: Who is left?\nsystem: raft\ncluster: {nodes: 3}\n"
        "workload: {register: {rate: 50/s, timeout: 200ms}}\n"
        "chaos: [{at: 3s, crash: {nodes: [n1, n2]}}]\nexpect: [availability >= 10%]\n",
    )
    assert re.search(r"^3-5 s: n1.*n2 crashed\n  outage for all 2 s, to the end \(\d+ failed\)", out, re.MULTILINE), out
    assert {"Who is left?", "expect: availability is at least 10%: passed"} <= set(out.splitlines())


def test_a_failed_expectation_names_its_variant_once(tmp_path):
    path = tmp_path / "two.yaml"
    path.write_text(
        "name: two\nsystem: dynamo\ncluster: {nodes: 3}\nworkload: {register: {rate: 10/s}}\nduration: 2s\n"
        "variants: {plain: {}, larger: {cluster: {nodes: 5}}}\nexpect: ['larger: availability < 50%']\n"
    )
    assert "\nlarger: availability < 50% failed" in splitbrain("run", path, "--jobs", 1, store=tmp_path / "runs").out


def test_a_fault_that_only_slows_users_is_visible(tmp_path):
    out = screen_of(
        tmp_path,
        "system: raft\ncluster: {nodes: 3}\nworkload: {register: {rate: 30/s, mix: {write: 100%}}}\n"
        "chaos: [{at: 3s, slow_fsync: {nodes: all, time: 20ms}}]\n",
    )
    assert re.search("all users [· ]{25}~[~ ]{23}", out), out
    assert re.search(r"latency \d\.\d ms\n3-5 s: slow fsync at all servers\n  latency \d\d ms", out), out


def test_a_limited_workload_hides_no_other(tmp_path):
    out = screen_of(
        tmp_path,
        "services: {api: {api: {limit: local, rate: 10/s}}}\nworkload:\n"
        "- {name: greedy, register: {rate: 100/s, mix: {read: 100%}}}\n"
        "- {name: others, register: {rate: 3/s, mix: {read: 100%}}}\n",
    )
    assert re.search(r"greedy +[▄-█]{50}\nothers +[· ]+\n", out), out
    assert re.search(r"\d% of greedy requests (fail|refused)", out)


def test_refusals_stand_beside_the_answers_that_they_count_as(small):
    effects = replace(small.summary.effects, refused=30, reasons={"refused: HTTP 503": 30})
    summary = replace(small.summary, effects=effects, metrics={"availability": 1, "refused_share": 0.75})
    results = overview({"": [Run(small.plan, summary)]})
    all_rows = (*results.metrics, *results.reasons, *results.expectations)
    rows = {row.title: row.cells[0].text for row in all_rows}
    assert (rows["availability"], rows["refused: HTTP 503"]) == ("100% but 75% refused", "30")


def test_the_full_view_has_all_of_a_long_error(small):
    error = "failed: ConnectionResetError: [Errno 104] Connection reset by peer"
    summary = replace(small.summary, effects=replace(small.summary.effects, reasons={error: 3}))
    done = [Finished(path=small.path, plan=small.plan, summary=summary, recording=None)] * 2
    out = PlainConsole(file=io.StringIO(), width=120, markup=False)
    answer(done, "g1", total=2, is_full=True).view(out)
    assert error in out.file.getvalue()


def test_a_strip_of_several_seeds_shows_an_outage_that_the_median_hides(small):
    runs = [with_timeline(small, served={"eu": steps}) for steps in (UP, DIP, UP)]
    assert by_label(*runs)["all users"] == DIP.replace("█", "▒")
    assert "leader" not in by_label(*runs)
    assert "median of 3 runs" in strips_with_series({"": runs}).legend[-1]


def test_seeds_with_faults_at_different_times_are_not_mixed(small):
    runs = [
        with_timeline(small, served={"eu": steps}, faults=(FaultSteps("crash", "n1 crashed", first, 10, 0),))
        for steps, first in ((UP, 30), (DIP, 10))
    ]
    assert by_label(*runs)["all users"] == UP
    assert f"seed {small.plan.seed} only" in strips_with_series({"": runs}).legend[-1]


def test_of_many_faults_the_worst_are_named(small):
    faults = tuple(FaultSteps("crash", f"fault {step}", step, 1, step % 10) for step in range(40))
    lines = strips_with_series({"": [with_timeline(small, faults=faults, fault_count=40)]}).lines
    assert [line.fault for line in lines if line.fault] == ["fault 9", "fault 19", "fault 29", "fault 39"]
    assert lines[1].label == "40 faults"


def test_equal_strips_of_regions_and_of_variants_merge(small):
    run = with_timeline(small, served={f"r{n}": DIP if n == 7 else UP for n in range(9)}, leaders=())
    lines = strips_with_series(dict.fromkeys("abcdef", (run,))).lines
    assert [line[:2] for line in lines[2:]] == [("a, b, c, d, e, f", "all but r7"), ("", "r7")]


def test_two_leaders_at_once_are_both_shown(small):
    leaders = (LeaderSteps({"n1": "lan"}, 0, 5), LeaderSteps({"n1": "lan", "n2": "lan"}, 8, 7))
    assert by_label(with_timeline(small, leaders=leaders))["leader"].rstrip() == "n1---   n1+n2!!"
    runs = with_timeline(small, leaders=leaders), with_timeline(small, leaders=())
    assert by_label(*runs)["leaders, 1 run"].rstrip() == " " * 8 + "!" * 7


def test_the_leaders_of_two_services_are_not_two_at_once(small):
    leaders = (LeaderSteps({"db1": "lan"}, 0, 5, "db"), LeaderSteps({"kv2": "lan"}, 2, 5, "kv"))
    run = with_timeline(small, leaders=leaders)
    assert [by_label(run)[f"leader of {service}"].rstrip() for service in ("db", "kv")] == ["db1--", "  kv2--"]
    assert "!" not in "".join(by_label(run, run).values())


def test_a_run_of_an_earlier_release_has_no_strips(small):
    assert strips_with_series({"": [Run(small.plan, replace(small.summary, effects=None))]}) is None


def test_many_variants_begin_with_what_the_file_is_about_and_say_the_rest_once(tmp_path):
    out = screen_of(
        tmp_path,
        "system: raft\ncluster: {nodes: 1}\nworkload: {register: {rate: 5/s}}\n"
        "variants: {a: {}, b: {}, c: {}, d: {workload.register.rate: 20/s}}\n"
        f"expect: {[f'operations > {least}' for least in range(5)]}\nclaim:\n"
        "- {id: C1, says: it answers, metric: a.availability, at_least: 1%}\n"
        "- {id: C1, says: it is busy, metric: d.throughput_ops_s, at_least: 1/s, headline: true}\n",
    )
    assert re.search(r"throughput +operations", out), out
    assert "\nclaims: 2 of 2 statements hold\n" in out
    assert "4 of 4 designs meet the expectations" in out
    assert "expectations passed" not in out
    assert not re.search("it answers|it is busy", out)


def test_a_claim_that_does_not_hold_is_named_however_full_the_screen_is(tmp_path):
    out = screen_of(
        tmp_path,
        f"description: {'word ' * 700}\nsystem: raft\ncluster: {{nodes: 1}}\nworkload: {{register: {{rate: 5/s}}}}\n"
        "claim: [{id: C1, says: it is down, metric: availability, at_most: 1%, verdict: disagrees, because: calm}]\n",
    )
    assert '"it is down": disagrees' in out


@pytest.mark.costly
@pytest.mark.parametrize(
    ("variants", "verdict"),
    [
        ("{a: {}}", "NOT OK: a check is unknown"),
        ("{a: {}, b: {}}", "0 of 2 runs ok, 2 unknown"),
        ("{a: {}, b: {}}\nexpect: ['a: operations < 1']", "0 of 2 runs ok, 1 failed, 1 unknown"),
        ("{a: {}}\nexpect: [operations < 1]", "NOT OK"),
        ("{a: {}, b: {}}\nexpect: [a.operations > b.operations]", "0 of 2 runs ok"),
    ],
)
def test_an_unknown_check_is_in_the_heading_and_has_one_reason(tmp_path, variants, verdict):
    out = screen_of(
        tmp_path,
        "system: raft\ncluster: {nodes: 1}\nworkload: {register: {rate: 5/s}}\ncheck: [liveness]\n"
        f"chaos: [{{at: 4s, crash: {{nodes: n1}}}}]\nvariants: {variants}\n",
    )
    assert out.splitlines()[0].endswith(verdict)
    assert out.count("liveness is unknown: ") == 1


@pytest.mark.costly
def test_a_full_screen_of_two_designs_still_shows_who_is_down(tmp_path):
    text = (
        "name: cut\ncluster: {regions: {a: 2, b: 3}, latency: {a: {b: 10ms}}}\nsystem: {raft: {first_leader: a}}\n"
        "variants: {quorum: {}, local: {system.raft.reads: stale}}\nworkload: {register: {rate: 50/s, timeout: 1s}}\n"
        "duration: 10s\nchaos: [{at: 3s, for: 5s, region_cut: {region: a}}]\n"
    )
    out = splitbrain("run", write(tmp_path, text), "--jobs", 1, store=tmp_path / "runs").out
    assert re.search(r"writes in a +·.*███", out), out
