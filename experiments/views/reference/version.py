"""What `splitbrain --version` prints."""

from importlib import metadata

from splitbrain.cluster.features import FEATURES
from splitbrain.experiments.results.store.origin import commit


def version_text() -> str:
    """The release, the commit, and whether the simulator's compiled parts are in use."""
    return (
        f"splitbrain, version {metadata.version('splitbrain')}\n"
        f"commit {commit() or 'not known'}\n"
        f"compiled parts: {'; '.join(FEATURES['compiled'].problems()) or 'in use'}"
    )
