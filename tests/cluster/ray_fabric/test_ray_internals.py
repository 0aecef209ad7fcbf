"""A Ray that lacks a private name or loses a process, and where a private Ray gets its token. No Ray is started."""

import json
import os
import platform
import re
import signal
import socket
import sys
import threading
from pathlib import Path
from unittest.mock import ANY, Mock

import pytest
import ray
from ray._private import node, ray_constants, services, utils, worker
from ray.runtime_env.runtime_env import _merge_runtime_env

from splitbrain.cluster.fabric import FabricError
from splitbrain.cluster.ray_fabric import connection
from splitbrain.cluster.ray_fabric.startup import cluster_start, join_errors, lean_start, ray_init
from splitbrain.cluster.ray_fabric.startup.cluster_start import ray_cluster

LEAN = [(services, lean_start.AGENT_COMMAND), (services, lean_start.WORKER_FLAGS)]
LEAN += [(node.Node, method) for method in lean_start.NOT_NEEDED]
SOURCES = {cluster_start.SENT_SOURCES: ANY}


@pytest.fixture(autouse=True)
def init(monkeypatch, tmp_path):
    """A mock of `ray.init`, for a user without a token."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith("RAY_")}
    monkeypatch.setattr(os, "environ", {**environment, "HOME": str(tmp_path)})
    monkeypatch.setattr(ray, "is_initialized", lambda: False)
    monkeypatch.setattr(ray, "shutdown", Mock())
    monkeypatch.setattr(ray, "init", Mock())
    monkeypatch.setattr(cluster_start, "_short_temporary_folder", lambda: tmp_path)
    monkeypatch.setattr(cluster_start, "start_reaper", Mock())
    monkeypatch.setattr(lean_start, "fork_server", Mock(side_effect=AssertionError("a lean start")))
    monkeypatch.setattr(lean_start, "TESTED_RAY", "another")
    return ray.init


def start():
    with ray_cluster(None):
        pass


@pytest.mark.parametrize(("owner", "name"), LEAN, ids=[name for _, name in LEAN])
def test_without_a_name_of_the_lean_start_ray_starts_as_usual(owner, name, init, monkeypatch):
    monkeypatch.setattr(lean_start, "TESTED_RAY", "")
    monkeypatch.delattr(owner, name)
    start()
    init.assert_called_once()


@pytest.mark.parametrize(("owner", "name"), [(node, "time"), (worker, "print_to_stdstream")], ids=["time", "print"])
def test_an_optional_patch_is_left_out(owner, name, init, monkeypatch):
    monkeypatch.delattr(owner, name)
    start()
    init.assert_called_once()
    assert not hasattr(owner, name)


@pytest.mark.parametrize("module", ["services", "worker"])
def test_a_module_with_optional_patches_may_be_gone(module, init, monkeypatch):
    monkeypatch.setattr(lean_start, "TESTED_RAY", "another" if module == "worker" else "")
    monkeypatch.setitem(sys.modules, f"ray._private.{module}", None)
    start()
    init.assert_called_once()


@pytest.mark.parametrize(
    "change",
    [
        lambda patch: patch.delattr(ray_constants, "ENABLE_RAY_CLUSTER"),
        lambda patch: patch.setitem(sys.modules, "ray._private.ray_constants", None),
        lambda patch: patch.setattr(ray.util, "get_node_ip_address", lambda: "192.0.2.1"),
    ],
    ids=["no switch", "no module", "ignored"],
)
def test_a_ray_that_cannot_be_kept_on_loopback_is_not_started(change, init, monkeypatch):
    monkeypatch.setattr(lean_start, "TESTED_RAY", "")
    change(monkeypatch)
    with pytest.raises(FabricError, match=r"not started: .* 127\.0\.0\.1.*pip install 'ray=="):
        start()
    init.assert_not_called()
    assert not cluster_start.KEEP_TO_LOOPBACK.keys() & os.environ.keys()


@pytest.mark.parametrize(
    "change",
    [
        lambda patch: patch.delattr(node.Node, "start_api_server"),
        lambda patch: patch.setitem(sys.modules, "ray._private.node", None),
    ],
    ids=["no method", "no module"],
)
def test_a_ray_whose_api_server_cannot_be_omitted_is_not_started(change, init, monkeypatch):
    change(monkeypatch)
    with pytest.raises(FabricError, match=r"not started: .* metadata .*pip install 'ray=="):
        start()
    init.assert_not_called()


@pytest.mark.parametrize("option", ["_node_ip_address", "_temp_dir"])
@pytest.mark.parametrize("message", ["Unknown keyword argument(s): {}", "got an unexpected keyword argument '{}'"])
def test_a_ray_without_a_private_option_is_not_started(option, message, init):
    init.side_effect = RuntimeError(message.format(option))
    with pytest.raises(FabricError, match=r"not started: .*pip install 'ray=="):
        start()
    init.assert_called_once()


def test_a_ray_that_would_import_from_the_working_folder_is_not_started(init, monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(cluster_start, "JobConfig", lambda: None)
    with pytest.raises(FabricError, match=r"not started: .* working folder.*pip install 'ray=="):
        start()
    init.assert_not_called()


def test_any_version_starts_without_its_api_server(init):
    own, seen = node.Node.start_api_server, []
    init.side_effect = lambda **_: seen.append(node.Node.start_api_server is own)
    start()
    assert (seen, node.Node.start_api_server) == ([False], own)


@pytest.mark.parametrize("address", [None, "cluster"])
def test_uv_run_is_not_passed_on_to_workers(address, init):
    seen = []
    init.side_effect = lambda **_: seen.append(ray_constants.RAY_ENABLE_UV_RUN_RUNTIME_ENV)
    with ray_cluster(address):
        assert (seen, ray_constants.RAY_ENABLE_UV_RUN_RUNTIME_ENV) == ([False], True)


@pytest.mark.parametrize(("address", "used", "has_files"), [(None, "auto", True), ("local", "local", False)])
def test_a_job_joins_its_cluster_unless_an_address_is_given(address, used, has_files, init):
    os.environ.update({"RAY_ADDRESS": "cluster", cluster_start.JOB: '{"runtime_env": {"working_dir": "gcs://a.zip"}}'})
    seen = []
    init.side_effect = lambda address, **_: seen.append((address, "a.zip" in os.environ[cluster_start.JOB]))
    with ray_cluster(address):
        assert seen == [(used, has_files)]


@pytest.mark.costly
@pytest.mark.parametrize(("of_job", "niceness"), [("{}", "0"), ('{"RAY_worker_niceness": "5"}', "5")])
def test_workers_of_a_cluster_have_normal_priority_unless_the_job_sets_it(of_job, niceness, init):
    os.environ[cluster_start.JOB] = f'{{"runtime_env": {{"env_vars": {of_job}}}}}'
    with ray_cluster("cluster"):
        assert init.call_args.kwargs["runtime_env"]["env_vars"] == {"RAY_worker_niceness": niceness} | SOURCES


def test_ray_merges_our_package_with_the_environment_of_a_job(init):
    job = {"py_modules": ["gcs://a.zip"], "working_dir": "gcs://b.zip", "pip": ["c"], "env_vars": {"D": "1"}}
    os.environ[cluster_start.JOB] = json.dumps({"runtime_env": job | {"excludes": ["*.yaml"]}})
    seen = []
    init.side_effect = lambda runtime_env, **_: seen.append(
        _merge_runtime_env(job, runtime_env, override=os.environ["RAY_OVERRIDE_JOB_RUNTIME_ENV"] == "1")
    )
    with ray_cluster("cluster"):
        modules, variables = [cluster_start.OUR_PACKAGE, "gcs://a.zip"], {"D": "1", "RAY_worker_niceness": "0"}
        assert seen == [job | {"py_modules": modules, "env_vars": variables | SOURCES, "excludes": []}]


@pytest.fixture
def listening():
    with socket.create_server(("127.0.0.1", 0)) as server:
        yield f"127.0.0.1:{server.getsockname()[1]}"


def refusal(address):
    with pytest.raises(FabricError) as raised, ray_cluster(address):
        pass
    return str(raised.value)


@pytest.mark.parametrize("host", ["127.0.0.1", "localhost", "[::1]"])
def test_any_name_of_this_machine_is_left_to_ray(host, listening, init, monkeypatch):
    """Ray finds this machine's node by itself, whether that has an IPv4 or an IPv6 address."""
    monkeypatch.setattr(services, "find_node_ids", lambda: {"a node"})
    address = listening.replace("127.0.0.1", host)
    init.side_effect = ConnectionError("Ray was asked")
    assert "Ray was asked" in refusal(address)
    assert init.call_args.kwargs["address"] == address
    assert "_node_ip_address" not in init.call_args.kwargs


@pytest.mark.parametrize("prefix", ["", "http://"])
def test_a_machine_without_a_node_is_refused_before_ray_waits(prefix, listening, init, monkeypatch):
    monkeypatch.setattr(services, "find_node_ids", set)
    assert re.search("not a node.*ray start --address.*ray://.*ray job submit", refusal(prefix + listening))
    init.assert_not_called()


@pytest.mark.costly
@pytest.mark.parametrize(
    ("cause", "remedy"),
    [
        (ray.exceptions.AuthenticationError("InvalidAuthToken"), "RAY_AUTH_MODE=token"),
        (RuntimeError("No node info found matching attributes"), "ray start --address"),
        (RuntimeError("Something else"), "ray status"),
    ],
)
def test_the_remedy_follows_the_cause_of_a_failed_join(cause, remedy, listening, init, monkeypatch):
    monkeypatch.setattr(services, "find_node_ids", lambda: {"a node"})
    init.side_effect = ConnectionError("Failed to connect to Ray cluster")
    init.side_effect.__cause__ = cause
    said = refusal(listening)
    assert [each for each in ("RAY_AUTH_MODE=token", "ray start --address", "ray status") if each in said] == [remedy]


@pytest.mark.parametrize("prefix", ["", "ray://"])
@pytest.mark.parametrize(("its_ray", "its_python"), [("2.58.0", platform.python_version()), (ray.__version__, "3.9.1")])
def test_a_mismatch_names_the_versions_of_both_sides(prefix, its_ray, its_python, init, monkeypatch):
    monkeypatch.setattr(join_errors, "check_client", Mock())
    cluster = {"ray_version": its_ray, "python_version": its_python}
    init.side_effect = lambda **_: utils.check_version_info(cluster, "node 10.0.0.1")
    ours = f"Ray {ray.__version__} and Python {platform.python_version()}"
    assert f"it has Ray {its_ray} and Python {its_python}, but this command has {ours}. " in refusal(f"{prefix}cluster")


def test_the_search_for_this_machine_among_the_nodes_is_short(init, monkeypatch):
    monkeypatch.setattr(join_errors, "scaled_by_load", lambda _: 0.0)
    init.side_effect = lambda **_: services.get_node_to_connect_for_driver(Mock())
    assert "not a node" in refusal("cluster")


def test_a_client_connects_again_if_its_server_has_crashed(init):
    init.side_effect = [ConnectionAbortedError("RuntimeError: Starting Ray client server failed. See its log"), None]
    with ray_cluster("cluster"):
        assert init.call_count == 2


def head_node(exit_codes):
    """Ray's `Node` as a start creates it. The processes of these types have exited."""
    head = Mock(**{"dead_processes.return_value": [(kind, Mock(returncode=code)) for kind, code in exit_codes.items()]})
    node.Node.start_api_server(head)
    return head


@pytest.mark.parametrize("kind", ["raylet", "gcs_server"])
def test_a_start_begins_again_when_a_process_that_it_needs_has_exited(kind, init):
    heads = []

    def wait_for_raylet(**_):
        assert all(head.kill_all_processes.called for head in heads), "nothing of an earlier attempt runs"
        heads.append(head_node({"log_monitor": 1} if heads else {kind: -6}))
        node.time.monotonic()

    init.side_effect = wait_for_raylet
    start()
    assert init.call_count == 2


@pytest.mark.parametrize(("code", "how"), [(-6, "was killed by signal 6"), (1, "has exited with code 1")])
def test_a_raylet_that_exits_in_each_attempt_is_the_reason(code, how, init):
    init.side_effect = lambda **_: (head_node({"raylet": code}), node.time.monotonic())
    assert f"can't start Ray on this machine: Ray's raylet {how}. Check" in refusal(None)
    assert init.call_count == ray_init.STARTS


def test_a_call_to_a_private_ray_ends_when_its_gcs_server_has_exited(init, monkeypatch):
    monkeypatch.setattr(connection, "CHECK_EVERY_S", 0.001)
    heads, answered = [], threading.Event()
    init.side_effect = lambda **_: heads.append(head_node({}))

    def request():
        heads[0].dead_processes.return_value = [("gcs_server", Mock(returncode=-9))]
        answered.wait()

    with pytest.raises(FabricError, match="GCS server was killed by signal 9"), ray_cluster(None):
        connection.from_head(request)
    answered.set()


@pytest.mark.parametrize("has_package", [False, True])
def test_workers_import_from_the_working_folder_only_if_splitbrain_is_there(has_package, init, monkeypatch, tmp_path):
    monkeypatch.chdir(Path(cluster_start.OUR_PACKAGE).parent if has_package else tmp_path)
    start()
    assert init.call_args.kwargs["job_config"]._client_job != has_package


def test_without_ray_client_its_package_is_named(listening, monkeypatch):
    monkeypatch.setitem(sys.modules, "grpc", None)
    assert "pip install 'ray[client]'" in refusal(f"ray://{listening}")


def test_the_switch_for_loopback_is_set_during_the_start_only(init, monkeypatch):
    monkeypatch.setattr(ray_constants, "ENABLE_RAY_CLUSTER", True)
    seen = []
    init.side_effect = lambda **_: seen.append(ray_constants.ENABLE_RAY_CLUSTER)
    start()
    assert (seen, ray_constants.ENABLE_RAY_CLUSTER) == ([False], True)


def test_an_automatic_address_that_cannot_be_resolved_is_left_to_ray(init, monkeypatch):
    monkeypatch.delattr(services, "get_ray_address_from_environment")
    with ray_cluster("auto"):
        assert init.call_args.kwargs["address"] == "auto"


def test_an_automatic_address_is_probed_but_ray_gets_it_as_given(listening, init, monkeypatch):
    monkeypatch.setattr(services, "get_ray_address_from_environment", lambda *_: listening)
    monkeypatch.setattr(services, "find_node_ids", set)
    assert f"at {listening}: this machine is not a node" in refusal("auto")
    monkeypatch.setattr(services, "find_node_ids", lambda: {"a node"})
    with ray_cluster("auto"):
        assert init.call_args.kwargs["address"] == "auto"


def test_each_start_has_the_same_token_and_it_is_not_in_the_home(init, tmp_path):
    tokens = []
    init.side_effect = lambda **_: tokens.append(os.environ["RAY_AUTH_TOKEN"])
    start()
    start()
    assert tokens[0] == tokens[1]
    assert len(tokens[0]) == 64
    assert not (tmp_path / ".ray").exists()


@pytest.mark.parametrize("variable", [None, "RAY_AUTH_TOKEN", "RAY_AUTH_TOKEN_PATH"])
def test_a_users_token_is_not_overridden(variable, tmp_path):
    """The same process may join the user's cluster next."""
    if variable:
        os.environ[variable] = "mine"
    else:
        (tmp_path / ".ray").mkdir()
        (tmp_path / ".ray/auth_token").write_text("mine")
    start()
    assert os.environ.get("RAY_AUTH_TOKEN") == ("mine" if variable == "RAY_AUTH_TOKEN" else None)


@pytest.mark.parametrize("step", ["init", "shutdown"])
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_a_signal_reaches_our_handler_after_the_start_or_the_shutdown(step, number, init):
    def exit_at_once(*_):
        sys.exit(15)

    def interrupted(**_):
        if step == "init":
            signal.signal(signal.SIGTERM, exit_at_once)
        signal.raise_signal(number)
        finished.append(step)

    finished, exit_at_once.__module__ = [], worker.__name__
    getattr(ray, step).side_effect = interrupted
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with pytest.raises(KeyboardInterrupt):
        start()
    assert (finished, signal.getsignal(signal.SIGTERM)) == ([step], signal.default_int_handler)
    cluster_start.start_reaper.return_value.communicate.assert_called_once()


def test_only_the_processes_of_a_private_ray_are_kept_from_a_hang_up(init):
    def is_blocked():
        return signal.SIGHUP in signal.pthread_sigmask(signal.SIG_BLOCK, ())

    seen = []
    init.side_effect = lambda **_: seen.append(is_blocked())
    start()
    assert (seen, is_blocked()) == ([True], False)
