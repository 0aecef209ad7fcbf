"""`splitbrain list`: list the store's runs from its index, or the built-in names."""

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import click
from rich.console import Console

from splitbrain.experiments.cli.filter_options import filter_in, filter_options, sort_option
from splitbrain.experiments.cli.list_columns import sort_keys_of, sorted_runs, with_labelled_metrics, with_whole_paths
from splitbrain.experiments.cli.list_groups import groups_of, print_rest
from splitbrain.experiments.cli.list_topics import BY_TOPIC, by_topic
from splitbrain.experiments.cli.list_view import print_runs
from splitbrain.experiments.results.store.filters import RunFilter, advice_on_tags, filtered
from splitbrain.experiments.results.store.index import Entry, entries, with_todays_metrics
from splitbrain.experiments.results.store.listed_plans import ListedPlans
from splitbrain.experiments.results.store.naming import looked_in
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.folding import print_to_stderr
from splitbrain.experiments.text.printable import one_line
from splitbrain.experiments.views.terminal.output import Answer, answering, is_json_output, plain_table, store_option
from splitbrain.experiments.views.terminal.whole_number import WholeNumber

ON_SCREEN = 20  # runs in a terminal, without --limit
WHAT = (
    "runs",
    "groups",
    "systems",
    "products",
    "faults",
    "workloads",
    "checkers",
    "models",
    "anomalies",
    "metrics",
    "profiles",
    "mutants",
    "adversaries",
    "targets",
    "conditions",
    "mixes",
    "scenarios",
    "terms",
    "keys",
    "experiments",
    "claims",
)


@click.command("list")
@click.argument("what", type=click.Choice(WHAT), default="runs", metavar="[WHAT]")
@click.argument("topic", required=False, metavar="[TOPIC|NAME]")
@filter_options
@sort_option
@click.option("--limit", type=WholeNumber(1), help="Show the first N. By default a terminal shows one screen of them.")
@store_option
@answering
def list_runs(
    what: str, topic: str | None = None, *, sort: Sequence[str] | None, limit: int | None, store: Path, **wanted: Any
) -> Answer:
    """List the runs of the store, newest first, or the names that a file can use.

    WHAT is one of runs, groups, experiments, claims, systems, products, faults, targets, conditions, mixes, workloads,
    checkers, models, anomalies, metrics, profiles, mutants, adversaries, scenarios, terms, keys.

    A run is labelled with the settings, faults or code in which it differs from the other runs of its experiment. If it
    is not ok, its line names a check or an expectation that failed. A group is the runs of one command, and its line
    says what changed since the previous group of its experiment.

    Experiments and systems are listed by topic; give a TOPIC to see the descriptions. After `metrics`, give the NAME of
    a system, a built-in experiment or a file to see only the metrics that apply to it.

    \b
    splitbrain list --not-ok
    splitbrain list --sort -latency_p99_ms --limit 10
    splitbrain list --where "latency_p99_ms[op=write] < 200ms AND fabric = 'ray'"
    splitbrain list --where 'cluster.fsync>=5ms' --sort system.raft.election_timeout,-availability
    splitbrain list groups
    splitbrain list faults
    splitbrain list experiments quorums
    splitbrain list metrics raft
    """
    filters = filter_in(wanted)
    if topic is not None and what not in (*BY_TOPIC, "metrics"):
        raise BadRequest(f"{topic}: only experiments, systems and metrics take a name; write `splitbrain list {what}`")
    if what not in ("runs", "groups"):
        if filters != RunFilter() or sort or limit:
            raise BadRequest(f"filters, --sort and --limit are for runs; `splitbrain list {what}` takes none")
        return by_topic(what, topic) if what in BY_TOPIC else _list_builtins(what, topic)
    all_entries = entries(store)
    problems = [entry.problem for entry in all_entries if entry.state == "unreadable"]
    for problem in problems:
        print_to_stderr(one_line(problem))
    left_out = {"left_out": problems} if problems else {}
    readable = [entry for entry in all_entries if entry.state != "unreadable"]
    plans, matches = ListedPlans(store), list(filtered(store, readable[::-1], filters))
    keys = sort_keys_of(sort)
    matches = with_todays_metrics(store, matches, if_named_in=" ".join(key.name for key in keys))
    matches, keys = with_labelled_metrics(matches, plans, keys)
    keys = with_whole_paths(matches, plans, keys)
    matches = sorted_runs(matches, plans, keys)
    if what == "groups" and matches:
        groups = groups_of(matches, limit, store=store, stored=all_entries)
        return groups._replace(document=groups.document | left_out)
    matches = matches[:limit]
    if is_json_output():
        matches = with_todays_metrics(store, matches)

    def view(out: Console) -> None:
        if matches:
            shown = matches[:ON_SCREEN] if out.is_terminal and limit is None else matches
            print_runs(out, with_todays_metrics(store, shown), plans, [key.name for key in keys], stored=readable)
            print_rest(out, len(shown), len(matches))
            if out.is_terminal and len({entry.group for entry in matches}) < len(matches):
                out.print("runs by group: splitbrain list groups")
        elif readable:
            out.print(f"none of the {len(readable):,} runs in {store} matches", soft_wrap=True)
            if advice := advice_on_tags(filters):
                out.print(advice, soft_wrap=True, markup=False)
        else:
            out.print(f"no runs in {looked_in(store)}; `splitbrain run FILE` makes one", soft_wrap=True)

    return Answer({what: [row(store, entry) for entry in matches], **left_out}, view)


def _list_builtins(what: str, applying_to: str | None) -> Answer:
    """List the built-in names of one kind, each with a one-line description."""
    from splitbrain.experiments.cli.built_in_names import terms_of  # lazy: listing runs needs none of them

    terms = terms_of(what, applying_to)

    def view(out: Console) -> None:
        table = plain_table(what, "what it is")
        for term in terms:
            table.add_row(term.name, term.line)
        out.print(table)
        out.print()
        out.print("more on each: splitbrain explain NAME")
        if what == "metrics" and applying_to is None:
            out.print("only those of one system or experiment: splitbrain list metrics raft")

    return Answer({what: [{"name": term.name, "line": term.line} for term in terms]}, view)


def row(store: Path, entry: Entry) -> dict[str, Any]:
    """A run as a JSON row; `ok` is null until it is judged. For metrics with labels see `show` and `sql`."""
    return {
        "run": entry.run,
        "dir": str(store.absolute() / entry.folder),
        "state": entry.state,
        "created_ns": entry.created_ns,
        "group": entry.group,
        "experiment": entry.experiment,
        "variant": entry.variant,
        "fabric": entry.fabric,
        "seed": entry.seed,
        "params": entry.params,
        "ok": entry.ok,
        "tags": entry.tags,
        "note": entry.note,
        "stopped": entry.stopped,
        "too_small": entry.too_small,
        "digest": entry.digest,
        "metrics": entry.metrics,
    }
