"""Notices what decides a node's steps without being part of its state. A search with any of it proves nothing."""

from collections.abc import Container

from splitbrain.cluster.fabric import Setup, SharedState
from splitbrain.cluster.outside_inputs import OutsideInputs
from splitbrain.cluster.state_hashes import StateHashes
from splitbrain.cluster.user_state import RunState, roots_of

REMEDY = "keep state in the actor, and what only invariants need in `check_with_history`"


class HiddenState:
    """All of the user's code runs in the context `classes`, and each new step in `inputs` as well."""

    def __init__(self, setup: Setup) -> None:
        self.inputs = OutsideInputs()
        self.classes = RunState(roots_of(setup))
        self._private_names = setup.private_state
        with self.classes:
            self.private = self.classes.make_private(setup.private_state) if setup.private_state else None
        self._hashes = StateHashes(self.classes.unreadable())
        self._noted: set[str] = set()

    def note(self, cause: str) -> None:
        self._noted.add(cause)

    def private_state(self) -> list[SharedState]:
        """The state in classes and modules that is part of each server's."""
        return [one for one in self.classes.shared(self._private_names) if one.name in self._private_names]

    def causes(self, checked: Container[str] = ()) -> list[str]:
        """One line for each, with its remedy.

        Args:
            checked: the names that checks read. Private state among them may be meant to observe all servers.
        """
        read = (one for one in self.private_state() if one.words and one.words[-1] in checked)
        changed = (*self.classes.shared(), *read, *self._hashes.changed())
        return [
            *(f"{name} changes, and belongs to no server; {REMEDY}" for name in changed),
            *(f"{name} can't be compared or reset; {REMEDY}" for name in self._hashes.unknown()),
            *self.inputs.causes(),
            *sorted(self._noted),
        ]
