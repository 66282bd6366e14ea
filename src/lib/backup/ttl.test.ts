// Keys with a TTL in the backup format and its procedures.

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { TTL_MS_MAX } from '../api/kv/kv-limits.ts';
import { EMPTY, utf8 } from '../kernel/bytes.ts';
import { encodeEntries } from './api/entries.ts';
import { EntryCursor } from './format/entry-cursor.ts';
import { inWorld, KEY, keyAt } from './testing/backup-world.ts';

for (const key of [undefined, KEY]) {
  it(`a backup ${key ? 'with' : 'without'} a key keeps TTLs`, () =>
    inWorld(
      async (world) => {
        for (const [index, ttlMs] of [
          [0, 1],
          [57, 30_000],
          [99, TTL_MS_MAX],
        ] as const) {
          world.cluster.write(keyAt(index), utf8('expiring'), ttlMs);
        }
        await world.create();
        await world.verify();
        assert.deepEqual(await world.restored(), world.cluster.entries());
      },
      { key },
    ));
}

it('an unchanged shard is read again if it has a TTL', () =>
  inWorld(async (world) => {
    world.cluster.write(keyAt(150), utf8('expiring'), 30_000);
    await world.create();
    assert.equal((await world.create()).skippedShards, 2);
  }));

it('a manifest that hides the TTLs of a chunk fails verification', () =>
  inWorld(async (world) => {
    world.cluster.write(keyAt(150), utf8('expiring'), 30_000);
    await world.create();
    world.forgeManifest((text) => text.replace(',"hasTtls":true', ''));
    await assert.rejects(world.verify(), { reason: 'corrupt', message: /have TTLs/ });
  }));

it('an entry with a truncated or impossible TTL is rejected', () => {
  const entryWith = (ttlMs: number) => encodeEntries([{ key: utf8('k'), value: EMPTY, ttlMs }]);
  const bytes = entryWith(1);
  for (let length = 1; length < bytes.length; length += 1) {
    assert.throws(() => new EntryCursor(bytes.subarray(0, length)).next(), /truncated/);
  }
  for (const ttlMs of [0, TTL_MS_MAX + 1]) {
    assert.throws(() => new EntryCursor(entryWith(ttlMs)).next(), /out of range/);
  }
});
