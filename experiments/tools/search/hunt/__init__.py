"""The hunt: search fault schedules and seeds on the simulator for a run that fails a checker or an expectation.

Read `hunting.py` first: it runs a whole hunt. A "document" is an experiment file as a plain dict. A run has a safety
phase, in which faults are injected, and then a recovery phase without new faults (`calm` in files and in the code).

kinds.py      has all that differs between classes, programs, servers in virtual time and servers in real time
swarm.py      draws a document from a seed, with the kinds of faults that `file_faults.py` reads
compound_steps.py  adds the file's blocks and triggered steps to some runs
fault_draws.py  draws its faults, for classes by `adversaries/`
programs.py   draws the load, the latency and the faults for a program
server_faults.py  draws the faults of servers in virtual time; `real_time.py` tries their findings in real time
young_cluster.py  lets most runs of real servers begin with everything on disk
guidance.py   plans their runs from a `corpus.py` of those that have `reached.py` something new
failpoints.py  chooses the failpoints at which some of those runs aim; `failpoint_faults.py` draws their faults
orders.py     tries orders of steps with that document, within `order_space.py`; `order_tally.py` sums them up
target.py     gives a seed its document; `seed_runs.py` runs that (`experiments/run/trial.py`) for an `attempt.py`
search.py     tries many seeds, on all cores or a Ray cluster; `progress.py` sums them up
keeping.py    turns a failing seed into a finding, which `findings.py` shrinks and stores
"""
