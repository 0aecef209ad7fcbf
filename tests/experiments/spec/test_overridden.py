"""A value from the command line that no run gets is reported."""

import pytest

from splitbrain.experiments.define.spec import load_spec
from splitbrain.experiments.define.spec.catalogue import CATALOG


@pytest.mark.parametrize(
    ("path", "text", "chosen", "is_lost"),
    [
        ("system.dynamo.w", "2", None, True),  # one variant sets it again, and the other has another system
        ("system.dynamo.w", "2", "raft", True),
        ("system.dynamo.w", "2", "dynamo", False),
        ("system.dynamo.quorum", "strict", None, False),
        ("system.dynamo", "{w: 2, quorum: strict}", None, False),
        ("variants.dynamo.system.dynamo.w", "2", None, False),
        ("chaos.0.for", "1s", None, False),
        ("chaos", "[]", None, False),
    ],
)
def test_a_value_that_the_variants_replace_gets_a_warning(path, text, chosen, is_lost):
    spec = load_spec(CATALOG / "raft-vs-dynamo.yaml", {path: text}, chosen=chosen)
    assert any("this has no effect" in warning.message for warning in spec.warnings) == is_lost
