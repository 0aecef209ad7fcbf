"""What real servers replied, and their exits, stand in the period in which they happened."""

import re
import shutil

import pytest
import yaml
from support import web_server
from support.real_servers import needs, run_unprivileged

pytestmark = [pytest.mark.slow, needs("virtual-servers")]

SERVE = 'exec "$PYTHON" -S "$CLIENT_DIR/web_server.py"'


def screen_of(folder, command):
    """The screen of one server that is killed from 1 s until 2 s."""
    shutil.copy(web_server.__file__, folder)
    server = {"run": command, "client": {"http": 8000, "read": "GET /"}, "clock": "virtual", "restart": "100ms"}
    document = {
        "name": "web",
        "cluster": {"nodes": 1},
        "system": {"server": server},
        "workload": {"register": {"mix": {"read": "100%"}, "rate": "20/s"}},
        "duration": "3s",
        "chaos": [{"at": "1s", "for": "1s", "kill": {"nodes": "n1"}}],
    }
    (folder / "web.yaml").write_text(yaml.safe_dump(document))
    return run_unprivileged("run", "web.yaml", folder=folder).out


def cell_of(screen, heading):
    """The indented lines below a heading, as one."""
    found = re.search(rf"^{heading}\n((?:  .*\n)+)", screen, re.MULTILINE)
    assert found, screen
    return " ".join(found[1].split())


def test_a_status_stands_in_the_period_of_its_requests(tmp_path):
    screen = screen_of(tmp_path, f"{SERVE} $(mkdir started && echo healthy || echo failing)")
    assert "HTTP" not in cell_of(screen, "1-2 s: n1 killed")
    assert "failed); HTTP 500 [1]" in cell_of(screen, "2-3 s: healed")
    assert "\n[1] the first HTTP 500 said: no table\n" in screen


def test_an_exit_stands_in_its_period(tmp_path):
    second_start_fails = "echo >>starts; [ $(wc -l <starts) = 2 ] && { echo bad log; exit 3; }"
    screen = screen_of(tmp_path, f"{second_start_fails}; {SERVE} healthy")
    assert "exits" not in cell_of(screen, "1-2 s: n1 killed")
    assert "n1 exits [1]" in cell_of(screen, "2-3 s: healed")
    assert "\n[1] n1 ended with status 3, after bad log\n" in screen
