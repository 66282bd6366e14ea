"""The smoke test of etcd3gw, which uses the JSON gateway."""

import json
import sys
from urllib.parse import urlparse

import etcd3gw
from etcd3gw.exceptions import Etcd3Exception


def keys(client):
    client.put("etcd3gw/kv/a", "1")
    client.put("etcd3gw/kv/b", "2")
    client.put("etcd3gw/kv0", "outside")
    assert client.get("etcd3gw/kv/a") == [b"1"]
    assert client.get("etcd3gw/missing") == []
    assert [value for value, _ in client.get_prefix("etcd3gw/kv/")] == [b"1", b"2"]


def transactions(client):
    assert client.create("etcd3gw/txn", "first")
    assert not client.create("etcd3gw/txn", "second")
    assert client.replace("etcd3gw/txn", "first", "third")
    assert client.get("etcd3gw/txn") == [b"third"]


def watches(client):
    stream, cancel = client.watch("etcd3gw/watched")
    try:
        client.put("etcd3gw/watched", "1")
        assert client.delete("etcd3gw/watched")
        assert next(stream)["kv"]["value"] == b"1"
        assert next(stream)["type"] == "DELETE"
    finally:
        cancel()


def leases(client):
    lease = client.lease(600)
    client.put("etcd3gw/leased", "1", lease)
    assert lease.refresh() == 600
    assert lease.keys() == [b"etcd3gw/leased"]
    lease.revoke()
    assert client.get("etcd3gw/leased") == []
    assert lease.refresh() == -1


def locks(client):
    first, second = client.lock("etcd3gw", 600), client.lock("etcd3gw", 600)
    assert first.acquire()
    assert not second.acquire()
    assert first.release()
    assert second.acquire()


def errors(client):
    try:
        client.get("etcd3gw/kv/a", revision=2**40)
    except Etcd3Exception as error:
        message = "etcdserver: mvcc: required revision is a future revision"
        assert json.loads(error.detail_text) == {"code": 11, "message": message}
    else:
        raise AssertionError("A read of a future revision succeeded")


url = urlparse(sys.argv[1])
for check in keys, transactions, watches, leases, locks, errors:
    check(etcd3gw.client(url.hostname, url.port, timeout=60))
