"""A tally: the first server counts in memory, for whoever asks it. A crash begins anew from 0."""

from typing import ClassVar

from splitbrain.nodes import Actor, Node, NodeId, Redirect, Reply, Request, RoleChanged, Settings


class TallySettings(Settings, frozen=True):
    """How it counts."""

    step: int = 1  # what counts as one


class Tally(Actor):
    """One server."""

    settings_type = TallySettings
    events: ClassVar = (RoleChanged,)

    def __init__(self, node: Node, settings: TallySettings) -> None:
        super().__init__(node, settings)
        self.step = settings.step
        self.count = 0

    def start(self) -> None:
        if self.node.id == 0:
            self.node.emit(RoleChanged("leader", self.node.incarnation + 1))

    def on_request(self, client: NodeId, request: Request) -> None:
        """Add, or tell what was added."""
        command = request.command
        if self.node.id != 0:
            self.node.send(client, Redirect(command.process, command.serial, 0))
            return
        if command.function == "add":
            self.count += command.value * self.step
        value = self.count if command.function == "read" else None
        self.node.send(client, Reply(command.process, command.serial, None, value))

    handlers: ClassVar = {Request: on_request}
