"""Registers an instance of a service for as long as it runs, or follows the instances of a service."""

from shared.connect import start
from shared.follow import follow
from shared.session import announce


def main():
    service, address = start("registry SERVICE ADDRESS|watch")
    prefix = f"/services/{service}/"
    if address != "watch":
        # Register once the service is ready, and deregister before it stops serving.
        announce(prefix + address, address)
    try:
        for _, instances in follow(prefix):
            print(f"{service}: {' '.join(sorted(instances.values())) or 'no instance'}")
    finally:
        print("stopped")


main()
