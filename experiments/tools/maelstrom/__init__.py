"""Maelstrom's command line and results, on top of ordinary experiments. Read `experiment.py` first.

    experiment.py   the options of `maelstrom test`, and the experiment that they describe
    nemesis.py      Maelstrom's faults as steps of a schedule
    results.py      the contents of results.edn; `workload_fields.py` has those that depend on the workload
    stricter.py     why Maelstrom might pass a run that does not pass here
    history.py      the contents of history.edn
    store.py        the folder store/WORKLOAD/TIME

Source of the options and the fields: github.com/jepsen-io/maelstrom, and `maelstrom test --help`.
"""
