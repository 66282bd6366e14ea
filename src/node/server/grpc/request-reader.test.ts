import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MessageQueue } from '../../../lib/grpc-server/message-queue.ts';
import { invalid } from '../../../lib/kernel/errors.ts';
import { NOOP_OBSERVER } from '../../../lib/kernel/observer.ts';
import { Admission } from '../admission.ts';
import { ManualClock } from '../testing/memory-services.ts';
import { RequestReader, type RequestReaderOptions } from './request-reader.ts';

const MESSAGE = [0, 0, 0, 0, 2, 1, 1];

/** Whether a node that rejects requests for 12 s closes a stream that has sent these bytes. */
function isClosedAfter(bytes: readonly number[]): boolean {
  const clock = new ManualClock();
  const limits = { requestsInFlightMax: 1, bodyBytesInFlightMax: 2 ** 20 };
  const admission = new Admission(limits, { clock, observer: NOOP_OBSERVER });
  let isClosed = false;
  const account = admission.openClient(() => {
    isClosed = true;
  });
  const call: RequestReaderOptions['call'] = {
    requests: new MessageQueue(),
    encoding: undefined,
    isHalfClosed: false,
    onReadable: undefined,
    receiveMore() {},
  };
  const limit = { bytesMax: 100, tooLarge: () => invalid('Too large') };
  const reader = new RequestReader({ call, account, limit, fail: assert.ifError });
  call.requests.push(Uint8Array.from(bytes), 0);
  call.onReadable?.();
  admission.enter(0);
  for (let second = 0; second < 12; second += 1) {
    assert.throws(() => admission.enter(0), { code: 'OVERLOADED' });
    clock.advance(1000);
  }
  reader.close();
  return isClosed;
}

test('requests that a busy node has not read yet are no stall of their client', () => {
  assert.equal(isClosedAfter([...MESSAGE, ...MESSAGE]), false);
});

test('an incomplete request is a stall of its client', () => {
  for (const length of [1, 6]) assert.equal(isClosedAfter(MESSAGE.slice(0, length)), true);
});
