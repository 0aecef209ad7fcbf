"""docs/store.md: how the store is used, and the tables of `sql`, from the code."""

from collections.abc import Iterator

from splitbrain.experiments.store.views import EXAMPLES, VIEWS


def store_md() -> str:
    """The document."""
    return "\n".join((_HEAD, *_tables(), _TAIL)) + "\n"


def _tables() -> Iterator[str]:
    for name, view in VIEWS.items():
        yield f"### {name}"
        yield ""
        yield f"A row is {view.what}."
        yield ""
        yield "| column | type | |"
        yield "|---|---|---|"
        for column, (kind, what) in view.columns.items():
            yield f"| `{column}` | {kind} | {what} |"
        yield ""
        if name == "runs":
            yield "Beside these a column for each metric without labels that any run has: `latency_p99_ms`, ..."
            yield ""
    yield "Some questions:"
    yield ""
    yield "```sql"
    yield from EXAMPLES
    yield "```"
    yield ""


_HEAD = """\
# The store

The tables below are made from `experiments/store/views.py` by `make docs`.

A store is a folder (`runs`, or `--store DIR`, or `SPLITBRAIN_STORE`) with a folder for each run, complete by itself.
Copy one to another machine, or a run into another store, and all works there: nothing relies on where it lay.

    splitbrain list --experiment leader-election --not-ok --since 7d
    splitbrain list --tag main --sort -latency_p99_ms --limit 10
    splitbrain list --where "availability < 0.99 AND fabric = 'ray'"    # any condition in the columns of `runs`
    splitbrain show @last
    splitbrain tag @last-group main          # a tag can stand wherever a run or a group can
    splitbrain note @last "slow disk"
    splitbrain sql "SELECT experiment, median(latency_p99_ms) FROM runs GROUP BY ALL"
    splitbrain export @last-group --to parquet --table history --out history.parquet
    splitbrain rm g1a2b3c4 --yes
    splitbrain gc --older-than 30d           # shows what would go; --yes removes it

A run is named by its folder, its id, a unique prefix, a tag, `@last` or `@last~1`; a group by its id, `@last-group` or
`@last-group~1`. A tag that several runs have names them all, as a group does.

Each run records how many runs its group was to have. If some did not finish, never started or were removed, `show`,
`report`, `compare` and `size` say so under `lost`, and the group is not judged as a whole.

`rm` and `gc` never remove a run in progress. `gc` takes runs that were cut off, failed or interrupted, and what killed
processes left behind; with `--older-than` and `--keep` complete runs too. It keeps whatever has a tag or a note.

`list` reads `.index` in the store, which is checked against the folders at each use: delete it, break it or bring an
old one, and it is made anew. Any number of processes may write to one store at once.

## sql

DuckDB answers. A question is one SELECT; it reads the store's own tables and nothing else, and writes nothing. Without
a question `splitbrain sql` lists the tables. `--json` has all rows; `export --sql` writes them to a file.

Files that are missing or can't be read are left out, and named on standard error. The copy of a run in the same store
counts as a run of its own, called by its folder's name.
"""

_TAIL = """\
The Parquet files in a run's folder are plain ones: any tool that reads Parquet opens them. Two habits of DuckDB (seen
with 1.4 and 2.0) matter when it is asked directly: a folder `node=3` in the path becomes a column, unless the
question says `read_parquet(PATH, hive_partitioning = false)`, and `*`, `?` and `[` in the path are a pattern."""
