"""The law Proven: a write is lost only if a client saw it acknowledged and it is gone, and then it is shown."""

import re

FINAL = "SEMI JOIN (FROM events WHERE kind = 'FinalReadSent') ON (fields->>'process') = r.process::VARCHAR"

# For each acknowledged write: whether all final reads of its key certainly lack it, and whether they all may.
MISSED_IN_REGISTERS = f"""
    WITH finals AS (
        SELECT r.key, coalesce(r.result, 'null') = 'null' AS is_empty, coalesce(w.return_ns, w.ended_ns) AS written_ns,
               w.outcome = 'ok' AS is_certain
        FROM history r {FINAL}
        LEFT JOIN history w ON w.function = 'write' AND w.key = r.key AND w.value = r.result
        WHERE r.function = 'read' AND r.outcome = 'ok')
    SELECT bool_and(is_empty OR (written_ns < invoke_ns AND is_certain)), bool_and(is_empty OR written_ns < invoke_ns)
    FROM history JOIN finals USING (key) WHERE function = 'write' AND outcome = 'ok' GROUP BY key, value"""
MISSED_IN_SETS = f"""
    SELECT bool_and(list_contains(elements, try_cast(value AS BIGINT)) IS NOT true) AS is_gone, is_gone
    FROM history JOIN (SELECT key, try_cast(result AS BIGINT[]) AS elements FROM history r {FINAL} WHERE outcome = 'ok')
    USING (key) WHERE function = 'add' AND outcome = 'ok' GROUP BY key, value"""
FINAL_READS_LEFT = """SELECT sum(reads) FROM (
    SELECT min((fields->>'reads')::INT) AS reads FROM events WHERE kind = 'FinalReadsLeft' GROUP BY node)"""
ACKNOWLEDGED = "SELECT count(*) FROM history WHERE function <> 'read' AND outcome = 'ok'"
# A promoted standby can lack only what another server acknowledged.
BEFORE_PROMOTION = f"""{ACKNOWLEDGED}
    AND server <> (SELECT arg_max(server, return_ns) FROM history WHERE outcome = 'ok')"""
LAST_READ = "SELECT arg_max(is_stale, due_ms), max(due_ms) FROM requests WHERE function = 'read' AND answered"


def losses(run):
    return [harm for harm in (*run.impact.harms, *run.impact.usual_harms) if harm.kind == "lost"]


def lost(run):
    return sum(harm.count for harm in losses(run) if not harm.is_unknown)


def has_only(run, kind):
    return all(kind in workload for workload in run.file["workload"])


def has_all_final_reads(run):
    return run.history.rows(FINAL_READS_LEFT) == [(0,)]


def gone(run):
    """The fewest and the most writes that a run with final reads may call lost."""
    writes = run.history.rows(MISSED_IN_SETS if has_only(run, "set") else MISSED_IN_REGISTERS)
    fewest, most = (sum(bool(write[column]) for write in writes) for column in (0, 1))
    if "log-shipping" in repr(run.file) and not (has_only(run, "set") and has_all_final_reads(run)):
        most = max(most, *run.history.rows(BEFORE_PROMOTION)[0])  # the servers' record shows what the reads don't
    return fewest * has_all_final_reads(run), most


def _states_last_read(run):
    """Whether a last read that is stale is in a harm. That lasts to the end, unless the read came well before."""
    ((is_stale, due_ms),) = run.history.rows(LAST_READ)
    if not is_stale:
        return True
    end_ms, harms = run.history.end_ms, [harm for harm in run.harms if harm.kind == "stale"]
    last_change_ms = max((at_ms for fault in run.history.faults_ms for at_ms in fault if at_ms < end_ms), default=0)
    if due_ms >= end_ms - (end_ms - last_change_ms) / 4:
        return any(harm.lasts_to_end for harm in harms)
    return any(due_ms <= harm.spans_ms[-1][1] for harm in harms)


def unproven(run):
    """Yields the problems with the losses of any run."""
    has_final = "final" in run.file
    text = "; ".join(cell.text for row in run.table().all_rows for cell in row.cells)
    if any(harm.lacking for harm in losses(run)):
        yield "a missing copy is a loss"
    is_in_doubt = "may be lost" in text or any(harm.is_unknown for harm in losses(run))
    if is_in_doubt and (not has_final or has_all_final_reads(run)):
        yield "writes may be lost, though no final read failed"
    if run.impact.has_all_writes and losses(run):
        yield "no write was lost, and some were"
    if has_only(run, "set") and lost(run) and not _states_last_read(run):
        yield f"every later read lacks a write, but the table says `{text}`"
    if has_only(run, "set") or has_only(run, "register"):
        printed = re.findall(r"([\d,]+) writes? (?:lost|overwritten)", text)
        if not run.calm and sum(int(count.replace(",", "")) for count in printed) != lost(run):
            yield f"{lost(run)} are lost, but the table says `{text}`"
        yield from _against_final_reads(run) if has_final else _without_final_reads(run)


def _against_final_reads(run):
    fewest, most = gone(run)
    if not fewest <= lost(run) <= most:
        yield f"{lost(run)} are lost, but {fewest} to {most} are gone"
    if not run.impact.checks_losses:
        yield "losses were not checked, in spite of final reads"
    is_exact = any(not harm.is_lower_bound and not harm.is_unknown for harm in losses(run))
    if is_exact and has_only(run, "register") and "log-shipping" not in repr(run.file):
        yield "the final reads of registers give more than a lower bound"


def _without_final_reads(run):
    if run.table().summary.count("not checked") != (not run.impact.checks_losses):
        yield "the table does not say once whether losses were not checked"
    if run.impact.has_all_writes:
        yield "no write was lost, though nothing shows that"
    if losses(run):
        yield "a write is called lost without final reads"
    if run.impact.checks_losses and run.history.rows(ACKNOWLEDGED) != [(0,)]:
        yield "losses were checked, without final reads"
