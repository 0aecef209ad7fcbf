-- measured: the measured time of each run
SELECT run, (epoch(value::INTERVAL) * 1e9)::BIGINT AS begin_ns,
       least((duration_s * 1e9)::BIGINT, max(time_ns), min(time_ns) FILTER (kind = 'FinalPhaseEntered')) AS end_ns
FROM runs JOIN settings USING (run) JOIN events USING (run) WHERE path = 'warm_up' GROUP BY run, value, duration_s

-- faults: each injection, with its label and its heal
SELECT i.run, i.time_ns AS start_ns, coalesce(h.time_ns, 1::BIGINT << 62) AS heal_ns,
       coalesce(nullif(i.fields->>'step', ''), i.fields->>'fault') AS step, step || coalesce('#' || nullif(
         row_number() OVER (PARTITION BY i.run, step ORDER BY (i.fields->>'number')::INT), 1), '') AS fault
FROM (FROM events WHERE kind = 'FaultInjected') i LEFT JOIN (FROM events WHERE kind = 'FaultHealed') h
  ON h.run = i.run AND (h.fields->>'number') = (i.fields->>'number')

-- injections: each injection under its step's name and, if that repeats, under its own label
SELECT run, start_ns, heal_ns, step AS name FROM faults
UNION ALL SELECT run, start_ns, heal_ns, if(fault = step, step || '#1', fault) FROM faults
  QUALIFY count(*) OVER (PARTITION BY run, step) > 1

-- spans: the measured time as `all`, and the measured part of each phase of each injection
SELECT run, phase, greatest(from_ns, begin_ns) AS begin_ns, least(to_ns, end_ns) AS end_ns FROM measured JOIN (
  SELECT run, 'all' AS phase, 0 AS from_ns, NULL AS to_ns FROM measured
  UNION ALL SELECT run, 'phase=steady', 0, min(start_ns) FILTER (start_ns < end_ns) - 1000000000
    FROM measured LEFT JOIN faults USING (run) GROUP BY run
  UNION ALL SELECT run, 'during=' || name, start_ns, heal_ns FROM injections
  UNION ALL SELECT run, 'before=' || name, greatest(start_ns - 5000000000, (
    SELECT max(if(o.heal_ns <= f.start_ns, o.heal_ns, o.start_ns)) FROM faults o
    WHERE o.run = f.run AND o.start_ns < f.start_ns)), start_ns FROM injections f
  UNION ALL SELECT run, 'after=' || name, heal_ns, least(heal_ns + 5000000000, (
    SELECT min(o.start_ns) FROM faults o
    WHERE o.run = f.run AND o.start_ns > f.start_ns AND o.start_ns >= f.heal_ns)) FROM injections f) USING (run)
WHERE greatest(from_ns, begin_ns) < least(to_ns, end_ns)

-- phases: the spans of each phase, without the time that an earlier one has
SELECT run, phase, greatest(s.begin_ns, max(s.end_ns) OVER earlier) AS begin_ns, end_ns FROM spans s
WINDOW earlier AS (PARTITION BY run, phase ORDER BY s.begin_ns ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING)
QUALIFY s.end_ns > coalesce(max(s.end_ns) OVER earlier, 0)

-- sent: the operations that were sent, without final reads
SELECT run, node, region, function, intended_ns AS due_ns, coalesce(ended_ns, 1::BIGINT << 62) AS ended_ns,
       answered, outcome, count(*) OVER (PARTITION BY run, node) AS of_node,
       row_number() OVER (PARTITION BY run, node ORDER BY invoke_ns, process, function) - 1 AS n
FROM history h ANTI JOIN (FROM events WHERE kind = 'FinalReadSent') e
  ON e.run = h.run AND (fields->>'process') = process::VARCHAR

-- arrivals: the operations that were sent, and those for which no client was free
FROM (FROM sent UNION ALL BY NAME
  SELECT u.run, u.node, region, function, u.due_ns, u.due_ns AS ended_ns, false AS answered FROM (
    SELECT run, node, (fields->>'intended_ns')::BIGINT AS due_ns,
           row_number() OVER (PARTITION BY run, node ORDER BY due_ns) - 1 AS n FROM events WHERE kind = 'Abandoned') u
  JOIN sent s ON s.run = u.run AND s.node = u.node AND s.n = u.n % s.of_node)
WHERE true  -- for a group of users: region = 'eu-west-1' AND function = 'read'

-- due: each operation, once for each phase in which it was due
FROM arrivals JOIN phases USING (run) WHERE due_ns >= begin_ns AND (due_ns < end_ns OR phase = 'all')

-- outages: those of each client node, and with the node -1 those of all together; a row for each answer
SELECT run, node, greatest(ended_ns, waiting_ns) AS begin_ns,
       lead(ended_ns, 1, 1::BIGINT << 62) OVER (PARTITION BY run, node ORDER BY ended_ns) AS end_ns FROM (
  SELECT *, coalesce(min(due_ns) OVER later, 1::BIGINT << 62) AS waiting_ns FROM (
    SELECT run, unnest([node, -1]) AS node, due_ns, ended_ns, answered FROM arrivals
    UNION SELECT run, unnest([node, -1]), -1, -1, true FROM arrivals)
  WINDOW later AS (PARTITION BY run, node ORDER BY ended_ns RANGE BETWEEN 1 FOLLOWING AND UNBOUNDED FOLLOWING))
WHERE answered

-- windows: the time from each injection until the next or the end; it is judged without the last second before a fault, and whole
SELECT run, phase, begin_ns, coalesce(later, stop_ns) AS until_ns, coalesce(later - margin_ns, stop_ns) AS end_ns, stop_ns
FROM (SELECT run, start_ns AS begin_ns, lead(start_ns) OVER (PARTITION BY run ORDER BY start_ns) AS later, m.end_ns AS stop_ns
      FROM (SELECT DISTINCT run, start_ns FROM faults) JOIN measured m USING (run) WHERE start_ns < m.end_ns),
     (VALUES ('early', 1000000000), ('whole', 0)) margins(phase, margin_ns)

-- up: the time that each operation stands for in each phase and window, and how much of it was up
SELECT run, node, phase, begin_ns, due_ns, least(next_ns, end_ns) - greatest(due_ns, begin_ns) AS whole_ns,
       answered::INT * (whole_ns - coalesce((
         SELECT sum(greatest(0, least(o.end_ns, next_ns, p.end_ns) - greatest(o.begin_ns, due_ns, p.begin_ns)))
         FROM outages o JOIN measured m USING (run)
         WHERE o.run = s.run AND o.node = s.node AND least(o.end_ns, m.end_ns) - o.begin_ns >= 1e9), 0)) AS up_ns
FROM (SELECT *, lead(due_ns, 1, 1::BIGINT << 62) OVER (PARTITION BY run, node ORDER BY due_ns, NOT answered) AS next_ns
      FROM arrivals) s JOIN (FROM phases UNION ALL BY NAME FROM windows) p USING (run) WHERE whole_ns > 0

-- stretches: for each window and client node with a bad stretch, when its last operation was due
SELECT run, node, phase, begin_ns, arg_min(due_ns, (-behind_ns, due_ns)) AS last_ns FROM (
  SELECT *, 0.9::DOUBLE * coalesce(usual, 1) * sum(whole_ns) OVER so_far - sum(up_ns) OVER so_far AS behind_ns
  FROM up LEFT JOIN (SELECT run, node, sum(up_ns) / sum(whole_ns) AS usual
                     FROM up WHERE phase = 'phase=steady' GROUP BY ALL) USING (run, node)
  WHERE phase IN ('early', 'whole') WINDOW so_far AS (PARTITION BY run, node, phase, begin_ns ORDER BY due_ns))
WHERE behind_ns > 0 GROUP BY ALL

-- shown: for each window, when its clients were answered again, and whether it shows that they stayed so
SELECT run, phase, begin_ns, until_ns, max(back_ns) AS at_ns, NOT bool_or(back_ns = stop_ns OR too_few) AS is_seen
FROM (
  SELECT w.run, w.phase, w.begin_ns, until_ns, stop_ns,
         least(stop_ns, min(ended_ns) FILTER (answered AND ended_ns > last_ns)) AS back_ns,
         if(s.node IS NULL, any_value(end_ns <= w.begin_ns), any_value(end_ns - last_ns) < 1e9 AND
            count(*) FILTER (answered AND due_ns > last_ns AND due_ns < end_ns) < 10) AS too_few
  FROM windows w JOIN (FROM stretches UNION BY NAME SELECT run, phase, begin_ns, -1 AS last_ns FROM windows) s
    USING (run, phase, begin_ns) LEFT JOIN arrivals o
    ON o.run = w.run AND o.node = coalesce(s.node, o.node) AND due_ns >= w.begin_ns AND due_ns < until_ns
  GROUP BY w.run, w.phase, w.begin_ns, until_ns, stop_ns, s.node
  HAVING s.node NOT NULL OR count(due_ns) > 0) GROUP BY ALL

-- recovered: for each injection, the first recovery that was seen since then, or else a lower bound
SELECT own.run, own.begin_ns AS start_ns, NOT bool_or(later.is_seen) AS is_bound,
       coalesce(arg_min(later.at_ns, (later.begin_ns, later.phase)) FILTER (later.is_seen),
                arg_max(least(later.at_ns, later.until_ns), (later.begin_ns, later.phase))) AS back_ns
FROM shown own JOIN shown later ON own.run = later.run AND later.begin_ns >= own.begin_ns GROUP BY ALL

-- failed: a row for each run and phase
SELECT run, phase, count(*) FILTER (NOT answered) AS failed
FROM phases LEFT JOIN due USING (run, phase, begin_ns) GROUP BY ALL

-- availability: a row for each run and phase; only for clients with a rate
SELECT run, phase, avg(answered::INT) AS availability FROM due GROUP BY ALL

-- latency_p50_ms: a row for each run and phase
SELECT run, phase, quantile_disc(ended_ns - due_ns, 0.5) / 1e6 AS latency_p50_ms FROM due WHERE answered GROUP BY ALL

-- latency_p99_ms: a row for each run and phase
SELECT run, phase, quantile_disc(ended_ns - due_ns, 0.99) / 1e6 AS latency_p99_ms FROM due WHERE answered GROUP BY ALL

-- throughput_ops_s: a row for each run and phase
SELECT run, phase, sum(oks) / sum((end_ns - begin_ns) / 1e9) AS throughput_ops_s FROM (
  SELECT run, phase, begin_ns, end_ns,
         count(*) FILTER (outcome = 'ok' AND ended_ns >= begin_ns AND ended_ns < end_ns) AS oks
  FROM phases LEFT JOIN arrivals USING (run) GROUP BY ALL) GROUP BY ALL

-- uptime: a row for each run and phase
SELECT run, phase, sum(up_ns) / sum(whole_ns) AS uptime FROM up SEMI JOIN phases USING (run, phase) GROUP BY ALL

-- recovery_max_ms: a row for each run and fault
SELECT run, fault, max(back_ns - start_ns) / 1e6 AS recovery_ms, bool_or(is_bound) AS is_bound
FROM faults JOIN recovered USING (run, start_ns) GROUP BY ALL
