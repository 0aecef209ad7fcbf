"""Workloads define the operations that clients send; a file names them under `workload:`. Read `register.py` first: it
is a short and typical one. To add one, write its file here and add its line to WORKLOADS.
"""

from splitbrain.actors.lazy_table import LazyTable
from splitbrain.actors.workload import Workload

WORKLOADS: LazyTable[type[Workload]] = LazyTable(
    __name__,
    {
        "append": "append:Append",
        "bank": "bank:Bank",
        "broadcast": "programs.sets:Broadcast",
        "calls": "calls:Calls",
        "carts": "carts:Carts",
        "changes": "changes:Changes",
        "echo": "programs.echo:Echo",
        "flash-sale": "flash_sale:FlashSale",
        "g-counter": "programs.counters:GCounter",
        "g-set": "programs.sets:GrowOnlySet",
        "kafka": "kafka:Kafka",
        "kafka-log": "programs.kafka_log:KafkaLog",
        "ledger": "ledger:Ledger",
        "lin-kv": "programs.lin_kv:LinKv",
        "list-append": "transactions:ListAppend",
        "manual": "manual:Manual",
        "messages": "messages:Messages",
        "orders": "orders:Orders",
        "pn-counter": "programs.counters:PnCounter",
        "predicate": "transactions:Predicate",
        "queue": "queues:Queues",
        "register": "register:Register",
        "report": "flash_sale:Report",
        "rw-register": "transactions:ReadWriteRegister",
        "set": "sets:Sets",
        "shop": "shop:Shop",
        "siblings": "siblings:Siblings",
        "transfers": "transfers:Transfers",
        "turns": "turns:Turns",
        "txn-list-append": "programs.transactions:TxnListAppend",
        "txn-rw-register": "programs.transactions:TxnRwRegister",
        "unique-ids": "programs.unique_ids:UniqueIds",
        "words": "words:Words",
    },
)
