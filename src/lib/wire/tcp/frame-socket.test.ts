import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { after, test } from 'node:test';
import { ManualClock } from '../../../node/server/testing/memory-services.ts';
import type { Clock } from '../../kernel/clock.ts';
import { FrameSocket } from './frame-socket.ts';

/** Both ends of one connection. */
async function connected(): Promise<readonly [Socket, Socket]> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const near = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [far] = (await once(server, 'connection')) as [Socket];
  after(() => {
    near.destroy();
    far.destroy();
    server.close();
  });
  return [near, far.on('error', () => {})];
}

test('finish() waits a bounded time for a peer that does not read, even if it keeps sending', async () => {
  const clock = new ManualClock();
  const [near, far] = await connected();
  const frames = new FrameSocket(near, clock);
  far.pause();
  frames.write(Buffer.alloc(32 * 1024 * 1024));
  frames.finish();
  for (let seconds = 0; seconds < 55; seconds += 5) {
    far.write('beat');
    await once(near, 'data');
    clock.advance(5_000);
  }
  assert.equal(near.destroyed, false);
  clock.advance(5_000);
  assert.equal(near.destroyed, true);
});

test('finish() leaves no timer after the connection has closed', async () => {
  const manual = new ManualClock();
  const running = new Set<() => void>();
  const clock: Clock = {
    now: () => manual.now(),
    wallNow: () => manual.wallNow(),
    soon: (callback) => manual.soon(callback),
    after: (delayMs, ring) => {
      running.add(ring);
      const timer = manual.after(delayMs, ring);
      return {
        cancel: () => {
          running.delete(ring);
          timer.cancel();
        },
      };
    },
  };
  const [near, far] = await connected();
  const frames = new FrameSocket(near, clock);
  frames.finish();
  assert.equal(running.size, 1);
  far.resume().end();
  await once(near, 'close');
  frames.finish();
  assert.equal(running.size, 0);
});
