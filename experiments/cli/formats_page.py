"""docs/reference/formats.md: the names in history files, in `--json` documents and in exported metrics.

tests/documents/test_formats_page.py compares the tables that are written out here with the code.
"""

from splitbrain.experiments.diagnosis.causes import Cause
from splitbrain.experiments.exporters.families import FAMILIES, Family
from splitbrain.experiments.formats.fields import NAMES
from splitbrain.experiments.reference.markup import code_list, page, table

_FIELDS = """\
A [history file](../guides/histories.md) may use any of these names. Case and punctuation are ignored, so `clientId`
and `client_id` are `clientid`. If a record has several names of one field, the first in this list counts.
A file may be compressed with gzip, bzip2 or xz. Lines are limited to 16 MiB, and values to 64 levels of nesting."""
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
    "final": "whether it is a final read",
    "run": "the run, in a table from `export`",
    "seeks": "whether a Kafka consumer restarts at the beginning",
}

_LEVELS = """\
Besides [the main levels](../guides/isolation.md#choose-a-level), `--consistency` and the option `consistency` of a
check accept Elle's other names:"""
_OTHER_LEVELS = {
    "read-uncommitted monotonic-atomic-view read-atomic causal-cerone causal consistent-view "
    "parallel-snapshot-isolation": "decided for lists, registers and predicates",
    "strong-session-… strong-…": "as the base level, with process order or real-time order",
    "ROLA prefix": "decided if reads show the order of writes, or the history is short",
    "cursor-stability monotonic-view monotonic-snapshot-read forward-consistent-view "
    "update-serializable": "unknown unless a violation is found or a stronger level holds",
}

_VERDICTS = """\
`splitbrain check --json` prints `valid` (`true`, `false` or `"unknown"`), `explanation`, `anomalies` and `violations`.
For transactions, `keeps` lists the strongest levels that hold, and `breaks` the weakest that don't.

`splitbrain compare --json` prints `result` (one sentence), `worse`, `metrics`, `judged` (checks and expectations),
`differs` (settings) and more. Side `a` is the baseline. `experiments/compare/comparison.py` defines every field."""

_SPANS = """\
[`splitbrain trace`](../guides/traces.md) divides the latency of an operation into these parts:

- `link`, `queue` and `cpu` are a message's time on the network, waiting at the receiver, and being processed.
- `disk` is the wait for the sender's writes to become durable.
- `wait` is time inside a node, such as a batch timer or a client's backoff.
- `backlog` is the wait for a free client.
- `handler` and `turn` are real execution and scheduling time on Ray.
- `unknown` is time that the recording doesn't explain."""

_MAELSTROM = """\
[`splitbrain maelstrom test`](../guides/programs.md#differences-from-maelstrom) differs from Maelstrom in these details:

- A read must not list a value twice, or return one that no client has sent, such as 0 for a missing key
  (transactions: from `read-committed` up). A request that got a definite error must have no effect, in sets and
  counters too. A listed offset must not pass a record that was never committed.
- An en dash counts as a hyphen, and the test also takes its options from behind `--`. Both give a warning.
- `results.json` repeats `results.edn`. Events in `history.edn` have `:node`, and the `:operation` that verdicts name.
- A run without requests is unknown. A function that never succeeds makes a run invalid only after 20 attempts.
- Broadcast and g-set check the final read of every server."""

_ORDER = """\
[The key `order`](../guides/counterexamples.md#orders) lists every step of a run.

A message that is delivered twice is a duplicate. A program's messages are named by their body's `type`.

No timer fires early: the clock moves to its deadline. A node first fires its earlier timers, and those that were due
before a delivered message was sent. Impossible steps are skipped, and a note lists them.

`cut` loses the messages that are under way on a link, and all that are sent on it until `heal`.

With `order_after`, which `splitbrain ui` writes, the run begins as usual and the order takes over after that many
steps of the simulator. These include internal ones, so a change of the code may move that point. From there:

- Workloads and `chaos` stop, and `duration` no longer ends the run. Leave `duration` as it is, since the earlier steps
  depend on it. Rates and uptime mean little for such a run.
- Messages, timers and syncs that are under way wait for their steps. `nth` counts from these messages.
- A server that is down stays down until `start`, and a partition's links stay cut until `heal`. Faults of clocks and
  disks stay in force; pauses, CPU models and other faults of links or clients end. A report draws
  each fault up to the end of the order.
- With `transport: tcp`, messages arrive once and in order. They wait on a cut link, and are lost if their receiver
  restarts."""

_OUTPUT_FILES = """\
A file is written as `.splitbrain-*.part` and then renamed, so an error leaves the old file intact. A symbolic link that
you name is followed, and a write-protected file is refused. Pipes, devices, mounted files and files in read-only
folders can't be replaced atomically."""

KAFKA_HISTORY = """\
{:process 3, :type :invoke, :f :assign, :value [1], :seek-to-beginning? true}
{:process 3, :type :ok, :f :assign, :value [1], :seek-to-beginning? true}
{:process 4, :type :invoke, :f :txn, :value [[:send 1 42]]}
{:process 4, :type :ok, :f :txn, :value [[:send 1 [7 42]]]}
{:process 3, :type :invoke, :f :txn, :value [[:poll]]}
{:process 3, :type :ok, :f :txn, :value [[:poll {1 [[7 42]]}]]}"""
_KAFKA = f"""\
`splitbrain check FILE --model kafka` reads the histories of Jepsen's and Maelstrom's Kafka tests, as EDN or JSON. A
process assigns partitions to itself or subscribes to them, and its transactions send and poll records:

```edn
{KAFKA_HISTORY}
```

Here the value 42 got offset 7 of partition 1, and the poll returned it. The value of `commit_offsets` and
`list_committed_offsets` maps partitions to offsets, and `crash` has no value."""

CLAIM_KEYS = {
    ("id", "experiment", "command"): "the claim's number, its experiment, and the command that runs it",
    ("says",): "the claim in one sentence",
    ("figure",): "the claimed value of its first statement, or the expectation that tests it",
    ("measured",): "for each fabric, that statement's `median`, `low`, `high` and `runs`, or whether its expectation "
    "holds; `null` if it was not measured",
    ("headline_verdict",): "the verdict of the statements with `headline: true`, or of all if none has it",
    ("verdict",): "the verdict of all statements: `holds`, `disagrees` if any does, or `unjudged` (shown as untested)",
    ("ok", "because"): "whether all results are as the file declares, and why the claim disagrees or is not ok",
    ("statements",): "for each fabric, every statement with the keys of its file, its measurement and its verdict",
    ("unmet",): "the expectations and checks that failed",
    ("lost",): "runs without a result, each with `experiment`, `variant`, `place`, `fabric`, `seed` and `why`",
}

CAUSES: dict[Cause, str] = {
    "none": "There was no spike, and every request was answered.",
    "unclear": "No cause explains enough of the wait, there are too few operations, or the machine was too small.",
    "slow-disk": "Each disk sync takes longer.",
    "slow-queries": "Each query takes longer, and their number has not risen.",
    "slow-processor": "Each request takes more CPU time.",
    "slow-code": "Requests wait longer inside a function, without delaying other requests.",
    "saturated-workers": "Requests wait for workers that others occupy.",
    "saturated-connections": "Requests wait for connections that others occupy.",
    "lock-contention": "Requests wait for locks that others hold.",
    "pause": "A server did nothing while messages waited, as in a garbage collection.",
    "memory-pressure": "More reads go to the disk.",
    "network": "Each message takes longer.",
    "partition": "Links lose all messages for a time.",
    "message-loss": "Links lose some messages.",
    "deployment": "Servers restarted with another version.",
    "configuration-change": "Servers restarted with other settings.",
    "restart": "A server was down, and came back unchanged.",
    "crash": "A server was down until the clients stopped.",
    "more-calls": "Services make more calls for each operation.",
    "traffic-surge": "Clients send more requests.",
    "hot-key": "More of the requests are for one key.",
}

_OMITTED = """\
A command that exports data warns on standard error about each count below that is not 0. With `--json`, the messages
are under `warnings` and the counts under `omitted`."""
OMITTED = {
    "unfinished_operations": ("trace, prometheus", "operations that never ended"),
    "crossing_operations": ("trace", "operations that were open at `--from` or `--until`"),
    "unsent_operations": ("trace, export", "operations of an open loop for which no client was free"),
    "unfinished_calls": ("trace", "calls between services that were open at the end of the trace"),
    "lost_messages": ("trace --to otlp", "messages that were dropped or never handled"),
    "truncated_spans": ("trace --to otlp", "spans too large for one request, whose texts were shortened"),
    "faults_between_samples": ("prometheus", "faults that began and ended between two samples"),
    "groups": ("prometheus, grafana push", "replica groups without series of their own"),
    "non_finite": ("sql", "values that are NaN or infinite, which JSON shows as `null`"),
}

_PROMETHEUS = """\
[The exporter](../guides/prometheus.md) gives every metric the label `run`. Metrics of nodes also have `node` and
`region`, and metrics of operations have `op` and the client's `region`."""
MORE_LABELS = {
    "run_info": "group experiment variant fabric system seed",
    "operations": "outcome",
    "requests": "service caller outcome",
    "request_latency_seconds": "service caller",
    "node_role": "role",
    **dict.fromkeys(("groups", "groups_led", "groups_term_max", "groups_omitted"), "service"),
    **dict.fromkeys(("group_leaders", "group_term", "group_commit_index"), "service replica_group"),
    **dict.fromkeys(("faults_injected", "faults_active"), "fault"),
    "messages": "fate",
    **dict.fromkeys(("own_counter", "own_gauge", "own_metric"), "name"),
    "check_passed": "check",
}


def formats_md() -> str:
    """The whole page."""
    fields = ((_FIELD_MEANINGS[field], code_list(names)) for field, names in NAMES.items())
    levels = ((code_list(names.split()), text) for names, text in _OTHER_LEVELS.items())
    omitted = ((f"`{name}`", code_list(users.split(", ")), text) for name, (users, text) in OMITTED.items())
    return page(
        "Input and output formats",
        *("## Fields of a history", _FIELDS, table(("field", "names"), fields)),
        *("## Kafka histories", _KAFKA),
        *("## Names of isolation levels", _LEVELS, table(("levels", "verdict"), levels)),
        *("## Maelstrom's options and results", _MAELSTROM),
        *("## Steps of an order", _ORDER),
        *("## Output files", _OUTPUT_FILES),
        *("## Checks and comparisons as JSON", _VERDICTS),
        "## Claims as JSON",
        "`splitbrain claims --json` prints `ok` and a list of [`claims`](../guides/claims.md) with these keys:",
        table(("key", "value"), ((code_list(keys), text) for keys, text in CLAIM_KEYS.items())),
        *("## Parts of a span", _SPANS),
        "## Causes of a latency spike",
        "[`splitbrain trace --why p99`](../guides/traces.md) names one `cause`. All shares are in `explained`.",
        table(("cause", "meaning"), ((f"`{cause}`", text) for cause, text in CAUSES.items())),
        *("## Omitted counts", _OMITTED, table(("count", "commands", "what is omitted"), omitted)),
        *("## Prometheus metrics", _PROMETHEUS),
        table(("metric", "type", "other labels", "meaning"), map(_metric_row, FAMILIES.values())),
    )


def _metric_row(family: Family) -> tuple[str, ...]:
    labels = MORE_LABELS.get(family.name.removeprefix("splitbrain_"), "").split()
    return f"`{family.name}{'_total' if family.kind == 'counter' else ''}`", family.kind, code_list(labels), family.help
