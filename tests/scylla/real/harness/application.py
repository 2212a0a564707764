"""An application on the Python driver, with its default policies. It writes and reads at QUORUM."""
import itertools
import logging
import threading
from collections import Counter

from scylla.real.harness.cluster import SUPERUSER, until
from scylla.scenes import record


class Application(threading.Thread):
    def __init__(self, cluster):
        # Only the tests with an application need the driver.
        import cassandra.cluster as driver
        from cassandra import ConsistencyLevel, auth, policies
        super().__init__(daemon=True)
        logging.getLogger("cassandra").setLevel(logging.CRITICAL)
        self.written, self.errors, self.ended = set(), Counter(), threading.Event()
        errors = self.errors

        class Counting(policies.RetryPolicy):
            def on_unavailable(self, *given, **named):
                errors["Unavailable, before the retry"] += 1
                return super().on_unavailable(*given, **named)

        profile = driver.ExecutionProfile(policies.TokenAwarePolicy(policies.DCAwareRoundRobinPolicy("dc1")), Counting(), ConsistencyLevel.QUORUM)
        authority = cluster.folder / "ca.crt"
        self.session = driver.Cluster([it.address for it in cluster.nodes], auth_provider=auth.PlainTextAuthProvider(*SUPERUSER),
                                      ssl_context=record.context(authority) if authority.exists() else None, protocol_version=4, control_connection_timeout=60,
                                      execution_profiles={driver.EXEC_PROFILE_DEFAULT: profile}).connect("shop")
        self.earlier = self.stored()
        self.start()
        until("the first write", lambda: self.written)

    def stored(self):
        return {row.id for row in self.session.execute("SELECT id FROM rows USING TIMEOUT 2m", timeout=120)}

    def step(self, key):
        self.session.execute("INSERT INTO rows (id) VALUES (%s)", [key])
        self.written.add(key)
        self.errors["stale read"] += not self.session.execute("SELECT id FROM rows WHERE id = %s", [key]).one()

    def run(self):
        # A key of an earlier application would hide a lost write.
        for key in itertools.count(max(self.earlier, default=0) + 1):
            if self.ended.wait(0.2):
                return
            try:
                self.step(key)
            except Exception as error:
                self.errors["Unavailable" if "Unavailable" in repr(error) else type(error).__name__] += 1

    def verify(self, user):
        self.ended.set()
        self.join()
        lost = (self.earlier | self.written) - self.stored()
        self.session.cluster.shutdown()
        user.say(f"{len(self.written)} writes, {len(lost)} lost; errors: {dict(+self.errors)}")
        assert not lost and not self.errors["Unavailable"] and not self.errors["stale read"]
