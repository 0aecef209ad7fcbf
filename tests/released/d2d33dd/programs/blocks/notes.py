"""Clocks as docs/clocks.md of this release shows them."""

from splitbrain.actors.clocks.hybrid import HybridClock
from splitbrain.actors.clocks.synced import SyncedClock
from splitbrain.actors.service import Service


class Notes(Service):
    """Keeps the latest note of each key. A note comes with its stamp."""

    def start(self):
        self.clock = HybridClock(self.node)
        self.notes = {}

    def on_note(self, key, note):
        stamp, text = note
        self.clock.receive(stamp)
        self.notes[key] = max(self.notes.get(key, ()), (stamp, text))


class Desk(Service):
    """Stamps what clients write, and answers once that time is over on every right clock."""

    def start(self):
        self.clock = HybridClock(self.node)
        self.synced = SyncedClock(self.node)
        self.spawn(self.synced.follow(self, "time"))

    async def on_write(self, key, text):
        stamp = self.synced.tick()
        await self.call("notes", "note", key, (self.clock.tick(), text))
        await self.synced.pass_by(stamp, self.sleep)
