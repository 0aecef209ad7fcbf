"""`--junit FILE`: the result of `run` or `hunt` as JUnit XML, which CI services display.

The file has a failure or an error exactly if the command's exit code is not 0.
"""

from collections.abc import Callable, Sequence
from contextlib import nullcontext
from functools import wraps
from pathlib import Path
from typing import Any

import click

from splitbrain.cluster.whole_files import STANDARD_OUTPUT, write_output
from splitbrain.experiments.views.terminal.output import OK, Answer, Case, Command, answer_of, refusal, stdout_to_stderr
from splitbrain.experiments.views.terminal.output_paths import OutputFile


def junit_option(command: Command) -> Callable[..., Answer]:
    """Add `--junit` to a command that has the argument FILE. It goes below `answering`."""

    @wraps(command)
    def body(*, junit: Path | None, **options: Any) -> Answer:
        if junit is None:
            return command(**options)
        from splitbrain.experiments.views.exporters.guard import guard_output  # lazy: only with --junit

        guard_output(junit, "junit", inputs=[options["file"]])
        try:
            junit.parent.mkdir(parents=True, exist_ok=True)  # now, and not after an hour's hunt
        except OSError as error:
            return _not_written(junit, error)
        from splitbrain.experiments.results.store.output_files import named_outputs  # lazy: only with --junit

        named_outputs.add(junit.absolute())
        with stdout_to_stderr() if junit == STANDARD_OUTPUT else nullcontext():  # the user's code may print
            answer = answer_of(command, options)
        try:
            write_output(junit, [xml_of(Path(options["file"]).stem, _cases_of(answer))])
        except OSError as error:
            refused = _not_written(junit, error)
            return Answer(answer.document | refused.document, answer.view, refused.code)
        return answer

    text = "Also write the result as JUnit XML, for CI."
    return click.option("--junit", type=OutputFile(), metavar="FILE", help=text)(body)


def _not_written(path: Path, error: OSError) -> Answer:
    return refusal([f"--junit {path} can't be written: {error.strerror or error}"])


def _cases_of(answer: Answer) -> list[Case]:
    """The answer's cases, and one more if the command did not get to its end."""
    cases = list(answer.cases())
    if "error" in answer.document or (answer.code != OK and not any(case.problem for case in cases)):
        error = answer.document.get("error", f"the command ended with exit code {answer.code}")
        cases.append(Case("command", problem=error.splitlines(), is_error=True))
    return cases


def xml_of(suite: str, cases: Sequence[Case]) -> bytes:
    """The file for one test suite."""
    from xml.etree.ElementTree import Element, SubElement  # lazy: few commands write XML

    from splitbrain.experiments.views.terminal.junit_xml import add_outcome, document  # lazy: as above

    attributes = {"name": suite, "time": f"{sum(case.time_s for case in cases):.3f}"}
    root = Element("testsuites", attributes)
    parent = SubElement(root, "testsuite", attributes)
    for case in cases:
        element = SubElement(parent, "testcase", classname=suite, name=case.name, time=f"{case.time_s:.3f}")
        if case.problem:
            lines = [*case.problem, *filter(None, [case.skipped])]
            add_outcome(element, "error" if case.is_error else "failure", lines)
        elif case.skipped:
            add_outcome(element, "skipped", [case.skipped])
        if case.output:
            SubElement(element, "system-out").text = case.output
    return document(root)
