"""An eventually consistent set, and a workload with final reads."""

from splitbrain.nodes import MS, Actor, Call, Message, Reply, Request, Settings, Workload


class SetSettings(Settings, frozen=True):
    durable: bool = True  # save an element before its add is answered


class Elements(Message, frozen=True):
    elements: tuple[int, ...]


class GossipSet(Actor):
    """A set that only grows. Each server sends all its elements to the others twice a second."""

    settings_type = SetSettings
    any_server = True
    volatile = {"elements": set[int]}

    def __init__(self, node, settings):
        super().__init__(node, settings)
        self.durable = settings.durable
        self.elements = set()

    def start(self):
        self.elements.update(self.node.load().logs.get("added", []))
        self.on_gossip()

    def on_request(self, client, request):
        command = request.command
        if command.function == "add":
            self.elements.add(command.value)
            if self.durable:
                self.node.append("added", [command.value])
        value = tuple(sorted(self.elements)) if command.function == "read" else None
        self.node.send(client, Reply(command.process, command.serial, None, value))

    def on_gossip(self):
        for peer in self.node.peers:
            self.node.send(peer, Elements(tuple(sorted(self.elements))))
        self.node.set_timer("gossip", 500 * MS)

    def on_elements(self, sender, message):
        self.elements.update(message.elements)

    logs = {"added": int}
    handlers = {Request: on_request, Elements: on_elements}
    timers = {"gossip": on_gossip}


class Adds(Workload, frozen=True):
    """Adds unique elements to one set, and reads it in the end."""

    functions = ("add", "read")
    model = "linearizable-set"  # the functions of a set; the checker decides what is required of them

    def call(self, rng, unique, seen):
        return Call("add", "set", unique)

    def final_calls(self):
        return [Call("read", "set", None)]
