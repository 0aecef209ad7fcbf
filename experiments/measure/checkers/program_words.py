"""Rewords the verdicts of general checkers for the author of a program, who knows its servers and error codes."""

import re
from collections.abc import Mapping

from msgspec.structs import replace

from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.programs import protocol_error, server_names

CALLER = re.compile(r"by (?:process |c\d+/)(\d+)")  # as `named` writes it


def with_servers(text: str, servers: Mapping[int, str]) -> str:
    """A sentence that names the server of each operation, in place of a client process that no program sees."""
    return CALLER.sub(lambda match: f"at {servers.get(int(match[1]), 'a server')}", text)


def for_programs(verdict: Verdict, run: Recording) -> Verdict:
    """An invalid verdict with the servers' names, and with the rule for definite errors if it rests on one."""
    servers, rule = server_names(run), ""
    operations = (run.history[ref.index] for violation in verdict.violations for ref in violation.operations)
    if failed := next((operation for operation in operations if operation.outcome == "fail"), None):
        request = f"{failed.function} of {failed.invoke_ns / 1e9:.3f} s"
        answer = f"{servers.get(failed.process, 'A server')} answered the {request} with {protocol_error(failed)}"
        rule = f". {answer}, so it must have no effect; if it may have one, respond with error 13 (crash)"
    violations = tuple(replace(one, text=with_servers(one.text, servers)) for one in verdict.violations)
    return replace(verdict, reason=with_servers(verdict.reason, servers) + rule, violations=violations)
