"""Everything below a prefix, always up to date."""

import logging
import time

from pyetcd.events import DeleteEvent

from shared.connect import ERRORS, STOPPING, connect


def follow(prefix):
    """Yields (revision, {key without prefix: value}), the oldest key first; at once and then after each change."""
    known = None
    while True:
        try:
            for revision, values in read_and_watch(prefix):
                if list(values.items()) != known and not STOPPING.is_set():
                    known = list(values.items())
                    yield revision, dict(known)
        except ERRORS as error:
            # A lost connection, or a compaction of changes that were not seen yet.
            logging.warning("following %s: %s; reading again", prefix, str(error) or type(error).__name__)
        time.sleep(1)


def read_and_watch(prefix):
    """Runs until an error: this library does not resume watches."""
    with connect() as client:
        read = client.get_prefix_response(prefix, sort_order="ascend", sort_target="create")
        values = {kv.key.decode().removeprefix(prefix): kv.value.decode() for kv in read.kvs}
        yield read.header.revision, values
        # The next revision: nothing is missed between the read and the watch.
        responses, _ = client.watch_prefix_response(prefix, start_revision=read.header.revision + 1)
        for response in responses:
            for event in response.events:
                name = event.key.decode().removeprefix(prefix)
                if isinstance(event, DeleteEvent):
                    values.pop(name, None)
                else:
                    values[name] = event.value.decode()
            # All changes of a transaction arrive in one response, so nobody sees half of them.
            if response.events:
                yield response.events[-1].mod_revision, values
