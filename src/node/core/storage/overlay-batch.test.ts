import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, utf8 } from '../../../lib/kernel/bytes.ts';
import { OverlayBatch } from './overlay-batch.ts';
import { MemoryEngine } from './testing/memory-engine.ts';

const A = utf8('a');
const B = utf8('b');

async function engineWith(entries: Readonly<Record<string, string>>): Promise<MemoryEngine> {
  const engine = new MemoryEngine();
  await engine.write(
    Object.entries(entries).map(([key, value]) => ({
      type: 'put',
      key: utf8(key),
      value: utf8(value),
    })),
  );
  return engine;
}

function textOf(bytes: Uint8Array | undefined): string | undefined {
  return bytes === undefined ? undefined : Buffer.from(bytes).toString();
}

test('get() reads from the engine unless the batch has changed the key', async () => {
  const batch = new OverlayBatch(await engineWith({ a: 'old', b: 'old' }));
  assert.equal(textOf(batch.get(A)), 'old');
  batch.put(A, utf8('new'));
  assert.equal(textOf(batch.get(A)), 'new');
  assert.equal(textOf(batch.get(B)), 'old');
  batch.delete(B);
  assert.equal(batch.get(B), undefined);
  assert.equal(batch.get(utf8('c')), undefined);
});

test('get() distinguishes an empty value from a missing key', async () => {
  const batch = new OverlayBatch(await engineWith({ a: 'old' }));
  batch.put(A, EMPTY);
  assert.deepEqual(batch.get(A), EMPTY);
});

test('get() compares keys by content, not by object identity', async () => {
  const batch = new OverlayBatch(await engineWith({}));
  batch.put(Uint8Array.of(0, 0xff, 0x80), A);
  assert.equal(batch.get(Buffer.from([0, 0xff, 0x80])), A);
  assert.equal(batch.get(Uint8Array.of(0, 0xff, 0x81)), undefined);
});

test('a later operation on the same key replaces the earlier one', async () => {
  const batch = new OverlayBatch(await engineWith({}));
  batch.put(A, utf8('first'));
  batch.put(B, utf8('b'));
  batch.delete(A);
  batch.delete(B);
  batch.put(B, utf8('last'));
  assert.deepEqual(
    batch.operations().map((operation) => [operation.type, operation.key]),
    [
      ['delete', A],
      ['put', B],
    ],
  );
  assert.deepEqual(batch.get(B), utf8('last'));
});

test('operations() written to the engine give the state that the batch showed', async () => {
  const engine = await engineWith({ a: 'old', b: 'old' });
  const batch = new OverlayBatch(engine);
  batch.delete(A);
  batch.put(B, utf8('new'));
  assert.equal(textOf(engine.get(A)), 'old', 'nothing is written before the batch is');
  await engine.write(batch.operations());
  assert.equal(engine.get(A), undefined);
  assert.equal(textOf(engine.get(B)), 'new');
});
