"""The servers of chain.yaml: chain replication (van Renesse and Schneider, 2004).

Each key has a chain of all servers. A write enters at the head and is passed on to the tail, which answers reads.
"""

from splitbrain.nodes import MS, Actor, Command, Message, Redirect, Reply, Request, hash_of


class Write(Message, frozen=True):
    number: int  # the head gives later writes higher numbers
    command: Command


class Ack(Message, frozen=True):
    number: int


class Replica(Actor):
    any_server = True  # a client may send each request to another server
    logs = {"writes": Write}  # on disk; a crash erases all else

    def start(self):
        self.commands = set()  # of all writes so far
        self.newest = {}  # key -> its write with the highest number
        self.waiting = {}  # number -> (client, write), until the tail has the write
        for write in self.node.load().logs.get("writes", []):
            self.apply(write)

    def chain(self, key):
        servers = list(self.node.peers)
        head = hash_of(key) % len(servers)
        return servers[head:] + servers[:head]

    def on_request(self, client, request):
        command = request.command
        chain = self.chain(command.key)
        server = chain[-1] if command.function == "read" else chain[0]
        if server != self.node.id:
            self.node.send(client, Redirect(command.process, command.serial, server))
        elif command.function == "read":
            write = self.newest.get(command.key)
            self.reply(client, command, write.command.value if write else None)
        elif command not in self.commands:  # the network may duplicate a request
            write = Write(len(self.commands), command)
            self.waiting[write.number] = (client, write)
            self.send_write(write.number)

    def send_write(self, number):
        """Start a write down its chain, now and every 100 ms until it is acknowledged."""
        _, write = self.waiting[number]
        self.on_write(self.node.id, write)
        self.node.set_timer("resend", 100 * MS, number)

    def on_write(self, sender, write):
        if write.command not in self.commands:
            # To see a bug, delete the next line, and run again: a crash then loses acknowledged writes.
            self.node.append("writes", [write])  # later messages leave once this is durable
            self.apply(write)
        chain = self.chain(write.command.key)
        if self.node.id == chain[-1]:
            self.node.send(chain[0], Ack(write.number))
        else:
            self.node.send(chain[chain.index(self.node.id) + 1], write)

    def apply(self, write):
        self.commands.add(write.command)
        newest = self.newest.get(write.command.key)
        if newest is None or write.number > newest.number:  # the network may reorder writes
            self.newest[write.command.key] = write

    def on_ack(self, sender, ack):
        if ack.number in self.waiting:
            self.node.cancel_timer("resend", ack.number)
            client, write = self.waiting.pop(ack.number)
            self.reply(client, write.command, None)

    def reply(self, client, command, value):
        self.node.send(client, Reply(command.process, command.serial, error=None, value=value))

    handlers = {Request: on_request, Write: on_write, Ack: on_ack}
    timers = {"resend": send_write}
