"""docs/reference/formats.md: the names in history files, in `--json` documents and in exported metrics.

tests/documents/test_formats_page.py compares the page's written lists with the code.
"""

from typing import get_args

from splitbrain.experiments.measure.formats.fields import NAMES
from splitbrain.experiments.results.meters.families import FAMILIES, Family
from splitbrain.experiments.tools.debug.diagnosis.causes import Cause
from splitbrain.experiments.views.reference.markup import code_list, fill_page, table

_FIELD_MEANINGS = {
    "client": "the client that sent the operation",
    "f": "the function, such as read or write",
    "key": "the object that the operation reads or changes",
    "value": "the argument, or what a read returned",
    "input": "the function's argument",
    "result": "what a function other than a read returned",
    "call": "an operation's start time",
    "return": "the time of an operation's response",
    "time": "an event's time",
    "type": "the kind of event, or the outcome",
    "error": "the reason for a failure",
    "server": "the name or number of the server that responded; in EDN also Jepsen's `:node`",
    "final": "whether the operation is a final read",
    "run": "the run's id, in a table from `export`",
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
        causes=code_list(get_args(Cause)),
        metrics=table(("metric", "type", "other labels", "meaning"), map(_metric_row, FAMILIES.values())),
    )


def _metric_row(family: Family) -> tuple[str, ...]:
    labels = MORE_LABELS.get(family.name.removeprefix("splitbrain_"), "").split()
    return f"`{family.name}{'_total' if family.kind == 'counter' else ''}`", family.kind, code_list(labels), family.help
