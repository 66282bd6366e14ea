// A real cluster puts a write into the log twice only by chance, so this test does it on purpose.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeWrite, Machine, toNumber } from '../../../examples/own-store/machine.ts';
import { EMPTY, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { dataKey } from '../../../src/node/core/storage/keys.ts';
import { WriteBuffer } from '../../../src/node/core/storage/write-buffer.ts';

const KEY = utf8('key');

test('a duplicate changes nothing, even after a restart, and a bad command does not throw', () => {
  const written = new WriteBuffer();
  const disk = {
    get: (key: Uint8Array) => written.get(key, { get: () => undefined }),
    put: (key: Uint8Array, value: Uint8Array) => written.put(key, value),
    delete: (key: Uint8Array) => written.delete(key),
  };
  let machine = new Machine(1);
  const put = (client: number, sequence: number, value: string): number => {
    const session = { clientId: new Uint8Array(16).fill(client), sequence, acknowledgedBelow: 0 };
    const command = encodeWrite({ key: KEY, value: utf8(value), session });
    return toNumber(machine.apply(undefined, command, disk));
  };

  assert.deepEqual([put(1, 1, 'a'), put(1, 2, 'b'), put(2, 1, 'c')], [1, 2, 3]);
  assert.equal(put(1, 2, 'b'), 2);
  assert.equal(written.size, 0, 'Only a flush may write to the disk');
  machine.flush(disk);
  machine = new Machine(1);
  assert.equal(put(1, 2, 'b'), 2);
  put(1, 1, 'a');
  assert.deepEqual(machine.apply(undefined, Uint8Array.of(2), disk), EMPTY);
  assert.deepEqual(machine.read(dataKey(KEY), disk), utf8('c'));
  assert.equal(put(1, 3, 'd'), 4);
});
