import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SystemClock } from '../../../../lib/kernel/clock.ts';
import { Lock } from '../../../../lib/wire/gen/etcd/lock_pb.ts';
import { Lease } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { Method } from '../../../../lib/wire/protobuf/service.ts';
import type { EtcdCall, ResponseSink } from '../etcd-call.ts';
import { StreamMeter } from './request-meters.ts';

async function* oneRequest(): AsyncIterable<never> {
  yield {} as never;
}

/** The codes of a stream whose client goes away before the response to its request. */
async function abandon(method: Method): Promise<readonly string[]> {
  const codes: string[] = [];
  const run = async (requests: AsyncIterable<never>) => {
    await requests[Symbol.asyncIterator]().next();
  };
  const stream = new StreamMeter({
    clock: new SystemClock(),
    meter: { finished: ({ code }) => codes.push(code), rejected: (code) => codes.push(code) },
    method: { service: '', method, paths: [], kind: 'stream', run },
  });
  await stream.run(oneRequest(), {} as ResponseSink<object>, {} as EtcdCall);
  stream.end('CANCELLED');
  return codes;
}

test('a renewal that its client gives up on is a failure, and a waiting lock is not', async () => {
  assert.deepEqual(await abandon(Lease.methods.leaseKeepAlive), ['UNAVAILABLE']);
  assert.deepEqual(await abandon(Lock.methods.lock), ['CANCELLED']);
});

test('a method sees the current piece size and progress of its sink', async () => {
  const sink = { pieceBytes: 1, progress: 1 };
  const run = async (_: unknown, metered: ResponseSink<object>) => {
    Object.assign(sink, { pieceBytes: 2, progress: 3 });
    assert.deepEqual([metered.pieceBytes, metered.progress], [2, 3]);
  };
  const stream = new StreamMeter({
    clock: new SystemClock(),
    meter: { finished() {}, rejected() {} },
    method: { service: '', method: Lock.methods.lock, paths: [], kind: 'stream', run },
  });
  await stream.run(oneRequest(), sink as ResponseSink<object>, {} as EtcdCall);
});
