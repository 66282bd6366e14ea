"""An instance of a service, which registers its address and follows the list of all instances.

It uses etcd3gw, OpenStack's client for etcd, and nothing that is specific to MatrixKV.
"""

import itertools
import os
import sys
import threading
import time
from contextlib import suppress

from etcd3gw.client import Etcd3Client
from etcd3gw.exceptions import Etcd3Exception
from etcd3gw.lease import Lease
from etcd3gw.watch import Watcher
from requests import RequestException

PREFIX = "services/mail/"
PREFIX_END = "services/mail0"  # "0" follows "/".
TTL_SECONDS = 5  # A crashed instance stays in the list for this long.
ENDPOINTS = os.environ.get("ETCD_ENDPOINTS", "127.0.0.1:8080,127.0.0.1:8081,127.0.0.1:8082")


def connect(endpoint: str) -> Etcd3Client:
    host, port = endpoint.rsplit(":", 1)
    return Etcd3Client(host, int(port), timeout=TTL_SECONDS / 3)


def register(etcd: Etcd3Client, address: str) -> Lease:
    lease = etcd.lease(TTL_SECONDS)
    etcd.put(PREFIX + address, address, lease)
    return lease


def main(address: str) -> None:
    clients = itertools.cycle([connect(endpoint) for endpoint in ENDPOINTS.split(",")])
    etcd = next(clients)
    lease = None
    known = None
    changed = threading.Event()
    try:
        while True:
            try:
                # A lease can expire during an outage, and the key is deleted with it.
                if lease is None or lease.refresh() <= 0:
                    lease = register(etcd, address)
                # Each round has its own watch, because etcd3gw does not report a broken one.
                changed.clear()
                watcher = Watcher(etcd, PREFIX, lambda _: changed.set(), range_end=PREFIX_END)
                try:
                    instances = [value.decode() for value, _ in etcd.get_prefix(PREFIX)]
                    if instances != known:
                        print("Instances:", *instances, flush=True)
                    known = instances
                    changed.wait(TTL_SECONDS / 3)
                finally:
                    watcher.stop()
            except (Etcd3Exception, RequestException) as error:
                print(f"{etcd.base_url} failed, trying the next node: {error!r}", file=sys.stderr)
                etcd = next(clients)
                lease = lease and Lease(lease.id, etcd)
                time.sleep(0.2)
    except KeyboardInterrupt:
        # If this fails, the lease expires by itself.
        with suppress(Etcd3Exception):
            if lease is not None:
                lease.revoke()


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(f"Usage: {sys.argv[0]} HOST:PORT")
    main(sys.argv[1])
