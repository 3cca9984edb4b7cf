"""A lease that is kept alive, and what programs do with it."""

import contextlib
import logging
import threading
import time

import pyetcd
from pyetcd.exceptions import WatchTimedOut

from shared.connect import ERRORS, connect, forever

# How long keys outlive a program that has crashed or is partitioned. Shorter leases could expire while etcd elects a
# leader of its own.
LEASE_SECONDS = 10


class LeaseLost(pyetcd.Etcd3Exception):
    """etcd has removed the keys of this program, or may have."""

    def __str__(self):
        return "the lease was lost"


class Session:
    """Keeps a lease alive within `with`, and revokes it at the end, which removes its keys."""

    def __enter__(self):
        self._client = connect()
        asked = time.monotonic()
        try:
            self.lease = self._client.lease(LEASE_SECONDS)
        except BaseException:
            self._client.close()
            raise
        self._expires = asked + LEASE_SECONDS
        self._closing = threading.Event()
        self._refresher = threading.Thread(target=self._refresh, daemon=True)
        self._refresher.start()
        return self

    def __exit__(self, *_):
        self._closing.set()
        self._refresher.join()
        with contextlib.suppress(*ERRORS):
            self.lease.revoke()
        self._client.close()

    def holds(self, seconds=0):
        """Waits for the given time, and returns whether the lease is still held. Returns at once when it is lost."""
        until = time.monotonic() + seconds
        while time.monotonic() < min(until, self._expires):
            time.sleep(0.1)
        return time.monotonic() < self._expires

    def _refresh(self):
        wait = LEASE_SECONDS / 3
        while not self._closing.wait(wait) and self.holds():
            # Time counts from the request, because it is unknown when etcd received it.
            asked = time.monotonic()
            try:
                for answer in self.lease.refresh():
                    # Without an error, etcd returns a TTL of 0 for a lease that it has removed.
                    self._expires = asked + answer.TTL
                wait = LEASE_SECONDS / 3
            except ERRORS as error:
                logging.warning("refreshing the lease: %s", error)
                wait = 1


def announce(key, value):
    """Keeps a key in etcd until the program ends, and puts it back after its lease was lost."""

    def once():
        with Session() as session, connect() as client:
            client.put(key, value, lease=session.lease)
            print(f"announced {key}")
            while session.holds(seconds=60):
                pass
            print(f"lost {key}")
            raise LeaseLost

    try:
        forever(f"announcing {key}", once)
    finally:
        print(f"stopped announcing {key}")


def stand_in_line(session, client, name, value=""):
    """Waits for a lock or an election, and returns the key that stands for it and the revision that created the key.

    Each session has a key below the name, and the oldest one wins. Go's concurrency package and etcd's own lock service do the same, so
    that programs in all languages wait for each other.
    """
    own = f"{name}/{session.lease.id:x}"
    client.put(own, value, lease=session.lease)
    while session.holds():
        line = client.get_prefix_response(f"{name}/", sort_order="ascend", sort_target="create")
        keys = [kv.key.decode() for kv in line.kvs]
        if own not in keys:
            break
        position = keys.index(own)
        if position == 0:
            return own, line.kvs[0].create_revision
        # Only for the next one ahead: if all waited for the first, each release would wake all.
        with contextlib.suppress(WatchTimedOut):
            client.watch_once_response(keys[position - 1], timeout=2, start_revision=line.header.revision + 1)
    raise LeaseLost
