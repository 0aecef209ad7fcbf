"""A merge of one's own as docs/active-active.md of this release shows it, and replicated types from Python."""

from splitbrain.actors.clocks.hybrid import Stamp
from splitbrain.actors.replicated_types.add_wins_set import AddWinsSet
from splitbrain.actors.services.regions.carts import Carts


class StrictCarts(Carts):
    """Keeps what is in all carts that were written at the same time."""

    def merge(self, carts):
        return tuple(item for item in carts[0] if all(item in cart for cart in carts))


def both_add():
    """What a set holds after it was changed in two places."""
    here = AddWinsSet().join(AddWinsSet().add(Stamp(1, node=1), "milk"))
    there = here.join(here.add(Stamp(2, node=2), "milk"))
    return here.join(here.remove(Stamp(2, node=1), "milk")).join(there).value
