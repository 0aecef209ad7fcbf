# Claim C06, second half: the cost of the clocks that are sent with each value. Each of about 400 clients reads a page, writes it,
# and never comes back. Some writes reach some servers late.
name: clock-metadata
description: >-
  What does a smaller version clock cost? A vector by client (vv-client) is exact but large. Smaller ones cause false
  conflicts (vv-pruned) or lost writes (vv-server, hybrid). Only dotted version vectors (dvv) are small and exact.
cluster: {nodes: 5, latency: lan}
system: {dynamo: {quorum: strict, timeout: 4s}}
workload: {siblings: {rate: 200/s, keys: 1, mix: {put: 100%}, once: true, settle: 2s, timeout: 6s}}
duration: 6s
chaos:
  - {at: 1s, delay: {nodes: random, time: 100ms}, for: 500ms}
  - {at: 2500ms, delay: {nodes: random, time: 100ms}, for: 500ms}
variants:
  vv-client: {system.dynamo.conflicts: vv-client}
  vv-pruned: {system.dynamo.conflicts: vv-pruned} # by client, cut to the 10 latest, as Dynamo did
  vv-server: {system.dynamo.conflicts: vv-server}
  dvv: {system.dynamo.conflicts: dvv}
  hybrid: {system.dynamo.conflicts: hybrid} # one stamp, and the later write wins
claim:
  - id: C06
    says: dotted version vectors stay much smaller than vectors with an entry per client
    shown_by: vv-client.clock_bytes_mean >= 10 * dvv.clock_bytes_mean
    measures: mean size of a key's clock, by client against dotted
  - id: C06
    says: a vector clock keeps the entries of clients that never return
    metric: vv-client.vector_entries_mean
    figure: 400
    within: 20%
    measures: mean entries of a vector at the end
    input: about 400 clients write once each
  - id: C06
    kind: beyond
    says: a hybrid clock hides concurrent writes
    shown_by: "hybrid: writes_lost >= 1"
    measures: acknowledged writes lost
  - id: C06
    kind: beyond
    says: pruned vectors show false conflicts
    shown_by: "vv-pruned: false_conflicts >= 1"
    measures: ordered writes that are reported as concurrent
    input: vectors are cut to 10 entries
expect:
  - "vv-client.clock_bytes_mean >= 10 * dvv.clock_bytes_mean"
  - "vv-client: writes_lost <= 0"
  - "vv-client: false_conflicts <= 0"
  - "vv-pruned: writes_lost <= 0"
  - "vv-pruned: false_conflicts >= 1" # pruned entries make ordered writes look concurrent
  - "vv-server: writes_lost >= 1"
  - "dvv: writes_lost <= 0"
  - "dvv: false_conflicts <= 0"
  - "hybrid: clock_bytes_mean <= 100B"
  - "hybrid: writes_lost >= 1" # of concurrent writes it keeps only the last
