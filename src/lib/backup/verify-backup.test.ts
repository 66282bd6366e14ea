// Every kind of damage must stop all three readers: verify, restore and a range read.

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { EMPTY, view } from '../kernel/bytes.ts';
import { BackupError } from './backup-error.ts';
import { MANIFEST_BYTES_MAX } from './format/manifest.ts';
import { listBackups } from './list-backups.ts';
import { readBackupRange } from './read-backup-range.ts';
import { type BackupWorld, inWorld, KEY, keyAt, OTHER_KEY } from './testing/backup-world.ts';
import { verifyBackup } from './verify-backup.ts';

interface Expected {
  readonly reason?: BackupError['reason'];
  /** The error names one of them. */
  readonly objects: readonly string[];
  readonly message?: RegExp;
}

async function assertUnusable(world: BackupWorld, expected: Expected): Promise<void> {
  const isExpected = (error: unknown): boolean => {
    assert.ok(error instanceof BackupError, String(error));
    assert.ok(expected.objects.includes(error.object), error.text);
    assert.ok(error.text.includes(error.object), error.text);
    assert.equal(error.reason, expected.reason ?? error.reason);
    assert.match(error.text, expected.message ?? /./);
    return true;
  };
  const target = world.newCluster();
  const range = { start: EMPTY, end: EMPTY };
  await assert.rejects(world.verify(), isExpected);
  await assert.rejects(world.restoreInto(target), isExpected);
  await assert.rejects(readBackupRange({ ...world.context, range, verifyFirst: true }), isExpected);
  assert.notEqual(target.status.state, 'restored');
}

const DAMAGE: Readonly<Record<string, (world: BackupWorld, names: string[]) => Expected>> = {
  'a flipped bit in a chunk': (world, [name = '']) => {
    world.flipBit(name);
    return { reason: 'corrupt', objects: [name] };
  },
  'a truncated chunk': (world, [name = '']) => {
    const object = world.object(name);
    object.bytes = object.bytes.subarray(0, world.random.below(object.bytes.length));
    return { reason: 'corrupt', objects: [name] };
  },
  'a missing chunk': (world, [name = '']) => {
    world.store.objects.delete(name);
    return { reason: 'missing', objects: [name] };
  },
  'two swapped chunks': (world, names) => {
    const [one, other] = [world.object(names[0]), world.object(names[1])];
    [one.bytes, other.bytes] = [other.bytes, one.bytes];
    return { reason: 'corrupt', objects: names };
  },
  'a flipped bit in the manifest': (world) => {
    world.flipBit(world.names('backups/')[0]);
    return { objects: world.names('backups/') };
  },
};

/** Edits of an unencrypted manifest whose hash is right. */
const FORGERIES: readonly (readonly [RegExp, string, RegExp])[] = [
  [/"id":"\w+"/, '"id":"../../../etc/passwd"', /"\.\.\/\.\.\/\.\.\/etc\/passwd" is not a chunk id/],
  [/"id":"\w+"/, '"id":"\\u001b[2J"', /"\?\[2J" is not a chunk id/],
  [/"name":"[^"]+"/, '"name":"../x"', /another name/],
  [/"start":""/, '"start":"AA=="', /gap or an overlap at shard 1/],
  [/"start":"[^"]+"/, '"start":"AA=="', /gap or an overlap at shard 2/],
  [/"end":""/, '"end":"/w=="', /gap or an overlap at shard 3/],
  [/"firstKey":"[^"]+"/, '"firstKey":"/w=="', /out of order/],
  [/"firstKey":"/, '"firstKey":"!', /not base64/],
  [/"chunks":\[\{.*?\},/, '"chunks":[', /"chunks" is \d+, but the body has/],
  [/"keys":300/, '"keys":299', /"keys" is 299/],
  [/(firstKey.*?"sizeBytes":)\d+/, '$1999999999', /cannot have/],
  [/"takenAt":\d+/, '"takenAt":9000000000000000', /not a time/],
  [/"format":6/, '"format":99', /has format 99.*newer mkv/],
  [/"policy":/, '"policy"', /not valid JSON/],
];

describe('a backup', () => {
  for (const [title, damage] of Object.entries(DAMAGE)) {
    it(`with ${title} is rejected, and the error names the object`, async () => {
      for (let seed = 1; seed <= 4; seed += 1) {
        const test = async (world: BackupWorld): Promise<void> => {
          await world.create();
          const names = world.names('chunks/');
          const first = world.random.below(names.length - 1);
          await assertUnusable(world, damage(world, names.slice(first, first + 2)));
        };
        await inWorld(test, { seed, key: seed % 2 === 0 ? KEY : undefined });
      }
    });
  }

  it('with a flipped bit in its format is corrupt, and not newer', () =>
    inWorld(async (world) => {
      await world.create();
      const object = world.object(world.names('backups/')[0]);
      object.bytes = Buffer.from(String(object.bytes).replace('"format":6', '"format":99'));
      await assert.rejects(world.verify(), { reason: 'corrupt' });
    }));

  it('with unauthenticated text after its encrypted body is rejected', () =>
    inWorld(
      async (world) => {
        await world.create();
        world.forgeManifest((text) => text.replace(/"\}\n$/, '","header":{}}\n'));
        await assert.rejects(world.verify(), { reason: 'corrupt' });
      },
      { key: KEY },
    ));

  it('with two ids swapped in the manifest is rejected', () =>
    inWorld(async (world) => {
      await world.create();
      world.forgeManifest((text) => text.replace(/("id":"\w+")(.*?)("id":"\w+")/, '$3$2$1'));
      await assertUnusable(world, { reason: 'corrupt', objects: world.names('chunks/') });
    }));

  it('with an invalid manifest is rejected although the hash is right', () =>
    inWorld(async (world) => {
      await world.create();
      const objects = world.names('backups/');
      const { bytes } = world.object(objects[0]);
      for (const [pattern, replacement, message] of FORGERIES) {
        world.object(objects[0]).bytes = bytes;
        world.forgeManifest((text) => text.replace(pattern, replacement));
        await assertUnusable(world, { objects, message });
      }
    }));

  it('with a key authenticates its readable header', () =>
    inWorld(
      async (world) => {
        await world.create();
        world.forgeManifest((text) => text.replace('"demo"', '"prod"'));
        await assertUnusable(world, { objects: world.names('backups/'), message: /tag is wrong/ });
      },
      { key: KEY },
    ));

  it('has distinct errors for a missing key, a wrong key and an unnecessary key', () =>
    inWorld(async (world) => {
      const encrypted = (await world.create({ key: KEY })).backup.name;
      const verify = (key: typeof KEY | undefined) => verifyBackup({ ...world.context, key });
      assert.equal((await verify(KEY)).name, encrypted);
      await assert.rejects(verify(undefined), { reason: 'key-required' });
      await assert.rejects(verify(OTHER_KEY), { reason: 'wrong-key' });
      world.store.objects.clear();
      await world.create();
      await assert.rejects(verify(KEY), { reason: 'not-encrypted' });
    }));

  it('is chosen only by a valid name that exists', () =>
    inWorld(async (world) => {
      await assert.rejects(world.verify(), { code: 'NOT_FOUND', message: /has no backups/ });
      await assert.rejects(world.verify('../secret'), { code: 'INVALID_ARGUMENT' });
      await assert.rejects(world.verify('20270101T000000.000Z-00000000'), { code: 'NOT_FOUND' });
    }));

  it('is listed as unreadable if its manifest is truncated or too large', () =>
    inWorld(async (world) => {
      const { backup } = await world.create();
      const newest = (await world.create()).backup.name;
      const object = world.object(`backups/${newest}.json`);
      for (const [bytes, message] of [
        [view(object.bytes).subarray(0, -1), /does not match its hash/],
        [Buffer.allocUnsafe(MANIFEST_BYTES_MAX + 1), /larger than 256 MiB/],
      ] as const) {
        object.bytes = bytes;
        const { backups, unreadable } = await listBackups(world);
        assert.deepEqual([backups, unreadable.map(({ name }) => name)], [[backup], [newest]]);
        await assert.rejects(world.verify(), { message });
      }
    }));
});

describe('readBackupRange()', () => {
  it('yields exactly the range, and reads only the chunks that overlap it', () =>
    inWorld(async (world) => {
      const { backup } = await world.create();
      let reads = 0;
      const store = world.storeWith(({ name }) => {
        if (name.startsWith('chunks/')) reads += 1;
      });
      for (const [start, end, readsMax] of [
        [keyAt(95), keyAt(105), 4],
        [keyAt(7), keyAt(7), 0],
        [keyAt(299), EMPTY, 1],
        [EMPTY, keyAt(0), 0],
        [EMPTY, EMPTY, backup.chunks],
      ] as const) {
        reads = 0;
        const range = { start, end };
        const entries = [];
        for await (const entry of (await readBackupRange({ ...world.context, store, range }))
          .entries) {
          entries.push(entry);
        }
        assert.deepEqual(entries, world.cluster.entries(range));
        assert.ok(reads <= readsMax, `${reads} chunks were read`);
      }
    }));
});
