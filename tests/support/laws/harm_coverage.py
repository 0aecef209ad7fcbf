"""The law Complete: a harm covers each two seconds in which a region or a function clearly fares worse than usual."""

from math import log

WINDOW_MS, STEP_MS = 2_000, 500
MORE = 0.1  # of the requests
CHANCE = 0.01  # that any window of a run stands out without a reason
COVERS = {"failed": ("failed",), "stale": ("stale",), "slow": ("slow", "failed")}

# A request is much slower if it takes three times its users' usual median, and 10 ms more.
MARKS = """
    CREATE OR REPLACE TABLE marks AS
    SELECT unnest(['region ' || region, 'function ' || workload || ' ' || function]) AS part, *
    FROM (SELECT users, region, workload, function, due_ms, ended_ms, unnest(['failed', 'stale', 'slow']) AS kind,
                 unnest([NOT answered OR is_refused, is_stale,
                         answered AND coalesce(wait_ms > greatest(3 * usual_ms, usual_ms + 10), false)]) AS is_harmed
          FROM requests LEFT JOIN (SELECT unnest($users::VARCHAR[]) AS users, unnest($usual_ms::DOUBLE[]) AS usual_ms)
          USING (users) WHERE due_ms >= $begin_ms)
    WHERE kind <> 'stale' OR function = 'read'"""
WINDOWS = f"""
    SELECT part, kind, begin_ms, count(*), count(*) FILTER (is_harmed)
    FROM marks JOIN (SELECT range AS begin_ms FROM range(0, $end_ms::INT - {WINDOW_MS} + 1, {STEP_MS}))
      ON due_ms >= begin_ms - $margin_ms AND due_ms < begin_ms + {WINDOW_MS} + $margin_ms
    GROUP BY ALL ORDER BY ALL"""
BEFORE = "SELECT part, kind, count(*), count(*) FILTER (is_harmed) FROM marks WHERE due_ms < $at_ms GROUP BY ALL"
ANSWERS = "SELECT count(*) FROM requests WHERE workload = $name AND answered AND ended_ms >= $begin AND ended_ms < $end"


def evidence(count, harmed, usual_count, usual_harmed):
    """The logarithm of the likelihood ratio of two shares against one."""

    def fit(total, some):
        return sum(part * log(part / total) for part in (some, total - some) if part)

    return fit(count, harmed) + fit(usual_count, usual_harmed) - fit(count + usual_count, harmed + usual_harmed)


def clear_windows(run):
    """Yields a part, a kind, a window's beginning, and how many more of its requests are harmed than usual."""
    history, usual, at_ms = run.history, (run.calm or run).history, run.disturbed_ms
    medians_ms = run.usual_waits_ms()
    for own in {history, usual}:
        own.rows(MARKS, users=list(map(" ".join, medians_ms)), usual_ms=[*medians_ms.values()], begin_ms=own.begin_ms)
    windows = history.rows(WINDOWS, end_ms=history.end_ms, margin_ms=0)
    if run.calm:
        calm = {row[:3]: row[3:] for row in usual.rows(WINDOWS, end_ms=usual.end_ms, margin_ms=WINDOW_MS)}
    else:
        before = {row[:2]: row[2:] for row in usual.rows(BEFORE, at_ms=at_ms)}
    for part, kind, begin_ms, count, harmed in windows:
        usual_count, usual_harmed = (calm.get((part, kind, begin_ms)) if run.calm else before.get((part, kind))) or (
            0,
            0,
        )
        if usual_count and begin_ms + WINDOW_MS > at_ms:
            excess = harmed - count * usual_harmed / usual_count
            if excess >= MORE * count and evidence(count, harmed, usual_count, usual_harmed) >= log(
                len(windows) / CHANCE
            ):
                yield part, kind, begin_ms, excess


def covered(run, part, kind, begin_ms):
    """How many harmed requests of a window belong to a harm's users and spans."""
    requests = run.history.rows(
        "SELECT users, due_ms, ended_ms FROM marks WHERE part = $part AND kind = $kind AND is_harmed "
        f"AND due_ms >= $begin_ms AND due_ms < $begin_ms + {WINDOW_MS}",
        part=part,
        kind=kind,
        begin_ms=begin_ms,
    )
    harms = [harm for harm in run.impact.harms if harm.kind in COVERS[kind]]

    def has(harm, users, due_ms, ended_ms):
        open_until_ms = ended_ms if harm.is_total else due_ms  # an outage has the requests in flight as it began
        is_during = any(begin - 1e-6 <= open_until_ms and due_ms <= end for begin, end in harm.spans_ms)
        return is_during and tuple(users.split(" ")) in harm.users

    return sum(any(has(harm, *request) for harm in harms) for request in requests)


def slow_closed_windows(run):
    """Yields a workload and the beginning of a window in which it got a third fewer answers than in any usual one."""
    usual, at_ms = (run.calm or run).history, run.disturbed_ms

    def answers(history, name, begin_ms, end_ms):
        begins_ms = range(int(begin_ms), int(end_ms) - WINDOW_MS + 1, STEP_MS)
        return {at: history.rows(ANSWERS, name=name, begin=at, end=at + WINDOW_MS)[0][0] for at in begins_ms}

    for name in filter(run.is_closed, (one["name"] for one in run.file["workload"])):
        fewest = min(answers(usual, name, usual.begin_ms, usual.end_ms if run.calm else at_ms).values())
        for begin_ms, count in answers(run.history, name, at_ms, run.history.end_ms).items():
            if count <= min(2 / 3 * fewest, fewest - 3 * fewest**0.5):
                yield name, begin_ms


def uncovered(run):
    """The windows that no harm covers, and the kinds of those that were judged."""
    problems, judged = [], set()
    for part, kind, begin_ms, excess in clear_windows(run):
        judged.add(kind)
        if (count := covered(run, part, kind, begin_ms)) < excess / 2:
            problems.append(f"{part} has {excess:.0f} more {kind} from {begin_ms} ms, and harms cover {count}")
    for name, begin_ms in slow_closed_windows(run):
        judged.add("throughput")
        harms = (one for one in run.impact.harms if one.kind in COVERS["slow"] and one.users[0].workload == name)
        if not any(begin < begin_ms + WINDOW_MS and begin_ms < end for one in harms for begin, end in one.spans_ms):
            problems.append(f"{name} gets far fewer answers from {begin_ms} ms")
    return problems, judged
