"""How a run ended, in one sentence; then each verdict and each expectation, with what it means and why."""

from collections.abc import Mapping, Sequence
from functools import cache
from types import MappingProxyType

from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.measure.metrics.client_waits import clients_ran_out
from splitbrain.experiments.results.judge import named_checkers
from splitbrain.experiments.results.overview.broken import all_broken
from splitbrain.experiments.results.overview.caveats import caveats, of_missing_values
from splitbrain.experiments.results.overview.check_results import EXPECTED_FAILURE, checked_text
from splitbrain.experiments.results.overview.expectations import checker_of, references
from splitbrain.experiments.results.overview.measured import value_words
from splitbrain.experiments.results.store import Expected, StoredRun, Summary
from splitbrain.experiments.text.node_ranges import short_lists
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.reference import glossary
from splitbrain.experiments.views.report.elements import note, remark, titled
from splitbrain.experiments.views.report.markup import Child, Markup, h, with_code
from splitbrain.experiments.views.report.words import SIGNS, State, table, word

NAMED = 3  # the most failed checks and expectations named in a page's header


def ending(stored: StoredRun) -> tuple[State, str, str]:
    """How a run ended: its display state, a short title, and a sentence with the reason."""
    summary = stored.summary
    if summary is None:
        reason = "This run has not been checked. The report shows what it has recorded so far."
        return "unsure", stored.state.capitalize(), reason
    if summary.failed is not None:
        return "bad", "Failed", f"An error ended the run: {summary.failed}"
    if summary.interrupted:
        return "unsure", "Interrupted", "The run was interrupted before its end. The report shows what it has recorded."
    counted = _counted(stored, summary)
    if summary.ok:
        return "ok", "Ok", counted
    if not any(verdict.valid is False for verdict in summary.verdicts.values()) and all(
        line.holds is not False for line in summary.expect
    ):
        return "unsure", "Unknown", f"{counted} Something could not be checked, and unknown does not count as passed."
    return "bad", "Not ok", counted


def _counted(stored: StoredRun, summary: Summary) -> str:
    """The number of checks and expectations that hold. A check that an expectation names is judged by that alone."""
    named = set(named_checkers(stored.plan))
    results = [verdict.valid is True for name, verdict in summary.verdicts.items() if name not in named]
    shown = sorted(name for name in named if summary.ok and summary.verdicts[name].valid is False)
    parts = [f"{', '.join(shown)} failed, as this file expects."] if shown else []
    if results:
        parts.append(_share(results, "other check" if named else "check"))
    if summary.expect:
        parts.append(_share([line.holds is True for line in summary.expect], "expectation"))
    return " ".join(parts) or "Nothing was checked or expected of this run."


def _share(results: Sequence[bool], noun: str) -> str:
    """A sentence on how many checks or expectations hold."""
    if len(results) == 1:
        return f"The {noun} {'passed' if results[0] else 'did not pass'}."
    if all(results):
        return f"All {len(results)} {noun}s passed."
    return f"{sum(results)} of {len(results)} {noun}s passed."


def outcome(stored: StoredRun) -> Markup:
    """The banner at the top of a page: how the run ended, what failed, and why."""
    state, words, sentence = ending(stored)
    if (summary := stored.summary) is None:
        return banner(state, words, sentence)
    broken = all_broken(summary.beside_harms)
    failed_checks = [name for name, verdict in summary.verdicts.items() if verdict.valid is False]
    sign = SIGNS[state]
    if broken and state != "ok":
        names = [failure.name for failure in broken]
        more = f" and {len(names) - NAMED} more" if len(names) > NAMED else ""
        words = f"{words}: {', '.join(names[:NAMED])}{more}"
    elif any(failure.outcome == EXPECTED_FAILURE for failure in broken):
        state, sign, words = "unsure", SIGNS["bad"], EXPECTED_FAILURE.capitalize()
    if summary.why_partial:
        words = f"{words} ({summary.why_partial})"
    if untested := summary.steps_called_untested:
        state, words = "unsure" if state == "ok" else state, f"{words}, {counted(len(untested), 'step')} not tested"
    reasons: list[Child] = [
        h("p", h("b", f"{failure.headline}: "), failure.because)
        for failure in broken
        if failure.name not in failed_checks  # the page shows their anomalies
    ]
    if summary.untested:
        reasons.append(h("p", h("b", "Untested: "), f"{'; '.join(summary.untested)}."))
    return banner(state, words, sentence, reasons, sign=sign)


def banner(state: State, words: str, sentence: str, reasons: Sequence[Child] = (), *, sign: str = "") -> Markup:
    """A coloured banner with a short title, a sentence, and the reasons."""
    symbol = h("span", sign or SIGNS[state], cls="sign", aria_hidden="true")
    body = h("div", h("strong", words), h("p", sentence), reasons)
    return h("div", symbol, body, cls=f"outcome {state}", id="outcome", data_state=state)


def section(summary: Summary | None, commands: dict[str, str]) -> Markup:
    """Each verdict and expectation, and the follow-up commands."""
    if summary is None:
        return titled("Checks", command_list(commands))
    parts: list[Child] = []
    if summary.verdicts:
        parts.append(_checks(summary))
    if summary.expect:
        parts.append(expectations(summary.expect, summary.metrics))
    if not parts:
        parts.append(h("p", "The file names no checks and no expectations.", cls="empty"))
    in_header = clients_ran_out(summary.metrics)
    parts += [note(f"Note: {short_lists(text)}") for text in summary.notes if text != in_header]
    parts += [note(f"Note: {line}.") for line in of_missing_values(summary.no_value, labelled=True)]
    return titled("Checks", parts, command_list(commands))


def _checks(summary: Summary) -> Markup:
    rows: list[list[Child]] = []
    for name, verdict in summary.verdicts.items():
        reason = verdict.reason or f"{checked_text(name, verdict)}."
        rule = remark(_checker_lines().get(name, ""))
        rows.append([name, word(verdict.valid), (reason, rule)])
    return table(["check", "result", "details"], rows, stack=True)


def expectations(lines: Sequence[Expected], metrics: Mapping[str, float] = MappingProxyType({})) -> Markup:
    """Each expectation, the value that it was judged by, what that is, and what it leaves out.

    Args:
        metrics: the run's metrics; empty for a group, which gets no notes on what is left out.
    """
    rows: list[list[Child]] = []
    for line in lines:
        left_out = [line.reason] if isinstance(line.reason, str) else caveats(line.text, metrics)
        measured = h("span", with_code(_meaning(line.text)), cls="meaning"), [remark(f"{text}.") for text in left_out]
        rows.append([line.text, word(line.holds), h("span", value_words(line), cls="still"), measured])
    return table(["expectation", "result", "value", "what is measured"], rows, stack=True)


def _meaning(text: str) -> str:
    """The meaning of an expectation: the formulas of its metrics, or what its checker verifies."""
    names = dict.fromkeys(reference.name for reference in references(text))
    formulas = [f"{name}: {METRICS[name].formula}" for name in names if name in METRICS]
    checker = checker_of(text)
    return "; ".join(formulas) or (_checker_lines().get(checker, "") if checker else "")


@cache
def _checker_lines() -> dict[str, str]:
    return {term.name: f"The rule: {term.line}" for term in glossary.checkers()}


def command_list(commands: dict[str, str]) -> Markup:
    """Shell commands, each with a button that copies it."""
    shown = []
    for label, command in commands.items():
        copy = h("button", "Copy", type="button", data_copy=command, aria_label=f"Copy: {command}")
        shown.append(h("div", label, cls="command-label"))
        shown.append(h("div", h("code", command, tabindex="0"), copy, cls="command"))
    return h("div", shown, cls="commands")
