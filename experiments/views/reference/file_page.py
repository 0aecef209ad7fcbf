"""docs/reference/file.md: the experiment file, key by key, from the models that read it."""

from splitbrain.experiments.define.spec.file_model import FileModel
from splitbrain.experiments.define.spec.models import ClaimFile, ExperimentFile, FinalFile, HuntFile, cluster_model
from splitbrain.experiments.define.spec.points import FIXED
from splitbrain.experiments.define.spec.schedule import MORE_STEP_KEYS, chaos_model, step_model
from splitbrain.experiments.define.spec.sizing import SizeFile, SumFile
from splitbrain.experiments.define.spec.warning_table import Warn
from splitbrain.experiments.views.reference import glossary
from splitbrain.experiments.views.reference.key_tables import model_rows
from splitbrain.experiments.views.reference.markup import code_list, fill_page, table

EXAMPLES = {
    "name": "raft-under-partition",
    "description": "A leader cut off from its majority steps down.",
    "cluster": "{nodes: 5}",
    "system": "{raft: {election_timeout: 1s..2s}}",
    "workload": "{register: {rate: 200/s}}",
    "duration": "60s",
    "warm_up": "5s",
    "max_affected": "all",
    "seed": "7",
    "repeat": "5",
    "chaos": "[{at: 10s, partition: {isolate: leader}, for: 5s}]",
    "check": "[linearizable, raft-safety]",
    "expect": '["availability >= 95%"]',
    "record": "history",
    "final": "{wait: 5s}",
    "hunt": "{calm: 2s, vary: {cluster.nodes: [3, 5]}}",
    "vary": "{cluster.nodes: [3, 5], system.raft.reads: [log, lease]}",
    "calm": "2s",
    "outside": "[{crash: {nodes: random}}]",
    "sometimes": '["snapshots_installed >= 1"]',
    "claim": '[{id: C1, says: "a median of 3 ms", metric: latency_p50_ms, figure: 3ms}]',
    "size": "{given: {writes: 20000/s, record: 200 B}, sums: {log: writes * record}}",
    "given": "{writes: 20000/s, record: 200 B}",
    "sums": "{log: writes * record}",
    "sum": "writes * record",
    "measured": "throughput_ops_s",
    "run": "{writes: 200/s}",
    "nodes": "5",
    "regions": "{us-east-1: 2, eu-west-1: 1}",
    "latency": "aws-2025",
    "inside_region": "0.5ms",
    "fsync": "5ms",
    "disk_throughput": "200MB/s",
    "cpu": "{message: 50us, byte: 5ns}",
    "capacity": "machine.yaml",
    "bandwidth": "1Gbit/s",
    "density": "4",
    "at": "10s",
    "every": "20s",
    "for": "5s",
}

CHOICES = {
    "system": "a name and its settings",
    "services": "a mapping from names to systems",
    "workload": "a name and its settings, or a list of these",
    "chaos": "a list of steps, the name of a mix, or a mapping",
}
"""The allowed values of keys whose models are generated from tables."""


def file_format_md() -> str:
    """The whole page."""
    return fill_page(
        "file",
        warnings=table(("name", "cause"), [(f"`{warning.label}`", warning.value) for warning in Warn]),
        top_level=_keys(ExperimentFile),
        cluster=_keys(cluster_model()),
        chaos=_keys(chaos_model(step_model())),
        steps=_keys(step_model()),
        conditions=_words("conditions", "condition"),
        targets=_words("targets", "target"),
        mixes=_words("mixes", "mix"),
        fixed=code_list(FIXED),
        final=_keys(FinalFile),
        hunt=_keys(HuntFile),
        claim=_keys(ClaimFile),
        size=_keys(SizeFile),
        formula=_keys(SumFile),
    )


def _keys(model: type[FileModel]) -> str:
    """The table of a model's keys."""
    examples = EXAMPLES | {name: example for name, (_, example, _) in MORE_STEP_KEYS.items()}
    rows = []
    for key, allowed, default, purpose in model_rows(model):
        shown = default if default in ("required", "none") else f"`{default}`"
        example = f"`{examples[key]}`" if key in examples else ""
        rows.append((f"`{key}`", purpose, CHOICES.get(key, allowed), shown, example))
    return table(("key", "meaning", "allowed values", "default", "example"), rows)


def _words(list_name: str, heading: str) -> str:
    """A table of what `splitbrain list WHAT` prints."""
    rows = ((f"`{term.name}`", term.line) for term in glossary.LISTS[list_name]())
    return table((heading, "meaning"), rows)
