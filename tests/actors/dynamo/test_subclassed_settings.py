"""The settings of Dynamo in a user's subclass."""

import pickle

import msgspec
import pytest

from splitbrain.nodes import DynamoSettings


class Mine(DynamoSettings, frozen=True):
    more: int = 0


@pytest.mark.parametrize(("given", "read"), [(None, 0), (0, 0), (5, 5)])
def test_speculative_retry_reads_as_a_number_and_is_stored_as_given(given, read):
    settings = Mine(speculative_retry_ns=given)
    for copy in (settings, msgspec.structs.replace(settings, n=5), pickle.loads(pickle.dumps(settings))):
        assert (copy.speculative_retry_ns, msgspec.to_builtins(copy)["speculative_retry_ns"]) == (read, given)
