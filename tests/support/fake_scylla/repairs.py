"""The running repairs: at most one of vnodes on each node, and one of tablets for each table."""
import time
from collections.abc import Callable


class Repairs:
    def __init__(self) -> None:
        # Gets the address of the coordinator, and the table if the request names one.
        self.seconds: Callable[[str, str | None], float] = lambda address, table: 0
        self.ends_by_node: dict[str, float] = {}
        self.ends_by_table: dict[str, float] = {}
        # A repair of tablets runs until a client has seen it. So it outlasts a kill of the client, however slow the next start is.
        self.unseen_tables: set[str] = set()

    def runs_on(self, address: str) -> bool:
        return time.monotonic() < self.ends_by_node.get(address, 0)

    def runs_for(self, table: str) -> bool:
        return table in self.unseen_tables or time.monotonic() < self.ends_by_table.get(table, 0)

    def begin_vnodes(self, address: str, table: str | None) -> None:
        self.ends_by_node[address] = time.monotonic() + self.seconds(address, table)

    def begin_tablets(self, address: str, table: str) -> None:
        self.ends_by_table[table] = time.monotonic() + self.seconds(address, table)
        self.unseen_tables.add(table)

    def poll(self, table: str) -> bool:
        """Tells a client whether a repair of this table's tablets runs."""
        runs = self.runs_for(table)
        self.unseen_tables.discard(table)
        return runs
