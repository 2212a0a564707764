"""connect.py ADDRESS PORT: prints how many seconds the driver needs to connect and read the schema."""

import sys
import time

from cassandra.cluster import Cluster
from cassandra.policies import WhiteListRoundRobinPolicy

address, port = sys.argv[1], int(sys.argv[2])
policy = WhiteListRoundRobinPolicy([address])
with Cluster([address], port, protocol_version=4, load_balancing_policy=policy) as cluster:
    start = time.perf_counter()
    cluster.connect()
    print(time.perf_counter() - start)
