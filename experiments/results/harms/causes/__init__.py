"""What the cluster lacked at each time of a run, and why each request waited or failed.

calls.py            which services a workload needs
conditions.py       which nodes were down, starting, stalled or cut off
  links.py          silent and lossy links
  starts.py         servers that were still starting
  old_actions.py    what faults did to disks, in the runs of earlier releases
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
