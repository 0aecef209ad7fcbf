"""Generates docs/guides/store.md: how to use the store, and the tables of `sql`."""

from collections.abc import Iterator

from splitbrain.experiments.store.views import EXAMPLES, VIEWS


def store_md() -> str:
    """The text of docs/guides/store.md."""
    return "\n".join((_HEAD, *_tables(), _TAIL)) + "\n"


def _tables() -> Iterator[str]:
    for name, view in VIEWS.items():
        yield f"### {name}"
        yield ""
        yield f"A row is {view.what}."
        yield ""
        yield "| column | type | |"
        yield "|---|---|---|"
        for column, (kind, description) in view.columns.items():
            yield f"| `{column}` | {kind} | {description} |"
        yield ""
        if name == "runs":
            yield "Beside these a column for each metric without labels that any run has: `latency_p99_ms`, ..."
            yield ""
    yield "Example queries:"
    yield ""
    yield "```sql"
    yield from EXAMPLES
    yield "```"
    yield ""


_HEAD = """\
# The store

The tables below are made from `experiments/store/views.py` by `make docs`.

A store is a folder (`runs`, or `--store DIR`, or `SPLITBRAIN_STORE`) with a folder for each run, complete by itself.
Copy one to another machine, or a run into another store, and all works there: nothing depends on its path.
Reading a run from someone else executes nothing that came with it; repeating it does ([what is trusted](trust.md)).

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

## Damaged runs

A command verifies each file of a run before it uses it. If a file has changed, is missing or comes from another run,
the command prints one line and exits with 2; Python raises `StoreError`.

    runs/20270104-091500-raft-5e1c0a77/history.parquet is damaged: its checksum is not the one in checksums.sha256; ...

Copy the run again, or remove it with `rm` and repeat it. `sha256sum -c checksums.sha256` in a run's folder verifies all
of its files at once. Checksums detect accidents; they don't prove who wrote a run.

| command | with a damaged run |
|---|---|
| `check`, `report`, `trace`, `prometheus`, `compare`, `export RUN` | exit 2, also for one run of a group |
| `show`, `why`, `replay`, `run RUN`, `sweep`, `claims`, `size` | exit 2; they use the plan and the summary |
| `sql`, `export` without a run | answer for the others, name what is left out (`left_out` in JSON), and exit with 2 |
| `list` | reads no tables; names a damaged plan or summary on standard error and in `left_out`, and exits with 0 |
| `rm` | removes it |
| `gc` | keeps it if its plan or summary is damaged, since its state is not known |
| `run FOLDER/plan.json` | runs an edited plan, with a warning. Edit a copy, or the stored run counts as damaged |

A damaged run keeps its names, so `@last` does not skip it.

| file | how it is checked |
|---|---|
| plan, experiment file, code and its description | SHA-256, from the start of the run |
| summary, verdicts, tables, flight records | SHA-256, once the run has ended, failed or was interrupted |
| `checksums.sha256` | its last line is its own checksum; the plan records that the file must exist |
| journals of a run that was cut off | CRC-32 of each write; one that is cut short looks like an earlier kill |
| tables of a run that was cut off | as those of older runs, below |
| summary and tables of a run that was killed before its last checksums | the same |
| a hunt's progress | CRC-32; `--resume` refuses a damaged file |
| results that `tip` has saved | CRC-32 of each; a damaged one is computed again |
| a counterexample | not checked, since it is meant to be edited; `replay` says if its digest differs |
| tags and note, `report.html` | not checked |

Runs of 0.9.5 and earlier have no checksums. They are checked as far as their files allow:

- **Tables with gzip**, which splitbrain wrote itself: each page has a CRC-32, and the metadata are recomputed from the
  pages. Any changed value is found.
- **Tables with zstd**, which DuckDB wrote (all tables of the first releases, and some of long runs): pages that can't
  be read, and integers beyond the file's statistics. Other changed values are not found.
- **Counts** of operations and messages in the tables are compared with the summary and with `metrics.parquet`. This
  finds most tables of other runs. An operation's `return_ns` must equal its `ended_ns`, and not precede its start.
  `sql`, `compare` and exports of tables make none of these comparisons.
- **Plan and summary**: broken JSON, a changed key, a name, seed or parameter in which the two differ, and verdicts that
  differ from `verdicts.json`. A changed digit of a metric or a setting is not found. Only `replay` tests the digest.
- **Flight records** have a CRC-32 for each frame. **Journals** are only decoded.

If `check` finds a violation in such a run that its stored verdict lacks, a note says that damage is one possible cause.
An unexpected error after reading such a run exits with 2; its message names the run and the line of code.

## sql

DuckDB runs it. A query is one SELECT; it reads the store's own tables and nothing else, and writes nothing. Without
a query `splitbrain sql` lists the tables. `--json` has all rows; `export --sql` writes them to a file.

The table on the terminal rounds floats to six digits. `--json` writes integers in full, though JavaScript rounds
those beyond 2^53. An integer beyond 64 bits and a decimal that a float would round become strings. `sql` and `export`
warn on standard error, and under `warnings` in `--json`, of what they omit or change:

- runs that have no tables yet, and runs that a named group lacks;
- NaN and infinity, which are `null` in JSON, and timestamps that are cut to microseconds;
- in CSV, texts that look like formulas (they get an apostrophe) or have control characters (written as JSON);
- in Parquet, `HUGEINT` columns such as sums of integers, which become `DOUBLE`;
- in EDN and JSON Lines, several workloads in one history, and operations that no client was free for.

The copy of a run in the same store counts as a run of its own, called by its folder's name.
"""

_TAIL = """\
The Parquet files in a run's folder are plain ones: any tool that reads Parquet opens them. Two defaults of DuckDB (seen
with 1.4 and 2.0) matter when you query it directly: a folder `node=3` in the path becomes a column, unless the
query says `read_parquet(PATH, hive_partitioning = false)`, and `*`, `?` and `[` in the path are a pattern."""
