"""The hunt: search fault schedules and seeds on the simulator for a run that fails a checker or an expectation.

Read `hunting.py` first: it runs a whole hunt. A "document" is an experiment file as a plain dict.

swarm         draws a document from a seed
adversaries/  draws its faults
search        runs many documents (`experiments/run/trial.py`), on all cores or a Ray cluster
findings      stores a failing document as a counterexample
"""
