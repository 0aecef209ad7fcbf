"""Ray sends nothing to a host that the user did not name, in its pinned and its newest version.

Each test runs on a machine of namespaces whose gateway does not exist, so nothing gets out if it fails.
"""

import json
import re
import sys
from pathlib import Path

import pytest
from support.installations import ROOT, Installation, output_of, pip
from support.requirements import require

pytestmark = pytest.mark.ray

PROGRAMS = Path(sys.executable).parent
NEWEST = pytest.param("newest", marks=pytest.mark.slow)
TINY = """
name: tiny
cluster: {nodes: 1}
system: raft
workload: {register: {clients: 2, rate: 20/s}}
duration: 6s
"""
WITH_AN_NPU = """
import glob, splitbrain
real = glob.glob
glob.glob = lambda pattern, **options: ["/dev/accel0"] if pattern == "/dev/accel*" else real(pattern, **options)
splitbrain.main()
"""
"""The command on a laptop with an accelerator, which Ray takes for a TPU in Google's cloud."""


@pytest.fixture(scope="module")
def ray_path(request, tmp_path_factory):
    """The PYTHONPATH that selects a version of Ray."""
    require("hosts")
    if request.param == "pinned":
        return ""
    folder = tmp_path_factory.mktemp("ray")
    pip(PROGRAMS, "install", "--no-compile", "--target", folder, "ray[default]")
    return str(folder)


@pytest.fixture
def machine(tmp_path):
    require("hosts")
    (tmp_path / "tiny.yaml").write_text(TINY)
    with Installation(PROGRAMS, tmp_path).isolated() as inside:
        yield inside


def has_sent(machine):
    """Whether the kernel has looked for the gateway, or sent a datagram such as a query to a resolver on loopback."""
    names, counts = (line.split() for line in machine.run("grep", "^Udp:", "/proc/net/snmp").splitlines())
    return bool(machine.run("ip", "-4", "neighbour")) or counts[names.index("OutDatagrams")] != "0"


def commands_under(heading):
    """The lines of the first shell block after a heading of the cluster guide."""
    section = (ROOT / "docs/guides/ray-cluster.md").read_text().partition(f"# {heading}\n")[2]
    return re.search(r"```sh\n(.*?)```", section, flags=re.S)[1]


@pytest.mark.parametrize("target", ["tcp/10.77.0.2/80", "udp/127.0.0.1/53"])
def test_an_attempt_is_noticed(machine, target):
    assert not has_sent(machine)
    machine.run("bash", "-c", f"echo > /dev/{target} || true")
    assert has_sent(machine)


@pytest.mark.parametrize("ray_path", ["pinned", NEWEST], indirect=True)
@pytest.mark.smoke
def test_a_private_ray_sends_nothing(machine, ray_path):
    machine.run("python", "-c", WITH_AN_NPU, "run", "tiny.yaml", "--fabric", "ray", PYTHONPATH=ray_path)
    assert not has_sent(machine)


@pytest.mark.slow
def test_a_lost_raylet_fails_the_run_and_the_raylets_of_the_tests_send_nothing(machine):
    driver = ROOT / "tests/support/fabrics/raylets_driver.py"
    process = machine.start(
        "python", str(driver), str(machine.folder / "run"), "fail", "together", PYTHONPATH=str(ROOT / "tests")
    )
    out, err = process.communicate()
    assert out, err
    said = json.loads(out.splitlines()[-1])
    assert "host n3 ended though no fault had killed it" in said["failure"]
    assert said["is_cut_short"]
    assert not has_sent(machine)


@pytest.mark.parametrize("ray_path", [NEWEST], indirect=True)
def test_the_cluster_guide_works_as_typed_and_sends_nothing(machine, ray_path):
    machine.run("mount", "-t", "tmpfs", "ray", "/mnt")  # a short path, and gone with the machine
    (machine.folder / "experiment.yaml").write_text(TINY)
    script = (
        commands_under("What Ray contacts") + commands_under("Run on a Ray cluster") + commands_under("Submit a job")
    )
    script = script.replace("HEAD", "10.77.0.1").replace("raft-under-partition", "tiny.yaml")
    script = f"exec > /mnt/output 2>&1\n{script}"  # Ray warns of much
    process = machine.start("bash", "-ec", script, PYTHONPATH=ray_path, HOME="/mnt", RAY_TMPDIR="/mnt")
    niceness = set()
    while process.poll() is None:
        processes = machine.run("bash", "-c", "sleep 1; ps -eo ni,args")
        niceness.update(re.findall(r"(\d+) ray::Host", processes))
    assert process.returncode == 0, machine.run("cat", "/mnt/output")
    output_of(process)
    assert niceness == {machine.run("nice").strip()}
    assert " on ray" in machine.run("splitbrain", "show", "@last", "--store", "/mnt/runs")
    assert not has_sent(machine)
