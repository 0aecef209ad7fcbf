# Thirty servers crash one after another. With SWIM each server probes one other per period and asks others to probe if it
# gets no reply, and a suspect can refute the suspicion. With phi-accrual each server receives heartbeats from all others,
# and compares each one's silence with its past intervals.
name: failure-detectors
description: >-
  Which detector notices a crashed server sooner, SWIM or phi-accrual? SWIM does (death known), with fewer messages. But
  if 30% of the messages are lost (lossy), it declares many more live servers dead (false deaths).
cluster: {nodes: 30, latency: lan}
system:
  dynamo: {quorum: strict, probe_every: 300ms, probe_timeout: 100ms, suspicion_periods: 1, anti_entropy: none}
workload:
  siblings: {rate: 10/s, keys: 10, timeout: 1s}
duration: 100s
seed: 1
chaos:
  - {every: 8s, crash: {nodes: random}, for: 7s}
variants:
  swim: {system.dynamo.detector: swim}
  phi: {system.dynamo.detector: phi}
  swim-lossy:
    system.dynamo.detector: swim
    chaos: &lossy
      - {every: 8s, crash: {nodes: random}, for: 7s}
      - {at: 0s, loss: {nodes: all, share: 30%}}
  phi-lossy: {system.dynamo.detector: phi, chaos: *lossy}
claim:
  - id: SWIM # the paper gives e/(e-1) periods, for servers whose periods begin together
    says: "a dead server is suspected after about two protocol periods: the wait for a probe, plus the probe's timeout"
    metric: swim.death_suspected_mean_ms
    figure: 600ms
    within: 60% # a run has a dozen crashes
expect:
  - "swim: death_known_max_ms <= 6s"
  - "swim: deaths_false <= 0"
  - "phi.messages_sent >= 3 * swim.messages_sent"
  - "phi.death_suspected_mean_ms >= 2 * swim.death_suspected_mean_ms"
