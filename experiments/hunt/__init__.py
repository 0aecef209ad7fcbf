"""The hunt: search fault schedules and seeds on the simulator for a run that fails a checker or an expectation.

Read `hunting.py` first: it runs a whole hunt. A "document" is an experiment file as a plain dict.

swarm        draws a document from a seed                 trial           runs one document and checks it
noise        faults at random times                       search          many trials, on all cores or a Ray cluster
adversaries  faults that react to events                  resolve         rewrites drawn faults as explicit steps
shrink/      makes a failing document small               counterexample  writes it as a commented file
story        a run's events in words                      handout/        turns a failing run into an exercise
"""
