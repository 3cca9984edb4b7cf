"""Does a job on one machine at a time, and continues where the last one stopped."""

import logging

from shared.connect import ERRORS, connect, forever, start
from shared.session import LeaseLost, Session, stand_in_line


def main():
    job, worker = start("lock JOB WORKER")

    def take_turn():
        print(f"{worker} waits for the lock")
        with Session() as session, connect() as client:
            lock = stand_in_line(session, client, f"/locks/{job}")
            print(f"{worker} has the lock")
            try:
                work(session, client, lock)
            except LeaseLost:
                print(f"{worker} lost the lock")
                raise

    def work(session, client, lock):
        while session.holds(seconds=1):
            try:
                print(f"{worker} did step {next_step(client, lock, f'/jobs/{job}')}")
            except LeaseLost:
                raise
            except ERRORS as error:
                # The step may or may not have been applied. The next iteration finds out.
                logging.warning("a step of %s: %s", job, error)
        raise LeaseLost

    try:
        forever(f"working on {job}", take_turn)
    finally:
        print(f"{worker} stopped")


def next_step(client, lock, key):
    """Writes only if the lock is still held. A worker that was suspended for a minute may believe that it is."""
    lock_key, lock_revision = lock
    value, known = client.get(key)
    step = int(value or 0) + 1
    compare = client.transactions
    written, _ = client.transaction(
        compare=[
            compare.create(lock_key) == lock_revision,
            compare.mod(key) == (known.mod_revision if known else 0),
        ],
        success=[compare.put(key, str(step))],
        failure=[],
    )
    if not written:
        # Somebody else has the lock, or an earlier write has arrived late. Either way, stop working and release the
        # lock.
        raise LeaseLost
    return step


main()
