"""Remembers the latest fragments that each row of the table got, with which the rules compare the next one.

A *fragment* is some users and a time in which they were harmed. Its *row* stands for the step that is blamed for it.
"""

from collections import defaultdict, deque

import numpy as np

from splitbrain.experiments.results.harms.evidence.evidence import Evidence, UserSet
from splitbrain.experiments.results.harms.search.fragment import Fragment

RECENT = 40  # only so many of the latest fragments of each row are kept, which limits the work in a long run
FIRST_FAILURES = 10  # the commonest error of so many is the one with which a fragment begins


class EarlierFragments:
    """The fragments that have their rows already."""

    def __init__(self, evidence: Evidence) -> None:
        self._errors = evidence.requests.errors
        self._by_row: dict[int, deque[Fragment]] = defaultdict(lambda: deque(maxlen=RECENT))

    def add(self, fragment: Fragment) -> None:
        self._by_row[fragment.row].append(fragment)

    def of_row(self, row: int, users: UserSet) -> list[Fragment]:
        """A row's fragments that have any of these users, the oldest first."""
        return [fragment for fragment in self._by_row.get(row, ()) if fragment.users & users]

    def of_all_rows(self, users: UserSet) -> list[Fragment]:
        return [fragment for row in self._by_row for fragment in self.of_row(row, users)]

    def of_same_kind(self, row: int, fragment: Fragment) -> list[Fragment]:
        """A row's fragments in which any of a fragment's users had its kind of harm. Total outages are all one kind."""
        alike = []
        for other in self.of_row(row, fragment.users):
            if other.slot == fragment.slot or (other.is_total and fragment.is_total):
                alike.append(other)
        if fragment.slot != "failed" or fragment.is_total:
            return alike
        # Failures are a new kind of harm if they begin with a new error. One that comes only later says nothing of the
        # step: timeouts give way to refusals once a failure detector has noticed the server that died before it.
        first_error = np.bincount(self._errors[fragment.harmed[:FIRST_FAILURES]]).argmax()
        is_known_error = any(first_error in self._errors[other.harmed] for other in alike)
        return alike if is_known_error else []
