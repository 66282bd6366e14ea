// The writer against the reader. test/compatibility/etcd/snapshots.test.ts adds the real etcd.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import type { KeyspaceKey } from '../api/keyspace/keyspace-service.ts';
import { DecodeError } from '../kernel/byte-codec.ts';
import { toMapKey, utf8 } from '../kernel/bytes.ts';
import { generateBytes, SeededRandom } from '../kernel/random.ts';
import { KeyValue } from '../wire/gen/etcd/mvcc_pb.ts';
import { KeyspaceAuth } from '../wire/gen/matrixkv/v1/keyspace_pb.ts';
import { EtcdSnapshotReader } from './snapshot-reader.ts';
import { EtcdSnapshotWriter } from './snapshot-writer.ts';
import { StreamedUsers } from './streamed-users.ts';
import { fileOf, memberFile } from './testing/sample-files.ts';

const LEASES = [-5n, 7n, 2n ** 62n].map((id) => ({ id, ttlSeconds: 9_000_000_000 }));

function generateKeys(seed: number, count: number, valueBytesMax: number): KeyspaceKey[] {
  const random = new SeededRandom(seed);
  let modRevision = 2;
  return Array.from({ length: count }, (_, at) => {
    modRevision += random.below(3);
    const value = Buffer.from(generateBytes(random, random.below(valueBytesMax + 1)));
    const lease = LEASES[random.below(6)]?.id ?? 0n;
    return { key: utf8(`k${at}`), value, createRevision: 2, modRevision, version: at + 1, lease };
  });
}

function write(keys: readonly KeyspaceKey[], revision = 1e13): Buffer {
  const encodedBytes = keys.reduce((sum, one) => sum + KeyValue.encode(one).length, 0);
  const writer = new EtcdSnapshotWriter({ revision, keys: keys.length, encodedBytes, leases: 3 });
  const sizeBytes = writer.remainingBytes + 32;
  const ttls = new Map(LEASES.map(({ id, ttlSeconds }) => [id, ttlSeconds]));
  const bytes = Buffer.concat([...writer.start(), ...writer.add(keys), ...writer.finish(ttls)]);
  assert.equal(bytes.length, sizeBytes);
  return bytes;
}

const read = (bytes: Uint8Array) => [...new EtcdSnapshotReader(fileOf(bytes)).keys()];
const plain = (keys: readonly KeyspaceKey[]) => keys.map((one) => toMapKey(KeyValue.encode(one)));

for (const [count, valueBytesMax] of [
  [0, 0],
  [1, 1_000_000],
  [20_000, 0],
  [3000, 500],
  [12, 600_000],
] as const)
  test(`${count} keys with values of up to ${valueBytesMax} bytes are read as written`, () => {
    const keys = generateKeys(count, count, valueBytesMax);
    const reader = new EtcdSnapshotReader(fileOf(write(keys)));
    assert.deepEqual(plain([...reader.keys()].reverse()), plain(keys));
    assert.deepEqual(new Set(reader.leases), new Set(LEASES));
    assert.equal(reader.revision, 1e13 + 1);
  });

test('leases are in the order of their bytes, which bbolt needs to find them', () => {
  const writer = new EtcdSnapshotWriter({ revision: 1, keys: 0, encodedBytes: 0, leases: 5 });
  const ttls = new Map([256n, -1n, 9n, -(2n ** 63n), 10n].map((id) => [id, 60]));
  const { leases } = new EtcdSnapshotReader(
    fileOf(Buffer.concat([...writer.start(), ...writer.finish(ttls)])),
  );
  assert.deepEqual(leases.map(({ id }) => id).reverse(), [9n, 10n, 256n, -(2n ** 63n), -1n]);
});

test('users and roles are read as written, up to the limit of a keyspace', () => {
  const encode = (count: number) => {
    const name = (at: number) => `${1e5 + at}`.padEnd(200, 'x');
    const users = Array.from({ length: count }, (_, at) => ({ name: name(at), roles: ['r'] }));
    return KeyspaceAuth.encode({ enabled: true, revision: 9, users, roles: [{ name: 'r' }] });
  };
  const roundTrip = (users: Uint8Array) => {
    const writer = new EtcdSnapshotWriter(
      { revision: 1, keys: 0, encodedBytes: 0, leases: 0 },
      users,
    );
    const bytes = Buffer.concat([...writer.start(), ...writer.finish(new Map())]);
    return toMapKey(new EtcdSnapshotReader(fileOf(bytes)).users());
  };
  for (const users of [utf8(''), encode(1), encode(4900)])
    assert.equal(roundTrip(users), toMapKey(users));
  assert.throws(() => roundTrip(encode(5100)), /users and roles exceed/);
});

test('only the newest record of a key counts, among many', () => {
  const keys = generateKeys(4, 9000, 0).map((one, at) => ({ ...one, key: utf8(`${at % 4000}`) }));
  assert.deepEqual(plain(read(write(keys)).reverse()), plain(keys.slice(-4000)));
});

test('the file is hardly larger than its content', () => {
  const keys = generateKeys(1, 2000, 4000);
  const valueBytes = keys.reduce((sum, { value }) => sum + value.length, 0);
  assert.ok(write(keys).length < 1.06 * valueBytes);
});

test("the file of a real member has its keys' newest versions, and no deleted ones", () => {
  const reader = new EtcdSnapshotReader(fileOf(memberFile()));
  const keys = new Map([...reader.keys()].map((one) => [toMapKey(one.key), one]));
  const show = (key: string) => {
    const one = keys.get(key);
    return one && `${toMapKey(one.value)} ${one.version}`;
  };
  assert.deepEqual(['changed', 'again', 'deleted'].map(show), ['third 3', 'second 1', undefined]);
  assert.deepEqual(
    [keys.size, reader.revision, KeyspaceAuth.decode(reader.users()).enabled],
    [63, 70, true],
  );
  assert.deepEqual(reader.leases, [{ id: keys.get('leased')?.lease, ttlSeconds: 3600 }]);
});

test('a snapshot that is truncated or has a changed byte is rejected', () => {
  const bytes = write(generateKeys(2, 50, 500));
  // Without its hash, it is a complete database.
  for (
    let size = 100;
    size < bytes.length - 32;
    size += size % 4096 === 0 ? 32 : 4096 - (size % 4096)
  )
    assert.throws(() => read(bytes.subarray(0, size)), /it is truncated/, `${size} bytes`);
  assert.throws(() => read(bytes.subarray(0, -1)), /it is truncated/);
  for (let at = 0; at < bytes.length; at += 211)
    assert.throws(() => read(bytes.with(at, (bytes[at] ?? 0) ^ 1)), DecodeError, `byte ${at}`);
});

test('a tree with a cycle is rejected', () => {
  const bytes = write(generateKeys(3, 4, 600_000)).subarray(0, -32);
  let at = 0;
  while (bytes.readUInt16LE(at + 8) !== 1 || bytes.readUInt32LE(at) !== at / 4096) at += 4096;
  bytes.writeUInt32LE(at / 4096, at + 16 * bytes.readUInt16LE(at + 10) + 8);
  assert.throws(() => read(bytes), /a tree is invalid/);
});

test('the error for another kind of file names the cause', () => {
  for (const bytes of [gzipSync(write([])), utf8(''), utf8('key=value\n'.repeat(1000))])
    assert.throws(() => read(bytes), /neither a snapshot of etcd nor.*may need unpacking/);
});

test("a member's file is read through its other meta page if one is corrupt", () => {
  const without = (...pages: number[]): Buffer =>
    pages.reduce((bytes, page) => bytes.fill(0, page * 4096, page * 4096 + 80), memberFile());
  for (const page of [0, 1]) assert.equal(read(without(page)).length, 63);
  assert.equal(read(memberFile().fill(1, 72, 73)).length, 63);
  assert.throws(() => read(without(1).fill(1, 72, 73)), /neither meta page/);
});

test('the users of a snapshot are read as it arrives', () => {
  // These names have the length and the separator of a revision.
  const users = Array.from({ length: 4000 }, (_, at) => ({ name: `tenant-a_${1e7 + at}` }));
  const encoded = KeyspaceAuth.encode({ enabled: true, revision: 9, users });
  const keys = generateKeys(5, 3000, 6000);
  const encodedBytes = keys.reduce((sum, one) => sum + KeyValue.encode(one).length, 0);
  const size = { revision: 1e6, keys: keys.length, encodedBytes, leases: 3 };
  const writer = new EtcdSnapshotWriter(size, encoded);
  const bytes = Buffer.concat([
    ...writer.start(),
    ...writer.add(keys),
    ...writer.finish(new Map()),
  ]);
  const stream = (all: Uint8Array): string => {
    const streamed = new StreamedUsers();
    for (let at = 0; at < all.length; at += 33_333) streamed.add(all.subarray(at, at + 33_333));
    return toMapKey(streamed.finish());
  };
  assert.equal(stream(bytes), toMapKey(encoded));
  assert.throws(() => stream(bytes.subarray(0, -1)), /it is truncated/);
  assert.throws(() => stream(bytes.fill(1, 500_000, 500_100)), /does not match the hash/);
});
