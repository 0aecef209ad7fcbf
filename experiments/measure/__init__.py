"""What clients send, and what is computed from their history. Each folder imports only from those below it.

expect/     evaluates lines such as `availability >= 95%`
metrics/    the numbers of a run, such as latency and downtime (metric_titles.py: their titles in all views)
formats/    reads the histories of other tools, such as Jepsen
users/      what each group of users saw in each window of time
checkers/   whether a run kept a guarantee, such as linearizability
recording/  turns a run's events into operations and faults
workloads/  the operations that clients send
"""
