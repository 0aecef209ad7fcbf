"""The smallest document found so far, and the seeds that may help a smaller one."""

from collections.abc import Iterable, Iterator

from splitbrain.experiments.counterexample.shrink.paths import Document, plain
from splitbrain.experiments.counterexample.shrink.still_fails import StillFails

FIRST_SEED = 1


class Best:
    """The smallest document so far that shows the violation. The passes offer it smaller candidates.

    A change shifts messages and elections, and may remove the violation by chance. So each candidate is tried with a
    few more seeds besides its own. The seed is a part of the document, and small seeds are as good as any.
    """

    def __init__(self, document: Document, shows: StillFails) -> None:
        self.document: Document = plain(document)
        self.shows = shows
        self.more_seeds = 0  # that are tried with each offer besides its own

    def offer(self, document: Document) -> bool:
        """Take a smaller document if it shows the violation. Raises OutOfBudget."""
        for seed in self._seeds(document["seed"]):
            candidate = {**document, "seed": seed}
            if self.shows(candidate):
                self.document = candidate
                return True
        return False

    def offer_any(self, documents: Iterable[Document]) -> bool:
        """Take the first of some documents that shows the violation."""
        return any(self.offer(document) for document in documents)

    def _seeds(self, own: int) -> Iterator[int]:
        yield own
        yield from [seed for seed in range(FIRST_SEED, FIRST_SEED + self.more_seeds) if seed != own]
