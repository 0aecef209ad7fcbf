"""The page of several runs with their own pages in the same file, small enough to be mailed."""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Any

from splitbrain.experiments.compare.sides.pairing import Runs
from splitbrain.experiments.define.plan.plan import matrix_label
from splitbrain.experiments.pipeline.run_pages import page_of_run, scene_of, stored_scene, users_of
from splitbrain.experiments.pipeline.scenario_pages import page_of_scenarios
from splitbrain.experiments.pipeline.side_pages import page_of_sides
from splitbrain.experiments.results.store import StoredRun, StoreError
from splitbrain.experiments.results.store.errors import DamagedRun
from splitbrain.experiments.results.store.source import opened
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.report import overlay
from splitbrain.experiments.views.report.comparison_page import Drawn, PageOptions
from splitbrain.experiments.views.report.markup import Markup
from splitbrain.experiments.views.report.page import Page
from splitbrain.experiments.views.report.tally import failure_examples, has_failed_check, is_ok

MOST_RUNS = 50  # that are drawn over time and get their own page
MOST_BYTES = 8_000_000  # of those pages together
MOST_MESSAGES = 160_000  # of those pages together; each takes about 20 bytes


def with_runs(sides: Sequence[Runs], options: PageOptions) -> Page:
    """The page of sides with the runs' pages, or of scenarios. An unreadable run is only counted. Raises DamagedRun."""
    if survival := page_of_scenarios(sides, stored_scene, options, pages={}):
        return survival
    runs = by_interest(sides)
    chosen = runs[:MOST_RUNS]
    width_ns, most_messages = overlay.bin_width_ns(runs), MOST_MESSAGES // len(chosen)
    timelines: dict[str, overlay.Timeline] = {}
    scenes: dict[str, dict[str, Any]] = {}
    templates: dict[str, Markup] = {}
    room_bytes, has_fewer_messages = MOST_BYTES, False
    for run in chosen:
        try:
            with opened(run) as source:
                page = page_of_run(source, most_messages=most_messages)
                timelines[run.origin.run] = overlay.timeline(source, users_of(source), width_ns)
                scenes[run.origin.run] = scene_of(source)
        except DamagedRun:
            raise
        except StoreError, OSError:
            continue
        template = page.template(f"run-{run.origin.run}")
        if (size_bytes := len(template.encode())) <= room_bytes:
            templates[run.origin.run], room_bytes = template, room_bytes - size_bytes
            messages = page.data.get("messages")
            has_fewer_messages |= messages is not None and messages["count"] < messages["total"]
    shortened = list(_left_out(len(runs), chosen=len(chosen), drawn=len(timelines), included=len(templates)))
    if has_fewer_messages:
        shortened.append("The reports of the runs hold only some of their messages: those around anomalies and faults.")
    addresses = {run: f"#run-{run}" for run in templates}
    page = page_of_sides(sides, Drawn(addresses, timelines, scenes, shortened), options)
    return page._replace(inner=tuple(templates.values()))


def by_interest(sides: Sequence[Runs]) -> list[StoredRun]:
    """The runs in the order in which they get a page.

    The sides of one seed and matrix point stay together, since the charts compare them. The examples that the
    answer names come first. Then the matrix points take turns, each with its failed seeds first.
    """
    runs = list({run.path: run for side in sides for run in side.runs}.values())
    examples = {run.origin.run for run in failure_examples(runs).values()}
    cases: dict[tuple[str, int], list[StoredRun]] = {}
    for run in runs:
        cases.setdefault((matrix_label(run.plan.matrix), run.plan.seed), []).append(run)

    def interest(run: StoredRun) -> tuple[bool, bool, bool]:
        return run.origin.run in examples, has_failed_check(run), not is_ok(run)

    turns, order = Counter[str](), {}
    for point, seed in sorted(cases, key=lambda case: max(map(interest, cases[case])), reverse=True):
        turns[point] += 1
        order[point, seed] = (all(run.origin.run not in examples for run in cases[point, seed]), turns[point])
    return [run for case in sorted(order, key=order.__getitem__) for run in cases[case]]


def _left_out(total: int, *, chosen: int, drawn: int, included: int) -> Iterator[str]:
    """Sentences on the runs that the file holds less of."""
    if chosen < total:
        yield (
            f"The results and tables count all {total:,} runs. To keep this file small, its charts over time and its "
            f"reports of runs cover only {chosen}, seeds with failures first."
        )
    if drawn < chosen:
        yield f"The recordings of {counted(chosen - drawn, 'run')} could not be read, so their charts are missing."
    if included < drawn:
        yield f"To keep this file small, it omits the reports of {counted(drawn - included, 'run')} in the charts."
