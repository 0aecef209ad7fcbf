"""Runs plans and stores the results. Read `execute.py` first: it takes one plan from its folder to its summary.

request  turns a command's target into plans       runner        builds a plan's actors and chaos, and calls the fabric
batch    many plans, in processes or on Ray        sweep         a resumable grid over parameters
twice    checks that a run is deterministic        crash_points  reruns a plan with a crash at each disk write
trial    a run in memory, for hunts and `tip`      stepped_run   the run behind `splitbrain.simulate`

`equal_runs.py` copies the runs that the store already has, and `resuming.py` finds an interrupted group.
`stored_group.py` makes the plans with which a stored group runs again.
`named_runs.py` decides whether a name means stored runs or a file.
`rerun_notes.py` says when a rerun differs from its stored run.
`in_memory.py` builds every run that has no folder, and decides what an error, an interrupt or a livelock does to it.
"""
