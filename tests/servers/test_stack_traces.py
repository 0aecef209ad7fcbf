"""The exception that has ended a server is quoted, and is the cause of its crash."""

import subprocess
import sys

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from splitbrain.cluster.processes.logs import crash_cause, excerpt, fatal_line
from splitbrain.experiments.tools.search.counterexample.log_lines import LogLine, fatal_lines

STACK = "".join(f"\tat org.example.Store.load(Store.java:{depth})\n" for depth in range(12))
NODE_STACK = "    at load (/app/store.js:3:9)\n" * 9
EXIT = "10:00:01,250 [main] ERROR Exiting JVM with code 1\n"
HARMLESS = f"10:00:00,100 WARN Cannot open a channel to n2\njava.net.ConnectException: refused\n{STACK}"
SHUTDOWN = "INFO Stopped a service\n" * 30
WRAPPED = f"ERROR Exiting abnormally\njava.lang.RuntimeException: Unable to run\n{STACK}"
PYTHON = """
import logging, sys
def load(): {}
def start():
    try: load()
    except Exception as error: {}
try: start()
except Exception: {}
"""


def cause_of(output, status=1):
    return crash_cause(excerpt(output.encode()), status)


@pytest.mark.parametrize(
    "log",
    [
        f"ERROR Unable to load\njava.io.IOException: WHY\n{STACK}{EXIT}",
        f'Exception in thread "main" org.example.Corrupt: WHY\n{STACK}',
        f"{WRAPPED}Caused by: java.io.IOException: middle\n{STACK}Caused by: a.b.Gap: WHY\n\t... 4 more\n{EXIT}",
        f"ERROR Fatal error\njava.io.IOException: WHY\nin two lines\n{STACK}{SHUTDOWN}{HARMLESS}{EXIT}",
        f"/app/store.js:3\n  throw error;\n  ^\n\nError: WHY\n{NODE_STACK}\nNode.js v20.1.0\n",
        "Unhandled exception. System.IO.IOException: WHY\n" + "   at Store.Load()\n" * 9,
        "Kernel pid terminated (application_controller) (WHY)\n\nCrash dump is being written to: erl_crash.dump...done",
        f"{HARMLESS}fatal: WHY\n",
        f"ERROR A request failed\njava.io.IOException: reset\n{STACK}{SHUTDOWN}fatal: WHY\n",
        f"ERROR A request failed\njava.io.IOException: reset\n{STACK}{SHUTDOWN}ERROR WHY\n{EXIT}",
        f"{SHUTDOWN}failed with EOFError('WHY')\n{EXIT}",
        f"{SHUTDOWN}WHY\n",
    ],
    ids=[
        "logged",
        "uncaught",
        "caused",
        "shutdown",
        "node",
        "dotnet",
        "erlang",
        "warning",
        "earlier",
        "earlier-exit",
        "no-frames",
        "none",
    ],
)
def test_crashes_differ_by_their_exception_and_not_by_what_came_before(log):
    gap, later_gap, torn = (log.replace("WHY", why) for why in ("gap at 7", "gap at 12", "torn header"))
    assert "gap at 7" in excerpt(gap.encode())
    assert cause_of(gap) == cause_of(HARMLESS + SHUTDOWN + later_gap) != cause_of(torn)


@pytest.mark.parametrize("inner", ["raise", "raise RuntimeError('cannot start') from error"])
@pytest.mark.parametrize(
    "outer", ["raise", "logging.exception('failed'); print('bye\\n' * 9, file=sys.stderr); exit(1)"]
)
def test_python_s_own_tracebacks_give_the_first_exception(inner, outer):
    program = PYTHON.format("raise EOFError('no header')", inner, outer).replace("exit(1)", "sys.exit(1)")
    output = subprocess.run([sys.executable, "-IS", "-c", program], capture_output=True, text=True).stderr
    wrapper = "" if inner == "raise" else ': RuntimeError: cannot start File "<string>", line N, in start'
    assert cause_of(output) == f'status 1: EOFError: no header File "<string>", line N, in load{wrapper}'


@pytest.mark.parametrize("exception", ["java.lang.NullPointerException", "java.io.EOFException: at 7"])
def test_exceptions_differ_by_the_server_s_own_function(exception):
    runtime = "\tat java.base/java.io.DataInputStream.readInt(DataInputStream.java:398)\n"
    log = f"ERROR Failed\n{exception}\n{runtime}{STACK}{EXIT}"
    assert cause_of(log.replace("readInt", "readLong")) == cause_of(log) != cause_of(log.replace("load", "save"))


def test_python_s_exceptions_differ_by_the_function_that_called_its_library():
    program = "import json\ndef load(): json.loads('')\nload()"
    output = subprocess.run([sys.executable, "-IS", "-c", program], capture_output=True, text=True).stderr
    assert cause_of(output).endswith('File "<string>", line N, in load')


def test_paths_differ_only_by_the_name_of_their_file():
    log = f"java.io.FileNotFoundException: /data/orders/index (No such file or directory)\n{STACK}{EXIT}"
    assert cause_of(log.replace("orders", "users/old")) == cause_of(log) != cause_of(log.replace("index", "meta"))


def test_a_signal_is_the_cause_whatever_was_logged():
    assert cause_of(HARMLESS, -11) == "signal 11"


@pytest.mark.parametrize("before", ["", "INFO Ready\n"])
@pytest.mark.parametrize("after", [0, 3, 6, 200])
def test_an_uncaught_exception_is_shown_whatever_follows_it(before, after):
    trace = 'Traceback (most recent call last):\n  File "a.py", line 3, in load\n    read()\nKeyError: gap\n'
    log = before + trace + "closing a snapshot\n" * after
    assert "KeyError: gap" in cause_of(log)
    assert [line.text for line in fatal_lines(LogLine(0, 0, text) for text in log.splitlines())] == ["KeyError: gap"]


@pytest.mark.costly
@given(
    st.from_regex(r"[a-z]{1,4}( \[X1\])?: [a-z ]{0,9}[a-z]", fullmatch=True),
    st.sampled_from(["", SHUTDOWN, HARMLESS, "/app/store.js:3\nthrow new DatabaseError(text);\n^\n\n"]),
    st.sampled_from(["", f"Emitted 'error' event on Pool instance at:\n{NODE_STACK}"]),
    st.integers(0, 300),
)
@example("error: terminating connection", "", "", 250)
def test_the_line_above_a_stack_is_the_exception_whatever_its_name(line, before, second_stack, fields):
    log = f"{before}{line}\n{NODE_STACK}{second_stack}" + "  field: false,\n" * fields + "}\n\nNode.js v20.1.0\n"
    assert fatal_line(excerpt(log.encode())) == line


def test_an_indented_sentence_is_no_stack():
    assert cause_of(f"usage\n  at least one peer is needed\n{SHUTDOWN}no peers\n") == "status 1: no peers"


@pytest.mark.parametrize(
    ("log", "line"),
    [
        ("", ""),
        ("ready\nbye", "bye"),
        ("fatal: no disk\nbye", "fatal: no disk"),
        ("panic: no log\nin handleError()", "panic: no log"),
        ("thread 'main' panicked at a.rs:3:\nno log\nbye", "thread 'main' panicked at a.rs:3: no log"),
    ],
)
def test_without_a_stack_the_fatal_line_is_a_crash_report_or_an_error_or_the_last(log, line):
    assert fatal_line(log) == line
