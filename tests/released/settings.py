"""Write down the defaults at a release: python tests/released/settings.py > tests/released/COMMIT/settings.txt

One line for each key of experiment files that has a default: where it is declared, and the default as JSON.
"""

import inspect
from collections.abc import Iterator
from typing import Any

import msgspec

from splitbrain.actors.settings import Settings
from splitbrain.chaos.schedule import Step
from splitbrain.cluster.settings import ClusterSettings
from splitbrain.experiments.define.spec.file_model import FileModel, Key
from splitbrain.experiments.define.spec.models import file_model


def subclasses(base: type) -> Iterator[type]:
    for kind in base.__subclasses__():
        yield kind
        yield from subclasses(kind)


def declared(kind: type) -> Iterator[tuple[str, Any]]:
    """The defaults that a class declares itself. Those of nested settings belong to their own class."""
    if issubclass(kind, FileModel):
        values = {name: key.default for name, key in vars(kind).items() if isinstance(key, Key) and not key.is_required}
    else:
        values = {
            field.name: field.default_factory() if field.default is msgspec.NODEFAULT else field.default
            for field in msgspec.structs.fields(kind)
            if field.name in inspect.get_annotations(kind) and not field.required
        }
    return ((name, value) for name, value in values.items() if not isinstance(value, Settings | FileModel))


def defaults() -> dict[str, Any]:
    file_model().model_json_schema()  # imports all systems, workloads and faults
    return {
        f"{kind.__module__.removeprefix('splitbrain.')}:{kind.__name__}.{name}": value
        for kind in (ClusterSettings, Step, *subclasses(Settings), *subclasses(FileModel))
        if kind.__module__.startswith("splitbrain.")
        for name, value in declared(kind)
    }


if __name__ == "__main__":
    for setting, value in sorted(defaults().items()):
        print(setting, msgspec.json.encode(value).decode())
