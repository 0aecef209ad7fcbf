"""Keeps Raft's values in the files and findings that were stored while its defaults were those of the paper.

Reading such a file only marks it, because that loads no class of the user's, and its variants may choose other systems.
The values replace the mark once a variant is about to be parsed.
"""

from collections.abc import Iterator
from contextlib import suppress
from typing import Any

from splitbrain.actors.annotations import field_types
from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.actors.settings import Settings, file_key
from splitbrain.actors.systems import SYSTEMS
from splitbrain.cluster.user_class import NoSuchClass
from splitbrain.experiments.define.spec.election_timeouts import fields_with_raft, has_built_in_default
from splitbrain.experiments.define.spec.messages import LIKE
from splitbrain.experiments.define.spec.overrides import SETTINGS
from splitbrain.experiments.define.spec.short_forms import long_choice
from splitbrain.experiments.define.spec.systems import own_system

HAS_PAPER_DEFAULTS = "$paper"  # the mark, a key of the file
TIMEOUT = {"election_timeout_ns": "150ms..300ms"}
GUARDS = {"pre_vote": False, "check_quorum": False}


def with_paper_defaults(document: dict[str, Any]) -> dict[str, Any]:
    """A file of one configuration with the values in place of the mark. What is malformed stays as it is."""
    if HAS_PAPER_DEFAULTS not in document:
        return document
    document = {key: value for key, value in document.items() if key != HAS_PAPER_DEFAULTS}
    if "system" in document:
        document["system"] = _system_with_defaults(document["system"])
    if isinstance(services := document.get("services"), dict):
        document["services"] = {name: _system_with_defaults(service) for name, service in services.items()}
    return document


def _system_with_defaults(written: Any) -> Any:
    """A system or a service. It keeps its short form unless it has a Raft."""
    part = long_choice(written)
    if not isinstance(part, dict):
        return written
    for key, kind in _settings_in(part):
        if settings := _settings_with_defaults(kind, part.get(key)):
            return part | {key: settings}
    return written


def _settings_in(part: dict[str, Any]) -> Iterator[tuple[str, type[Settings]]]:
    """The key under which a system or a service has its settings, and their class."""
    for name in filter(SYSTEMS.__contains__, part):
        yield name, SYSTEMS["multi-raft" if part.get("groups") else name].settings_type
    if isinstance(place := part.get("mutant") or part.get("use"), str):
        with suppress(NoSuchClass):
            yield SETTINGS, own_system(place).settings_type


def _settings_with_defaults(kind: type[Settings], written: Any) -> Any:
    if not isinstance(written, dict | None):
        return written
    own = written or {}
    if issubclass(kind, RaftSettings):
        names_product = own.get(LIKE) is not None and LIKE not in kind.__struct_fields__
        return own if names_product else _earlier_defaults(kind) | own
    rafts = {}
    for name, inner in fields_with_raft(kind).items():
        key, is_optional = file_key(name), field_types(kind)[name] is not inner
        if own.get(key) is not None or not is_optional:
            rafts[key] = _settings_with_defaults(inner, own.get(key))
    return own | rafts


def _earlier_defaults(kind: type[RaftSettings]) -> dict[str, Any]:
    """Those that no class of the user's replaces. Multi-Raft and replicated services always had the guards."""
    # Imported late: few commands read stored files.
    from splitbrain.actors.protocols.multi_raft.settings import MultiRaftSettings
    from splitbrain.actors.services.replicated import GroupSettings

    values = TIMEOUT if issubclass(kind, MultiRaftSettings | GroupSettings) else TIMEOUT | GUARDS
    return {file_key(name): value for name, value in values.items() if has_built_in_default(kind, name)}
