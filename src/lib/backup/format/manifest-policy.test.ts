import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY_POLICY, type Role } from '../../auth/policy.ts';
import { view } from '../../kernel/bytes.ts';
import { SeededRandom } from '../../kernel/random.ts';
import { decodeManifest, encodeManifest } from './manifest.ts';
import { ALL_KEYS } from './manifest-body.ts';

const name = '20270101T000000.000Z-0a1b2c3d';

test('a backup has the format of 0.2.0, unless 0.2.0 would drop its cutoffs', () => {
  const origin = { name, clusterId: 'demo', takenAt: 1, isPerShard: false };
  const shards = [{ ...ALL_KEYS, lastVersion: 0, tags: [], chunks: [] }];
  const roles: readonly Role[] = [{ name: 'app', permissions: [{ type: 'keyspace', name: 'a' }] }];
  for (const [policy, format] of [
    [{ ...EMPTY_POLICY, roles }, 6],
    [{ ...EMPTY_POLICY, cutoffs: [{ id: '*', at: 1 }] }, 7],
  ] as const) {
    const backup = { ...origin, shards, keyspaces: [], policy };
    const bytes = encodeManifest(backup, { key: undefined, random: new SeededRandom(1) });
    assert.equal(JSON.parse(view(bytes).toString('utf8')).header.format, format);
    assert.deepEqual(decodeManifest(bytes, { name, key: undefined }).policy, policy);
  }
});
