"""Checks the load of a machine by rules that are kept in etcd, and reports there that the machine is alive."""

import datetime
import os
import queue
import threading

from shared.connect import start
from shared.follow import follow
from shared.session import announce


def parse(values):
    rules, interval = {}, 10
    for key, value in values.items():
        rule = key.removeprefix("rules/")
        if rule != key and value.isdecimal():
            rules[rule] = int(value)
        elif key == "interval-seconds" and value.isdecimal() and int(value) > 0:
            interval = int(value)
        else:
            raise ValueError(f'{key} is "{value}"; expected interval-seconds from 1, or rules/NAME from 0')
    return rules, interval


def main():
    [host] = start("agent HOST")
    changes = queue.Queue()
    threading.Thread(target=follow_settings, args=(changes,), daemon=True).start()
    threading.Thread(target=watch_load, args=(changes,), daemon=True).start()
    # Outside of the settings: otherwise every agent would be notified of every other agent's updates.
    announce(f"/monitoring/alive/{host}", f"since {datetime.datetime.now(datetime.timezone.utc):%Y-%m-%dT%H:%M:%SZ}")


def follow_settings(changes):
    for revision, values in follow("/monitoring/settings/"):
        try:
            rules, interval = parse(values)
        except ValueError as error:
            print(f"revision {revision} refused: {error}")
            continue
        print(f"revision {revision} in use: rules={len(rules)} interval={interval}")
        changes.put((rules, interval))


def watch_load(changes):
    rules, interval = changes.get()
    while True:
        try:
            rules, interval = changes.get(timeout=interval)
        except queue.Empty:
            load, _, _ = os.getloadavg()
            for rule, limit in rules.items():
                if load >= limit:
                    print(f"alert {rule}")


main()
