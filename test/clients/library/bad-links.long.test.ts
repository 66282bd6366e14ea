// Calls over real sockets that are slow or silently dropped. The tests mostly wait, so they run
// concurrently. How long a failover takes is tested in simulated time, in
// disturbances.long.test.ts.

import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import { type Client, connect } from '../../../src/client/connect.ts';
import { startMemoryNode } from '../../../src/node/server/testing/memory-node.ts';
import { mkv } from '../../harness/local-cluster.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { Relay, type RelayOptions } from './relay.ts';

/** It takes 3 s over the slow link, longer than the first attempt of a client or a node. */
const VALUE = 'v'.repeat(90_000);
const SLOW = { bytesPerSecond: 30_000 };
const PATIENT = { timeoutMs: 60_000, discover: false };

interface Scene {
  /** Connected to one node through each of the relays. */
  readonly kv: Client;
  readonly relays: readonly Relay[];
  /** Connected to the same node without a relay. */
  readonly direct: Client;
}

async function setUp(
  context: TestContext,
  options: Omit<RelayOptions, 'targetPort'> & { readonly count: number },
): Promise<Scene> {
  const node = await startMemoryNode();
  const open = () => Relay.open({ ...options, targetPort: node.port });
  const relays = await Promise.all(Array.from({ length: options.count }, open));
  const kv = await connect({ endpoints: relays.map(({ address }) => address), ...PATIENT });
  const direct = await connect({ endpoints: [`127.0.0.1:${node.port}`], ...PATIENT });
  context.after(async () => {
    for (const relay of relays) relay[Symbol.dispose]();
    await Promise.all([kv.close(), direct.close()]);
    await node.close();
  });
  return { kv, relays, direct };
}

function assertSentOnce(relays: readonly Relay[], direction: 'up' | 'down'): void {
  const bytes = relays.reduce((sum, relay) => sum + relay.bytes[direction], 0);
  assert.equal(Math.floor(bytes / VALUE.length), 1, `${bytes} bytes went ${direction}`);
}

describe('Bad links', { concurrency: true }, () => {
  test('a slow upload is sent once, although another node could be asked', async (context) => {
    const { kv, relays } = await setUp(context, { ...SLOW, count: 2 });
    assert.equal((await kv.put('key', VALUE)).applied, true);
    assertSentOnce(relays, 'up');
  });

  test('a slow download is fetched once, and so is the call behind it', async (context) => {
    const { kv, relays, direct } = await setUp(context, { ...SLOW, count: 2 });
    await direct.put('key', VALUE);
    const [large, absent] = await kv.getMany(['key', 'absent'], { atomic: false });
    assert.deepEqual([large?.text, absent], [VALUE, undefined]);
    assertSentOnce(relays, 'down');
  });

  test('small writes that queue up on a slow link are sent once', async (context) => {
    const { kv, relays } = await setUp(context, { ...SLOW, count: 2 });
    const writes: Promise<unknown>[] = [];
    for (let at = 0; at < 30; at += 1) {
      writes.push(kv.put(`key ${at}`, VALUE.slice(0, VALUE.length / 30)));
      // Each write gets a frame of its own, too small for a progress report.
      await new Promise((resolve) => setImmediate(resolve));
    }
    await Promise.all(writes);
    assert.ok(relays.reduce((sum, { bytes }) => sum + bytes.up, 0) < 1.15 * VALUE.length);
  });

  test('a late response counts over gRPC, which reports no progress', async (context) => {
    const { kv, direct } = await setUp(context, { ...SLOW, count: 1, isGrpcOnly: true });
    await direct.put('old', VALUE);
    const [written, read] = await Promise.all([kv.put('new', VALUE), kv.get('old')]);
    assert.deepEqual([written.applied, read?.text], [true, VALUE]);
  });

  test('mkv sends and fetches a value once over a slow link', async (context) => {
    const { relays, direct } = await setUp(context, { ...SLOW, count: 1 });
    await direct.put('old', VALUE);
    const options = ['--endpoint', relays[0]?.address ?? '', '--timeout', '1m'];
    const [put, get] = await Promise.all([
      mkv('set', 'new', VALUE, ...options),
      mkv('get', 'old', ...options),
    ]);
    assert.deepEqual([put.code, get.output.trim() === VALUE], [0, true], put.output);
    assertSentOnce(relays, 'up');
    assertSentOnce(relays, 'down');
  });

  test('a node forwards a write and a read once over a slow link', async (context) => {
    const nodes = await PlainNodes.prepare({ nodes: 2 });
    context.after(() => nodes.close());
    const targetPort = Number(nodes.peerAddress(0).split(':')[1]);
    using relay = await Relay.open({ ...SLOW, targetPort });
    const flags = ['--initial-prophet', `node0=${relay.address}`, '--max-replicas', '1'];
    await nodes.start(0, ...flags, '--advertise', relay.address);
    await nodes.untilReady([0], 60_000);
    await using direct = await connect({ endpoints: [nodes.url(0)], ...PATIENT });
    await direct.put('old', VALUE);
    await nodes.start(1, ...flags, '--roles', 'data');
    await nodes.untilReady([1], 60_000);
    await using kv = await connect({ endpoints: [nodes.url(1)], ...PATIENT });
    const [written, read] = await Promise.all([kv.put('new', VALUE), kv.get('old')]);
    assert.deepEqual([written.existed, read?.text], [false, VALUE]);
    assertSentOnce([relay], 'up');
    assertSentOnce([relay], 'down');
  });

  for (const isGrpcOnly of [false, true]) {
    const protocol = isGrpcOnly ? 'gRPC' : 'the native protocol';
    test(`a call replaces a connection that was dropped silently: ${protocol}`, async (context) => {
      const { kv, relays } = await setUp(context, { count: 1, isGrpcOnly });
      relays[0]?.dropConnections();
      assert.equal((await kv.put('key', 'value')).applied, true);
    });
  }
});
