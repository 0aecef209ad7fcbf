"""docs/reference/tables.md: the tables of `splitbrain sql`, and the files of a run."""

from splitbrain.experiments.results.store.views import EXAMPLES, VIEWS
from splitbrain.experiments.views.reference.markup import fill_page, table


def tables_md() -> str:
    """The whole page."""
    queries = "\n".join(f"{query};" for query in EXAMPLES)
    parts = []
    for name, view in VIEWS.items():
        rows = ((f"`{column}`", kind, description) for column, (kind, description) in view.columns.items())
        more = " The table also has a column for each [metric](metrics.md) without labels." if name == "runs" else ""
        parts += [f"## {name}", f"Each row is {view.what}.{more}", table(("column", "type", "meaning"), rows)]
    return fill_page("tables", queries=f"```sql\n{queries}\n```", tables=parts)
