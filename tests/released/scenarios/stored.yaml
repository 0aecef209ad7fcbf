# What a script reads from stored runs: the verdict, the runs of a name, and a sweep that reuses runs.
files:
  timeouts.yaml: |
    name: timeouts
    system: raft
    cluster: {nodes: 3}
    workload: {kv: {rate: 20/s, timeout: 500ms}}
    duration: 4s
    warm_up: 1s
    chaos: [{at: 2s, for: 1s, crash: {nodes: leader}}]
    final: {}
    variants:
      eager: {system.raft.election_timeout: 150ms..300ms}
      patient: {system.raft.election_timeout: 400ms..600ms}
steps: |
  run timeouts.yaml --jobs 1
  why @last --no-changes
  python splitbrain.load_runs("timeouts").metrics()
  sweep timeouts.yaml --over cluster.fsync=2ms --seeds 1 --jobs 1
  sweep timeouts.yaml --over cluster.fsync=2ms --seeds 1 --jobs 1 # again
