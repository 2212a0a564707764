"""An application with the Python driver. `application.rs` describes what it does and prints."""

import os
import select
import sys
import time

from cassandra.auth import PlainTextAuthProvider
from cassandra.cluster import EXEC_PROFILE_DEFAULT, Cluster, ExecutionProfile

REQUEST_SECONDS_MAX = 20
AGREEMENT_SECONDS_MAX = 2
PAUSE_SECONDS = 0.5
LOGIN = PlainTextAuthProvider(os.environ["CQL_USERNAME"], os.environ["CQL_PASSWORD"])


def change(session, kind, table, statement):
    time.sleep(PAUSE_SECONDS)
    try:
        session.execute(statement)
    except Exception as error:  # every failure is an answer
        print("failed", kind, table, repr(error).replace("\n", " "), flush=True)
        return False
    print("done", kind, table, flush=True)
    return True


def print_tables(addresses: list[str]) -> None:
    """Reads the metadata in a new session without events: a driver's threads change it on each event."""
    with Cluster(addresses, auth_provider=LOGIN, schema_event_refresh_window=-1) as cluster:
        cluster.connect()
        for table in cluster.metadata.keyspaces["w"].tables.values():
            print("sees", table.name, *table.columns, flush=True)


def main():
    name, *addresses = sys.argv[1:]
    profile = ExecutionProfile(request_timeout=REQUEST_SECONDS_MAX)
    cluster = Cluster(
        addresses,
        auth_provider=LOGIN,
        execution_profiles={EXEC_PROFILE_DEFAULT: profile},
        max_schema_agreement_wait=AGREEMENT_SECONDS_MAX,
    )
    with cluster:
        session = cluster.connect()
        print("connected", flush=True)
        number = 0
        while not select.select([sys.stdin], [], [], 0)[0]:
            number += 1
            table = f"{name}_{number}"
            widened = change(session, "create", table, f"CREATE TABLE w.{table} (a int PRIMARY KEY, b text)") and change(
                session, "alter", table, f"ALTER TABLE w.{table} ADD wide bigint"
            )
            if widened and number % 2 == 0:
                change(session, "drop", table, f"DROP TABLE w.{table}")
    print_tables(addresses)


main()
