"""The smallest failing document found so far, and how candidates replace it."""

from collections.abc import Iterable, Iterator

from splitbrain.experiments.tools.search.counterexample.shrink.paths import Document, plain
from splitbrain.experiments.tools.search.counterexample.shrink.still_fails import StillFails

FIRST_SEED = 1


class Best:
    """The smallest document so far that shows the violation. The passes offer it smaller candidates.

    A change shifts messages and elections, and may remove the violation by chance. So each candidate is tried with a
    few more seeds besides its own. The seed is a part of the document, and small seeds are as good as any.
    """

    def __init__(self, document: Document, shows: StillFails) -> None:
        self.document: Document = plain(document)
        self.earlier: list[Document] = []  # those that it has replaced, in order
        self.shows = shows
        self.more_seeds = 0  # extra seeds to try with each candidate

    def offer(self, document: Document) -> bool:
        """Accept a smaller document if it shows the violation; return whether it did. Raises OutOfBudget."""
        for seed in self._seeds(document["seed"]):
            candidate = {**document, "seed": seed}
            if self.shows(candidate):
                self.earlier.append(self.document)
                self.document = candidate
                return True
        return False

    def offer_any(self, documents: Iterable[Document]) -> bool:
        """Accept the first of the documents that shows the violation; return whether there was one."""
        return any(self.offer(document) for document in documents)

    def _seeds(self, first: int) -> Iterator[int]:
        yield first
        yield from [seed for seed in range(FIRST_SEED, FIRST_SEED + self.more_seeds) if seed != first]
