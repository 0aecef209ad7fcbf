# Files with final reads, a rolling restart and a partition, whose results depend on many defaults.
files:
  final.yaml: |
    name: final
    cluster: {nodes: 3}
    system: raft
    workload: {register: {rate: 20/s}}
    duration: 5s
    chaos: [{at: 2s, for: 1s, crash: {nodes: leader}}]
    final: {}
    check: [linearizable]
    expect: [writes_lost <= 0]
  rolling.yaml: |
    name: rolling
    cluster: {nodes: 3}
    system: raft
    workload: {register: {rate: 20/s}}
    duration: 9s
    chaos: [{at: 2s, rolling_restart: {nodes: all, down: 1s, pause: 1s}}]
    check: [linearizable]
    expect: [reelection_max_ms <= 2s]
  dynamo.yaml: |
    name: dynamo
    cluster: {regions: {us-east-1: 2, eu-west-1: 2}}
    system: dynamo
    workload: {siblings: {rate: 30/s, keys: 4}}
    duration: 5s
    chaos: [{at: 1s, for: 1s, partition: {isolate: n1}}]
    check: [invariants]
steps: |
  run final.yaml
  check @last
  run final.yaml --seed 2
  compare @last~1 @last --metric writes_lost
  run rolling.yaml
  run dynamo.yaml
