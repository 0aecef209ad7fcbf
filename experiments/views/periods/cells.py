"""All that a cell says of one design's users, in a period or under a scenario."""

from collections.abc import Collection, Iterator, Sequence

from splitbrain.experiments.results.harms.cells.phrases import harm_text
from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.results.harms.cells.words import in_runs, to_the_end
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.harms.severity import GRAVE, is_grave
from splitbrain.experiments.results.periods.cell import Cell
from splitbrain.experiments.results.periods.measures import measures_of
from splitbrain.experiments.views.periods import details
from splitbrain.experiments.views.periods.final_state import final_statements
from splitbrain.experiments.views.periods.phrases import AFTER_HEAL, Phrases
from splitbrain.experiments.views.tables.table import ALL_ANSWERED, NO_HARM, HarmCell

CLIENTS_LOST = Statement("clients lost", "unknown")
NO_REQUESTS = Statement("no requests", "unknown")
SLOWNESS_UNKNOWN = Statement("slowness unknown", "unknown")


def harm_cell(statements: Sequence[Statement], cell: Cell, *, with_measures: bool) -> HarmCell:
    """Some statements with the numbers of their cell, but without its requests."""
    if not cell.periods:
        return HarmCell(tuple(statements))
    measures = measures_of(cell) if with_measures else None
    return HarmCell(tuple(statements), severity=_severity(cell), measures=measures)


def _severity(cell: Cell) -> tuple[float, ...]:
    """By the time without answers within the period, and by the other parts only in a tie."""
    return (
        max((min(time.whole.high_ms, time.lengths.high_ms) for time in cell.unanswered), default=0),
        cell.unserved,
        sum(share.requests for share in cell.above_usual("stale")),
        max((latency.raised_ms for latency in cell.latencies), default=0),
        max((share.longest_ms for share in cell.unusual("slow")), default=0),
    )


def on_users(cell: Cell, *, is_usual_period: bool = False, is_tested: bool = True) -> Iterator[Statement]:
    """What users got, the medians first, and then why. The cell must have a period."""
    phrases = Phrases(cell, is_usual_period=is_usual_period)
    of_users = [*phrases.of_failures(), *phrases.of_answers()]
    after_heal = list(_after_heal(cell.after_heal, of_users)) if cell.after_heal else []
    late_runs = details.late_runs(cell)
    if not of_users and not after_heal and is_tested:
        yield from _no_harm(cell, is_late=bool(late_runs))
    yield from sorted(of_users, key=lambda statement: statement.is_of_worst_run)
    yield from details.causes(cell)
    yield from after_heal
    yield from details.of_servers(cell)
    if late_runs and (of_users or after_heal):
        yield Statement(f"the machine was overloaded{in_runs(late_runs, len(cell.periods))}", "unknown")
    if _has_lost_clients(cell):
        yield CLIENTS_LOST


def _after_heal(cell: Cell, before: Sequence[Statement]) -> Iterator[Statement]:
    """What was not yet as usual, without repeating the latencies that stay."""
    if cell.latencies and _latencies_without_end(cell) == [said for said in before if said.aspect == "waits"]:
        end = to_the_end(any(latency.lasts_to_end for latency in cell.latencies))
        yield Statement(f"these latencies stay after the heal{end}", "waits")
        cell = cell._replace(latencies=())
    for statement in Phrases(cell, is_usual_period=False).of_answers():
        if statement.aspect != "usual":
            yield statement._replace(text=AFTER_HEAL + statement.text, has_column=False)


def _latencies_without_end(cell: Cell) -> list[Statement]:
    latencies = [latency._replace(lasts_to_end=False) for latency in cell.latencies]
    return list(Phrases(Cell(cell.periods, latencies=latencies), is_usual_period=False).of_answers())


def _has_lost_clients(cell: Cell) -> bool:
    """Whether some run had lost clients by the end of the period, whose requests it therefore lacks."""
    for period in cell.periods:
        if any(client.time_ns < period.spans[-1].end_ns for client in period.run.summary.lost_clients):
            return True
    return False


def _no_harm(cell: Cell, *, is_late: bool) -> Iterator[Statement]:
    """What a cell says of users who have no phrase. It is `no impact` only if the runs show that."""
    if not any(period.run.users for period in cell.periods) or _has_lost_clients(cell):
        return
    runs = [Run(period.run.plan, period.run.summary) for period in cell.periods]
    if not cell.has_requests:
        yield NO_REQUESTS
    elif is_late:
        yield SLOWNESS_UNKNOWN
    elif any(is_grave(harm) for run in runs for harm in run.impact.harms) or any(final_statements(runs)):
        yield ALL_ANSWERED  # a failed check or a loss may come from any period
    else:
        yield NO_HARM


def on_lost_requests(
    runs: Sequence[Run], unreadable: Collection[str], *, is_usual_period: bool = False
) -> Iterator[Statement]:
    """That the requests of some runs can't be read. If that holds for all, the harms in the first one's summary."""
    lost = sum(summary.run in unreadable for _, summary in runs)
    if lost:
        yield Statement(f"the requests can't be read{in_runs(lost, len(runs))}", "unknown")
    if lost == len(runs):
        impact = runs[0].impact
        for harm in impact.usual_harms if is_usual_period else (*impact.usual_harms, *impact.harms):
            if harm.kind not in GRAVE:
                yield Statement(harm_text(harm, impact.users), harm.kind)
