"""Judges the lines of `sometimes` that name a log line. It only reads the logs, so it changes no run."""

import re
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from splitbrain.actors.message import NodeId
from splitbrain.chaos.conditions import log_pattern, split_service
from splitbrain.cluster.topology import Topology


class LogSearch:
    """Looks for conditions such as `node logs "text"` in the output of servers."""

    def __init__(self, texts: Iterable[str]) -> None:
        patterns = {text: log_pattern(text) for text in texts}
        self.others = tuple(text for text, pattern in patterns.items() if pattern is None)  # the expectations
        self._patterns = {text: re.compile(pattern) for text, pattern in patterns.items() if pattern is not None}
        self._nodes: dict[str, set[NodeId]] = {text: set() for text in self._patterns}  # that have logged each

    def add(self, node: NodeId, line: str) -> None:
        for text, pattern in self._patterns.items():
            if pattern.search(line):
                self._nodes[text].add(node)

    def add_files(self, folder: Path, topology: Topology) -> None:
        """Search the logs of a stored run."""
        if not self._patterns:
            return
        for node in topology.servers:
            with suppress(FileNotFoundError):  # it has logged nothing
                for line in (folder / f"{topology.name(node)}.log").read_text("utf-8", "replace").splitlines():
                    self.add(node, line)

    def met(self, topology: Topology) -> tuple[str, ...]:
        """The conditions that hold."""
        return tuple(
            text
            for text, nodes in self._nodes.items()
            if any(split_service(text)[1] in (None, topology.service_of(node)) for node in nodes)
        )
