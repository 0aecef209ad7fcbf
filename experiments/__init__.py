"""Everything between an experiment file and its verdict. Each folder imports only from those below it.

cli/      the commands and their options
tools/    optional: searches for bugs, the debugger, capacity, the course, the web UI and the pytest plugin
pipeline/ reads and counts what a screen or a page shows, and hands it to the view; all commands share it
views/    output: the terminal, HTML reports, notebooks, exporters such as Prometheus and Grafana, and the reference
compare/  tests which design is better, and builds the table of designs with its rows and columns
run/      executes plans, one or many; it and compare/ don't import each other
results/  judges one run, finds who was harmed, and keeps it in the store
define/   the keys of an experiment file: reads and validates it, and makes a plan for each run
catalog/  the built-in experiments, as YAML files
measure/  workloads, the recording of a run, and the checkers and metrics that read it
text/     formats and decodes text: plurals, tables, suggestions and errors

Faults are in `chaos/`, the systems under test in `actors/`, and the simulator and the Ray actors in `cluster/`.
"""

if __name__ == "experiments":  # imported from the top of a checkout
    from splitbrain.top_folders import load_users_package

    load_users_package(__name__)
