"""Both fabrics run where there is nothing that only Linux has, as on macOS."""

import os
import sys
from pathlib import Path

import pytest
import zmq
from support.command import ended, start, write

from splitbrain.cluster.ray_fabric import socket

ELSEWHERE = Path(__file__).parents[2] / "support/fabrics/without_linux"
ROOT = Path(__file__).parents[3]


@pytest.mark.costly
@pytest.mark.parametrize("fabric", ["sim", pytest.param("ray", marks=pytest.mark.ray)])
def test_a_run_needs_nothing_that_only_linux_has(fabric: str, tmp_path: Path) -> None:
    """No eventfd, no fdatasync, no affinity, no /proc: neither in the command nor in the hosts that it starts."""
    path = os.pathsep.join((str(ELSEWHERE), str(ROOT)))
    said = ended(start("run", write(tmp_path), "--fabric", fabric, store=tmp_path / "runs", PYTHONPATH=path))
    assert said.code in (0, 1), said
    assert "linearizable" in said.out, said


def test_hosts_elsewhere_than_on_linux_speak_by_tcp(monkeypatch: pytest.MonkeyPatch) -> None:
    """For no other system has Unix sockets without a file."""
    monkeypatch.setattr(sys, "platform", "darwin")
    with zmq.Context() as context, context.socket(zmq.PULL) as listening:
        assert socket.listen(listening, socket.LOOPBACK).startswith("tcp://127.0.0.1:")
