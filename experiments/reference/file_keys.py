"""The keys that an experiment file may have, and what each is for, from the models that read the file."""

from collections.abc import Callable, Mapping, Sequence

from splitbrain.actors.settings import Settings, file_key
from splitbrain.actors.systems import SYSTEMS
from splitbrain.actors.workload import Phase, Retry
from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.reference.glossary import settings_rows
from splitbrain.experiments.spec.file_model import FileModel, fields_of
from splitbrain.experiments.spec.models import ClaimFile, HuntFile, cluster_model, file_model
from splitbrain.experiments.spec.schedule import chaos_model, step_model
from splitbrain.experiments.spec.sizing import SizeFile, SumFile
from splitbrain.experiments.workloads import WORKLOADS

PLACES = 6  # of a key, in its explanation

KEYS_OF: Mapping[str, Callable[[], type[FileModel]]] = {
    "the file": file_model,
    "cluster": cluster_model,
    "chaos": lambda: chaos_model(step_model()),
    "a step of chaos": step_model,
    "claim": lambda: ClaimFile,
    "hunt": lambda: HuntFile,
    "size": lambda: SizeFile,
    "a sum of size": lambda: SumFile,
}
"""Where keys stand in a file -> the model that has them."""

BESIDE_THE_MODEL = {
    "variants": "named versions of the experiment; each changes some settings",
    "matrix": "paths with lists of values; every combination is run",
    "extends": "another file, over which this one is laid",
}
"""Keys that are gone once a file has been unfolded."""


def key_names() -> set[str]:
    """All keys, without what they are for."""
    models = (field.name for model in KEYS_OF.values() for field in fields_of(model()).values())
    settings = (file_key(name) for kind in _settings().values() for name in kind.__struct_fields__)
    return {*BESIDE_THE_MODEL, *models, *settings} - set(FAULTS)


def _settings() -> dict[str, type[Settings]]:
    """Everything that a file can give settings to."""
    systems: dict[str, type[Settings]] = {name: kind.settings_type for name, kind in SYSTEMS.items()}
    return {**systems, **WORKLOADS, "retry": Retry, "phases": Phase, **FAULTS}


def file_keys() -> dict[str, list[str]]:
    """Key -> what it is for, once for each meaning, with the places where it may stand."""
    found: dict[str, dict[str, list[str]]] = {name: {why: ["the file"]} for name, why in BESIDE_THE_MODEL.items()}
    for place, model in KEYS_OF.items():
        for field in fields_of(model()).values():
            if field.name not in FAULTS:  # each is a term of its own
                found.setdefault(field.name, {}).setdefault(field.key.description or "", []).append(place)
    for name, kind in _settings().items():
        for row in settings_rows(kind):
            found.setdefault(row.key, {}).setdefault(row.purpose or row.what, []).append(name)
    purposes = {
        name: [f"{purpose} ({_some(places)})" for purpose, places in meanings.items() if purpose]
        for name, meanings in found.items()
    }
    return {name: lines for name, lines in purposes.items() if lines}


def _some(places: Sequence[str]) -> str:
    """Where a key may stand; of many places the first few."""
    more = f" and {len(places) - PLACES} more" if len(places) > PLACES else ""
    return f"{', '.join(places[:PLACES])}{more}"
