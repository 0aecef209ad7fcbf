"""A lost connection of Ray Client is one error, starts no Ray, and leaves the process as it was."""

import logging
import os
import threading
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
import ray

from splitbrain.cluster.failures import FabricError
from splitbrain.cluster.ray_fabric import connection
from splitbrain.cluster.ray_fabric.startup.cluster_start import ray_cluster


@pytest.fixture
def client(monkeypatch):
    """The state of a program's own connection."""
    state = SimpleNamespace(is_connected=True)
    monkeypatch.setattr(connection, "is_client", lambda: state.is_connected)
    monkeypatch.setattr(ray, "is_initialized", lambda: state.is_connected)
    monkeypatch.setattr(ray, "nodes", Mock(return_value=["head"]))
    monkeypatch.setattr(ray, "init", Mock())
    monkeypatch.setenv("RAY_ADDRESS", "theirs")
    level = logging.getLogger("ray.util.client").level
    yield state
    assert (os.environ["RAY_ADDRESS"], logging.getLogger("ray.util.client").level) == ("theirs", level)
    ray.init.assert_not_called()


@pytest.mark.parametrize("error", [ConnectionError(), Exception(), BrokenPipeError(), FabricError("no answer")])
@pytest.mark.parametrize("state", ["connected", "silent", "closed"])
def test_an_error_is_replaced_exactly_if_the_cluster_is_gone(client, error, state):
    def fail():
        client.is_connected = state != "closed"
        ray.nodes.side_effect = OSError if state == "silent" else None
        raise error

    with pytest.raises((type(error), FabricError)) as raised, ray_cluster(None):
        fail()
    assert raised.value is error if state == "connected" else str(raised.value) == connection.LOST


def test_the_next_run_of_a_command_starts_no_ray(client):
    with ray_cluster(None):
        client.is_connected = False
        with pytest.raises(FabricError, match="was lost"), ray_cluster(None):
            pass
        with pytest.raises(RuntimeError, match="does not exist"):
            ray.client(os.environ["RAY_ADDRESS"])  # what an automatic `ray.init()` begins with


def test_a_call_that_the_head_does_not_answer_times_out(monkeypatch):
    assert connection.from_head(list) == []
    with pytest.raises(IndexError):
        connection.from_head([].pop)
    monkeypatch.setattr(connection, "HEAD_TIMEOUT_S", 0.01)
    answered = threading.Event()
    with pytest.raises(FabricError, match="was lost"):
        connection.from_head(answered.wait)
    later = Mock()
    with pytest.raises(FabricError, match="was lost"):
        connection.from_head(later)
    later.assert_not_called()
    connection.forget_head()
    answered.set()
