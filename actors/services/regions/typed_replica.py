"""A store in several regions whose keys hold replicated data types, all of the same type."""

from typing import Any

from splitbrain.actors.flow import Refused
from splitbrain.actors.message import Value
from splitbrain.actors.replicated_types import TYPES, TypeName
from splitbrain.actors.services.regions.replica import Replica, ReplicaSettings


class TypedReplicaSettings(ReplicaSettings, frozen=True):
    """The settings of typed replicas."""

    type: TypeName = "add-wins-set"  # what each key holds


class TypedReplica(Replica):
    """One server: `change` takes (operation, value), and `read` returns the value that users see."""

    settings_type = TypedReplicaSettings
    settings: TypedReplicaSettings

    def start(self) -> None:
        self.kind = TYPES[self.settings.type]
        super().start()

    async def on_change(self, key: str, given: Any) -> None:
        """Apply an operation of the data type, given as (operation, value)."""
        if not isinstance(given, tuple) or len(given) != 2 or given[0] not in self.kind.operations:
            raise Refused(f"{given!r} is not (operation, value), with one of {', '.join(self.kind.operations)}")
        name, argument = given
        self.change(key, lambda value, now: getattr(value, name)(now, argument))
        await self.confirmed()

    def on_read(self, key: str) -> Value:
        """This server's value of a key."""
        value: Value = self.value_of(key).value
        return value
