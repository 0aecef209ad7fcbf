# While the runs stay the same, a comparison must keep its numbers and judgements too.
files:
  leaders.yaml: |
    name: leaders
    cluster: {regions: {us-east-1: 2, eu-west-1: 1}}
    workload: {register: {rate: 40/s, timeout: 500ms}}
    duration: 6s
    warm_up: 1s
    repeat: 4
    variants:
      us: {system: {raft: {first_leader: us-east-1}}}
      eu: {system: {raft: {first_leader: eu-west-1}}}
    chaos: [{at: 2s, for: 2s, region_cut: {region: eu-west-1}}]
    check: [linearizable]
steps: |
  run leaders.yaml
  compare @last-group --fail-on worse # exact
  compare @last-group --baseline eu --metric latency_p50_ms --labels # exact
  python splitbrain.compare("@last-group").users() # exact
  python splitbrain.compare("@last-group").to_json() # exact
