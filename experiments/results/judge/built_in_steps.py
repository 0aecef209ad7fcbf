"""Tells whether a run's schedule comes from a built-in scenario, so that advice to edit a step would be of no use."""

from splitbrain.experiments.define.plan import Plan


def has_built_in_steps(plan: Plan) -> bool:
    """A plan keeps only its scenario's name and title. A file that replaces the steps loses the built-in title."""
    scenario = plan.scenario
    if not scenario or scenario.is_own:
        return False
    # Lazy: only a scenario with an untested step needs these.
    from splitbrain.experiments.define.spec.document import read_tree
    from splitbrain.experiments.define.spec.points import BUILT_IN
    from splitbrain.experiments.define.spec.scenarios.rows import rows_of

    for path in BUILT_IN.values():
        for row in rows_of(read_tree(path)):
            fixed_words = row.title.partition("$")[0]  # a title may name a time, such as $delay
            if row.name == scenario.name and scenario.title.startswith(fixed_words):
                return True
    return False
