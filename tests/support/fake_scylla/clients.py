"""The application's requests, as the metrics of a node count them."""
import time

from support.fake_scylla.node import TIMEOUT_KEY, Node

REQUESTS_A_SECOND = 2000


class Clients:
    def __init__(self, invalid_percent: int = 0) -> None:
        self.invalid_percent = invalid_percent
        # They have run for a while before the test.
        self.earlier_seconds = 9.0
        self.since: float | None = time.monotonic()

    def seconds(self) -> float:
        if self.since is None:
            return self.earlier_seconds
        return self.earlier_seconds + time.monotonic() - self.since

    def switch(self, is_on: bool) -> None:
        self.earlier_seconds = self.seconds()
        self.since = time.monotonic() if is_on else None

    def metrics(self, node: Node) -> list[str]:
        """Half of the requests are writes, which all fail with a timeout of 0."""
        requests = int(self.seconds() * REQUESTS_A_SECOND)
        timeouts = requests // 2 if node.settings.get(TIMEOUT_KEY) == "0" else 0
        return [
            f'scylla_transport_requests_served{{shard="0"}} {requests}',
            f'scylla_transport_cql_errors_total{{shard="0",type="write_timeout"}} {timeouts}',
            f'scylla_transport_cql_errors_total{{shard="0",type="invalid"}} {requests * self.invalid_percent // 100}',
        ]
