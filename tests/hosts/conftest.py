"""Three machines that form a Ray cluster, one a region."""

from collections.abc import Iterator

import pytest
from support.fabrics.machines import Machines
from support.fabrics.network import Network
from support.requirements import require


@pytest.fixture(scope="module")
def machines() -> Iterator[Machines]:
    """Their clocks are hours apart, as those of machines that were started at different times."""
    require("hosts")
    with Network() as network:
        yield Machines(network, ahead_s=(0, 9_000, 400_000))
