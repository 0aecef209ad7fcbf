"""docs/reference/tables.md: the tables of `splitbrain sql`, and the files of a run."""

from splitbrain.experiments.reference.markup import page, table
from splitbrain.experiments.store.views import EXAMPLES, VIEWS


def tables_md() -> str:
    """The whole page."""
    queries = "\n".join(f"{query};" for query in EXAMPLES)
    parts = ["[`splitbrain sql`](../guides/store.md) queries these tables. For example:", f"```sql\n{queries}\n```"]
    for name, view in VIEWS.items():
        rows = ((f"`{column}`", kind, description) for column, (kind, description) in view.columns.items())
        more = " It also has a column for each [metric](metrics.md) without labels." if name == "runs" else ""
        parts += [f"## {name}", f"A row is {view.what}.{more}", table(("column", "type", "meaning"), rows)]
    return page("Tables and run folders", *parts, _CONVERSIONS, _FOLDER, _DAMAGE)


_CONVERSIONS = """\
## Conversions

The table on the terminal rounds floats to six digits. `--json` writes integers in full, though JavaScript rounds
those beyond 2^53. An integer beyond 64 bits and a decimal that a float would round become strings. `sql` and `export`
warn on standard error, and under `warnings` in `--json`, of what they omit or change:

- runs that have no tables yet, and runs that a named group lacks;
- NaN and infinity, which are `null` in JSON, and timestamps that are cut to microseconds;
- in CSV, texts that look like formulas (they get an apostrophe) or have control characters (written as JSON);
- in Parquet, `HUGEINT` columns such as sums of integers, which become `DOUBLE`;
- in EDN and JSON Lines, several workloads in one history, and operations that no client was free for."""

_FOLDER = """\
## The folder of a run

| file | content |
|---|---|
| `experiment.yaml` | the file as it was given |
| `plan.json` | the run's settings with every default filled in, and its origin |
| `code.json` | copies of your Python files that the plan names, if there are any |
| `history.parquet`, `events.parquet`, `metrics.parquet` | the record, written when the run ends |
| `verdicts.json`, `summary.json` | the results; a run without a summary is still running or was cut off |
| `checksums.sha256` | checksums of the files above |
| `marks.json` | tags and a note, if it has any |
| `lock`, `journal/` | held and written while it runs; one journal for each host |

Any tool that reads Parquet opens the tables. Two defaults of DuckDB matter if you query them directly. A folder such as
`node=3` in the path becomes a column, unless the query says `read_parquet(PATH, hive_partitioning = false)`. And `*`,
`?` and `[` in the path are read as a pattern."""

_DAMAGE = """\
## Damaged runs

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
An unexpected error after reading such a run exits with 2; its message names the run and the line of code."""
