"""Elects one node as the leader, and tells every node who it is."""

import threading

from shared.connect import connect, forever, start
from shared.follow import follow
from shared.session import LeaseLost, Session, stand_in_line


def main():
    name, node = start("election NAME NODE")
    candidates = f"/elections/{name}"

    def campaign():
        with Session() as session, connect() as client:
            stand_in_line(session, client, candidates, value=node)
            try:
                print(f"{node} leads")
                # Here the leader does its work, for as long as it holds the lease.
                while session.holds(seconds=1):
                    pass
            finally:
                print(f"{node} leads no more")
            raise LeaseLost

    threading.Thread(target=observe, args=(candidates, node), daemon=True).start()
    try:
        forever("campaign", campaign)
    finally:
        print(f"{node} stopped")


def observe(candidates, node):
    known = None
    for _, line in follow(f"{candidates}/"):
        leader = next(iter(line.values()), known)
        if leader not in (known, node):
            print(f"{node} follows {leader}")
        known = leader


main()
