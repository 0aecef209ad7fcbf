# mine.py
from splitbrain.nodes import Raft, Reply


class AnswersTooSoon(Raft):
    """Replies before the command is committed."""

    def propose(self, client, command):
        super().propose(client, command)
        self.node.send(client, Reply(command.process, command.serial, None, None))
