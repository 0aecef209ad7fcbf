# Claim C12. A read model saves each read a join, and adds work to each write. So there is no single ratio of reads to writes above
# which it pays off: the ratio is the cost per write divided by the saving per read, `row / (query - look)`. These costs are inputs,
# and the runs only confirm the formula; the ends of the measured range are the corners of the matrix, not limits. Joins take from
# 3 ms (some rows by their keys) to 100 ms (a page's joins and sums, as in cache-stampede). Making a row of the read model has the
# same range. `splitbrain report` draws the surface.
name: cqrs-ratio
description: >-
  How many reads per write make a read model pay off (break even reads)? Here, from 0.03 to 50. The number rises with
  the cost of writing the model (balances.row), and falls with the cost of the join that it saves (db.query).
services:
  ledger: {ledger: {}} # the write model
  events: {event-store: {}}
  balances: {balances: {look: 1ms, workers: 1000}} # the read model
  db: {database: {workers: 1000}} # without a read model each read does a join
workload:
  # Few writes, to many accounts: a read model that falls behind makes one row for several events, which lowers the cost per write.
  - {name: tellers, service: ledger, ledger: {rate: 5/s, accounts: 1000, deposits: 90%, mix: {move: 100%}}}
  - {name: screens, service: balances, ledger: {rate: 20/s, accounts: 20, mix: {look: 100%}}}
  - {name: joins, service: db, register: {rate: 20/s, keys: 20, mix: {read: 100%}}}
duration: 4s
seed: 1
repeat: 3
matrix:
  services.db.database.query: [3ms, 10ms, 30ms, 100ms]
  services.balances.balances.row: [3ms, 10ms, 30ms, 100ms]
claim:
  - id: C12
    says: a read model pays off above about 10 reads per write
    metric: break_even_reads
    at_least: 5
    at_most: 20
    measures: reads per write at which both designs cost the same, over 16 pairs of costs
    verdict: disagrees
    because: it is no constant; 10 is right only where a row costs 10 times what a read saves
  - id: C12
    says: a read model pays off above about 100 reads per write
    metric: break_even_reads
    at_least: 50
    at_most: 200
    measures: reads per write at which both designs cost the same, over 16 pairs of costs
    verdict: disagrees
    because: it is no constant; 100 is right only where a row costs 100 times what a read saves, as with rows of 100 ms and joins of 2 ms
  - id: C12
    headline: true
    says: for given costs, there is a ratio of reads to writes above which a read model pays off
    shown_by: break_even_reads > 0
    measures: reads per write at which both designs cost the same, over 16 pairs of costs
    input: joins and rows of 3 to 100 ms, and reads of the read model of 1 ms; the ratio is row / (join - 1 ms)
  - id: C12
    says: reads may be stale by the lag of the read model
    shown_by: model_lag_p50_ms >= 1ms
    measures: the median time from an event until the read model shows it
    input: a row takes 3 to 100 ms to make, and the read model keeps up with the 5 writes/s
expect:
  - break_even_reads > 0
  - model_lag_p50_ms >= 1ms # the age of the balances that it shows
