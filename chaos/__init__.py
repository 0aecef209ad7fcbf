"""Fault injection: which faults hit a run, and when. Read `schedule.py` first, then `controller.py`.

schedule    the steps of a file's `chaos:`
controller  executes the steps, and heals all faults at the end
targets     the words that name nodes in a step (target_resolver: the nodes that they select during a run)
voters      the servers that count for the limit on servers that are down
conditions  the conditions that a step can wait for
effects     what a fault does, and where, for searches
tolerance   what a system claims to survive
harmless    the faults that can't hurt a design
faults/     the table of faults, one file each
mixes/      named schedules
zoo/        mutants: systems with one bug each, which checkers must catch
"""

if __name__ == "chaos":  # imported from the top of a checkout
    from splitbrain.top_folders import load_users_package

    load_users_package(__name__)
