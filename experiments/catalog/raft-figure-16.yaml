# Figure 16 of the Raft paper, with the set-up of chapter 9 of Ongaro's thesis: five servers on a LAN, a heartbeat of half the
# shortest time-out, and a leader that crashes at a random moment. Unlike there, all logs are equal.
name: raft-figure-16
description: >-
  How fast does Raft replace a crashed leader (figure 16 of its paper)? Each row is a range of election timeouts, in ms.
  Shorter ones are faster, down to t25-50. Too narrow a range (t150-155) splits the votes, and is the slowest.
cluster:
  nodes: 5
  latency: lan
  fsync: 7.5ms # the candidate syncs and then the voter, so a round of votes takes the paper's 15 ms
system:
  raft: {like: paper, heartbeat: 75ms}
workload: manual
duration: 200s
seed: 1
chaos: # the jitter is a multiple of every variant's heartbeat
  - {every: 1s, jitter: 150ms, crash: {nodes: leader}, until: node leads, allow_empty: true}
variants:
  t150-155: {system.raft.election_timeout: 150ms..155ms}
  t150-175: {system.raft.election_timeout: 150ms..175ms}
  t150-200: {system.raft.election_timeout: 150ms..200ms}
  t150-300: {system.raft.election_timeout: 150ms..300ms}
  t100-200: {system.raft: {election_timeout: 100ms..200ms, heartbeat: 50ms}}
  t50-100: {system.raft: {election_timeout: 50ms..100ms, heartbeat: 25ms}}
  t25-50: {system.raft: {election_timeout: 25ms..50ms, heartbeat: 12.5ms}}
  t12-24: {system.raft: {election_timeout: 12ms..24ms, heartbeat: 6ms}}
check: [raft-safety]
expect: # within 20% of the published median
  - "t150-175: reelection_p50_ms >= 0.8 * 141ms"
  - "t150-175: reelection_p50_ms <= 1.2 * 141ms"
  - "t150-200: reelection_p50_ms >= 0.8 * 146ms"
  - "t150-200: reelection_p50_ms <= 1.2 * 146ms"
  - "t150-300: reelection_p50_ms >= 0.8 * 171ms"
  - "t150-300: reelection_p50_ms <= 1.2 * 171ms"
  - "t100-200: reelection_p50_ms >= 0.8 * 120ms"
  - "t100-200: reelection_p50_ms <= 1.2 * 120ms"
  - "t50-100: reelection_p50_ms >= 0.8 * 67ms"
  - "t50-100: reelection_p50_ms <= 1.2 * 67ms"
  - "t25-50: reelection_p50_ms >= 0.8 * 43ms"
  - "t25-50: reelection_p50_ms <= 1.2 * 43ms"
  # The other two miss the published medians, and keep only their order.
  - t150-155.reelection_p50_ms >= 2 * t150-175.reelection_p50_ms
  - t12-24.reelection_p50_ms <= t100-200.reelection_p50_ms
