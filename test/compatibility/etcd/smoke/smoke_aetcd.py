"""The smoke test of aetcd, which uses gRPC."""

import asyncio
import os
import sys
from urllib.parse import urlparse

import aetcd


async def keys(client):
    await client.put(b"aetcd/kv/a", b"1")
    await client.put(b"aetcd/kv/b", b"2")
    await client.put(b"aetcd/kv0", b"outside")
    assert (await client.get(b"aetcd/kv/a")).value == b"1"
    assert await client.get(b"aetcd/missing") is None
    assert [kv.value for kv in await client.get_prefix(b"aetcd/kv/")] == [b"1", b"2"]


async def large_values(client):
    value = os.urandom(1_300_000)
    await client.put(b"aetcd/large", value)
    assert (await client.get(b"aetcd/large")).value == value


async def transactions(client):
    key, ops = b"aetcd/txn", client.transactions
    branches = [ops.create(key) == 0], [ops.put(key, b"first")], [ops.get(key)]
    succeeded, _ = await client.transaction(*branches)
    assert succeeded
    succeeded, [[(value, _)]] = await client.transaction(*branches)
    assert (succeeded, value) == (False, b"first")


async def watches(client):
    watch = await client.watch(b"aetcd/watched")
    await client.put(b"aetcd/watched", b"1")
    await client.delete(b"aetcd/watched")
    stream = aiter(watch)
    events = [await anext(stream), await anext(stream)]
    assert [(event.kind, event.kv.value) for event in events] == [("PUT", b"1"), ("DELETE", b"")]
    await watch.cancel()


async def leases(client):
    lease = await client.lease(600)
    await client.put(b"aetcd/leased", b"1", lease=lease)
    assert (await lease.refresh()).TTL == 600
    assert await lease.keys() == [b"aetcd/leased"]
    await lease.revoke()
    assert await client.get(b"aetcd/leased") is None


async def locks(client):
    first, second = client.lock(b"aetcd/lock", 600), client.lock(b"aetcd/lock", 600)
    assert await first.acquire()
    assert not await second.acquire(timeout=0)
    waiting = asyncio.create_task(second.acquire(timeout=None))
    assert await first.release()
    assert await waiting
    assert await second.is_acquired()


async def errors(client):
    lease = await client.lease(600)
    [error] = await asyncio.gather(client.lease(600, lease.id), return_exceptions=True)
    assert isinstance(error, aetcd.exceptions.DuplicateLeaseError), error


async def main():
    url = urlparse(sys.argv[1])
    async with aetcd.Client(url.hostname, url.port, connect_wait_timeout=60) as client:
        for check in keys, large_values, transactions, watches, leases, locks, errors:
            await asyncio.wait_for(check(client), 60)


asyncio.run(main())
