"""Stories, pages and the shrinker read a verdict's violations: other words in its reason change nothing."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace
from support.command import splitbrain, write

from splitbrain.experiments.define.spec.document import parse
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.results.anomalies.contradictions import Interval, contradictions
from splitbrain.experiments.results.opening import find_run
from splitbrain.experiments.results.store.source import Source, opened
from splitbrain.experiments.run.trial import Trial, plan_of, try_document
from splitbrain.experiments.tools.search.counterexample.causal_story import causal_story
from splitbrain.experiments.tools.search.counterexample.shrink import shrink

pytestmark = pytest.mark.costly

WORDS = "log matching: operation 1 (read by process 1) of key k9 at index 2, and the leader of term 7; message 3"
LOST = """
name: lost
cluster: {nodes: 3, latency: lan}
system: {dynamo: {conflicts: lww}}
workload: {siblings: {clients: 6, rate: 60/s, keys: 2, settle: 1500ms}}
duration: 2500ms
check: [writes-kept]
"""
STALE = """
name: stale
cluster: {nodes: 3, latency: lan}
system: {dynamo: {r: 1, w: 1}}
workload: {register: {clients: 4, rate: 60/s, keys: 2}}
duration: 1500ms
chaos: [{at: 200ms, partition: {isolate: n1}, for: 1s}]
check: [linearizable]
"""
TWO_LEADERS = """
name: two-leaders
cluster: {nodes: 4, latency: lan}
system: {raft: {like: paper, mutant: half-is-majority}}
workload: {register: {clients: 1, rate: 10/s}}
duration: 1s
chaos: [{at: 0s, partition: {between: [[n1, n2], [n3, n4]]}, for: 900ms}, {at: 800ms, pause: {nodes: n1}, for: 50ms}]
check: [raft-safety]
"""
FILES = pytest.mark.parametrize("text", [LOST, STALE, TWO_LEADERS], ids=["lost", "stale", "two-leaders"])


def reworded(violations: tuple[Violation, ...]) -> tuple[Violation, ...]:
    return tuple(replace(violation, text=WORDS) for violation in violations)


@FILES
def test_a_story_selects_and_marks_the_same_lines(text: str) -> None:
    document = parse(text, "story.yaml").plain()
    trial, plan = try_document(document, with_digest=False), plan_of(document)
    (violations,) = trial.violations.values()
    story = causal_story(plan, reworded(violations))
    assert any(row.lstrip().startswith(">") for row in story)
    assert story == causal_story(plan, violations)


def test_a_shrink_keeps_the_same_property_and_gives_the_same_file() -> None:
    def try_reworded(document: Any, *, with_digest: bool) -> Trial:
        trial = try_document(document, with_digest=with_digest)
        violations = {name: reworded(cases) for name, cases in trial.violations.items()}
        return replace(trial, reasons=dict.fromkeys(trial.reasons, WORDS), violations=violations)

    document = parse(TWO_LEADERS, "story.yaml").plain()
    first, second = (
        shrink(document, violation="raft-safety", budget_runs=16, try_document=judge)
        for judge in (try_document, try_reworded)
    )
    assert (first.like, first.faults_after) == (("election safety",), 1)
    assert (second.like, second.document) == (first.like, first.document)


def marks(source: Source, change: Callable[[Verdict], Verdict]) -> list[list[Interval]]:
    """The bars of a page's pictures, if its verdicts were changed."""
    summary = source.stored.summary
    assert summary is not None
    verdicts = {name: change(verdict) for name, verdict in summary.verdicts.items()}
    stored = replace(source.stored, summary=replace(summary, verdicts=verdicts))
    return [picture.intervals for picture in contradictions(source._replace(stored=stored))[0]]


@FILES
def test_a_page_marks_the_same_with_other_words_and_for_a_run_of_an_earlier_release(text: str, tmp_path: Path) -> None:
    assert splitbrain("run", write(tmp_path, text), store=tmp_path / "runs").code == 1
    with opened(find_run(tmp_path / "runs", "@last")) as source:
        new = marks(source, lambda old: replace(old, reason=WORDS, evidence={}, violations=reworded(old.violations)))
        old = marks(source, lambda verdict: replace(verdict, violations=()))
    assert any(bar.mark == "stuck" for bar in new[0])
    assert new == old
