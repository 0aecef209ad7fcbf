# Needs etcd on the PATH, which runs in virtual time. Each variant is one fault; choose one with --variant.
# A language model wrote these faults. They are no blind test: the model of etcd changed after their first run.
name: region-faults-vs-etcd
description: >-
  Is the emulated Raft down as long as real etcd across three regions? Three seeds can leave large gaps by chance;
  compare the two with `--repeat 9` or more.
cluster:
  regions: {us-east-1: 1, us-west-2: 1, eu-west-1: 1}
  latency: {us-east-1: {us-west-2: 64ms, eu-west-1: 70ms}, us-west-2: {eu-west-1: 120ms}}
  transport: tcp
  tcp_timeout: 5s
workload: {register: {rate: 20/s, timeout: 2s, clients: 48}}
duration: 16s
warm_up: 4s
repeat: 3
matrix:
  system:
    - raft: {like: etcd}
    - etcd: {clock: virtual, election_timeout: 1s, heartbeat: 100ms, pre_vote: true}
variants:
  leader-region-cut:
    # The leader's region loses its backbone, and its clients are cut off with it.
    chaos:
      - {at: 6s, for: 4s, region_cut: {region: leader}}
  outage-then-slow-disk:
    # A follower's region is down, and meanwhile the remaining disks slow down, so no slow one can be bypassed.
    chaos:
      - {at: 5s, for: 6s, region_outage: {region: follower}}
      - {at: 7s, for: 3s, slow_fsync: {nodes: all, time: 120ms}}
  leader-deaf:
    # A wrong firewall rule drops what the peers send to the leader; its own packets still leave.
    chaos:
      - {at: 6s, for: 4s, partition: {isolate: leader, direction: in}}
  follower-mute:
    # A follower loses its outbound route, to peers and clients alike, but still receives.
    chaos:
      - {at: 6s, for: 4s, half_open: {nodes: follower}}
  leader-flapping:
    # The leader's uplink flaps, each time for a little less than the election timeout.
    chaos:
      - {at: 6s, for: 5600ms, flapping: {nodes: leader, time: 700ms}}
  backbone-detour:
    # All traffic between the servers takes a longer, congested route that also loses a few packets.
    chaos:
      - {at: 6s, for: 6s, delay: {nodes: all, peers: all, time: 80ms}}
      - {at: 6s, for: 6s, loss: {nodes: all, peers: all, share: 3%}}
  rolling-deploy:
    # A hurried deploy restarts all three members, one after another.
    chaos:
      - {at: 5s, rolling_restart: {nodes: all, down: 1s, pause: 2s}}
  leader-throttled-disk:
    # The leader's cloud volume runs out of burst credits: syncs are slow and uneven, but below the election timeout.
    chaos:
      - {at: 6s, for: 6s, slow_fsync: {nodes: leader, time: {p50: 150ms, p99: 600ms, max: 800ms}}}
  pause-during-maintenance:
    # While a follower is down for maintenance, the leader's VM freezes, so there is no quorum for a while.
    chaos:
      - {at: 5s, for: 4s, kill: {nodes: follower}}
      - {at: 7500ms, for: 4s, pause: {nodes: leader}}
  backbone-blackout:
    # The transit between all regions fails: every server is alone, until all links return at once.
    chaos:
      - {at: 6s, for: 3500ms, partition: {between: [us-east-1, us-west-2, eu-west-1], clients: true}}
check: [linearizable]
