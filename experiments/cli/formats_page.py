"""docs/reference/formats.md: the names in history files, in `--json` documents and in exported metrics.

tests/documents/test_formats_page.py compares the page's hand-written tables with the code.
"""

from splitbrain.experiments.measure.formats.fields import NAMES
from splitbrain.experiments.results.meters.families import FAMILIES, Family
from splitbrain.experiments.views.reference.markup import code_list, fill_page, table

_FIELD_MEANINGS = {
    "client": "the caller",
    "f": "the function",
    "key": "the object",
    "value": "the argument, or what a read returned",
    "input": "the argument",
    "result": "the result",
    "call": "an operation's start time",
    "return": "the time of its response",
    "time": "an event's time",
    "type": "the kind of event, or the outcome",
    "error": "the reason for a failure",
    "server": "the server that answered, by its name or number; in EDN also Jepsen's `:node`",
    "final": "whether it is a final read",
    "run": "the run, in a table from `export`",
    "seeks": "whether a Kafka consumer restarts at the beginning",
}


MORE_LABELS = {
    **dict.fromkeys(("user_requests_due", "user_requests_ended"), "workload class"),
    "served_share": "users",
    "run_info": "group experiment variant fabric system seed",
    "operations": "outcome",
    "requests": "service caller outcome",
    "request_latency_seconds": "service caller",
    "node_role": "role",
    **dict.fromkeys(("groups", "groups_led", "groups_term_max", "groups_omitted"), "service"),
    **dict.fromkeys(("group_leaders", "group_term", "group_commit_index"), "service replica_group"),
    **dict.fromkeys(("faults_injected", "faults_active"), "fault"),
    "messages": "fate",
    **dict.fromkeys(("own_counter", "own_gauge", "own_metric", "run_metric"), "name"),
    "check_passed": "check",
    "check_result": "check result",
}


def formats_md() -> str:
    """The whole page."""
    fields = ((_FIELD_MEANINGS[field], code_list(names)) for field, names in NAMES.items())
    return fill_page(
        "formats",
        fields=table(("field", "names"), fields),
        metrics=table(("metric", "type", "other labels", "meaning"), map(_metric_row, FAMILIES.values())),
    )


def _metric_row(family: Family) -> tuple[str, ...]:
    labels = MORE_LABELS.get(family.name.removeprefix("splitbrain_"), "").split()
    return f"`{family.name}{'_total' if family.kind == 'counter' else ''}`", family.kind, code_list(labels), family.help
