"""The settings of the transactional store."""

from splitbrain.actors.services.replicated import ReplicatedSettings
from splitbrain.actors.services.transactions.levels import Level
from splitbrain.actors.settings import MS, SECOND, DurationNs, MutantName


class TransactionSettings(ReplicatedSettings, frozen=True):
    """The settings of a transactional store. `level` applies to transactions that begin without one."""

    level: Level = "serializable"  # the isolation level; a serializable level holds only if all transactions use it
    idle_ns: DurationNs = SECOND  # time without a request after which a transaction is aborted
    checkpoint_every: int = 10_000  # commits after which a checkpoint replaces the log
    mutant: MutantName | None = None
    locks_missing: bool = True  # whether `lock` locks a key without a value; PostgreSQL's `for update` does not

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        if self.idle_ns < MS:
            problems.append(("idle_ns", "it must be at least 1ms"))
        if self.checkpoint_every < 1:
            problems.append(("checkpoint_every", "it must be at least 1 commit"))
        return problems
