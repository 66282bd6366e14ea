// A node that listens on `[::]`, as in a cluster whose pods have addresses of both kinds, is there
// for IPv4 and IPv6.

import assert from 'node:assert/strict';
import { networkInterfaces } from 'node:os';
import { after, describe, test } from 'node:test';
import { call } from '../../harness/http-calls.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';

const HAS_IPV6 = Object.values(networkInterfaces()).some((addresses) =>
  addresses?.some(({ address }) => address === '::1'),
);

describe('nodes on both IP families', { skip: !HAS_IPV6, timeout: 60_000 }, () => {
  let nodes: PlainNodes | undefined;
  after(() => nodes?.close());

  test('nodes that listen on [::] are reached by IPv4 peers, and by users of either kind', async () => {
    const cluster = await PlainNodes.prepare({ nodes: 2 });
    nodes = cluster;
    const addresses = [0, 1].map((index) => ({
      peers: cluster.peerAddress(index),
      users: cluster.url(index).replace('http://', ''),
    }));
    for (const [index, { peers, users }] of addresses.entries()) {
      const everywhere = (address: string): string => address.replace('127.0.0.1', '[::]');
      await cluster.start(
        index,
        '--unprotected',
        '--listen',
        everywhere(peers),
        '--advertise',
        peers,
        '--http',
        everywhere(users),
        '--http-advertise',
        users,
      );
    }
    // Ready with two replicas each: they have found each other at their IPv4 addresses.
    await cluster.untilReady([0, 1], 40_000);
    const put = await call(`${cluster.url(0)}/v1/kv/k`, { method: 'PUT', body: 'both' });
    assert.equal(put.status, 201);
    const url = cluster.url(1).replace('127.0.0.1', '[::1]');
    assert.equal((await call(`${url}/v1/kv/k`)).body, 'both');
  });
});
