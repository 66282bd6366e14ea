import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY_POLICY, type Permission } from '../../auth/policy.ts';
import { view } from '../../kernel/bytes.ts';
import { SeededRandom } from '../../kernel/random.ts';
import { decodeManifest, encodeManifest } from './manifest.ts';
import { ALL_KEYS } from './manifest-body.ts';

const name = '20270101T000000.000Z-0a1b2c3d';

test('a keyspace permission selects format 3, even in a backup without keyspaces', () => {
  const origin = { name, clusterId: 'demo', takenAt: 1, isPerShard: false };
  const shards = [{ ...ALL_KEYS, lastVersion: 0, tags: [], chunks: [] }];
  const cases: readonly (readonly [Permission, number])[] = [
    [{ type: 'admin' }, 1],
    [{ type: 'keyspace', name: 'shop' }, 3],
  ];
  for (const [permission, format] of cases) {
    const policy = { ...EMPTY_POLICY, roles: [{ name: 'app', permissions: [permission] }] };
    const backup = { ...origin, shards, keyspaces: [], policy };
    const bytes = encodeManifest(backup, { key: undefined, random: new SeededRandom(1) });
    assert.equal(JSON.parse(view(bytes).toString('utf8')).header.format, format);
    assert.deepEqual(decodeManifest(bytes, { name, key: undefined }).policy, policy);
  }
});

test('the cutoffs of certificates select format 7, because older releases would drop them', () => {
  const origin = { name, clusterId: 'demo', takenAt: 1, isPerShard: false };
  const shards = [{ ...ALL_KEYS, lastVersion: 0, tags: [], chunks: [] }];
  const policy = { ...EMPTY_POLICY, cutoffs: [{ id: '*', at: 1 }] };
  const backup = { ...origin, shards, keyspaces: [], policy };
  const bytes = encodeManifest(backup, { key: undefined, random: new SeededRandom(1) });
  assert.equal(JSON.parse(view(bytes).toString('utf8')).header.format, 7);
  assert.deepEqual(decodeManifest(bytes, { name, key: undefined }).policy, policy);
});
