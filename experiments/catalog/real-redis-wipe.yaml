# Needs the extra `servers`, and redis-server on the PATH. On Debian and Ubuntu: `apt install redis-server`.
name: real-redis-wipe
description: >-
  Do the replicas of real Redis save the data if the primary returns with an empty disk? Only if the Sentinels have
  replaced it by then (down-after-5s). Otherwise it is still the primary, and empties its replicas too (down-after-20s).
cluster: {nodes: 3} # each with a Redis server and a Sentinel
system:
  redis:
    down_after: 20s # how long the Sentinels wait for a silent primary; their own default is 30s
    clock: virtual
workload:
  set: {rate: 5/s, timeout: 2s}
duration: 25s
chaos:
  - {at: 5s, for: 14s, wipe: {nodes: leader}} # like a pod that is replaced, and has no persistent volume
final: {wait: 15s} # the Sentinels take about 10 s to make an old primary a replica
check: [set] # no acknowledged write is lost
variants:
  down-after-20s: {} # the bug
  # The fix holds only if the primary stays away for longer than this. To be sure, delay its start until the failover.
  down-after-5s: {system.redis.down_after: 5s}
expect:
  - "down-after-20s: set is invalid"
  - "down-after-5s: set is valid"
