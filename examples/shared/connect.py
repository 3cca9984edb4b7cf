"""The start of every example program."""

import logging
import os
import signal
import sys
import threading
import time

import grpc
import pyetcd

REQUEST_TIMEOUT_SECONDS = 5

# What etcd or the connection can cause.
ERRORS = (pyetcd.Etcd3Exception, grpc.RpcError)

CONNECTION_OPTIONS = (
    # A connection that a firewall or a dead host has dropped looks open. Only keepalive pings detect this.
    ("grpc.keepalive_time_ms", 10_000),
    ("grpc.keepalive_timeout_ms", 5_000),
    # By default, pings stop after two without other traffic, which is what a quiet watch looks like.
    ("grpc.http2.max_pings_without_data", 0),
    # By default, two minutes.
    ("grpc.max_reconnect_backoff_ms", 3_000),
)


# Set while the program cleans up.
STOPPING = threading.Event()


def stop(*_):
    STOPPING.set()
    sys.exit()


def start(usage):
    """Returns the program's arguments. SIGTERM ends the program like sys.exit, so that `with` and `finally` clean up."""
    signal.signal(signal.SIGTERM, stop)
    sys.stdout.reconfigure(line_buffering=True)
    logging.basicConfig(format="%(asctime)s %(message)s")
    if len(sys.argv) != len(usage.split()):
        sys.exit(f"usage: {usage}")
    if not os.environ.get("ETCD_ENDPOINTS"):
        sys.exit("ETCD_ENDPOINTS is not set; expected host:port of each member, separated by commas")
    return sys.argv[1:]


def connect():
    """Returns a client for one thread: when a call fails, pyetcd also ends the watches of the same client."""
    endpoints = []
    for endpoint in os.environ["ETCD_ENDPOINTS"].split(","):
        host, port = endpoint.rsplit(":", 1)
        # By default, pyetcd does not use an endpoint for five minutes after an error.
        endpoints.append(pyetcd.Endpoint(host, port, secure=False, time_retry=1, opts=CONNECTION_OPTIONS))
    client = pyetcd.MultiEndpointEtcd3Client(endpoints, timeout=REQUEST_TIMEOUT_SECONDS, failover=True)
    # A member without a leader then cancels a watch instead of staying silent.
    client.metadata = (*(client.metadata or ()), ("hasleader", "true"))
    return client


def forever(what, once):
    """Retries after errors, such as a lost lease."""
    while True:
        try:
            once()
        except ERRORS as error:
            logging.warning("%s: %s; trying again", what, str(error) or type(error).__name__)
        time.sleep(1)
