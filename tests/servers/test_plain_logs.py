"""Logs lose their colour codes as they arrive, and a crash is quoted without its banner."""

import os
from contextlib import closing

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.requirements import skip_without
from support.witnessed_run import SERVE, server, witness

from splitbrain.actors.real.events import Logged, ProcessExited, ShellEnded
from splitbrain.cluster.processes.logs import ColourFilter, Output, append, crash_cause, excerpt, fatal_line

CODES = ["\x1b[0m", "\x1b[m", "\x1b[2m", "\x1b[1;31m", "\x1b[38;2;255;0;0m", "\x1b[4:3m", "\x1b[K", "\x1b(B"]
BANNER = "======== PANIC (internal error) ========\n"
PANIC = "panicked at src/system.rs:286:50:\nCorrupt node_key file\n"


@given(st.lists(st.sampled_from(CODES) | st.text("[0;m(B\né", max_size=4)), st.integers(1, 9))
def test_only_the_codes_are_removed_however_the_output_is_split(parts, size_bytes):
    data, colours = "".join(parts).encode(), ColourFilter()
    plain = b"".join(colours.plain(data[start : start + size_bytes]) for start in range(0, len(data), size_bytes))
    assert plain.decode() == "".join(part for part in parts if part not in CODES)


def test_in_real_time_the_file_and_the_quote_are_plain(tmp_path):
    with closing(Output(tmp_path / "n1.log", append)) as output:
        os.write(output.writer, b"\x1b[31mERROR\x1b[0m bad page\n")
        os.close(output.writer)
        assert output.excerpt() == "ERROR bad page"
    assert (tmp_path / "n1.log").read_text() == "ERROR bad page\n"


@pytest.mark.slow
@skip_without("virtual-servers")
def test_in_virtual_time_conditions_commands_and_exits_see_plain_lines():
    say = r"printf '\033[31mERROR\033[0m bad page\n'"
    chaos = [
        {"when": 'node logs "ERROR bad"', "for": "10ms", "pause": {"nodes": "n1"}, "allow_empty": True},
        {"at": "100ms", "for": "10ms", "command": {"nodes": "n1", "run": say}},
    ]
    run = witness(nodes=1, system=server(run=[SERVE, f"sleep 0.8; {say}"]), chaos=chaos)
    (exited,), (ended,) = run.events(ProcessExited), run.events(ShellEnded)
    assert exited.event.log.endswith("ERROR bad page")
    assert ended.event.output == "ERROR bad page"
    assert run.events(Logged)
    assert run.logged("n1", "ERROR")


@pytest.mark.parametrize("frames", [0, 17])
def test_a_banner_does_not_hide_the_cause_of_a_panic(frames):
    log = excerpt(("started\n" + BANNER + PANIC + "  16: <unknown>\n" * frames).encode())
    assert fatal_line(log) == "panicked at src/system.rs:286:50: Corrupt node_key file"
    assert crash_cause(log, -6).endswith("Corrupt node_key file")
