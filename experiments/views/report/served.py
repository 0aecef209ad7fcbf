"""What several parts of a page read about a run's users."""

from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.results.store.source import Source, once_per_source
from splitbrain.experiments.results.store.users import load_table
from splitbrain.experiments.views.report.harm_strips import Strips, strips_of


@once_per_source
def users_of(source: Source) -> Table:
    """The table of a run's users."""
    return load_table(source.stored)


@once_per_source
def strips_in(source: Source) -> Strips:
    """The strips of a run's users."""
    return strips_of(source.stored, (pool.groups for pool in users_of(source).pools))
