"""What `splitbrain --version` prints."""

import os
from importlib import metadata

from splitbrain.experiments.store.origin import commit


def version_text() -> str:
    """The release, the commit, and whether the simulator's compiled parts are in use."""
    return (
        f"splitbrain, version {metadata.version('splitbrain')}\n"
        f"commit {commit() or 'not known'}\n"
        f"compiled parts: {_compiled_parts()}"
    )


def _compiled_parts() -> str:
    if os.environ.get("SPLITBRAIN_PURE"):
        return "switched off by SPLITBRAIN_PURE"
    from splitbrain.cluster.sim.fast_loop import QuickSteps

    return "in use" if QuickSteps else "none, so that simulations take twice as long; install with a C compiler"
