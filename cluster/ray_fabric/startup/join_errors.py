"""Finds out, without Ray's long waits, why a running cluster can't be joined, and names the remedy."""

import re
from contextlib import AbstractContextManager, nullcontext
from functools import partial
from importlib.util import find_spec

from splitbrain.cluster.ray_fabric.load_factor import scaled_by_load
from splitbrain.cluster.ray_fabric.startup.ray_internals import private, replaced

CLIENT = "ray://"  # the prefix of a Ray Client address
FIND_NODE_TIMEOUT_S = 3.0
NO_NODE = "this machine is not a node of the cluster"

PERHAPS_A_TOKEN = (
    "If the cluster has a token, set RAY_AUTH_MODE=token here, and RAY_AUTH_TOKEN_PATH to the token's file; "
    "if not, RAY_AUTH_MODE=disabled"
)
WAYS_IN = (
    "Run the command on one of its nodes, make this machine one with `ray start --address HEAD:6379`, "
    "pass --address ray://HEAD:10001, or use `ray job submit`"
)
INSTALL_CLIENT = "Install it with pip install 'ray[client]'"
CHECK_CLIENT_SERVER = (
    "The head serves ray:// at port 10001 if 'ray[client]' was installed there before `ray start`, "
    "and needs splitbrain and your versions of Ray and Python"
)
SAME_VERSIONS = "Install the same versions on all machines"
CHECK_CLUSTER = "Look there with `ray status`; without --address a Ray is started on this machine"

ABOUT_TOKEN = re.compile(r"AuthenticationError|(?i:unauthenticated|authentication token)")
ABOUT_NODE = re.compile(r"No node info found|node_ip_address\.json|Could not find any running Ray")
ABOUT_VERSIONS = re.compile(
    r"The cluster was started with:\s+Ray: (?P<cluster_ray>\S+)\s+Python: (?P<cluster_python>\S+)\s+"
    r"This process .*\s+Ray: (?P<our_ray>\S+)\s+Python: (?P<our_python>\S+)"
)


class NoClient(Exception):
    """The packages of Ray Client are not installed."""


def check_client(address: str) -> None:
    """Raise NoClient if an address needs Ray Client, and this Python lacks it."""
    if address.startswith(CLIENT) and find_spec("grpc") is None:
        raise NoClient(f"{CLIENT} needs Ray Client")


def lacks_raylet(address: str) -> bool:
    """Whether an address needs a Ray node on this machine, and it is known to run none."""
    find_nodes = private("services.find_node_ids")
    return not address.startswith(CLIENT) and find_nodes is not None and not find_nodes()


def short_search_for_node() -> AbstractContextManager[object]:
    """Within the context, Ray looks for this machine among a cluster's nodes for seconds instead of a minute."""
    name = "get_node_to_connect_for_driver"
    search = private(f"services.{name}")
    if search is None:
        return nullcontext()
    return replaced(private("services"), name, partial(search, timeout_seconds=scaled_by_load(FIND_NODE_TIMEOUT_S)))


def explain(error: BaseException, reason: str, address: str) -> str:
    """Why a join has failed, and the remedy. `reason` is the error in one line."""
    causes = _causes(error)
    if isinstance(error, NoClient):
        return f"{reason}. {INSTALL_CLIENT}"
    if versions := ABOUT_VERSIONS.search(causes):
        return (
            f"it has Ray {versions['cluster_ray']} and Python {versions['cluster_python']}, but this command has "
            f"Ray {versions['our_ray']} and Python {versions['our_python']}. {SAME_VERSIONS}"
        )
    if ABOUT_TOKEN.search(causes):
        return f"authentication failed. {PERHAPS_A_TOKEN}"
    if address.startswith(CLIENT):
        return f"{reason}. {CHECK_CLIENT_SERVER}"
    if ABOUT_NODE.search(causes):
        return f"{NO_NODE}. {WAYS_IN}"
    return f"{reason}. {WAYS_IN if lacks_raylet(address) else CHECK_CLUSTER}"


def _causes(error: BaseException | None) -> str:
    """The types and texts of an error and its causes: Ray reports most of them as "Failed to connect"."""
    return "" if error is None else f"{type(error).__name__}: {error}\n{_causes(error.__cause__)}"
