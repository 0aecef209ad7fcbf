"""How a listed run ended, in the words that a condition such as `result:"not ok"` takes."""

from splitbrain.experiments.results.store.index import Entry

OK, NOT_OK, AS_EXPECTED, UNKNOWN = "ok", "not ok", "failed as expected", "unknown"
RESULTS = (OK, NOT_OK, AS_EXPECTED, UNKNOWN, "running", "interrupted", "cut off", "failed", "unreadable")


def result_of(entry: Entry) -> str:
    """The most exact of a run's RESULTS."""
    if entry.state != "complete":
        return entry.state
    has_failure = False in entry.verdicts.values() or False in entry.unmet.values()
    if entry.ok:
        return AS_EXPECTED if has_failure else OK
    return NOT_OK if has_failure else UNKNOWN


def results_of(entry: Entry) -> list[str]:
    """All that apply to a run. An expected failure is ok; any other readable run, finished or not, is not ok."""
    result = result_of(entry)
    if result in (OK, NOT_OK, "unreadable"):
        return [result]
    return [result, OK if result == AS_EXPECTED else NOT_OK]
