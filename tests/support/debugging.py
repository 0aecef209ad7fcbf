"""Sessions of the debugger, and random plays."""

from contextlib import contextmanager

import msgspec
import yaml
from support.command import ROOT

from splitbrain.experiments.tools.debug.debugger.session import Played, Session
from splitbrain.experiments.tools.debug.debugger.target import opened_target

RAFT = {
    "name": "small",
    "cluster": {"nodes": 3},
    "system": "raft",
    "workload": {"register": {"clients": 3, "rate": "30/s", "keys": 2, "timeout": "200ms"}},
    "duration": "1s",
    "chaos": [
        {"at": "300ms", "partition": {"isolate": "n1"}, "for": "300ms"},
        {"at": "500ms", "crash": {"nodes": "n2"}, "for": "200ms"},
        {"at": "750ms", "pause": {"nodes": "n3"}, "for": "150ms"},
    ],
    "check": ["linearizable", "raft-safety"],
}


def _round(proposer, value):
    there, back = {"from": proposer, "to": "n2"}, {"from": "n2", "to": proposer}
    links = {"Prepare": there, "Promise": back, "Accept": there, "Accepted": back}
    request = {"request": "write", "key": "k", "value": value, "to": proposer}
    return [request, {"deliver": "Request", "from": "c1", "to": proposer}, *({"deliver": k} | links[k] for k in links)]


FORGETFUL = {
    "name": "forgetful",
    "cluster": {"nodes": 3},
    "system": {"use": f"{ROOT}/tests/support/paxos.py:ForgetsVote"},
    "workload": {"register": {"clients": 2}},
    "duration": "1s",
    "check": ["invariants"],
    "order": [*_round("n1", 7), {"crash": "n2"}, {"start": "n2"}, *_round("n3", 8), {"wait": "1ms"}],
}
"""Paxos whose n2 forgets its vote in a restart, so that n3 chooses a second value."""


def written(folder, document, name="target.yaml"):
    folder.mkdir(parents=True, exist_ok=True)
    (folder / name).write_text(yaml.safe_dump(document, sort_keys=False))
    return folder / name


@contextmanager
def session_of(path, choice=0):
    with opened_target(path, choice, is_trusted=True) as target:
        session = Session(target)
        try:
            yield session
        finally:
            session.end_play()


class Player:
    """Plays as a page does: each request has all moves so far."""

    def __init__(self, session, origin):
        self.session, self.played = session, Played(origin, [])
        self.act()

    def act(self, *actions):
        self.outline = msgspec.json.decode(msgspec.json.encode(self.session.act(self.played, list(actions))))
        self.offers = self.outline["play"]
        self.played = Played(self.played.origin, self.offers["moves"])

    def act_at_random(self, rng, count):
        for _ in range(count):
            if not self.offers["hasEnded"]:
                self.act(rng.choice(rng.choice([moves for moves in self._possible(rng) if moves])))

    def _possible(self, rng):
        offers, servers = self.offers, range(self.outline["servers"])
        messages, up = offers["messages"], [server for server in servers if server not in offers["down"]]
        verbs = ("hold", "release") if offers["isTcp"] else ("hold", "release", "drop", "double")
        yield from [[["deliver", message["index"]] for message in messages if message["canArrive"]]] * 3
        yield [[verb, message["index"]] for message in messages for verb in verbs]
        yield [["timer", timer["node"], timer["name"]] for timer in offers["timers"][:4]]
        yield [["settle"]]
        yield [
            *([verb, node] for node in up for verb in ("crash", "sync" if node in offers["stalled"] else "stall")),
            ["cut", *rng.sample(range(len(self.outline["names"])), 2)],
        ]
        yield [*(["start", node] for node in offers["down"]), *(["heal", *link] for link in offers["cuts"])]
        clients = [client for client in offers["clients"] if "next" in client["functions"]]
        yield [["request", one["node"], server, "next", "", ""] for one in clients for server in one["servers"]]
