"""`--junit FILE`: the result of `run` or `hunt` as JUnit XML, which CI services display.

The file has a failure or an error exactly if the command's exit code is not 0.
"""

from collections.abc import Callable, Sequence
from functools import wraps
from pathlib import Path
from typing import Any

import click

from splitbrain.cluster.whole_files import write_output
from splitbrain.experiments.text.printable import printable
from splitbrain.experiments.views.terminal.output import OK, Answer, Case, Command, answer_of, refusal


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
        answer = answer_of(command, options)
        try:
            write_output(junit, [xml_of(Path(options["file"]).stem, _cases_of(answer))])
        except OSError as error:
            refused = _not_written(junit, error)
            return Answer(answer.document | refused.document, answer.view, refused.code)
        return answer

    text = "Also write the result as JUnit XML, for CI."
    return click.option("--junit", type=click.Path(path_type=Path, dir_okay=False), metavar="FILE", help=text)(body)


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
    """One test suite, in UTF-8. Characters that XML can't hold become escape sequences such as \\x1b."""
    from xml.etree.ElementTree import Element, SubElement, indent, tostring  # lazy: few commands write XML

    errors = sum(bool(case.problem) and case.is_error for case in cases)
    skipped = sum(bool(case.skipped) and not case.problem for case in cases)
    totals = {
        "name": printable(suite),
        "tests": str(len(cases)),
        "failures": str(sum(bool(case.problem) for case in cases) - errors),
        "errors": str(errors),
        "time": f"{sum(case.time_s for case in cases):.3f}",
    }
    root = Element("testsuites", totals)
    parent = SubElement(root, "testsuite", totals, skipped=str(skipped))
    for case in cases:
        names = {"classname": printable(suite), "name": printable(case.name)}
        element = SubElement(parent, "testcase", names, time=f"{case.time_s:.3f}")
        if case.problem:
            problem = SubElement(element, "error" if case.is_error else "failure", message=printable(case.problem[0]))
            problem.text = printable("\n".join([*case.problem, *filter(None, [case.skipped])]))
        elif case.skipped:
            SubElement(element, "skipped", message=printable(case.skipped))
        if case.output:
            SubElement(element, "system-out").text = printable(case.output)
    indent(root)
    xml: bytes = tostring(root, "utf-8", xml_declaration=True)
    return xml + b"\n"
