"""Checkers decide whether a run kept a guarantee, such as linearizability. A file names them under `check:`.

Each is a pure function of a recording's history or events, and returns a `Verdict`: valid, invalid or unknown. Read
`checker.py` first, then `history/unique_ids.py` as a short example. To add one, write its file, with a `Checker` below
the function, and add a row to `table.py`.

history/       need only the operations of clients    linearizable/, sequential/  search for an order of operations
final_state/   compare last reads with the writes     transactions/               levels of isolation
internal/      need the events of nodes               messages/                   logs and queues

A new checker also needs the following:

- Declare the anomalies that it finds, and explain each in `experiments/views/reference/anomalies.py`. Also declare the
  properties that it checks. Each mutant names the properties that it breaks, so a hunt knows which checker to use.
- Declare whether message delays alone can make a correct system fail it, because searches that reorder messages can't
  use such a checker. If they can, give the reason in `why_delay_fails`. If they can't as long as the run ends with
  final reads, set `reads_the_end`. If they never can, set `any_order`, and add a correct system that passes `explore`
  to `tests/experiments/orders/test_checks.py`.
- Set `needs_final_reads` if it says whether data was lost or came back by the end. Files that name it then get them.
- Set `detects_at_once` if it sees a violation when that happens, without a recovery phase after the faults.
- Return `unknown` if there was nothing to check. Select events with `of_kinds`, which makes the result `unknown` if the
  run did not record those kinds.
- List each violation in the `Verdict`, and add a failing case to `tests/experiments/checkers/test_violations.py`. The
  title of a violation's `property` is in `experiments/results/anomalies/anomaly_titles.py`. Only `verdict_text.py` may
  parse the text of a reason, and only for a `Verdict` that lists no violations.
- If it checks histories, add a test to `tests/experiments/checkers/both_sides`. That test generates correct histories,
  which must pass, and plants one anomaly of each kind, which must fail.

The table is imported at its first use, so that importing one file of this folder does not load all others.
"""

from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from splitbrain.experiments.measure.checkers.table import CHECKERS

__all__ = ["CHECKERS"]


def __getattr__(name: str) -> Any:
    """Import `CHECKERS` on first access."""
    if name != "CHECKERS":
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    from splitbrain.experiments.measure.checkers.table import CHECKERS

    return CHECKERS
