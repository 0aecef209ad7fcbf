# Each key has one replica in each of three racks, and a write needs two. So a key loses its quorum only if two of its
# owners are down, in different racks. Two such servers share 1 key in 100 x 100 on average, whatever their tokens:
#
#   tokens   pairs that share keys   keys that such a pair shares
#   4        about 8%                about 1 in 800
#   256      over 99%                about 1 in 10,000
#
# The 600 writes during the crash seldom hit one of those keys. The outage, "too few replicas for some keys", is
# computed from the ring; the writes that fail were sent to a crashed server. Each seed draws another pair.
#
# Source: Lynch and Snyder, "Cassandra Availability with Virtual Nodes", 2018.
name: virtual-nodes
description: >-
  Do more tokens make a ring of 300 servers safer? No. All keys keep their quorum without one server or a whole rack.
  Without two servers of different racks, a few keys nearly always lose it with 256 tokens. With 4 tokens that is rare,
  but hits more keys.
cluster: {nodes: 300, latency: lan, density: 30} # on Ray, 30 servers share a process
system:
  dynamo: {like: cassandra, racks: 3, r: quorum, w: quorum}
workload:
  register: {rate: 300/s, keys: 100000, mix: {write: 100%}, timeout: 1s}
duration: 20s
seed: 1
chaos:
  - {name: one, at: 2s, crash: {nodes: random}, for: 2s}
  - {name: two, at: 8s, crash: {nodes: [random in rack1, random in rack2]}, for: 2s}
  - {name: rack, at: 14s, crash: {nodes: rack3}}
variants:
  few: {system.dynamo.tokens: 4}
  many: {system.dynamo.tokens: 256}
expect: # they leave room for chance, and also hold with `--set cluster.nodes=60`
  - availability[during=one] >= 95% # a server coordinates 1 write in 300, or in 60
  - availability[during=two] >= 90%
  # A third of the writes go to the rack until clients give up on its servers, after 1 to 2 of the 6 s: 6 to 11%.
  - availability[during=rack] >= 85%
  - availability[during=rack] <= 97%
