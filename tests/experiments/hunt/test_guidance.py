"""A hunt of servers continues the runs that have reached something new. Here a function stands in for the servers."""

import json
from itertools import islice
from random import Random

import msgspec
import pytest
from support.command import splitbrain, write

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.settings import MS, SECOND
from splitbrain.cluster.journal import NodeStarted, NodeStopped
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.define.spec.quantities import duration_ns
from splitbrain.experiments.measure.recording import Observed
from splitbrain.experiments.run.trial import plan_of
from splitbrain.experiments.tools.search.counterexample.shrink.schedule import begins_ns
from splitbrain.experiments.tools.search.hunt import findings, guidance, hunting, kinds, saved_progress, search
from splitbrain.experiments.tools.search.hunt.attempt import Attempt, Effort
from splitbrain.experiments.tools.search.hunt.keeping import keep_as_drawn
from splitbrain.experiments.tools.search.hunt.progress import Progress
from splitbrain.experiments.tools.search.hunt.reached import Moment, Reached, role_changes
from splitbrain.experiments.tools.search.hunt.server_faults import FaultDraws, late_return
from splitbrain.experiments.tools.search.hunt.swarm import swarm_of_mapping
from splitbrain.experiments.tools.search.hunt.target import HuntTarget, drawn_for

pytestmark = pytest.mark.costly

FILE = {
    "name": "staged",
    "workload": "register",
    "cluster": {"nodes": 3},
    "system": {"etcd": {"clock": "virtual"}},
    "duration": "16s",
}
STOPS = {"crash", "kill", "power_loss"}
WORK_AFTER_NS, WORK_NS = 1300 * MS, 10 * MS


def target_of(**keys):
    return HuntTarget(swarm_of_mapping(FILE | keys))


def staged(seed, steps, stages=3):
    """A stop causes some work 1.3 s later. A stop in that work does so again, and the last of such a series fails."""
    features, stage, work_ns = {}, 0, None
    for time_ns in sorted(begins_ns(step) for step in steps if "at" in step and STOPS & step.keys()):
        if work_ns is None or work_ns <= time_ns < work_ns + WORK_NS:
            stage, work_ns = stage + 1, time_ns + WORK_AFTER_NS
            features[f"log stage {stage}"] = Moment(work_ns, "n2")
    violated = {"linearizable": "lost"} if stage >= stages else {}
    return Attempt(seed=seed, violated=violated, faults=len(steps), reached=Reached(features=features, elections=1))


def endless(seed, steps):
    """Each run logs something new."""
    moment = Moment(Random(seed).randrange(20 * SECOND), "n1")
    return Attempt(seed=seed, violated={}, reached=Reached(features={f"log {seed}": moment}, scenarios=("single",)))


@pytest.fixture
def written(monkeypatch):
    """The documents of findings. Writing one would run its servers, for its digest."""
    documents = []
    monkeypatch.setattr(findings, "write_finding", lambda path, header, document, **_: documents.append(document))
    return documents


@pytest.fixture
def servers(monkeypatch):
    """Sets the function that judges a run's steps, and returns the schedules that were run, by seed."""

    def use(judge):
        def try_seed(target, seed, unseen, *, schedule, **_):
            schedules[seed] = schedule
            return judge(seed, drawn_for(target, seed)["chaos"] if schedule is None else schedule.steps)

        schedules = {}
        monkeypatch.setattr(search, "try_seed", try_seed)
        return schedules

    return use


def workers(count, lost=()):
    """Outcomes of so many workers, which finish in any order."""

    def outcomes(batches):
        numbered, running, rng = enumerate(batches), [], Random(count)
        while running := running + list(islice(numbered, count - len(running))):
            index, batch = running.pop(rng.randrange(len(running)))
            yield index, OSError("gone") if batch.seeds[0] in lost else search.try_seeds(batch)

    return outcomes


def hunted(target, runs, progress=None, outcomes=None, **effort):
    progress = progress or Progress(first=0)
    search.search(target, progress, Effort(runs, **{"jobs": 1} | effort), lambda _: None, remote=outcomes)
    return progress


def reloaded(progress, folder):
    saved_progress.save(folder / "progress.json", progress)
    return saved_progress.load(folder / "progress.json", progress.first)


def state_of(progress):
    return progress.done, msgspec.json.encode([progress.corpus, progress.planned, progress.reached])


@pytest.mark.slow
@pytest.mark.parametrize(("share", "count"), [(guidance.CONTINUED, 1), (0, 0)])
def test_only_continued_runs_get_through_three_stages(servers, monkeypatch, share, count):
    servers(staged)
    monkeypatch.setattr(guidance, "CONTINUED", share)
    assert len(hunted(target_of(), 100, until_found=True).found) == count


@pytest.mark.slow
@pytest.mark.parametrize(
    "options", [{"outcomes": workers(3)}, {"outcomes": workers(100)}, {"jobs": 2}], ids=["3", "100", "pool"]
)
def test_the_number_of_workers_changes_no_run(servers, options):
    servers(endless)
    assert state_of(hunted(target_of(), 30, **options)) == state_of(hunted(target_of(), 30))


@pytest.mark.slow
def test_a_resumed_hunt_makes_the_runs_of_an_undisturbed_one(servers, tmp_path):
    servers(endless)
    resumed = hunted(target_of(), 30, reloaded(hunted(target_of(), 13, outcomes=workers(5)), tmp_path))
    assert state_of(resumed) == state_of(hunted(target_of(), 30))


@pytest.mark.slow
def test_a_lost_seed_keeps_its_schedule_and_its_second_try_changes_no_other(servers, tmp_path):
    schedules = servers(endless)
    lost = hunted(target_of(), 30, outcomes=workers(2, lost={3, 12}))
    expected = schedules | {seed: lost.planned[seed] for seed in (3, 12)}
    schedules.clear()
    resumed = hunted(target_of(), 30, reloaded(hunted(target_of(), 15, outcomes=workers(4, lost={3, 12})), tmp_path))
    assert (resumed.done, resumed.lost, schedules) == (30, [], expected)


def test_progress_without_a_corpus_is_continued(servers, tmp_path):
    schedules = servers(endless)
    (tmp_path / "old.json").write_text('{"first": 0, "done": 5, "lost": [{"seed": 2, "violated": {}, "lost": "x"}]}')
    progress = hunted(target_of(), 8, saved_progress.load(tmp_path / "old.json", 0))
    assert (list(schedules), progress.lost) == ([2, 5, 6, 7], [])


@pytest.mark.slow
@pytest.mark.parametrize(
    "keys",
    [
        {},
        {"cluster": {"nodes": 1}},
        {"chaos": [{"at": "1s", "crash": {"nodes": "random"}, "for": "1s"}], "expect": ["elections < 50"]},
    ],
    ids=str,
)
def test_a_continued_run_is_valid_and_equal_to_its_parent_until_the_moment(servers, keys):
    def before(seed, time_ns):
        document = drawn_for(target, seed, schedules[seed])
        return document | {"duration": None, "chaos": [s for s in document["chaos"] if begins_ns(s) <= time_ns]}

    schedules, target = servers(endless), target_of(**keys)
    hunted(target, 24)
    continued = {seed: schedule for seed, schedule in schedules.items() if schedule.parent is not None}
    assert continued
    for seed, schedule in continued.items():
        assert before(seed, schedule.since_ns) == before(schedule.parent, schedule.since_ns)
        calm_from_ns = plan_of(drawn_for(target, seed, schedule)).duration_ns - 4 * SECOND
        assert calm_from_ns <= (12 if "expect" in keys else 24) * SECOND
        assert all(begins_ns(step) + duration_ns(step.get("for", "0s")) <= calm_from_ns for step in schedule.steps)


def test_the_corpus_is_bounded(servers, monkeypatch):
    servers(endless)
    monkeypatch.setattr("splitbrain.experiments.tools.search.hunt.corpus.MOST_ENTRIES", 3)
    assert len(hunted(target_of(), 20).corpus.entries) == 3


@pytest.mark.slow
def test_a_fault_that_leads_to_findings_becomes_rare_and_others_do_not(servers):
    def share_with(fault):
        return sum(any(fault in step for step in schedules[seed].steps) for seed in range(40, 100)) / 60

    def shallow(seed, steps):
        violated = {"servers-up": "crashed"} if any("power_loss" in step for step in steps) else {}
        return Attempt(seed=seed, violated=violated, reached=Reached())

    schedules = servers(lambda seed, steps: Attempt(seed=seed, violated={}, reached=Reached()))
    hunted(target_of(), 100)
    usual = share_with("power_loss"), share_with("partition")
    schedules = servers(shallow)
    hunted(target_of(), 100)
    assert share_with("power_loss") < usual[0] / 2
    assert share_with("partition") > usual[1] * 0.7


def test_a_finding_has_the_steps_and_the_seed_of_its_run(servers, written, tmp_path):
    schedules = servers(lambda seed, steps: staged(seed, steps, stages=2))
    (attempt,) = reloaded(hunted(target_of(), 100, until_found=True), tmp_path).found
    finding = keep_as_drawn(target_of(), attempt, runs=1, store=tmp_path)
    (document,), schedule = written, schedules[attempt.seed]
    assert (document["seed"], document["chaos"]) == (schedule.seed, schedule.steps)
    assert schedule.seed != finding.seed


@pytest.fixture
def hunt(tmp_path, monkeypatch, written):
    monkeypatch.setattr("splitbrain.experiments.tools.search.hunt.real_runs.check_machine", lambda *_: None)
    monkeypatch.setattr(hunting, "_is_new_kind", lambda *_: False)
    file = write(tmp_path, json.dumps(FILE))
    return lambda *options: splitbrain("hunt", file, "--jobs", 1, *options, store=tmp_path / "runs")


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(("options", "runs"), [((), 9), (("--until-found",), 2), (("--runs", 11), 11)])
def test_a_hunt_goes_on_while_it_finds_new_kinds(servers, hunt, monkeypatch, options, runs):
    def crashes(seed, steps):
        cause = " aa ba a   "[seed].strip()
        return Attempt(seed=seed, violated={"servers-up": "crashed"} if cause else {}, cause=cause)

    servers(crashes)
    patient = kinds.VIRTUAL_SERVERS._replace(patience=4)
    monkeypatch.setitem(kinds._BY_SYSTEM, kinds.system_kinds.VIRTUAL_SERVER, patient)
    assert hunt("--json", *options).document["runs"] == runs


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(("last_new", "growth"), [(2, "coverage has almost stopped growing"), (3, "still growing")])
def test_the_summary_says_what_was_reached(servers, hunt, last_new, growth):
    servers(lambda seed, steps: msgspec.structs.replace(endless(min(seed, last_new - 1), steps), seed=seed))
    said = hunt("--runs", 22)
    assert "runs by pattern: single 22\n" in said.out
    assert f"{last_new} distinct log lines" in said.out
    assert growth in said.out
    reached = hunt("--runs", 22, "--resume", "--json").document["reached"]
    assert (reached["log_lines"], reached["last_new_run"]) == (last_new, last_new)


def test_role_changes_show_a_server_that_missed_an_election_and_a_term_that_went_back():
    class Recording:
        topology = Topology(regions=("a",) * 3, server_count=2)
        events = [
            Observed(time_ns, node, event)
            for time_ns, (node, event) in enumerate(
                [
                    (0, RoleChanged("leader", 5)),
                    (1, RoleChanged("follower", 5)),
                    (1, RoleChanged("candidate", 6)),
                    (2, NodeStarted(0, "client")),
                    (0, NodeStopped()),
                    (1, RoleChanged("leader", 1)),
                    (0, NodeStarted(1, "host")),
                ]
            )
        ]

    assert list(role_changes(Recording)) == [
        ("new to leader, beside no leader", (0, "n1")),
        ("new to follower, beside leader", (1, "n2")),
        ("leader to down, beside no leader", (4, "n1")),
        ("follower to stale leader, beside no leader", (5, "n2")),
        ("late to starting, beside stale leader", (6, "n1")),
    ]


def test_resuming_a_hunt_that_was_never_saved_gives_a_warning(servers, hunt):
    servers(endless)
    assert ["a new one begins" in hunt("--runs", runs, "--resume").err for runs in (1, 2)] == [True, False]


def test_a_server_that_returns_late_finds_no_leader_to_repair_it():
    space = target_of().swarm.spaces[0]
    for seed in range(20):
        draws = FaultDraws(list(space.safe), Random(seed), 12 * SECOND, servers=3, elects=True)
        late, everyone, leader = late_return(draws)
        assert everyone.lasts_ns < leader.after_ns < late.lasts_ns < leader.after_ns + leader.lasts_ns
