"""The settings of a file as plain values, which are equal for two ways to write one experiment."""

from typing import Any

from splitbrain.experiments.define.spec.file_model import FileModel, Unreadable
from splitbrain.experiments.define.spec.models import file_model


def plain_settings(file: Any) -> object:
    """All settings of a file's plain tree, with their defaults; None if it can't be read."""
    try:
        return _plain(file_model().model_validate(file))
    except Unreadable:
        return None


def _plain(value: object) -> object:
    """A value with mappings in place of models, which can't be compared."""
    if isinstance(value, FileModel):
        value = value.model_dump()
    if isinstance(value, dict):
        return {key: _plain(inner) for key, inner in value.items()}
    return [_plain(inner) for inner in value] if isinstance(value, list | tuple) else value
