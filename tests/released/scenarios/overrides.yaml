# Runs of built-in experiments with overrides.
steps: |
  run leader-election --set cluster.nodes=3 --set workload.register.rate=20/s --set system.raft.pre_vote=true
  run raft-vs-dynamo --set workload.set.rate=20/s
  run raft-vs-dynamo --variant raft --set workload.set.rate=5/s --set 'expect=[operations < 250]'
  python splitbrain.run(built_in("leader-election"), sets={"workload.register.rate": "20/s"}).metrics()
