"""What the cluster lacked at each time of a run, and why each request waited or failed.

conditions.py      which nodes were down or cut off (links.py: silent and lossy links; starts.py: starting servers)
states.py          what a service lacked at each time (leaders.py: a leader; replicas.py: enough replicas)
outages.py         when a service could not work (calls.py: which services a workload needs)
request_causes.py  why each request waited or failed (silences.py, saturation.py, lost_messages.py)
"""
