"""The archive of rare states, and the futures that are tried from them.

Most kept states are never returned to, and a snapshot costs as much as a hundred steps. So the archive only notes how
a state was reached. The first return takes those steps again, and then the snapshot.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from heapq import heappush, heapreplace
from random import Random
from typing import Any, NamedTuple

from splitbrain.actors.layout import compiled
from splitbrain.actors.message import NodeId
from splitbrain.actors.service import Service
from splitbrain.cluster.sim.order import Sent
from splitbrain.experiments.orders.fault_model import FaultModel
from splitbrain.experiments.orders.frontier import FIRST_VALUE, MOST_SERVERS
from splitbrain.experiments.orders.frontier.scenes import Cause, Scenes
from splitbrain.experiments.orders.moves import Moves
from splitbrain.experiments.orders.random_order import is_of_a_step
from splitbrain.experiments.orders.requests import Requests
from splitbrain.experiments.orders.run import OrderRun, Subject
from splitbrain.experiments.orders.snapshot import Snapshot

Novelty = compiled(f"{__package__}.novelty.Novelty")

LEARNING_STEPS = 5_000
MANY_REQUESTS, FEW_REQUESTS = 32, 4  # in a run. Some bugs need few: more requests would overwrite the evidence
KEYS = (1, 1, 1, 2)  # of a run; with few, its requests conflict
SCENES_OF_NEW_RUN, SCENES_OF_FUTURE, SCENES_TO_LEARN = (6, 12, 30), 3, 80
FUTURES = 3  # for each return to a state
NEW_SHARE = 0.09  # how often a new run begins in place of a return
HALVING_STEPS = 60  # the depth at which a state's rarity counts half
MOST_KEPT = 1_000
VALUES_PER_STEP = 1_000  # each step reads its server's whole state, so a larger one gets fewer steps
SPENT, LEAST_RUNS = 0.25, 200  # an archive ends when its best score is below the one, after so many runs
FIRST_TYPE_FLAG, FLAGS = 3, 64  # the bits for the types of the messages that a step sends


def why_no_frontier(subject: Subject, *, has_shared_state: bool) -> str:
    """Why a system can't be searched this way, as a clause; "" if it may."""
    if Novelty is None:
        return "that search was not compiled; see `splitbrain doctor`"
    if any(issubclass(actor.kind, Service) for actor in subject.setup.actors):
        return "the coroutines of a service can't be copied"
    if has_shared_state or subject.setup.private_state:
        return "state in classes or modules is not copied"
    if not 2 <= subject.topology.server_count <= MOST_SERVERS:
        return f"that takes 2 to {MOST_SERVERS} servers"
    return ""


def futures(subject: Subject, model: FaultModel, rng: Random, most_steps: int) -> Iterator[OrderRun]:
    """Judged runs, until the steps or the rare states are used up. Each is valid until the next. Raises CannotCopy."""
    many, few = (Frontier(subject, model, rng, requests) for requests in (MANY_REQUESTS, FEW_REQUESTS))
    while many.cost + few.cost < most_steps and not (many.is_spent and few.is_spent):
        yield (many if few.is_spent or (many.steps <= 2 * few.steps and not many.is_spent) else few).next_run()


class Reached(BaseException):
    """Ends the steps that are taken again."""


class Lineage(NamedTuple):
    """The objects that a new run shares with all its futures."""

    run: OrderRun
    moves: Moves
    scenes: Scenes


class Future(NamedTuple):
    """Some scenes that follow a snapshot."""

    lineage: Lineage
    start: Snapshot
    seed: int
    scenes: int
    changes: list[bool]  # for each step so far, whether it has changed its server, on which later choices depend


@dataclass
class Kept:
    """A state after some steps of a future."""

    lineage: Lineage
    way: tuple[Future, int] | Snapshot
    relations: Any  # a `State` of the compiled module
    discount: float

    def score(self) -> float:
        return float(self.relations.rarity() * self.discount)


class Frontier:
    """One archive, whose runs have at most so many requests."""

    _future: Future  # the present one

    def __init__(self, subject: Subject, model: FaultModel, rng: Random, most_requests: int) -> None:
        self.steps = 0
        self._subject, self._model, self._rng, self._most_requests = subject, model, rng, most_requests
        self._novelty, self._is_learning = Novelty(subject.topology.server_count), True
        self._scene_rng = Random(0)  # seeded for each future
        self._archive: list[tuple[float, int, Kept]] = []  # a heap, by the negated score when it was last computed
        self._level = 0.0  # the score of the recent best states
        self._runs = self._kept = self._futures_left = 0
        self._again: Iterator[bool] | None = None  # the `changes` of the steps that are being taken again
        self._type_flags: dict[str, int] = {}

    @property
    def cost(self) -> int:
        """In steps."""
        return max(self.steps, int(self._novelty.values_read) // VALUES_PER_STEP)

    @property
    def is_spent(self) -> bool:
        return self._runs > LEAST_RUNS and self._level < SPENT

    def next_run(self) -> OrderRun:
        """Try a future of the rarest state, or a new run."""
        self._runs += 1
        if self._is_learning and self.steps > LEARNING_STEPS:
            self._is_learning = False
            self._novelty.end_learning()
        if not self._futures_left and self._archive and self._rng.random() > NEW_SHARE:
            self._best, self._futures_left = self._rarest(), FUTURES
        run = self._run_future(self._best) if self._futures_left else self._run_anew()
        if run.error is not None and not is_of_a_step(run.error):
            raise run.error
        return run

    def _run_anew(self) -> OrderRun:
        run = OrderRun(self._subject, self._rng.getrandbits(40))
        moves, requests = Moves(run, self._model, self._rng), Requests(run, self._rng.choice(KEYS), FIRST_VALUE)
        lineage = Lineage(run, moves, Scenes(run, moves, requests, self._scene_rng, self._look))
        lineage.scenes.requests_left = MANY_REQUESTS if self._is_learning else self._most_requests
        self._novelty.begin_run()
        with run:
            run.start()
            for server in self._subject.topology.servers:
                self._novelty.after_step(server, run.loop.nodes[server].actor, "start", None, -1, 0, 0)
            scenes = SCENES_TO_LEARN if self._is_learning else self._rng.choice(SCENES_OF_NEW_RUN)
            self._play(lineage, self._snapshot(lineage), scenes)
        self.steps += max(len(run.steps), run.loop.delivered) + SCENES_OF_FUTURE
        return run

    def _run_future(self, kept: Kept) -> OrderRun:
        self._futures_left -= 1
        run, steps, delivered = kept.lineage.run, 0, 0
        (kept.way if isinstance(kept.way, Snapshot) else kept.way[0].start).restore()
        self._novelty.return_to(kept.relations)
        with run:
            if not isinstance(kept.way, Snapshot):
                self._take_again(*kept.way)
                kept.way = self._snapshot(kept.lineage)
            steps, delivered = len(run.steps), run.loop.delivered  # the latter also counts a final phase
            self._play(kept.lineage, kept.way, SCENES_OF_FUTURE)
        self.steps += max(len(run.steps) - steps, run.loop.delivered - delivered) + SCENES_OF_FUTURE
        return run

    def _play(self, lineage: Lineage, start: Snapshot, scenes: int) -> None:
        self._future = Future(lineage, start, self._rng.getrandbits(40), scenes, [])
        self._scene_rng.seed(self._future.seed)
        for _ in range(scenes):
            lineage.scenes.play()
            if self._is_learning and not lineage.scenes.requests_left:
                break
        lineage.moves.drop(lineage.run.order.sent)

    def _look(self, server: NodeId, cause: Cause, sent: Sequence[Sent], acknowledged: int) -> bool:
        """Count the relations after a step, and keep the state if they are rare."""
        if self._again is not None:
            if (has_changed := next(self._again, None)) is None:
                raise Reached
            return has_changed
        future, flags, type_flags = self._future, cause.flags, self._type_flags
        for one in sent:
            name = one.delivery.name
            flags |= type_flags.get(name) or type_flags.setdefault(name, _type_flag(len(type_flags)))
        run = future.lineage.run
        actor = run.loop.nodes[server].actor
        rarity = self._novelty.after_step(server, actor, cause.name, cause.message, cause.sender, flags, acknowledged)
        if rarity and rarity * (discount := 1 / (1 + len(run.steps) / HALVING_STEPS)) > self._level / 2:
            self._kept += 1
            kept = Kept(future.lineage, (future, len(future.changes)), self._novelty.state.copy(), discount)
            heappush(self._archive, (-rarity * discount, self._kept, kept))
        future.changes.append(rarity is not None)
        return rarity is not None

    def _rarest(self) -> Kept:
        """Scores only fall, so the first state whose score is up to date is the best."""
        archive = self._archive
        if len(archive) > MOST_KEPT:
            archive[:] = sorted((-kept.score(), number, kept) for _, number, kept in archive)[: MOST_KEPT // 2]
        while (score := archive[0][2].score()) < -0.99 * archive[0][0]:
            heapreplace(archive, (-score, *archive[0][1:]))
        self._level = min(score, self._level * 1.2 + 0.1)  # it rises slowly, or one odd state would keep out all others
        return archive[0][2]

    def _take_again(self, future: Future, steps: int) -> None:
        """Repeat a future's first steps. They may differ, if the system depends on something that no snapshot has."""
        self._scene_rng.seed(future.seed)
        self._again = iter(future.changes[:steps])
        try:
            with suppress(Reached):
                for _ in range(future.scenes):
                    future.lineage.scenes.play()
        finally:
            self._again = None

    def _snapshot(self, lineage: Lineage) -> Snapshot:
        return lineage.run.snapshot(lineage, constants=(self, self._scene_rng))


def _type_flag(number: int) -> int:
    return 1 << FIRST_TYPE_FLAG + number % (FLAGS - FIRST_TYPE_FLAG)
