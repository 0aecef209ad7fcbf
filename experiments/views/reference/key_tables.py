"""The keys of a file's models in words: their allowed values and defaults, for `explain` and the documents."""

from collections.abc import Iterator
from typing import Annotated, Any, Literal, Union, get_args, get_origin

from splitbrain.experiments.define.spec.file_model import Field, FileModel, Key, fields_of
from splitbrain.experiments.define.spec.kinds import Text
from splitbrain.experiments.define.spec.messages import TYPE_NAMES
from splitbrain.experiments.define.spec.schedule import MORE_STEP_KEYS, STEP_KEYS, step_model
from splitbrain.experiments.views.reference.glossary import SettingRow


def model_rows(model: type[FileModel]) -> Iterator[SettingRow]:
    """One row per key of a model. A step's faults are left out, because they have their own glossary entries."""
    is_step = model is step_model()
    for attribute, field in fields_of(model).items():
        if not is_step or attribute in STEP_KEYS:
            yield field_row(field)
    if is_step:
        yield from (
            SettingRow(name, allowed, "none", purpose) for name, (allowed, _, purpose) in MORE_STEP_KEYS.items()
        )


def field_row(field: Field) -> SettingRow:
    """The row of one key of a model."""
    return SettingRow(field.name, allowed_values(field.annotation), default_of(field.key), field.key.description or "")


def allowed_values(annotation: Any) -> str:
    """A key's allowed values, in words."""
    if get_origin(annotation) is Annotated:
        mark = next((mark for mark in annotation.__metadata__ if isinstance(mark, Text)), None)
        return str(mark.written["description"]) if mark else allowed_values(annotation.__origin__)
    if get_origin(annotation) is Union:
        return " or ".join(allowed_values(part) for part in get_args(annotation) if part is not type(None))
    if get_origin(annotation) is Literal:
        return " or ".join(map(str, get_args(annotation)))
    if get_origin(annotation) in (list, dict):
        return TYPE_NAMES[get_origin(annotation)]
    if isinstance(annotation, type) and issubclass(annotation, FileModel):
        return "a mapping"
    return "a name or a mapping" if annotation is Any else TYPE_NAMES[annotation]


def default_of(key: Key) -> str:
    """A key's default as a file would write it; "required" if the key is required, "none" if it has none."""
    if key.is_required:
        return "required"
    value = key.default if key.written is None else key.written
    if isinstance(value, bool):
        return str(value).lower()
    return "none" if value in (None, "", []) or isinstance(value, FileModel) else str(value)
