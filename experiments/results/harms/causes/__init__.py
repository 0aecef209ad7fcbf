"""What the cluster lacked at each time of a run, and why each request waited or failed.

Terms:
  condition  which nodes are down, starting, stalled or cut off at one time. It is the same for all services.
  stalled    a node is stalled while its disk finishes no write.
  cut        two sets of nodes between which no answer comes in time.
  lack       what keeps a service from working: it has no server, no leader, or too few replicas.
  ability    what a service lacks under one condition, and which of its servers can answer then.
  ring       the map from keys to their replicas in a Dynamo-style store. It changes when a server joins or leaves.
  state      a time in which one service has the same condition and the same lacks.
  part       the plan of one service. `recording.known_of` has what its system declares, such as quorums and timeouts.

calls.py            which services a workload needs
conditions.py       which nodes were down, starting, stalled or cut off
  links.py          silent and lossy links
  starts.py         servers that were still starting
states.py           what a service lacked at each time
  leaders.py        a leader
  quorums.py        enough servers that reach each other, if it has no leader
  replicas.py       enough replicas of each key, on a ring
outages.py          when a service could not work
request_causes.py   why each request waited or failed
  silences.py       a server was silent, while another could have answered
  saturation.py     servers were too busy
  lost_messages.py  links lost its messages
"""
