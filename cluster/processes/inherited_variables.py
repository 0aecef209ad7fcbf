"""The values of a program's `inherited_variables`. They may be secrets, so files and plans have only their names."""

import os
from collections.abc import Iterable

from splitbrain.cluster.failures import FabricError

sent_variables: dict[str, str] = {}  # in a process of a cluster: those of the command that has sent the work


def inherited_values(names: Iterable[str]) -> dict[str, str]:
    """The value of each variable in the environment of the command. Raises FabricError if one is not set."""
    values = {}
    for name in names:
        value = sent_variables.get(name, os.environ.get(name))
        if value is None:
            remedy = f"its value is never stored, so set it with `export {name}=VALUE`"
            raise FabricError(f"the program inherits the variable {name}, which is not set; {remedy}")
        values[name] = value
    return values
