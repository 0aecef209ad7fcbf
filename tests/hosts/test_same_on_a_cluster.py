"""The law: a command gives the same result with `--address` as without, on a worker that lacks the user's folder."""

import json
import shutil
from collections.abc import Iterator
from itertools import product

import pytest
from support.fabrics.machines import Machines
from support.fabrics.network import CHECKOUT, Host, Network
from support.fabrics.shop_project import write_files
from support.requirements import require
from support.search import sized

pytestmark = [pytest.mark.ray, pytest.mark.slow, pytest.mark.timeout(600)]

PROJECT = "/home/project"
NEW = "splitbrain new mine"
VIRTUAL = f"{NEW} --server && sed -i 's/# clock: virtual/clock: virtual/; s,40/s,5/s,' mine.yaml"
PROJECTS = {  # a name -> the line that writes mine.yaml, and what it requires
    "shop": ("mv shop.yaml mine.yaml",),
    "python": (f"{NEW} --program", "virtual-servers"),
    "server": (VIRTUAL, "virtual-servers"),
    "plain": (NEW,),
    "actor": (f"{NEW} --actor",),
    "services": (f"{NEW} --services",),
    "tests": (f"{NEW} --tests && mv mine/* . && mv payments.yaml mine.yaml",),
    "javascript": (f"{NEW} --program javascript", "virtual-servers", "node"),
    "go": (f"{NEW} --program go && go build -o mine_broadcast mine_broadcast.go", "virtual-servers", "go"),
    "leader-election": (f"{NEW} --from leader-election",),
    "hunt-raft": (f"{NEW} --from hunt-raft",),
}
SCENARIOS = {"healthy": [], "down": [{"at": "1s", "for": "500ms", "pause": {"nodes": "all"}}]}
COMMANDS = {
    "run": "run mine.yaml --repeat 1",
    "hunt": "hunt mine.yaml --runs 2 --shrink 0",
    "sweep": "sweep mine.yaml --over duration=30s --seeds 1",
    "scenarios": f"run mine.yaml --repeat 1 --set 'chaos=[]' --set 'scenarios={json.dumps(SCENARIOS)}'",
}
PAIRS = [  # each command with the project that needs the most files, and each other project with one command
    *product(COMMANDS, ["shop"]),
    *product(["run"], ["javascript", "go", "leader-election"]),
    *product(["hunt"], ["python", "actor", "hunt-raft"]),
    *product(["sweep"], ["server", "services"]),
    *product(["scenarios"], ["plain", "tests"]),
]


@pytest.fixture(scope="module")
def head() -> Iterator[Host]:
    """The user's machine, which takes no tasks. The worker has the same splitbrain."""
    require("hosts")
    with Network() as network:
        head, worker = Machines(network, ahead_s=(0, 9_000), joined=(1,), has_other_version=False).hosts
        yield head
        assert not worker.path(PROJECT).exists()


def make_project(head: Host, line: str, *needs: str) -> None:
    for need in needs:
        require(need)
    shutil.rmtree(head.path(PROJECT), ignore_errors=True)
    write_files(head.path(PROJECT))
    head.run(f"cd {PROJECT} && {line}").check_returncode()


def result_of(head: Host, command: str, **variables: str):
    """The exit code, the digest and verdicts of each run, and the outcome of a hunt."""
    done = head.run(f"cd {PROJECT} && rm -rf runs && splitbrain {command} --json", timeout_s=280, **variables)
    assert done.returncode in (0, 1), done.stdout + done.stderr
    document = json.loads(done.stdout)
    assert not document.get("lost"), document
    if "found" in document:
        found = [(each["seed"], each["violation"]) for each in document["found"]]
        return done.returncode, document["runs"], document["faults"], found
    runs = [json.loads(path.read_text()) for path in head.path(PROJECT).glob("runs/*/summary.json")]
    assert runs
    return done.returncode, {run.get("digest"): run["verdicts"] for run in runs}


@pytest.mark.parametrize(("command", "project"), sized(PAIRS, search=list(product(COMMANDS, PROJECTS))))
def test_the_result_is_the_same(head: Host, command, project):
    make_project(head, *PROJECTS[project])
    there, here = result_of(head, f"{COMMANDS[command]} --address auto"), result_of(head, COMMANDS[command])
    if project == "javascript" and command != "hunt":  # the digest of Node.js depends on the path of its script
        there, here = ((code, sorted(map(json.dumps, runs.values()))) for code, runs in (there, here))
    assert there == here


@pytest.mark.parametrize("project", ["python", "server"])
def test_a_machine_without_binaries_gets_virtual_time_from_the_cluster(head: Host, project):
    make_project(head, *PROJECTS[project])
    binaries = r"\( -name '*.so' -o -name lockstep -o -name preload \)"
    copy = f"mkdir -p /home/plain && cp -rLp {CHECKOUT}/splitbrain /home/plain && find /home/plain {binaries} -delete"
    head.run(copy).check_returncode()
    assert result_of(head, "run mine.yaml --address auto", PYTHONPATH="/home/plain") == result_of(head, "run mine.yaml")


@pytest.mark.parametrize(
    "line", [PROJECTS["shop"][0], f"{NEW} --program", f"{NEW} --server"], ids=["class", "program", "server"]
)
def test_a_run_in_real_time_gets_the_folder(head: Host, line):
    make_project(head, line, "virtual-servers")
    done = head.run(f"cd {PROJECT} && splitbrain run mine.yaml --fabric ray --address auto", timeout_s=280)
    assert done.returncode == 0, done.stdout + done.stderr
    assert done.stderr.count(f"sending to the cluster: {PROJECT} (") == 1
