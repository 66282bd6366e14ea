// The memory budget of real nodes (ADR 0037). Each test asks for several times the memory that the
// node may gain, and checks its peak resident size, which only Linux reports.

import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, describe, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import {
  readPeakBytes,
  readResidentBytes,
  resetPeakBytes,
} from '../../../bench/harness/process-usage.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { KV } from '../../../src/lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { FRAME_KINDS } from '../../../src/lib/wire/streams/frame-reader.ts';
import { leaderNameOf } from '../../harness/cluster-views.ts';
import { call } from '../../harness/http-calls.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { until } from '../../harness/until.ts';
import { HeavyClients, OPERATE_PATH, prefixed, resultOf, times } from './heavy-clients.ts';

const MIB = 1024 * 1024;
const PATIENCE_MS = 60_000;
const VALUE = 'v'.repeat(1_000_000);
const GETS = 400;
/** Mostly garbage that has not been collected yet. */
const GROWTH_MAX = 200 * MIB;
const PUT_PATH = '/matrixkv.v1.KV/Put';

describe('memory budget', () => {
  let nodes: PlainNodes;
  let pids: number[];
  let residentBytes: number[];
  let url: string;
  let leader: HeavyClients;
  let follower: HeavyClients;

  async function counted(kind: 'request' | 'response', node = url): Promise<number> {
    const { body } = await call(`${node}/metrics`);
    return Number(new RegExp(`^matrixkv_node_${kind}_bytes\\S* (\\S+)`, 'm').exec(body)?.[1]);
  }

  async function untilCounted(kind: 'request' | 'response', bytesMin: number): Promise<void> {
    await until({ what: `${bytesMin} ${kind} bytes`, withinMs: PATIENCE_MS }, async () => {
      const bytes = await counted(kind);
      return bytes >= bytesMin ? '' : `${bytes} bytes`;
    });
  }

  async function assertServesOthers(): Promise<void> {
    const options = { timeoutMs: PATIENCE_MS };
    const put = await call(`${url}/v1/kv/small`, { ...options, method: 'PUT', body: 'small' });
    assert.ok(put.status === 200 || put.status === 201, put.body);
    assert.equal((await call(`${url}/v1/kv/small`, options)).body, 'small');
    const big = await call(`${url}/v1/kv/big?timeout=${PATIENCE_MS}`, options);
    assert.equal(big.body.length, VALUE.length);
  }

  before(async () => {
    nodes = await PlainNodes.prepare({ nodes: 2, flags: ['--memory', '256MiB'] });
    pids = [(await nodes.start(0)).pid, (await nodes.start(1)).pid];
    await nodes.untilReady([0, 1], PATIENCE_MS);
    await until({ what: 'the value is written', withinMs: PATIENCE_MS }, async () => {
      const put = await call(`${nodes.url(0)}/v1/kv/big`, { method: 'PUT', body: VALUE });
      return put.status === 200 || put.status === 201 ? '' : put.body;
    });
    const index = (await leaderNameOf(nodes.url(0), 'big')) === 'node0' ? 0 : 1;
    url = nodes.url(index);
    leader = new HeavyClients(Number(new URL(url).port));
    follower = new HeavyClients(Number(new URL(nodes.url(1 - index)).port));
  });

  beforeEach(async () => {
    await Promise.all(pids.map(resetPeakBytes));
    residentBytes = await Promise.all(pids.map(readResidentBytes));
  });

  afterEach(async () => {
    await Promise.all([leader.close(), follower.close()]);
    for (const [index, pid] of pids.entries()) {
      const growth = (await readPeakBytes(pid)) - must(residentBytes[index], 'It was measured');
      assert.ok(!(growth > GROWTH_MAX), `node${index} grew by ${Math.round(growth / MIB)} MiB`);
      await until({ what: 'the budget is released', withinMs: PATIENCE_MS / 3 }, async () => {
        const node = nodes.url(index);
        const bytes = [await counted('request', node), await counted('response', node)];
        return bytes.every((count) => count === 0) ? '' : `node${index} counts ${bytes}`;
      });
    }
  });

  after(() => nodes.close());

  test('concurrent large gets of the client library all succeed', async () => {
    const client = leader.library('frames');
    await Promise.all(times(GETS, async () => assert.ok(await client.get('big'))));
  });

  test('forwarded large gets all succeed, also after small ones', async () => {
    const client = follower.library('gRPC');
    await client.get('absent');
    await Promise.all(times(GETS, async () => assert.ok(await client.get('big'))));
  });

  test('clients that do not read hold little, and others are served', async () => {
    for (const clients of [leader, follower]) {
      clients.pipeline('/v1/kv/big', 1500);
      clients.pipeline('/v1/kv?prefix=big', 1500);
      clients.unreadFrames('big', 1500);
      await clients.unreadOperate('big', 1500);
      await clients.grpcGets('big', 1000);
    }
    await untilCounted('response', 3 * VALUE.length);
    await assertServesOthers();
  });

  test('clients that read late receive every response', async () => {
    const count = 60;
    const socket = leader.pipeline('/v1/kv/big', count).end();
    const streams = await leader.grpcGets('big', count);
    await untilCounted('response', VALUE.length);
    const results = Promise.all(streams.map(resultOf));
    let bytes = 0;
    for await (const chunk of socket) bytes += chunk.length;
    assert.equal(Math.floor(bytes / VALUE.length), count);
    for (const { status } of await results) assert.equal(status, '0');
  });

  test('stalled clients that exhaust the budget are disconnected', async () => {
    for (const _ of times(6, String)) {
      leader.unreadFrames('big', 100);
      await leader.unreadOperate('big', 100);
      await leader.grpcGets('big', 100);
    }
    await untilCounted('response', 8 * MIB);
    await assertServesOthers();
    await until({ what: 'the warning', withinMs: PATIENCE_MS }, async () =>
      /Closing stalled connections/.test(nodes.output(0) + nodes.output(1)) ? '' : 'not logged',
    );
  });

  test('a gRPC connection has a limit of concurrent streams', async () => {
    assert.equal((await leader.session()).remoteSettings.maxConcurrentStreams, 1024);
  });

  test('a unary request past the limit is rejected by its prefix, or while it inflates', async () => {
    const session = await leader.session();
    const announced = leader.call(session, PUT_PATH);
    announced.write(prefixed(Buffer.of(), 0, 50 * MIB));
    const put = KV.methods.put.request.encode({ key: utf8('huge'), value: Buffer.alloc(50 * MIB) });
    const bomb = prefixed(gzipSync(put), 1);
    const compressed = times(30, () =>
      leader.call(session, PUT_PATH, { 'grpc-encoding': 'gzip' }).end(bomb),
    );
    for (const { message } of await Promise.all([announced, ...compressed].map(resultOf))) {
      assert.match(message, /^\[(TOO_LARGE|OVERLOADED)\]/);
    }
    const alone = leader.call(session, PUT_PATH, { 'grpc-encoding': 'gzip' }).end(bomb);
    assert.match((await resultOf(alone)).message, /^\[TOO_LARGE\]/);
  });

  test('a health check past the limit is rejected by its prefix', async () => {
    const check = leader.call(await leader.session(), '/grpc.health.v1.Health/Check');
    check.write(prefixed(Buffer.of(), 0, 5 * MIB));
    assert.equal((await resultOf(check)).status, '8');
  });

  test('an HTTP body past the limit is rejected, with a length or in chunks', async () => {
    const body = Buffer.alloc(50 * MIB);
    for (const headers of [{}, { 'transfer-encoding': 'chunked' }]) {
      const statuses = await Promise.all(times(10, () => leader.httpPut(body, headers)));
      assert.deepEqual(new Set(statuses), new Set([413]));
    }
  });

  for (const protocol of ['frames', 'gRPC'] as const) {
    test(`a put past the limit fails alone on a stream of ${protocol}`, async () => {
      const client = leader.library(protocol);
      await Promise.all([
        assert.rejects(client.put('huge', Buffer.alloc(10 * MIB)), { code: 'TOO_LARGE' }),
        client.put('largest', Buffer.alloc(MIB)),
      ]);
    });
  }

  test('an operation past the limit is rejected before the rest of it arrives', async () => {
    // Field 2 of 48 MiB, which starts with the id 7.
    const start = Buffer.concat([Buffer.of(0x12, 0x80, 0x80, 0x80, 0x18, 8, 7), Buffer.alloc(99)]);
    const messageOf = (kind: number): Buffer => prefixed(start, kind, 48 * MIB + 5);
    const overGrpc = leader.call(await leader.session(), OPERATE_PATH);
    overGrpc.write(messageOf(0));
    for (const stream of [overGrpc, leader.frames(messageOf(FRAME_KINDS.message))]) {
      let text = '';
      for await (const chunk of stream) {
        text += chunk.toString('latin1');
        if (text.includes('too large')) break;
      }
      assert.match(text, /too large/);
    }
  });

  test('incomplete requests of all protocols count against one budget', async () => {
    const part = Buffer.alloc(500_000);
    const head = `PUT /v1/kv/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${MIB}\r\n\r\n`;
    const session = await leader.session();
    leader.socket(Buffer.concat([utf8(head), part]));
    leader.call(session, PUT_PATH).write(prefixed(part, 0, MIB));
    leader.call(session, OPERATE_PATH).write(prefixed(part, 0, MIB));
    leader.frames(prefixed(part, FRAME_KINDS.message, MIB));
    // A stream reserves the announced length, because it cannot reject half of a message.
    await untilCounted('request', 2 * part.length + 2 * MIB);
  });
});
