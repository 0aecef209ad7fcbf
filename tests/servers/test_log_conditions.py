"""`when` and `sometimes` can name a line that a real server logs."""

import pytest
from support.real_servers import needs, run_unprivileged
from support.requirements import skip_without
from support.shell_servers import write_experiment
from support.witnessed_run import SERVE, experiment, server

from splitbrain.actors.real.events import Logged
from splitbrain.chaos.cluster_view import ClusterView
from splitbrain.chaos.conditions import log_pattern, parse
from splitbrain.cluster.processes.watched_lines import WatchedLines
from splitbrain.experiments.define.plan.actors import topology_of
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.results.judge.log_search import LogSearch
from splitbrain.experiments.results.judge.untested import clauses_of
from splitbrain.experiments.run.trial import plan_of, try_plan

SERVICES = {"db": {"nodes": 1, **server()}, "app": {"nodes": 1, **server()}}
# n1 prints the line only at its start. n2 prints it later, and exits unless it is killed soon after.
RUN = """
[ $NAME = n2 ] || echo sending snapshot 0; [ ! -e up ] || exec sleep 1000; touch up
[ $NAME = n1 ] || { until [ -e go ]; do sleep 0.1; done; echo sending snapshot 7; sleep 2; exit 3; }; exec sleep 1000
"""
CHAOS = [
    {"at": "100ms", "command": {"nodes": "n2", "run": "touch go", "may_stop": "nobody"}, "for": "100ms"},
    {"when": r"node logs /snapshot \d/", "kill": {"nodes": "teller"}, "for": "100ms"},
]


@pytest.fixture(scope="module")
def topology():
    return topology_of(plan_of(experiment(services=SERVICES)))


@pytest.mark.parametrize(
    ("text", "line", "holds"),
    [
        ('node logs "end of term=5"', "at the end of term=5.", True),
        ('node logs "a.c  (x"', "a.c  (x", True),
        ('node logs "a.c"', "abc", False),
        ('node logs ""msg":"sent""', '{"msg":"sent"}', True),
        (r"node logs /^snap/\d+$/", "snap/12", True),
        ('node logs "sent" of db', "sent", True),
        ('node logs "sent" of app', "sent", False),
    ],
)
def test_when_and_sometimes_match_the_same_lines(topology, tmp_path, text, line, holds):
    view, search, (node,) = ClusterView(topology), LogSearch([text, "elections > 1"]), topology.services["db"]
    test = parse(text)(view, True)
    view.observe(node, Logged(line), 0)
    assert (test(view), test(view)) == (holds, False)
    (tmp_path / "db1.log").write_text(f"starting\n{line}\n")
    search.add_files(tmp_path, topology)
    assert (search.met(topology), search.others) == ((text,) * holds, ("elections > 1",))


def test_a_line_counts_once_it_is_whole():
    watched = WatchedLines((log_pattern('node logs "sent it"'),))
    reports = [watched.add(*output) for output in ((b"other\nsent", 1), (b" it\n", 2), (b" it", 1), (b"\n", 1))]
    assert reports == [[], [], [], [("sent it",)]]


@pytest.mark.parametrize("key", ["when", "sometimes"])
@pytest.mark.parametrize(
    ("text", "system", "error"),
    [
        ("node logs sent", server(), 'write node logs "some text"'),
        ("node logs /(/", server(), "has no regular expression"),
        ("node logs /(?a)(?u)a/", server(), "has no regular expression"),
        ("node logs /a[[:space:]]b/", server(), "POSIX class"),
        ('node logs "sent" of db', server(), "there is no service 'db'"),
        ('node logs "sent"', "raft", "only real servers have log lines"),
    ],
)
def test_a_mistake_gets_one_error(key, text, system, error):
    keys = {"chaos": [{"when": text, "kill": {"nodes": "n1"}}]} if key == "when" else {"hunt": {"sometimes": [text]}}
    with pytest.raises(InvalidFile) as raised:
        plan_of(experiment(system=system, **keys))
    (problem,) = raised.value.problems
    assert error in problem.message


@pytest.mark.costly
@skip_without("virtual-servers")
def test_a_step_whose_line_never_comes_is_named_as_untested():
    system = server(run=f"while sleep 0.2; do echo sent; done & {SERVE}")
    chaos = [{"when": f'node logs "{text}"', "pause": {"nodes": "n1"}, "for": "1ms"} for text in ("sent", "{snet}")]
    trial = try_plan(plan_of(experiment(system=system, chaos=chaos, duration="1s")))
    assert [clause for clause in clauses_of(trial.gaps) if "logs" in clause] == ['no line matched `node logs "{snet}"`']


@skip_without("virtual-servers")
@pytest.mark.slow
@pytest.mark.timeout(120)
def test_a_fault_hits_the_server_that_logs_and_sometimes_changes_no_run(tmp_path):
    write_experiment(tmp_path)
    system = server(run=RUN, client=f"{tmp_path}/client.py:Client")
    plan = plan_of(experiment(system=system, chaos=CHAOS, duration="3s"))
    trial = try_plan(plan, sometimes=('node logs "snapshot 7"', 'node logs "snapshot 8"'), with_recording=True)
    (logged,) = (seen for seen in trial.recording.events if isinstance(seen.event, Logged))
    assert (logged.node, logged.time_ns) == (1, trial.recording.faults[-1].injected_ns)
    assert (trial.violated, trial.met) == (frozenset(), ('node logs "snapshot 7"',))
    assert trial.digest == try_plan(plan).digest


@needs()
@pytest.mark.slow
@pytest.mark.ray
@pytest.mark.timeout(300)
def test_in_real_time_a_log_line_cuts_the_power_of_a_server_whose_start_is_on_disk(tmp_path):
    run = f"[ -e first ] || echo 1 >first; [ -s first ] || exit 4; {RUN}"
    chaos = [CHAOS[0], {"when": CHAOS[1]["when"], "power_loss": {"nodes": "teller"}, "for": "100ms"}]
    file = write_experiment(tmp_path, run, {"sync_at_start": True}, chaos=chaos, duration="5s", check=[])
    said = run_unprivileged("run", file, folder=tmp_path)
    assert said.code == 0, said.out + said.err
    assert "n2 lost" in said.out
