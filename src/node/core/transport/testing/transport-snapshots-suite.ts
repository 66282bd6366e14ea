// Tests of snapshot streams over any wire: all-or-nothing delivery and backpressure.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Sender, Start, TestNode } from './transport-harness.ts';
import { clusterRequest, hasCode, isUnavailable, soon, until } from './transport-harness.ts';

const CHUNK_BYTES = 128 * 1024;

export function snapshotTests(start: Start): void {
  test('a snapshot arrives complete and in order', async () => {
    const taken: Uint8Array[] = [];
    const headers: { header: Uint8Array; from: Sender }[] = [];
    const receiver = await start({
      storeId: 2,
      handlers: {
        onSnapshot: async (from, header, chunks) => {
          headers.push({ header, from });
          for await (const chunk of chunks) taken.push(chunk);
        },
      },
    });
    const sender = await start({ storeId: 1 });
    await sender.transport.sendSnapshot(receiver.address, {
      toStoreId: 2,
      header: Uint8Array.of(1, 2, 3),
      chunks: numbered(20, 2500),
      signal: new AbortController().signal,
    });
    assert.deepEqual(headers[0]?.header, Uint8Array.of(1, 2, 3));
    assert.equal(headers[0]?.from.storeId, 1);
    const bytes = Buffer.concat(taken);
    assert.equal(bytes.length, 20 * 2500);
    for (let index = 0; index < 20; index += 1) assert.equal(bytes[index * 2500 + 7], index);
  });

  test('a slow receiver slows the sender down', async () => {
    const count = 400;
    let produced = 0;
    let release = (): void => {};
    const gate = new Promise<void>((resolve) => {
      release = resolve;
    });
    let taken = 0;
    const receiver = await start({
      handlers: {
        onSnapshot: async (_from, _header, chunks) => {
          for await (const _ of chunks) {
            if (taken === 0) await gate;
            taken += 1;
          }
        },
      },
    });
    const sender = await start();
    const done = sender.transport.sendSnapshot(receiver.address, {
      toStoreId: 0,
      header: Uint8Array.of(1),
      chunks: numbered(count, CHUNK_BYTES, () => {
        produced += 1;
      }),
      signal: new AbortController().signal,
    });
    await until('some chunks are under way', () => produced > 4);
    // The transport stops reading from the source once all buffers are full.
    let before = -1;
    while (before !== produced) {
      before = produced;
      // Each round trip gives the snapshot stream a chance to make progress.
      for (let trip = 0; trip < 20; trip += 1) {
        await sender.transport.call(receiver.address, clusterRequest(), soon());
      }
    }
    assert.ok(produced < count / 2, `${produced} chunks were taken from the source`);
    release();
    await done;
    assert.equal(taken, count);
  });
}

export function chunkTests(start: Start): void {
  test('a chunk arrives unchanged, however large its values make it', async () => {
    const sizes = [1, 512 * 1024, 3 * 2 ** 20, 9 * 2 ** 20];
    const taken: number[] = [];
    const receiver = await start({
      handlers: {
        onSnapshot: async (_from, _header, chunks) => {
          for await (const chunk of chunks) taken.push(chunk.length);
        },
      },
    });
    const sender = await start();
    await sender.transport.sendSnapshot(receiver.address, {
      toStoreId: 0,
      header: Uint8Array.of(1),
      chunks: (async function* chunksOf() {
        for (const size of sizes) yield new Uint8Array(size).fill(1);
      })(),
      signal: new AbortController().signal,
    });
    assert.deepEqual(taken, sizes);
  });

  test('an oversized chunk is rejected by the sender, and by a receiver with a lower limit', async () => {
    const small = { chunkBytesMax: 1000 };
    const receiver = await start({ limits: small, handlers: { onSnapshot: takeAll } });
    const [careful, careless] = [await start({ limits: small }), await start()];
    const send = (from: TestNode): Promise<void> =>
      from.transport.sendSnapshot(receiver.address, {
        toStoreId: 0,
        header: Uint8Array.of(1),
        chunks: numbered(2, 1001),
        signal: new AbortController().signal,
      });
    await assert.rejects(send(careful), hasCode('TOO_LARGE', 'not-applied'));
    await assert.rejects(send(careless), hasCode('INVALID_ARGUMENT', 'not-applied'));
  });
}

export function brokenSnapshotTests(start: Start): void {
  test('an aborted snapshot ends on both sides', async () => {
    const { done, abort, failureOfReceiver } = await hangingSnapshot(start);
    abort();
    await assert.rejects(done, isUnavailable);
    await until('the receiver hears of it', () => failureOfReceiver() !== undefined);
    assert.ok(isUnavailable(failureOfReceiver()));
  });

  test('the receiver does not keep waiting for a snapshot whose source fails', async () => {
    const { done, breakSource, failureOfReceiver } = await hangingSnapshot(start);
    breakSource(new Error('Record is damaged'));
    await assert.rejects(done, /Record is damaged/);
    await until('the receiver hears of it', () => failureOfReceiver() !== undefined);
    assert.ok(isUnavailable(failureOfReceiver()));
  });

  test('a snapshot whose sender dies is never treated as complete', async () => {
    const { sender, failureOfReceiver } = await hangingSnapshot(start);
    await sender.kill();
    await until('the receiver hears of it', () => failureOfReceiver() !== undefined);
    assert.ok(isUnavailable(failureOfReceiver()));
  });

  test('an idle snapshot stream times out', async () => {
    const receiver = await start({
      limits: { snapshotStallMs: 50 },
      handlers: {
        onSnapshot: async (_from, _header, chunks) => {
          for await (const _ of chunks);
        },
      },
    });
    const sender = await start();
    await assert.rejects(
      sender.transport.sendSnapshot(receiver.address, {
        toStoreId: 0,
        header: Uint8Array.of(1),
        chunks: hanging(),
        signal: new AbortController().signal,
      }),
      hasCode('TIMEOUT', 'unknown'),
    );
  });

  test('a snapshot to an unreachable peer fails', async () => {
    const gone = await start();
    await gone.kill();
    const sender = await start();
    await assert.rejects(
      sender.transport.sendSnapshot(gone.address, {
        toStoreId: 0,
        header: Uint8Array.of(1),
        chunks: numbered(3, 10),
        signal: new AbortController().signal,
      }),
      isUnavailable,
    );
  });
}

export function refusedSnapshotTests(start: Start): void {
  test('a receiver that rejects a snapshot returns the reason', async () => {
    const receiver = await start({
      handlers: {
        onSnapshot: () => Promise.reject(new MatrixError('OVERLOADED', 'Two are coming in')),
      },
    });
    const sender = await start();
    await assert.rejects(
      sender.transport.sendSnapshot(receiver.address, {
        toStoreId: 0,
        header: Uint8Array.of(1),
        chunks: numbered(100, CHUNK_BYTES),
        signal: new AbortController().signal,
      }),
      hasCode('OVERLOADED', 'not-applied'),
    );
  });

  test('a snapshot for another store is rejected before its content is read', async () => {
    const receiver = await start({
      storeId: 3,
      handlers: { onSnapshot: () => Promise.reject(new Error('Must not be called')) },
    });
    const sender = await start();
    await assert.rejects(
      sender.transport.sendSnapshot(receiver.address, {
        toStoreId: 2,
        header: Uint8Array.of(1),
        chunks: numbered(3, 10),
        signal: new AbortController().signal,
      }),
      hasCode('STORE_MISMATCH', 'not-applied'),
    );
  });
}

/** Starts a snapshot whose source yields one chunk and then hangs. */
async function hangingSnapshot(start: Start): Promise<{
  readonly sender: TestNode;
  readonly done: Promise<void>;
  readonly abort: () => void;
  readonly breakSource: (error: Error) => void;
  readonly failureOfReceiver: () => unknown;
}> {
  let failure: unknown;
  let taken = 0;
  const receiver = await start({
    handlers: {
      onSnapshot: async (_from, _header, chunks) => {
        try {
          for await (const _ of chunks) taken += 1;
          failure = 'taken for whole';
        } catch (error) {
          failure = error;
          throw error;
        }
      },
    },
  });
  const sender = await start();
  const controller = new AbortController();
  const source = Promise.withResolvers<never>();
  const done = sender.transport.sendSnapshot(receiver.address, {
    toStoreId: 0,
    header: Uint8Array.of(1),
    chunks: hanging(source.promise),
    signal: controller.signal,
  });
  done.catch(() => {}); // Checked later.
  await until('the first chunk is taken', () => taken === 1);
  return {
    sender,
    done,
    abort: () => controller.abort(),
    breakSource: source.reject,
    failureOfReceiver: () => failure,
  };
}

async function takeAll(_from: Sender, _header: Uint8Array, chunks: AsyncIterable<Uint8Array>) {
  for await (const _ of chunks);
}

async function* numbered(
  count: number,
  bytes: number,
  onTake: () => void = () => {},
): AsyncGenerator<Uint8Array> {
  for (let index = 0; index < count; index += 1) {
    onTake();
    yield new Uint8Array(bytes).fill(index);
  }
}

/** Yields one chunk, and then hangs until `broken` rejects. */
async function* hanging(
  broken: Promise<never> = new Promise(() => {}),
): AsyncGenerator<Uint8Array> {
  yield new Uint8Array(10);
  await broken;
}
