"""In virtual time, a JVM runs as on Linux with -Xbatch before all of the user's options."""

import re
import subprocess
import sys

import pytest
from support.requirements import skip_without
from support.stepper import ENVIRONMENT, new_node, run_to_exit

import splitbrain

pytestmark = [pytest.mark.costly, skip_without("virtual-servers", "javac")]

PRINT_FLAGS = "-XX:+PrintFlagsFinal -version"
ECHO = """import json, sys
for request in map(json.loads, sys.stdin):
    body = request["body"]
    body |= {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": body}), flush=True)
"""


def in_node(script):
    with new_node() as node:
        return run_to_exit(node, ["/bin/sh", "-ec", script])


def on_linux(script):
    return subprocess.check_output(["/bin/sh", "-ec", script], env=ENVIRONMENT, stderr=subprocess.STDOUT, text=True)


def flag(name, output):
    return re.search(rf" {name} += (\w+)", output)[1]


@pytest.mark.sampled(every=5)
@pytest.mark.parametrize(
    "command",
    [
        "java {}",
        "echo {} > options; java @options",
        "JAVA_TOOL_OPTIONS={} java",
        "JDK_JAVA_OPTIONS={} java",
        "_JAVA_OPTIONS={} java",
    ],
)
def test_the_users_options_stay_and_win(command):
    output = in_node(f"{command.format('-XX:MaxInlineLevel=7')} {PRINT_FLAGS}")
    assert (flag("BackgroundCompilation", output), flag("MaxInlineLevel", output)) == ("false", "7")
    output = in_node(f"{command.format('-XX:+BackgroundCompilation')} {PRINT_FLAGS}")
    assert flag("BackgroundCompilation", output) == "true"


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    "command", ['env -i "$(command -v java)" ', 'ln -s "$(command -v java)" db; ./db ', "javac -J"]
)
def test_a_jvm_gets_the_option_however_a_script_starts_it(command):
    assert flag("BackgroundCompilation", in_node(command + PRINT_FLAGS)) == "false"


def test_a_launcher_that_executes_itself_again_keeps_all_options():
    other_jvm = "mkdir -p lib/server; touch lib/server/libjvm.so; export LD_LIBRARY_PATH=$PWD/lib/server"
    output = in_node(f"{other_jvm}; _JAVA_LAUNCHER_DEBUG=1 java -XX:MaxInlineLevel=7 {PRINT_FLAGS}")
    assert "mustsetenv: TRUE" in output
    assert (flag("BackgroundCompilation", output), flag("MaxInlineLevel", output)) == ("false", "7")


def test_a_jvm_prints_no_notice():
    assert in_node("java -version") == on_linux("java -version")


def test_another_program_of_that_name_keeps_its_arguments():
    assert in_node("cp /bin/echo java; ./java a b") == "a b\n"


@pytest.mark.slow
@pytest.mark.parametrize(("java_batch", "in_background"), [(False, "true"), (True, "false")])
@pytest.mark.parametrize("kind", ["server", "program"])
def test_java_compiles_in_the_background_only_without_java_batch(tmp_path, kind, java_batch, in_background):
    check = f"java {PRINT_FLAGS} | grep ' BackgroundCompilation *= {in_background}' >&2"
    if kind == "server":
        run = f"{check} && exec $PYTHON -m http.server 8000"
        settings = {"setup": check, "run": run, "client": {"http": 8000, "read": "GET /{key}"}}
        workload = {"register": {"rate": "10/s", "mix": {"read": "100%"}}}
    else:
        (tmp_path / "echo.py").write_text(ECHO)
        (tmp_path / "start.sh").write_text(f"{check} && exec {sys.executable} {tmp_path}/echo.py")
        settings = {"command": f"sh {tmp_path}/start.sh"}
        workload = {"echo": {"rate": "10/s"}}
    experiment = {"name": "java", "cluster": {"nodes": 1}, "duration": "1s", "workload": workload}
    settings |= {"clock": "virtual", "java_batch": java_batch}
    result = splitbrain.run(experiment | {"system": {kind: settings}}, store=tmp_path / "runs")
    assert result.ok
    assert result.runs[0].metrics["availability"] == 1
