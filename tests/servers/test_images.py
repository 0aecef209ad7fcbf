"""What a server sees in its image, and how faults reach it. No image here has a shell."""

import os
import pickle
import random
import shutil
import signal
import sys
from pathlib import Path

import pytest
from support.images import add_file, add_programs, written_bundle
from support.real_servers import HOSTS, needs, run_unprivileged
from support.requirements import skip_without
from support.search import sized
from support.shell_servers import write_experiment
from support.waiting import until
from support.witnessed_run import server, witness

from splitbrain.actors.real.addresses import NETMASK, address_of
from splitbrain.actors.real.connection import Connection
from splitbrain.actors.real.container import ChangesOutside, Exited, WriteRefused
from splitbrain.actors.real.events import FailpointReached, WroteToImage
from splitbrain.actors.real.server import RealSettings, ServerSettings
from splitbrain.cluster.failures import CannotStep, FabricError, OutsideWrite
from splitbrain.cluster.processes.agent import AgentSpec
from splitbrain.cluster.processes.bundle.folder import fingerprint
from splitbrain.cluster.processes.bundle.image import node_image
from splitbrain.cluster.processes.container import LinuxContainer
from splitbrain.cluster.processes.disk.model import Disk
from splitbrain.cluster.processes.init import ContainerSpec
from splitbrain.cluster.user_imports import UserImports
from splitbrain.cluster.user_payload import Payload

pytestmark = pytest.mark.costly

PROGRAMS = "cat", "chown", "chroot", "dd", "env", "find", "id", "mkdir", "setpriv", "sleep", "sync", "unshare"
STAY = "exec sleep 1000"
CLIENT = """\
from splitbrain.servers import Connection


class Client(Connection):
    def invoke(self, function, key, value):
        return None
"""
in_virtual_time = skip_without("virtual-servers")


@pytest.fixture
def bundle(tmp_path):
    """An image as they are published: with a volume behind an absolute link, and a log that is standard output."""
    variables = ["KEPT=image", "CHANGED=image"]
    root = written_bundle(
        tmp_path / "bundle", arguments=["env", "a b"], variables=variables, working_folder="/srv", volumes=["/var/db"]
    )
    add_programs(root, *PROGRAMS)
    add_file(root, "/data/seed", "seed\n", 0o444)
    add_file(root, "/etc/store.conf", "packaged\n")
    add_file(root, "/etc/hostname", "builder\n")
    add_file(root, "/run/store/README")
    (root / "var").mkdir()
    (root / "var/db").symlink_to("/data")
    (root / "var/run").symlink_to("/run")
    (root / "var/out.log").symlink_to("/dev/stdout")
    return tmp_path / "bundle"


def virtual_run(bundle, script, chaos=(), nodes=1, seed=1, **settings):
    """A run in which the server runs the script, and then stays."""
    client = bundle.with_name("client.py")
    client.write_text(CLIENT)
    system = server(image=str(bundle), run=f"{script}\n{STAY}", client=f"{client}:Client", **settings)
    steps = [step | {"max_affected": "all"} for step in chaos]
    with UserImports():
        return witness(nodes=nodes, system=system, chaos=steps, seed=seed, duration="1s")


def printed(run, word, node="n1"):
    return [" ".join(line.words[1:]) for line in run.logged(node, word)]


def in_virtual_node(bundle, script, **settings):
    """The lines that a script prints, and the paths that it fails to write."""
    run = virtual_run(bundle, script, **settings)
    lines = [" ".join(line.words) for line in run.lines]
    return lines, {observed.event.path for observed in run.events(WroteToImage)}


def real_reports(bundle, script, setup="", **settings):
    """The reports of a container in real time, in the folder beside the bundle, up to the script's end."""
    folder = bundle.with_name("data") / "n1"
    variables = {"NAME": "n1", "CLIENT_DIR": str(bundle.parent)}
    image = node_image(ServerSettings(image=str(bundle), run=(script,), **settings), variables, python=sys.executable)
    spec = ContainerSpec(
        name="n1", address=address_of(0), netmask=NETMASK, mtu=1500, hosts=HOSTS, folder=folder, is_wiped=False,
        setup=setup, run=image.run, environment=dict(os.environ), has_strict_files=True, image=image,
        tracks_syncs=True, sync_file=folder.with_suffix(".syncs"),
    )  # fmt: skip
    agent = Payload((), (), pickle.dumps(AgentSpec(Connection, RealSettings(), None)))
    container, reports = LinuxContainer(spec, agent, log=bundle.with_name("n1.log"), nodes=1), []

    def exits():
        reports.extend(container.take_reports())
        return [report for report in reports if isinstance(report, Exited)]

    try:
        (exited,) = until(exits)
        container.take_reports()
    finally:
        container.close()
        container.wait()
    assert exited.status == 0, exited.log
    return reports


def in_real_node(bundle, script, **settings):
    reports = real_reports(bundle, script, **settings)
    lines = [" ".join(line.split()) for line in bundle.with_name("n1.log").read_text().splitlines()]
    return lines, {report.path for report in reports if isinstance(report, WriteRefused)}


on_both_clocks = pytest.mark.parametrize(
    "in_node",
    [pytest.param(in_virtual_node, marks=in_virtual_time), pytest.param(in_real_node, marks=needs())],
    ids=["virtual", "real"],
)


@pytest.mark.sampled(every=2)
@on_both_clocks
def test_the_server_gets_what_the_image_says_unless_the_experiment_gives_others(in_node, bundle, monkeypatch):
    monkeypatch.setenv("OF_THE_SHELL", "leaked")
    script = """
        echo variables $KEPT $CHANGED $NAME $PATH $OF_THE_SHELL; echo folder $PWD; echo arguments $# $2
        echo files $(cat /var/db/seed /etc/store.conf; find /var/run/store -type f; find $CLIENT_DIR/ -name umoci.json)
        echo linked > /var/out.log; while read address name; do echo host $name; done < /etc/hosts
        echo named $(cat /etc/hostname)
    """
    lines, refused = in_node(bundle, script, variables=("CHANGED=file", "PATH=/bin:/other"))
    assert lines[:3] == ["variables image file n1 /bin:/other", "folder /srv", "arguments 2 a b"]
    assert lines[3] == "files seed packaged /var/run/store/README /run/splitbrain/client/bundle/umoci.json"
    assert {"linked", "host n1", "named n1"} <= set(lines)
    assert not refused


@pytest.mark.sampled(every=2)
@on_both_clocks
def test_setup_edits_the_copy_of_a_listed_folder(in_node, bundle):
    lines, _ = in_node(bundle, "cat /etc/store.conf", volumes=("/etc",), setup="echo edited >> etc/store.conf")
    assert lines == ["packaged", "edited"]
    assert (bundle / "rootfs/etc/store.conf").read_text() == "packaged\n"


@pytest.mark.sampled(every=2)
@on_both_clocks
def test_through_a_link_in_a_volume_setup_reaches_the_images_file_and_never_the_machines(in_node, bundle, tmp_path):
    root, of_machine = bundle / "rootfs", tmp_path / "machine.conf"
    of_machine.write_text("machine\n")
    add_file(root, str(of_machine), "temporary\n")
    links = {"absolute": "/var/db/seed", "relative": "../data/seed", "same": of_machine, "fixed": "/etc/../bin/id"}
    for name, target in links.items():
        (root / "etc" / name).symlink_to(target)
    setup = "for name in absolute relative same; do echo $name >> etc/$name; done; ! test -w etc/fixed"
    script = f"echo $(cat /data/seed {of_machine}); /etc/fixed -u; {{ echo > /etc/fixed; }} 2> /dev/null || true"
    lines, refused = in_node(bundle, script, volumes=("/etc", str(tmp_path)), setup=setup)
    assert lines == ["seed absolute relative temporary same", "65534"]
    assert refused == {"/bin/id"}
    assert of_machine.read_text() == "machine\n"


@pytest.mark.sampled(every=2)
@on_both_clocks
def test_a_volume_that_is_a_link_out_of_the_node_ends_the_run(in_node, bundle):
    outside = bundle.with_name("outside")
    outside.mkdir()
    with pytest.raises(FabricError, match=r"the volume /etc is a link to .*, where no fault reaches it"):
        in_node(bundle, "echo", volumes=("/etc",), setup=f"rm -r etc; ln -s {outside} etc")
    assert not list(outside.iterdir())


@pytest.mark.slow
@in_virtual_time
def test_a_command_that_edits_the_hosts_reaches_the_running_server(bundle):
    step = {"at": "200ms", "for": "100ms", "command": {"nodes": "n1", "run": "echo added name >> /etc/hosts"}}
    assert printed(virtual_run(bundle, "sleep 0.6; cat /etc/hosts", [step]), "added") == ["name"]


def generate_tree(root, rng):
    """Add folders and files below /top. Returns the folders."""
    folders = ["/top"]
    for number in range(8):
        folders.append(f"{rng.choice(folders)}/d{number}")
    for folder in folders:
        add_file(root, f"{folder}/file")
    return folders


@pytest.mark.sampled(every=12)
@on_both_clocks
@pytest.mark.parametrize("seed", range(sized(2, search=6)))
def test_all_files_are_visible_and_only_those_in_volumes_can_change(in_node, bundle, seed):
    rng = random.Random(seed)
    folders = generate_tree(bundle / "rootfs", rng)
    missing = f"{rng.choice(folders)}/new/deeper"
    volumes = (*rng.sample(folders[1:], 2), missing)
    before = fingerprint(bundle)
    script = f"""
        for file in $(find /top -type f); do echo sees $file; done
        for folder in {" ".join(folders)} {missing}; do
            if (: >> $folder/file && mkdir $folder/made) 2> /dev/null; then echo changed $folder; fi
        done
    """
    lines, refused = in_node(bundle, script, volumes=volumes)
    writable = {folder for folder in (*folders, missing) if any(map(Path(folder).is_relative_to, volumes))}
    assert sorted(lines) == sorted([f"sees {one}/file" for one in folders] + [f"changed {one}" for one in writable])
    assert refused == {f"{folder}/file" for folder in folders if folder not in writable}
    assert fingerprint(bundle) == before


@pytest.mark.sampled(every=2)
@on_both_clocks
@pytest.mark.parametrize("is_there", [True, False])
def test_an_empty_working_folder_is_a_volume(in_node, bundle, is_there):
    if is_there:
        (bundle / "rootfs/srv").mkdir()
    assert in_node(bundle, "echo written > own; cat own /run/node/srv/own") == (["written", "written"], set())


@on_both_clocks
def test_a_working_folder_with_files_stays_read_only(in_node, bundle):
    add_file(bundle / "rootfs", "/srv/program")
    assert in_node(bundle, "mkdir own || true")[1] == {"/srv/own"}


@pytest.mark.slow
@in_virtual_time
@pytest.mark.parametrize(("script", "has_hint"), [("test -w /etc", True), (": > /run/node/up; sleep 0.5", False)])
def test_a_server_that_only_asks_whether_it_may_write_gets_a_hint_if_it_fails_to_start(bundle, script, has_hint):
    file = write_experiment(bundle.parent, script, {"image": "bundle", "clock": "virtual"}, duration="1s")
    said = run_unprivileged("run", file, folder=bundle.parent)
    assert (said.code, "list the folder in `volumes`" in " ".join(said.out.split())) == (1, has_hint), said


@pytest.mark.sampled(every=2)
@on_both_clocks
def test_a_refused_folder_is_named_too_but_no_cache(in_node, bundle):
    _, refused = in_node(bundle, "mkdir /logs /etc/__pycache__ /tmp/own /run/own /dev/shm/own || true")
    assert refused == {"/logs"}


@pytest.mark.sampled(every=2)
@on_both_clocks
def test_an_entrypoint_may_switch_users(in_node, bundle):
    lines, _ = in_node(bundle, "chown -R 999:999 /data; setpriv --reuid 999 --regid 999 --clear-groups id -u")
    assert lines == ["65534"]


@pytest.mark.sampled(every=2)
@on_both_clocks
def test_it_can_read_its_capabilities_as_older_versions_of_setpriv_do(in_node, bundle):
    lines, _ = in_node(bundle, "cat /proc/self/status")
    assert "CapEff: 0000000000000000" in lines
    assert any(line.startswith("CapBnd: ") for line in lines)


@pytest.mark.sampled(every=2)
@on_both_clocks
def test_the_server_has_no_capabilities(in_node, bundle):
    script = "for command in 'unshare --mount' 'unshare --net' 'chroot /'; do $command id 2>&1 || echo refused; done"
    lines, _ = in_node(bundle, script)
    assert lines.count("refused") == 3


@needs()
def test_in_real_time_it_inherits_no_blocked_signal(bundle):
    """Ray blocks SIGINT in its workers, and that may be the image's stop signal."""
    before = signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT})
    try:
        lines, _ = in_real_node(bundle, "exec cat /proc/self/status")
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, before)
    assert "SigBlk: 0000000000000000" in lines


@needs()
def test_in_real_time_it_gets_no_user_namespace(bundle):
    lines, _ = in_real_node(bundle, "unshare --user id 2> /dev/null || echo refused")
    assert lines == ["refused"]


@in_virtual_time
def test_in_virtual_time_a_user_namespace_still_ends_the_run(bundle):
    with pytest.raises(CannotStep, match="CLONE_NEWUSER"):
        virtual_run(bundle, "unshare --user id")


@in_virtual_time
def test_in_virtual_time_a_write_to_the_clients_folder_ends_the_run(bundle):
    with pytest.raises(OutsideWrite, match=f"would change {bundle.parent}/shared"):
        virtual_run(bundle, "echo > $CLIENT_DIR/shared")


@needs()
def test_in_real_time_a_write_to_the_clients_folder_is_named(bundle):
    reports = real_reports(bundle, "echo > $CLIENT_DIR/shared; echo > /var/db/own")
    assert [report.path for report in reports if isinstance(report, ChangesOutside)] == [f"{bundle.parent}/shared"]


WRITES = """
    echo synced > /var/db/synced; sync /var/db/synced; echo unsynced > /var/db/unsynced; echo unsynced > /tmp/unsynced
    echo direct | dd of=/var/db/direct oflag=dsync status=none
"""
AFTER_POWER_LOSS = {"data/seed": "seed", "data/synced": "synced", "data/direct": "direct"}
AFTER_POWER_LOSS |= {"data/unsynced": "", "tmp/unsynced": ""}


@needs()
def test_in_real_time_a_loss_of_power_keeps_exactly_the_synced_files(bundle):
    real_reports(bundle, WRITES)
    folder = bundle.with_name("data") / "n1"
    Disk(folder).lose_power()
    assert {name: (folder / name).read_text().strip() for name in AFTER_POWER_LOSS} == AFTER_POWER_LOSS


@pytest.mark.slow
@in_virtual_time
def test_in_virtual_time_a_loss_of_power_keeps_exactly_the_synced_files(bundle):
    show = f"for name in {' '.join(AFTER_POWER_LOSS)}; do echo file $name $(cat /$name); done"
    script = f"if [ -e /data/synced ]; then {show}; else {WRITES} fi"
    run = virtual_run(bundle, script, [{"at": "200ms", "for": "100ms", "power_loss": {"nodes": "n1"}}])
    assert printed(run, "file") == [f"{name} {text}".strip() for name, text in AFTER_POWER_LOSS.items()]


@pytest.mark.slow
@in_virtual_time
@pytest.mark.sampled(every=3)  # with neither, and with both
@pytest.mark.parametrize("volumes", [(), ("/etc",)])
@pytest.mark.parametrize("setup", [None, "$IN_IMAGE cat /data/seed > data/copy"])
def test_a_wipe_brings_back_the_images_files_on_that_node_alone(bundle, volumes, setup):
    script = "echo start $(cat /data/* /etc/store.conf); echo $NAME >> /data/seed"
    chaos = [{"at": "200ms", "for": "100ms", "wipe": {"nodes": "n1"}}]
    chaos += [{"at": "500ms", "for": "100ms", "crash": {"nodes": "all"}}]
    run = virtual_run(bundle, script, chaos, nodes=2, volumes=volumes, setup=setup)
    fresh = "seed seed" if setup else "seed"
    assert printed(run, "start") == [f"{fresh} packaged", f"{fresh} packaged", f"{fresh} n1 packaged"]
    assert printed(run, "start", "n2") == [f"{fresh} packaged", f"{fresh} n2 packaged"]


APPENDS = "while sleep 0.1; do { echo line >> /var/db/log; } 2> /dev/null || echo failed; done"


@pytest.mark.slow
@in_virtual_time
def test_a_full_disk_fails_its_writes(bundle):
    script = APPENDS.replace("echo line >>", "dd if=/dev/zero bs=8k count=1 status=none >>")
    run = virtual_run(bundle, script, [{"at": "350ms", "for": "300ms", "disk_full": {"nodes": "n1"}}])
    assert [round(line.time_s, 1) for line in run.logged("n1", "failed")] == [0.4, 0.5, 0.6]


@pytest.mark.slow
@in_virtual_time
@pytest.mark.parametrize("file", ["log", "data/log", "/data/l*"])
def test_a_failpoint_names_a_file_by_its_path_in_the_nodes_folder(bundle, file):
    step = {"at": "300ms", "for": "100ms", "during": {"call": "write", "file": file}, "kill": {"nodes": "n1"}}
    (reached,) = virtual_run(bundle, APPENDS, [step]).events(FailpointReached)
    assert " data/log" in reached.event.failpoint


@pytest.mark.slow
@in_virtual_time
def test_a_command_on_a_node_that_is_down_may_replace_a_volume(bundle):
    replace = "rm -r data; mkdir data; $IN_IMAGE env > data/seed"
    chaos = [{"at": "200ms", "for": "400ms", "crash": {"nodes": "n1"}}]
    chaos += [{"at": "300ms", "for": "100ms", "command": {"nodes": "n1", "run": replace}}]
    run = virtual_run(bundle, "cat /data/seed", chaos)
    assert ["KEPT=image"] in [line.words for line in run.lines]


@pytest.mark.slow
@in_virtual_time
def test_a_seed_repeats_a_run_wherever_the_bundle_is(bundle, tmp_path):
    script = "find /data /tmp /run/store -printf '%p %i %D %T@\\n'; find / -maxdepth 0 -printf '%i %D %T@\\n'"
    chaos = [{"at": "200ms", "for": "100ms", "power_loss": {"nodes": "n1"}}]
    first = virtual_run(bundle, script, chaos)
    moved = shutil.move(bundle, tmp_path / "a longer name")
    second = virtual_run(moved, script, chaos)
    assert (first.lines, first.digest) == (second.lines, second.digest)
    assert len(first.lines) == 12
