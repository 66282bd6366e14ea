// The tests that every ObjectStore passes.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { describe, it, type TestContext } from 'node:test';
import { equalBytes, utf8 } from '../../kernel/bytes.ts';
import { DELETE_OBJECTS_MAX, type ObjectStore, type StoredObject } from '../api/object-store.ts';

/** `open` returns an empty location. The suite closes it. */
export function describeObjectStore(
  title: string,
  open: (t: TestContext) => Promise<ObjectStore>,
  options: { readonly skip?: string | false } = {},
): void {
  const test = (name: string, run: (store: ObjectStore) => Promise<void>): void => {
    it(name, async (t) => {
      const store = await open(t);
      try {
        await run(store);
      } finally {
        store.close();
      }
    });
  };

  describe(title, options, () => {
    test('get() returns what put() stored, from no bytes to megabytes', async (store) => {
      for (const size of [0, 1, 3 * 2 ** 20]) {
        const bytes = randomBytes(size + 2).subarray(1, -1);
        await store.put(`chunks/ab/${size}`, bytes);
        const stored = await store.get(`chunks/ab/${size}`, size);
        assert.ok(stored !== undefined && equalBytes(stored, bytes), `${size} bytes differ`);
      }
    });

    test('delete() and deleteMany() keep the object if the check fails', async (store) => {
      await store.put('a/b', utf8('x'));
      const check = (): void => assert.fail('Too late');
      await assert.rejects(store.delete('a/b', undefined, check), /Too late/);
      await assert.rejects(store.deleteMany(['a/b', 'a/c'], undefined, check), /Too late/);
      assert.equal((await store.get('a/b', 1))?.length, 1);
    });

    test('an empty location has no objects', async (store) => {
      assert.equal(await store.get('backups/a.json', 10), undefined);
      assert.deepEqual(await listed(store, 'backups/'), []);
      assert.deepEqual(await store.folders('backups/'), []);
    });

    test('get() rejects an object above the limit with TOO_LARGE', async (store) => {
      await store.put('a/b', utf8('12345'));
      await assert.rejects(store.get('a/b', 4), { code: 'TOO_LARGE' });
    });

    test('a reader sees the old or the new object while put() replaces it', async (store) => {
      const versions = [Buffer.alloc(200_000, 1), Buffer.alloc(100_000, 2)] as const;
      await store.put('a/b', versions[0]);
      const [, ...seen] = await Promise.all([
        store.put('a/b', versions[1]),
        ...Array.from({ length: 4 }, () => store.get('a/b', 200_000)),
      ]);
      for (const bytes of seen) assert.ok(versions.some((one) => bytes && one.equals(bytes)));
      assert.equal((await store.get('a/b', 200_000))?.length, 100_000);
    });

    test('list() returns the objects at any depth under the prefix, and no others', async (store) => {
      const names = ['chunks/aa/1', 'chunks/bb/22', 'chunks/c', 'chunks-old/d', 'locks/e'];
      await Promise.all(names.map((name) => store.put(name, utf8(name))));
      assert.deepEqual(
        (await listed(store, 'chunks/')).map(({ name, sizeBytes }) => [name, sizeBytes]),
        names.slice(0, 3).map((name) => [name, name.length]),
      );
    });

    test('list() returns a folder in ascending order, after any name', async (store) => {
      const names = Array.from({ length: 20 }, (_, at) => `a/b/${(at * 7) % 20}-x`);
      await Promise.all([...names, 'a/a', 'a/c'].map((name) => store.put(name, utf8('1'))));
      names.sort();
      assert.deepEqual(await namesOf(store.list('a/b/')), names);
      for (const startAfter of ['a/b/!', 'a/b/0-x', 'a/b/17', 'a/b/17-x', 'a/b/9-x', 'a/b/z']) {
        assert.deepEqual(
          await namesOf(store.list('a/b/', undefined, startAfter)),
          names.filter((name) => name > startAfter),
        );
      }
    });

    test('list() skips the folders before startAfter too', async (store) => {
      await Promise.all(['a/b/z', 'a/c', 'a/d/a'].map((name) => store.put(name, utf8('1'))));
      assert.deepEqual(await namesOf(store.list('a/', undefined, 'a/c')), ['a/d/a']);
    });

    test('folders() returns the folders directly inside the prefix', async (store) => {
      const names = ['a/d/1', 'a/b/1', 'a/b/2', 'a/b-c/x/1', 'a/c', 'a/e/1', 'ab/f/1'];
      await Promise.all(names.map((name) => store.put(name, utf8('1'))));
      assert.deepEqual(await store.folders('a/'), ['b', 'b-c', 'd', 'e']);
      assert.deepEqual(await store.folders('a/b/'), []);
    });

    test('deleteMany() removes objects of several folders, and accepts missing ones', async (store) => {
      await Promise.all(['a/b/1', 'a/b/2', 'a/c/1'].map((name) => store.put(name, utf8('1'))));
      const missing = Array.from({ length: DELETE_OBJECTS_MAX - 2 }, (_, at) => `a/d/${at}`);
      await store.deleteMany([]);
      await store.deleteMany(['a/b/1', ...missing, 'a/c/1']);
      assert.deepEqual(await namesOf(store.list('a/')), ['a/b/2']);
    });

    test('list() gives the time of the last write in milliseconds', async (store) => {
      await store.put('locks/a', utf8('1'));
      const [object] = await listed(store, 'locks/');
      assert.ok(Math.abs((object?.modifiedAt ?? 0) - Date.now()) < 3_600_000);
    });

    test('delete() removes one object, and accepts a missing one', async (store) => {
      await store.delete('a/b');
      await store.put('a/b', utf8('1'));
      await store.put('a/bc', utf8('2'));
      await store.delete('a/b');
      await store.delete('a/b');
      assert.equal(await store.get('a/b', 10), undefined);
      assert.deepEqual(
        (await listed(store, 'a/')).map(({ name }) => name),
        ['a/bc'],
      );
    });

    test('an aborted signal stops every call', async (store) => {
      await store.put('a/b', utf8('1'));
      const signal = AbortSignal.abort();
      await assert.rejects(store.put('a/c', utf8('2'), signal));
      await assert.rejects(store.get('a/b', 10, signal));
      await assert.rejects(store.delete('a/b', signal));
      await assert.rejects(store.deleteMany(['a/b', 'a/c'], signal));
      await assert.rejects(store.folders('a/', signal));
      await assert.rejects(store.list('a/', signal)[Symbol.asyncIterator]().next());
      assert.equal((await listed(store, 'a/')).length, 1);
    });
  });
}

function namesOf(objects: AsyncIterable<StoredObject>): Promise<string[]> {
  return Array.fromAsync(objects, ({ name }) => name);
}

async function listed(store: ObjectStore, prefix: string): Promise<StoredObject[]> {
  const objects = await Array.fromAsync(store.list(prefix));
  return objects.sort((a, b) => (a.name < b.name ? -1 : 1));
}
