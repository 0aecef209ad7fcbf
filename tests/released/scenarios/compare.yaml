# Every form of a comparison. A slow disk is clearly worse, so the gates' exit codes don't depend on the seeds.
files:
  disks.yaml: |
    name: disks
    cluster: {regions: {us-east-1: 2, us-east-2: 1}}
    system: {raft: {preferred: n1, election_timeout: 300ms..400ms}}
    workload: {register: {rate: 40/s, mix: {read: 50%, write: 50%}}}
    duration: 4s
    warm_up: 1s
    repeat: 4
    chaos: [{at: 2s, for: 1s, delay: {nodes: n3, time: 10ms}}]
    variants: {fast: {cluster.fsync: 1ms}, slow: {cluster.fsync: 30ms}}
    check: [linearizable]
steps: |
  run disks.yaml
  tag @last-group both
  run disks.yaml --variant fast
  tag @last-group before
  run disks.yaml --variant slow
  tag @last-group after
  show both
  compare both
  compare both --group-by cluster.fsync
  compare both --group-by variant --baseline slow
  compare both both
  compare both both --pool
  compare @last~1 @last
  compare before after
  compare before after before
  compare before after --all
  compare before after --labels
  compare before after --full
  compare before after --metric latency_p50_ms
  compare --baseline before after --fail-on worse --junit compare.xml
  compare after before --metric latency_p50_ms --fail-on worse
  compare after before --fail-on change
  compare before before --fail-on change
  compare before # refused
  compare before nothing # refused
  compare before after --metric nothing # refused
  compare both --group-by nothing # refused
  report before after --out page.html
  python splitbrain.compare("before", "after").to_json()
  python splitbrain.compare("both", group_by="variant", baseline="slow", store="runs").users()
  python splitbrain.compare("both", metrics=["latency_p50_ms"]).verdict
  python splitbrain.compare("both").text(full=True)
  python splitbrain.compare(splitbrain.load_run("@last~1"), [splitbrain.load_run("@last")]).to_json()
