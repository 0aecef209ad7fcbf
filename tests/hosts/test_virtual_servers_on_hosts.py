"""A user's server in virtual time on three machines. Only the first has the user's files, and it takes no tasks."""

import json

import pytest
from support.fabrics.machines import Machines
from support.real_servers import needs

pytestmark = [pytest.mark.ray, pytest.mark.slow, pytest.mark.timeout(900), needs("virtual-servers")]

PROJECT = """
splitbrain new mine --server && mkdir bin && cp /usr/bin/env bin/start && mv mine_server.py bin &&
sed -i 's/"registers.db"/":memory:"/' bin/mine_server.py
"""
TOOL = "/tmp/tool"  # stands for a program that each machine must have
RUN = f"{TOOL} && exec $CLIENT_DIR/bin/start $PYTHON $CLIENT_DIR/bin/mine_server.py"
EXPERIMENT = {
    "name": "mine",
    "cluster": {"nodes": 1},
    "system": {"server": {"clock": "virtual", "run": RUN, "client": "mine_client.py:Client"}},
    "workload": {"register": {"clients": 2, "rate": "40/s", "keys": 4, "timeout": "200ms"}},
    "duration": "5s",
    "chaos": [{"at": "2s", "kill": {"nodes": "n1"}, "for": "200ms"}],
    "check": ["linearizable"],
}


def test_a_hunt_sends_the_files_and_reports_only_what_the_first_machine_repeats(machines: Machines):
    def spread(command, code):
        ended = machines.start(json.dumps(EXPERIMENT), command).end()
        assert ended.code == code, ended.out + ended.said
        return ended

    def install(program, hosts):
        for host in hosts:
            host.run(f"cp {program} {TOOL}").check_returncode()

    def replayed(name):
        return machines.head.run(f"cd /home && splitbrain replay {name}").stdout

    hunt = "hunt --runs 10 --until-found --shrink 0 --reruns 1 --json"
    machines.head.run(f"cd /home && {PROJECT}").check_returncode()
    install("/bin/true", [machines.head])
    assert f"but this one can: there is no program {TOOL}" in json.loads(spread(hunt, 3).out)["error"]

    install("/bin/echo", machines.hosts[1:])
    assert "has other programs: it runs tool=" in json.loads(spread(hunt, 3).out)["error"]

    install("/bin/true", machines.hosts[1:])
    (found,) = json.loads(spread(hunt, 1).out)["found"]
    assert (found["violation"], found["reruns"]) == ("linearizable", 1), found
    assert "the same run" in replayed(found["file"])

    digest = spread("run", 1).run.stored.summary.digest  # a worker's
    assert f"{digest}: the same run" in replayed("@last")
    machines.wait_until_nothing_is_left()
