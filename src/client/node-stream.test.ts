import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../lib/kernel/bytes.ts';
import { SystemClock, yieldToEventLoop } from '../lib/kernel/clock.ts';
import { ManualClock } from '../node/server/testing/memory-services.ts';
import { CLIENT_LIMITS } from './limits.ts';
import { NodeStream } from './node-stream.ts';
import { getRequest, writeRequest } from './requests.ts';

const KEY = utf8('key');
const STAMP = { clientId: new Uint8Array(16), sequence: 1, acknowledgedBelow: 1 };

/** A stream to a node that has greeted. `frames` has the ids of the calls that each has carried. */
function greetedStream() {
  const clock = new SystemClock();
  const frames: (number | undefined)[][] = [];
  const link = { isFree: true };
  const stream = new NodeStream({
    address: 'node:1',
    clock,
    limits: CLIENT_LIMITS,
    clusterId: '',
    onHandshake() {},
    onPlaces() {},
    onClose() {},
    dial: () => ({
      end() {},
      destroy() {},
      pause() {},
      resume() {},
      write: ({ operations }) => {
        if (operations !== undefined) frames.push(operations.map(({ id }) => id));
        return link.isFree;
      },
    }),
  });
  stream.onFrame({ clusterId: 'cluster', answers: [], places: [], receivingAfter: undefined });
  const call = (kind: 'read' | 'write', times: number): void => {
    const isRead = kind === 'read';
    const request = isRead ? getRequest(KEY) : writeRequest({ type: 'delete', key: KEY });
    const options = {
      attempt: { deadline: clock.now() + 60_000, call: undefined, interrupt() {} },
      bytes: 0,
      session: isRead ? undefined : STAMP,
    };
    // No node answers: they end with the stream.
    for (let made = 0; made < times; made += 1) stream.call(request, options).catch(() => {});
  };
  return {
    stream,
    link,
    frames,
    call,
    sizes: () => frames.map(({ length }) => length),
    endTurn: () => yieldToEventLoop(clock),
    [Symbol.dispose]: () => stream.onClose(undefined),
  };
}

test('a read-only burst is flushed in frames before the event-loop tick ends, once and in order', async () => {
  using node = greetedStream();
  node.call('read', 256 + 70);
  assert.deepEqual(node.sizes(), [256, 32, 32]);
  await node.endTurn();
  assert.deepEqual(node.sizes(), [256, 32, 32, 6]);
  const ids = Array.from({ length: 256 + 70 }, (_, at) => at + 1);
  assert.deepEqual(node.frames.flat(), ids);
});

test('writes and the reads between them are sent in one frame', async () => {
  using node = greetedStream();
  for (let round = 0; round < 5; round += 1) {
    node.call('write', 40);
    node.call('read', 100);
  }
  await node.endTurn();
  assert.deepEqual(node.sizes(), [700]);
});

test('reads wait while the connection applies backpressure', async () => {
  using node = greetedStream();
  node.link.isFree = false;
  node.call('read', 256 + 70);
  await node.endTurn();
  assert.deepEqual(node.sizes(), [256]);
  node.stream.onDrain();
  await node.endTurn();
  assert.deepEqual(node.sizes(), [256, 70]);
});

test("a handshake that arrives during the program's own stall is in time", (t) => {
  const clock = new ManualClock();
  const destroy = t.mock.fn();
  const stream = new NodeStream({
    address: 'node:1',
    clock,
    limits: CLIENT_LIMITS,
    clusterId: '',
    onHandshake() {},
    onPlaces() {},
    onClose() {},
    dial: () => ({ end() {}, destroy, pause() {}, resume() {}, write: () => true }),
  });
  clock.advance(12_000);
  stream.onFrame({ clusterId: 'cluster', answers: [], places: [], receivingAfter: undefined });
  clock.advance(12_000);
  assert.equal(destroy.mock.callCount(), 0);
});
