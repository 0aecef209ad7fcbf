"""What handlers print or log on Ray is kept in the run's folder, and the run names the file."""

import sys
import threading

import pytest

import splitbrain
from splitbrain.cluster.processes import logs
from splitbrain.cluster.ray_fabric.hosts.event_forwarder import PIECE_BYTES
from splitbrain.cluster.ray_fabric.hosts.handler_output import HandlerOutput, output_files

TALK = """
import logging
import sys

from splitbrain.nodes import Actor, Request

logging.basicConfig(level=logging.INFO, format="%(message)s")


class Talk(Actor):
    def start(self):
        if self.node.id == 0:
            print("printed", self.node.incarnation)
            logging.info("logged")
            print("without a line end;", end=" ", file=sys.stderr)

    def on_request(self, client, request):
        pass

    handlers = {Request: on_request}
"""


@pytest.fixture
def new_output(capfd, monkeypatch):
    """Makes a `HandlerOutput`, whose streams last for one test."""

    def make():
        monkeypatch.setattr(sys, "stdout", sys.stdout)
        monkeypatch.setattr(sys, "stderr", sys.stderr)
        return HandlerOutput()

    return make


def test_only_the_output_of_the_loops_thread_is_kept_and_at_once(new_output, tmp_path, capfd):
    output = new_output()
    print("before")
    with output.kept(tmp_path, "n1", logs.append):
        assert output_files(tmp_path) == []
        print("one", end=" ")
        other = threading.Thread(target=print, args=("of another thread",))
        other.start()
        other.join()
        sys.stderr.buffer.write(b"two")
        assert (tmp_path / "logs/n1.out").read_text() == "one two"
    assert output_files(tmp_path) == ["logs/n1.out"]
    assert capfd.readouterr().out == "before\nof another thread\n"


def test_a_long_text_goes_in_pieces_that_fit_a_frame_to_another_machine(new_output, tmp_path):
    pieces = []
    with new_output().kept(tmp_path, "n1", lambda _, data: pieces.append(data)):
        print("x" * 2 * PIECE_BYTES, end="")
    assert sum(map(len, pieces)) == 2 * PIECE_BYTES
    assert max(map(len, pieces)) < PIECE_BYTES


@pytest.mark.ray
@pytest.mark.usefixtures("ray_session")
def test_a_host_that_is_killed_and_restarted_loses_no_line(tmp_path):
    (tmp_path / "talk.py").write_text(TALK)
    file = {
        "name": "talk",
        "cluster": {"nodes": 3},
        "system": {"use": f"{tmp_path}/talk.py:Talk"},
        "workload": {"register": {"rate": "5/s", "timeout": "100ms"}},
        "duration": "60s",
        "chaos": {"steps": [{"at": "100ms", "for": "100ms", "crash": "n1"}], "stop_when": ["FaultHealed.number >= 0"]},
    }
    (run,) = splitbrain.run(file, fabric="ray", store=tmp_path / "runs").runs
    lives = [f"printed {incarnation}\nlogged\nwithout a line end; " for incarnation in (0, 1)]
    assert (run.stored.path / "logs/n1.out").read_text() == "".join(lives)
    assert "what handlers printed or logged is in logs/n1.out, in the run's folder" in run.stored.summary.notes
