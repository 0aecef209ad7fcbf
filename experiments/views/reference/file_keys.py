"""The keys that an experiment file may have, and what each is for, from the models that read the file."""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Mapping
from typing import Any, get_args

import msgspec

from splitbrain.actors.settings import Settings, file_key
from splitbrain.actors.systems import SYSTEMS
from splitbrain.actors.workload import Phase, Retry
from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.define.spec.file_model import FileModel, fields_of
from splitbrain.experiments.define.spec.messages import LIKE, SYSTEM_OF_PRODUCT
from splitbrain.experiments.define.spec.models import (
    ClaimFile,
    FinalFile,
    HuntFile,
    ServiceFile,
    cluster_model,
    file_model,
)
from splitbrain.experiments.define.spec.products import PURPOSE, products_of
from splitbrain.experiments.define.spec.schedule import chaos_model, step_model
from splitbrain.experiments.define.spec.sizing import SizeFile, SumFile
from splitbrain.experiments.measure.workloads import WORKLOADS
from splitbrain.experiments.views.reference.glossary import SettingRow, settings_rows
from splitbrain.experiments.views.reference.key_sentences import listed, sentences
from splitbrain.experiments.views.reference.key_tables import field_row

KEYS_OF: Mapping[str, Callable[[], type[FileModel]]] = {
    "the file": file_model,
    "cluster": cluster_model,
    "chaos": lambda: chaos_model(step_model()),
    "a step of chaos": step_model,
    "claim": lambda: ClaimFile,
    "final": lambda: FinalFile,
    "hunt": lambda: HuntFile,
    "size": lambda: SizeFile,
    "a sum of size": lambda: SumFile,
}
"""Section of a file -> the model that defines its keys."""

BESIDE_THE_MODEL = {
    "variants": "named versions of the experiment; each changes some settings",
    "scenarios": "what happens to each variant: `common`, `thorough`, or names with their steps or changed settings",
    "matrix": "paths with lists of values; every combination is run",
    "extends": "a base file, whose values this one overrides",
}
"""Keys that no model has, because they are resolved when a file is expanded into runs."""

_OF_SCENARIOS = (
    SettingRow("max_places", "a whole number", "none", "the most targets at which each design tries a scenario"),
    SettingRow("longest_wait", "a time such as 30s", "none", "sets `$wait`, instead of the designs' longest timeout"),
)


def key_names() -> set[str]:
    """The names of all keys."""
    models = (field.name for model in KEYS_OF.values() for field in fields_of(model()).values())
    settings = (file_key(name) for kind in _settings().values() for name in kind.__struct_fields__)
    return {LIKE, *BESIDE_THE_MODEL, *(row.key for row in _OF_SCENARIOS), *models, *settings} - set(FAULTS)


def _settings() -> dict[str, type[Settings]]:
    """Everything that a file can give settings to."""
    systems: dict[str, type[Settings]] = {name: kind.settings_type for name, kind in SYSTEMS.items()}
    return {**systems, **WORKLOADS, "retry": Retry, "phases": Phase, **FAULTS}


def key_meanings(without: Collection[str] = ()) -> dict[str, list[dict[str, SettingRow]]]:
    """Key -> one mapping per meaning of the key, from each section where it has that meaning to its row there."""
    by_key: dict[str, dict[str, dict[str, SettingRow]]] = defaultdict(lambda: defaultdict(dict))
    for section, row in _rows():
        if row.purpose and section not in without:
            by_key[row.key][row.purpose][section] = row
    return {name: list(purposes.values()) for name, purposes in by_key.items()}


def _rows() -> Iterator[tuple[str, SettingRow]]:
    """Yield (section, row) for every key."""
    for name, purpose in BESIDE_THE_MODEL.items():
        yield "the file", SettingRow(name, "a path" if name == "extends" else "a mapping", "none", purpose)
    for row in _OF_SCENARIOS:
        yield "scenarios", row
    for system in dict.fromkeys(SYSTEM_OF_PRODUCT.values()):
        yield system, SettingRow(LIKE, " or ".join(products_of(system)), "none", PURPOSE)
    for section, model in KEYS_OF.items():
        for field in fields_of(model()).values():
            if field.name not in FAULTS:  # faults have their own glossary entries
                yield section, field_row(field)
    for name, kind in _settings().items():
        for row in settings_rows(kind):
            yield name, row._replace(purpose=row.purpose or row.what)


def explanations(without: Collection[str] = ()) -> dict[str, tuple[str, str]]:
    """Key -> a one-line summary, and a longer text with two sentences per meaning."""
    return {
        name: (meaning_line(meanings[0]), "\n\n".join(sentences(name, rows) for rows in meanings))
        for name, meanings in key_meanings(without).items()
    }


def meaning_line(rows: Mapping[str, SettingRow]) -> str:
    """One meaning of a key, with the sections where it is allowed."""
    return f"{next(iter(rows.values())).purpose} ({listed(list(rows))})"


def nested_settings() -> dict[str, type[Settings] | type[FileModel]]:
    """Key -> the class of its nested settings, for the keys that have any: `retry`, `cpu`, `hunt`, ..."""
    nested: dict[str, type[Settings] | type[FileModel]] = {
        "cluster": cluster_model(),  # the annotations of these three do not name their models
        "chaos": chaos_model(step_model()),
        "services": ServiceFile,
    }
    annotated = [(field.name, field.annotation) for model in KEYS_OF.values() for field in fields_of(model()).values()]
    annotated += [
        (file_key(field.name), field.type) for kind in _settings().values() for field in msgspec.structs.fields(kind)
    ]
    for name, annotation in annotated:
        for kind in _classes_in(annotation):
            nested.setdefault(name, kind)
    return nested


def _classes_in(annotation: Any) -> Iterator[type[Settings] | type[FileModel]]:
    """The classes of settings in an annotation, also inside lists, mappings and unions."""
    if isinstance(annotation, type) and issubclass(annotation, Settings | FileModel):
        yield annotation
    for inner in get_args(annotation):
        yield from _classes_in(inner)
