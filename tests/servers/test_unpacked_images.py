"""One server in three images that umoci has packed and unpacked, beside the installed one, as a user runs them."""

import json
import subprocess

import pytest
from support.images import add_file, add_libraries, add_programs, build_store, unpacked_bundle
from support.real_servers import needs, run_unprivileged
from support.requirements import skip_without

pytestmark = [pytest.mark.slow, skip_without("umoci", "gcc", "musl-gcc")]

MUSL_LOADER = "/lib/ld-musl-x86_64.so.1"
ENTRYPOINT = '#!/bin/sh\nset -e\nchown -R 999 "$DATA"\nexec store "$DATA/log" "$@"\n'


def static_image(folder):
    build_store(folder / "layer/store", "gcc", "-static")
    options = "--config.entrypoint=/store", "--config.cmd=/data/log", "--config.volume=/data"
    unpacked_bundle(folder / "bundle", [folder / "layer"], *options)


def glibc_image(folder):
    build_store(folder / "program/usr/bin/store", "gcc")
    add_libraries(folder / "libraries", folder / "program/usr/bin/store")
    add_file(folder / "users", "/etc/passwd", "store:x:999:999::/home/store:/bin/false\n")
    layers = [folder / "libraries", folder / "users", folder / "program"]
    options = "--config.cmd=store", "--config.cmd=log", "--config.workingdir=/data", "--config.volume=/data"
    unpacked_bundle(folder / "bundle", layers, *options, "--config.user=store")


def musl_image(folder):
    layer = folder / "layer"
    build_store(layer / "usr/bin/store", "musl-gcc")
    add_programs(layer, "sh", "chown")
    subprocess.run(["cp", MUSL_LOADER, layer / "lib"], check=True)
    add_file(layer, "/entrypoint.sh", ENTRYPOINT, 0o755)
    options = "--config.entrypoint=/entrypoint.sh", "--config.env=DATA=/data", "--config.volume=/data"
    unpacked_bundle(folder / "bundle", [layer], *options)


def write_experiment(folder, clock):
    """The variants are the image and the installed server, each with and without syncs."""
    build_store(folder / "store", "gcc")
    client = {"http": 80, "add": "POST /{key}/{value}", "read": "GET /{key}"}
    variants = {
        "image": {"system.server.image": "bundle"},
        "image-syncs": {"system.server.image": "bundle", "system.server.run": 'exec "$@" sync'},
    }
    if clock == "virtual":  # in real time an installed server can't listen on port 80
        variants["installed"] = {"system.server.run": 'exec "$CLIENT_DIR/store" log'}
        variants["installed-syncs"] = {"system.server.run": 'exec "$CLIENT_DIR/store" log sync'}
    document = {
        "name": "store",
        "cluster": {"nodes": 1},
        "system": {"server": {"client": client, "clock": clock}},
        "workload": {"set": {"rate": "20/s"}},
        "duration": "2s",
        "chaos": [{"at": "1s", "for": "300ms", "power_loss": {"nodes": "n1"}}],
        "check": ["set"],
        "variants": variants,
    }
    (folder / "store.yaml").write_text(json.dumps(document))


def runs_in(folder):
    said = run_unprivileged("run", "store.yaml", "--json", folder=folder)
    assert said.code == 1, said
    return {run["variant"]: run for run in said.document["runs"]}


def failed_checks(run):
    return [name for name, verdict in run["verdicts"].items() if verdict["valid"] is not True]


def anomalies(run):
    return run["verdicts"]["set"]["evidence"]["counts"]


every_image = pytest.mark.parametrize("build", [static_image, glibc_image, musl_image])


@skip_without("virtual-servers")
@every_image
def test_in_virtual_time_an_image_repeats_and_loses_what_the_installed_server_loses(tmp_path, build):
    build(tmp_path)
    write_experiment(tmp_path, "virtual")
    runs, again = runs_in(tmp_path), runs_in(tmp_path)
    assert failed_checks(runs["image"]) == failed_checks(runs["installed"]) == ["set"]
    assert failed_checks(runs["image-syncs"]) == failed_checks(runs["installed-syncs"]) == []
    assert anomalies(runs["image"]).keys() == anomalies(runs["installed"]).keys() != set()
    assert [run["digest"] for run in runs.values()] == [run["digest"] for run in again.values()]


@pytest.mark.ray
@needs()
@every_image
def test_in_real_time_only_the_server_without_syncs_loses_writes(tmp_path, build):
    build(tmp_path)
    write_experiment(tmp_path, "real")
    runs = runs_in(tmp_path)
    assert (failed_checks(runs["image"]), failed_checks(runs["image-syncs"])) == (["set"], [])
