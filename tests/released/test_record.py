"""`record.py` promises no override by accident."""

import re
import subprocess
import sys

import pytest
from support.releases import PACKED


@pytest.mark.costly
def test_a_method_is_overridden_only_if_the_reference_lists_it():
    words = [sys.executable, "-c", "import record; print(record.subclasses())"]
    source = subprocess.check_output(words, cwd=PACKED, text=True)
    overridden = set(re.findall(r'"override", "(.*?)"', source))
    assert {"Raft.propose", "Client.next_call", "Dynamo.start"} <= overridden
    assert "Raft.become_candidate" not in overridden
