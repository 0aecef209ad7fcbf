"""docs/reference/file.md: the experiment file, key by key, from the models that read it."""

from splitbrain.experiments.define.spec.file_model import FileModel
from splitbrain.experiments.define.spec.models import ClaimFile, ExperimentFile, FinalFile, HuntFile, cluster_model
from splitbrain.experiments.define.spec.points import FIXED
from splitbrain.experiments.define.spec.schedule import chaos_model, step_model
from splitbrain.experiments.define.spec.setting_text import type_name
from splitbrain.experiments.define.spec.sizing import SizeFile, SumFile
from splitbrain.experiments.define.spec.warning_table import Warn
from splitbrain.experiments.views.reference import glossary
from splitbrain.experiments.views.reference.key_tables import model_rows
from splitbrain.experiments.views.reference.markup import code_list, fill_page, table

EXAMPLES = {
    "system": "{raft: {election_timeout: 1s..2s}}",
    "workload": "{register: {rate: 200/s}}",
    "regions": "{us-east-1: 2, eu-west-1: 1}",
    "cpu": "{message: 50us, byte: 5ns}",
    "vary": "{cluster.nodes: [3, 5]}",
    "outside": "[{crash: {nodes: random}}]",
    "given": "{writes: 20000/s, record: 200 B}",
    "sums": "{log: writes * record}",
    "sequence": "[{wait: 1s}, {crash: {nodes: n1}, for: 2s}]",
}
"""Values of the keys whose shape their type does not show."""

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
    rows = []
    for key, allowed, default, purpose in model_rows(model):
        shown = {"required": "required", "none": ""}.get(default, f"`{default}`")
        example = f". Example: `{EXAMPLES[key]}`" if key in EXAMPLES else ""
        rows.append((f"`{key}`", purpose + example, type_name(CHOICES.get(key, allowed)), shown))
    return table(("key", "meaning", "type", "default"), rows)


def _words(list_name: str, heading: str) -> str:
    """A table of what `splitbrain list WHAT` prints."""
    rows = ((f"`{term.name}`", term.line) for term in glossary.LISTS[list_name]())
    return table((heading, "meaning"), rows)
