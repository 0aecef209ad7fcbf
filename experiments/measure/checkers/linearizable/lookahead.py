"""Lookahead for the search: prunes a branch once a remaining operation needs a value that can't come back."""

from collections import Counter, defaultdict
from collections.abc import Hashable

from splitbrain.experiments.measure.checkers.linearizable.models import NOTHING, Model, State
from splitbrain.experiments.measure.checkers.linearizable.objects import ObjectHistory


class Lookahead:
    """Counts the remaining operations that need each state, and those that can produce it."""

    def __init__(self, history: ObjectHistory, model: Model) -> None:
        self.shows = model.shows
        self.needs = [model.needs(operation) for operation in history.definite]
        self.gives = [model.gives(operation) for operation in history.definite]
        self.needed: dict[Hashable, int] = Counter(self.needs)
        self.given: dict[Hashable, int] = Counter(self.gives)
        self.unknown: dict[Hashable, int] = defaultdict(int)  # value -> mask of unknown operations that write it
        for number, operation in enumerate(history.unknown):
            self.unknown[model.gives(operation)] |= 1 << number

    def lift(self, number: int) -> None:
        """Record that a definite operation has taken effect."""
        self.needed[self.needs[number]] -= 1
        self.given[self.gives[number]] -= 1

    def put_back(self, number: int) -> None:
        """Undo `lift`."""
        self.needed[self.needs[number]] += 1
        self.given[self.gives[number]] += 1

    def is_missed(self, left: State, entered: State, unknown: int) -> bool:
        """Whether an operation still needs the value of the state `left`, and none can produce it again.

        `unknown` is the mask of unknown operations that took effect. Two states may read as the same value (a key never
        written, and one where None was written); moving between them loses nothing.
        """
        shown = self.shows(left)
        if shown == self.shows(entered) or shown is NOTHING or not self.needed.get(shown) or self.given.get(shown):
            return False
        return not self.unknown.get(shown, 0) & ~unknown


class GrowingLookahead(Lookahead):
    """Lookahead for states that grow by appends: a needed value can be reached from any of its prefixes."""

    def __init__(self, history: ObjectHistory, model: Model) -> None:
        super().__init__(history, model)
        self.begins = model.begins
        sources = [source for source in {*self.gives, *self.unknown} if source is not NOTHING]
        wanted = [needed for needed in self.needed if needed is not NOTHING]
        self.sources = {
            needed: [candidate for candidate in sources if model.begins(candidate, needed)] for needed in wanted
        }

    def is_missed(self, left: State, entered: State, unknown: int) -> bool:
        """Whether some needed value can no longer be produced once the state is `entered`."""
        for needed, sources in self.sources.items():
            if not self.needed[needed] or self.begins(entered, needed):
                continue
            if any(self.given.get(source) or self.unknown.get(source, 0) & ~unknown for source in sources):
                continue
            return True
        return False
