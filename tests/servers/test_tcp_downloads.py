"""Large messages in the model of TCP against Linux's TCP between containers. `pytest -s` prints the times."""

import json
import sys
from collections import defaultdict
from statistics import geometric_mean, mean

import pytest
from support.command import splitbrain
from support.fabrics import tcp_downloads
from support.fabrics.downloaders import Downloads, download_times_ms, path
from support.real_servers import needs

from splitbrain.actors.settings import MS

pytestmark = [pytest.mark.ray, pytest.mark.slow, needs()]

PATHS = {"n2": (100, 0), "n3": (100, 1), "n4": (60, 3), "n5": (160, 2)}  # (round trip in ms, loss in percent)
# (size in bytes, pause in ms) -> connections on each path. Small downloads need many, to meet enough losses.
CONNECTIONS = {(1_000_000, 2000): 1, (300_000, 1000): 2, (30_000, 0): 12}
COUNT = 15  # downloads of a connection, if the time suffices
IDLE = "from splitbrain.servers import Connection\nclass Idle(Connection):\n    def invoke(self, *_): pass\n"


def faults():
    for node, (rtt_ms, loss_percent) in PATHS.items():
        yield {"delay": {"nodes": node, "time": f"{rtt_ms // 2}ms"}}
        if loss_percent:
            yield {"loss": {"nodes": node, "share": f"{loss_percent}%"}}


@pytest.fixture(scope="module")
def linux_times_ms(tmp_path_factory):
    """By (node, size in bytes, pause in ms)."""
    folder = tmp_path_factory.mktemp("linux")
    (folder / "idle.py").write_text(IDLE)
    connections = "".join(f" {size}:{pause}" * count for (size, pause), count in CONNECTIONS.items())
    command = f"{sys.executable} {tcp_downloads.__file__} {COUNT}{connections}"
    file = {
        "name": "downloads",
        "cluster": {"nodes": len(PATHS) + 1, "density": len(PATHS) + 1},
        "system": {"server": {"run": [command], "client": "idle.py:Idle"}},
        "workload": {"register": {"clients": 2, "rate": "1/s", "mix": {"read": "100%"}}},
        "duration": "70s",
        "chaos": [{"at": "0s", "max_affected": len(PATHS) + 1} | fault for fault in faults()],
    }
    (folder / "downloads.yaml").write_text(json.dumps(file))
    said = splitbrain("run", folder / "downloads.yaml", store=folder / "runs")
    assert said.code == 0, said.out + said.err
    times_ms = defaultdict(list)
    for log in folder.glob("runs/*/logs/n*.log"):
        for line in log.read_text().splitlines():
            if line.startswith("took"):
                size_bytes, pause_ms, took_ns = map(int, line.split()[1:])
                times_ms[log.stem, size_bytes, pause_ms].append(took_ns / MS)
    return times_ms


@pytest.mark.timeout(300)
@pytest.mark.parametrize(("size_bytes", "pause_ms"), CONNECTIONS)
def test_downloads_take_about_as_long_as_on_linux(linux_times_ms, size_bytes, pause_ms):
    connections, ratios = CONNECTIONS[size_bytes, pause_ms], []
    for node, (rtt_ms, loss_percent) in PATHS.items():
        measured_ms = linux_times_ms[node, size_bytes, pause_ms]
        downloads = Downloads(size_bytes=size_bytes, pause_ms=pause_ms, count=len(measured_ms) // connections)
        rule = path(rtt_ms, loss=loss_percent / 100)
        model_ms = mean(mean(download_times_ms(downloads, rule, seed=seed)) for seed in range(2 * connections))
        print(f"{size_bytes} B, {rtt_ms} ms, {loss_percent}%: {model_ms:.0f} / {mean(measured_ms):.0f} ms")
        ratios.append(model_ms / mean(measured_ms))
    assert 1 / 1.5 < geometric_mean(ratios) < 1.5
    assert 1 / 2 < min(ratios) <= max(ratios) < 2, "one path has few losses, so chance matters more"
