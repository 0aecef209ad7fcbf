"""Reads a document's servers and systems, whether it has one system or several services."""

from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from splitbrain.actors.systems import SYSTEMS
from splitbrain.cluster.system_kinds import VIRTUAL_SERVER, system_kind
from splitbrain.cluster.topology import ALONE
from splitbrain.experiments.define.spec.models import OWN_SYSTEM, PLACED, groups_apart

SYNC_AT_START = "sync_at_start"  # a setting of real servers


class DocumentService(NamedTuple):
    """A service of a document, or its only system."""

    name: str
    servers: int
    path: tuple[str, ...]  # the key path of its system
    system: dict[str, Any]  # as under `system:`

    @property
    def numbers(self) -> range:
        """The numbers in its servers' names."""
        return range(self.servers) if "program" in self.system else range(1, self.servers + 1)


def services_in(document: Mapping[str, Any]) -> Iterator[DocumentService]:
    """The services of a document; one with `system:` has one, called n."""
    if not document.get("services"):
        cluster, system = document["cluster"], document["system"]
        yield DocumentService(
            ALONE, _servers(cluster), ("system",), {system: {}} if isinstance(system, str) else system
        )
        return
    for name, service in document["services"].items():
        system = {key: value for key, value in groups_apart(service).items() if key not in PLACED}
        yield DocumentService(name, _servers(service), ("services", name), system)


def has_virtual_servers(document: Mapping[str, Any]) -> bool:
    """Whether a document's nodes are real servers in virtual time."""
    parts = (document.get("system"), *(document.get("services") or {}).values())
    return any(
        system_kind(SYSTEMS[name], settings["clock"]) is VIRTUAL_SERVER
        for part in parts
        if isinstance(part, Mapping)
        for name, settings in part.items()
        if name in SYSTEMS and isinstance(settings, Mapping) and "clock" in settings
    )


def system_settings(document: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
    """The settings of each built-in system that has any, as parts of the document."""
    for part in (document.get("system"), *(document.get("services") or {}).values()):
        if isinstance(part, Mapping):
            yield from (settings for name, settings in part.items() if name in SYSTEMS and isinstance(settings, dict))


def server_names(document: Mapping[str, Any]) -> tuple[str, ...]:
    """The names of all servers."""
    return tuple(f"{party.name}{number}" for party in services_in(document) for number in party.numbers)


def system_name(party: DocumentService) -> str:
    """The system's name, or `path/to/file.py:ClassName` for a user-defined one."""
    location = party.system.get("use")
    return str(location) if location else next(name for name in party.system if name not in OWN_SYSTEM)


def _servers(part: Mapping[str, Any]) -> int:
    return int(part["nodes"]) if part.get("nodes") else sum((part.get("regions") or {"": 1}).values())
