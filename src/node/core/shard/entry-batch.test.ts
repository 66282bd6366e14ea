import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DecodeError } from '../../../lib/kernel/byte-codec.ts';
import { utf8 } from '../../../lib/kernel/bytes.ts';
import { encodeCommand } from '../../features/kv/state/commands.ts';
import { putOf, stampOf } from '../../features/kv/testing/machine-harness.ts';
import {
  decodeEntryBatch,
  encodeEntryBatch,
  isEntryBatch,
  splitIntoEntries,
} from './entry-batch.ts';

const KIB = 1024;
const SPLIT = encodeCommand({
  type: 'split',
  epoch: { generation: 1, confVersion: 1 },
  parts: [],
});

test('an entry batch round-trips in order, and a single command is not a batch', () => {
  const commands = ['one', '', 'three'].map(utf8);
  const data = encodeEntryBatch(commands);
  assert.ok(isEntryBatch(data));
  assert.deepEqual(
    decodeEntryBatch(data).map((command) => Buffer.from(command).toString()),
    ['one', '', 'three'],
  );
  assert.equal(
    isEntryBatch(encodeCommand(putOf('key', 'value', { session: stampOf(1, 1, 1) }))),
    false,
  );
});

test('a truncated entry batch is rejected', () => {
  const data = encodeEntryBatch([utf8('one'), utf8('two')]);
  assert.throws(() => decodeEntryBatch(data.subarray(0, -1)), DecodeError);
  assert.throws(() => decodeEntryBatch(utf8('no')), DecodeError);
});

test('splitIntoEntries() limits entry size, and gives a command that must be alone its own entry', () => {
  const item = (bytes: number | Uint8Array): { bytes: Uint8Array } => ({
    bytes: typeof bytes === 'number' ? new Uint8Array(bytes) : bytes,
  });
  const sizesOf = (queue: readonly { bytes: Uint8Array }[]): number[] =>
    splitIntoEntries(queue, 256 * KIB, (bytes) => bytes === SPLIT).map((share) => share.length);
  assert.deepEqual(sizesOf([]), []);
  assert.deepEqual(sizesOf([item(1), item(2), item(3)]), [3]);
  assert.deepEqual(sizesOf([item(200 * KIB), item(50 * KIB), item(50 * KIB)]), [2, 1]);
  assert.deepEqual(sizesOf([item(1), item(1024 * KIB), item(1)]), [1, 1, 1]);
  assert.deepEqual(sizesOf([item(1), item(SPLIT), item(1), item(SPLIT), item(1)]), [1, 1, 1, 1, 1]);
});
