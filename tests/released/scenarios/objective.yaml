# A design for an objective: the decision, what the fault did, and the breaking point. Only `eager` elects in time.
files:
  sessions.yaml: |
    name: sessions
    cluster: {nodes: 3}
    system: raft
    variants:
      eager: {system.raft.election_timeout: 150ms..200ms}
      patient: {system.raft.election_timeout: 900ms..1s}
    workload: {register: {rate: 20/s, keys: 10, timeout: 200ms}}
    duration: 5s
    warm_up: 2s
    repeat: 2
    chaos: [{at: 3s, for: 1s, pause: {nodes: leader}}]
    expect: [availability >= 75%, latency_p50_ms < 300ms]
steps: |
  run sessions.yaml --jobs 1
  show sessions
  python [harm._asdict() for run in splitbrain.load_runs("sessions").runs for harm in run.harms] # exact
  python splitbrain.compare("sessions").windows() # exact
  tip sessions.yaml --by expect --trigger chaos.0.for=100ms..1s --seeds 1
  tip sessions.yaml --by expect --variant nothing # refused
