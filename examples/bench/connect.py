"""connect.py ADDRESS PORT: prints how many seconds the driver needs to connect and read the schema."""

import sys
import time

from cassandra.cluster import Cluster
from cassandra.policies import WhiteListRoundRobinPolicy

address, port = sys.argv[1], int(sys.argv[2])
policy = WhiteListRoundRobinPolicy([address])
# Eight drivers that share two cores can exceed their default of 2 s on a large schema.
with Cluster([address], port, protocol_version=4, control_connection_timeout=60, load_balancing_policy=policy) as cluster:
    start = time.perf_counter()
    cluster.connect()
    print(time.perf_counter() - start)
