// The Keyv adapter under both versions of Keyv, in the cases that Keyv's compliance suite omits.
// That suite runs in test/clients/package.

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { Keyv as Keyv6 } from 'keyv';
import { Keyv as Keyv5, type KeyvStoreAdapter } from 'keyv-5';
import { KeyvMatrix, type KeyvMatrixOptions } from '../../../src/adapters/keyv.ts';
import { type Client, connect, type MatrixError } from '../../../src/client/connect.ts';
import {
  KEY_BYTES_MAX,
  TTL_MS_MAX,
  VALUE_BYTES_DEFAULT,
} from '../../../src/lib/api/kv/kv-limits.ts';
import { findFreePorts } from '../../harness/free-ports.ts';
import { LocalCluster } from '../../harness/local-cluster.ts';
import { until } from '../../harness/until.ts';

let cluster: LocalCluster;
let endpoints: string[];
let client: Client;
before(async () => {
  cluster = await LocalCluster.prepare(1);
  await cluster.start();
  endpoints = [`127.0.0.1:${cluster.port}`];
  client = await connect({ endpoints });
});
after(async () => {
  await client?.close();
  await cluster?.close();
});

/** What both versions have in common. */
interface AnyKeyv {
  namespace: string | undefined;
  get(key: string): Promise<unknown>;
  getMany(keys: string[]): Promise<unknown[]>;
  hasMany(keys: string[]): Promise<boolean[]>;
  set(key: string, value: unknown, ttl?: number): Promise<boolean>;
  setMany(entries: { key: string; value: unknown; ttl?: number }[]): Promise<unknown>;
  deleteMany(keys: string[]): Promise<unknown>;
  clear(): Promise<void>;
  iterator?(argument?: never): AsyncIterable<unknown>;
  disconnect(): Promise<void>;
  on(event: 'error', listener: (error: MatrixError) => void): unknown;
}

const VERSIONS: Record<
  number,
  new (options: {
    store: KeyvMatrix;
    namespace?: string;
  }) => AnyKeyv
> = { 5: Keyv5, 6: Keyv6 };

for (const [version, Keyv] of Object.entries(VERSIONS)) {
  describe(`KeyvMatrix under Keyv ${version}`, () => {
    function open(namespace: string, options: KeyvMatrixOptions = { client }) {
      const store = new KeyvMatrix({ prefix: `v${version}/`, ...options });
      const keyv = new Keyv({ store, namespace });
      const errors = new Set<string>();
      keyv.on('error', ({ code }) => errors.add(code));
      return { keyv, errors };
    }

    test('iterates over and clears only its own namespace', async () => {
      const others = ['users', 'user:old', 'user%3Aold', ''].map((name) => open(name).keyv);
      others.push(open('user', { client, prefix: 'other/' }).keyv);
      const { keyv } = open('user');
      await client.put('user:old:1', 'native');
      await keyv.set('old:1', 'own');
      for (const [index, other] of others.entries()) await other.set('1', index);
      assert.deepEqual(await Array.fromAsync(keyv.iterator?.() ?? []), [['old:1', 'own']]);

      await keyv.clear();
      assert.equal(await keyv.get('old:1'), undefined);
      await others[3]?.clear();
      const values = await Promise.all(others.map((other) => other.get('1')));
      assert.deepEqual(values, [0, 1, 2, undefined, 4]);
      assert.equal((await client.get('user:old:1'))?.text, 'native');
    });

    test('rejects a second Keyv with another namespace, and keeps serving the first', async () => {
      for (const Second of Object.values(VERSIONS)) {
        for (const options of [{ namespace: 'first' }, {}]) {
          const store = new KeyvMatrix({ client, prefix: 'shared/' });
          const first = new Keyv({ store, ...options });
          await new Keyv({ store: new KeyvMatrix({ client, prefix: 'shared/' }), ...options }).set(
            'key',
            'own',
          );
          assert.throws(() => new Second({ store, namespace: 'second' }), {
            code: 'INVALID_ARGUMENT',
          });
          assert.equal(await first.get('key'), 'own');
        }
      }
    });

    test('rejects a second Keyv 6 without a namespace, also after a write', async () => {
      const store = new KeyvMatrix({ client, prefix: 'adopted/' });
      const first = new Keyv({ store, namespace: 'first' });
      assert.throws(() => new Keyv6({ store }), { code: 'INVALID_ARGUMENT' });
      await first.set('key', 'own');
      assert.throws(() => new Keyv6({ store }), { code: 'INVALID_ARGUMENT' });
      assert.equal(await first.get('key'), 'own');
    });

    test('reads several keys at one point in time', async (t) => {
      const { keyv } = open('moment');
      const { mock } = t.mock.method(client, 'getMany');
      await Promise.all([keyv.getMany(['a', 'z']), keyv.hasMany(['a', 'z'])]);
      assert.equal(mock.callCount(), 2);
    });

    test('lets the namespace change until a second Keyv shares it', () => {
      const store = new KeyvMatrix({ client });
      store.on('error', (error) => process.emit('warning', error));
      const first = new Keyv({ store, namespace: 'old' });
      store.on('error', (error) => assert.fail(error));
      first.namespace = 'new';
      const second = new Keyv5({ store, namespace: 'new' });
      assert.throws(() => Object.assign(second, { namespace: 'other' }), {
        code: 'INVALID_ARGUMENT',
      });
      assert.equal(store.namespace, 'new');
    });

    test('keeps long keys and keys with lone surrogates apart', async () => {
      const { keyv, errors } = open('any');
      const long = 'é\n'.repeat(KEY_BYTES_MAX / 3);
      const listed = [`${long}a`, `${long}b`, '\ud83d', '\ud83e', '\ude00', '\ufffd', '😀'];
      const keys = [...listed, 'k'.repeat(VALUE_BYTES_DEFAULT)];
      await keyv.setMany(keys.map((key, value) => ({ key, value })));
      assert.deepEqual(await keyv.getMany(keys), [...keys.keys()]);
      const entries = await Array.fromAsync(keyv.iterator?.() ?? []);
      assert.deepEqual(new Set(entries), new Set(listed.map((key, value) => [key, value])));
      await keyv.deleteMany([`${long}a`, '\ud83d']);
      assert.deepEqual(await keyv.hasMany(keys.slice(0, 4)), [false, true, false, true]);
      await keyv.clear();
      assert.ok(!(await keyv.hasMany(keys)).includes(true));
      assert.deepEqual([...errors], []);
    });

    test('keeps namespaces with lone surrogates apart', async () => {
      const all = ['\ud83d', '\ud83e', '\ufffd', '%ud83d', '😀'].map((name) => open(name).keyv);
      await Promise.all(all.map((keyv, index) => keyv.set('key', index)));
      await all[0]?.clear();
      assert.deepEqual(await Promise.all(all.map((keyv) => keyv.get('key'))), [
        undefined,
        1,
        2,
        3,
        4,
      ]);
      assert.equal(await client.count({ prefix: `v${version}/%F0%9F%98%80:` }), 1);
    });

    test('fails only the bad entry of a setMany()', async () => {
      const { keyv, errors } = open('mixed');
      const values = { a: 'a', b: 'b'.repeat(VALUE_BYTES_DEFAULT), c: 'c' };
      const entries = Object.entries(values).map(([key, value]) => ({ key, value }));
      assert.deepEqual(await keyv.setMany(entries), [true, false, true]);
      assert.deepEqual(await keyv.getMany(['a', 'b', 'c']), ['a', undefined, 'c']);
      assert.deepEqual([...errors], ['TOO_LARGE']);
    });

    test('gives the cluster each TTL that it can hold', async () => {
      const { keyv, errors } = open('ttl');
      // Keyv 6 drops a TTL that has passed by the time it calls the store.
      const e = version === '5' ? 0.2 : 2000.2;
      // To Keyv 6, a TTL of zero has passed.
      const b = version === '5' ? 0 : Number.POSITIVE_INFINITY;
      const ttls = { a: 600_000.5, b, c: TTL_MS_MAX * 2, d: Number.POSITIVE_INFINITY, e };
      await keyv.setMany(Object.entries(ttls).map(([key, ttl]) => ({ key, value: key, ttl })));
      const prefix = `v${version}/ttl:`;
      await until({ what: 'the short TTL has passed', withinMs: 60_000 }, async () =>
        (await client.count({ prefix })) === 4 ? '' : 'four keys',
      );
      const items = await Array.fromAsync(client.scan({ prefix }));
      const minutes = items.map(({ ttlMs }) => ttlMs && Math.round(ttlMs / 600_000) * 10);
      assert.deepEqual(minutes, [10, undefined, undefined, undefined]);
      assert.deepEqual(await keyv.getMany(Object.keys(ttls)), ['a', 'b', 'c', 'd', undefined]);
      assert.deepEqual([...errors], []);
    });

    test('writes, finds and deletes more keys than a batch holds', async () => {
      const { keyv, errors } = open('many');
      const keys = Array.from({ length: 1100 }, (_, index) => `ключ ${index}`);
      const results = await keyv.setMany(keys.map((key) => ({ key, value: key })));
      assert.deepEqual([...errors], []);
      assert.deepEqual(results, Array(keys.length).fill(true));
      assert.deepEqual(await keyv.hasMany(['ключ 7', 'missing']), [true, false]);
      assert.deepEqual(await keyv.getMany(keys), keys);
      await keyv.deleteMany(keys);
      assert.equal(await client.count({ prefix: `v${version}/many:` }), 0);
    });

    test('emits the error of a rejected write, and keeps the old value', async () => {
      const { keyv, errors } = open('large');
      await keyv.set('key', 'old');
      assert.equal(await keyv.set('key', 'x'.repeat(VALUE_BYTES_DEFAULT)), false);
      assert.deepEqual([...errors], ['TOO_LARGE']);
      assert.equal(await keyv.get('key'), 'old');
    });

    test('emits the error of a get without a cluster, and connects later', async () => {
      const later = [`127.0.0.1:${await findFreePorts(1)}`];
      const { keyv, errors } = open('late', { endpoints: later, waitForReady: false });
      assert.equal(await keyv.get('key'), undefined);
      assert.deepEqual([...errors], ['UNAVAILABLE']);
      later.splice(0, 1, ...endpoints);
      assert.equal(await keyv.set('key', 'value'), true);
      await keyv.disconnect();
    });

    test('rejects calls after disconnect(), but leaves a supplied client open', async () => {
      const { keyv, errors } = open('closed');
      await keyv.disconnect();
      assert.equal(await keyv.set('key', 'value'), false);
      assert.deepEqual([...errors], ['UNAVAILABLE']);
      assert.equal(await client.count({ prefix: `v${version}/closed:` }), 0);
    });
  });
}

describe('KeyvMatrix', () => {
  test('finishes a write that is still connecting before it disconnects', async () => {
    const store = new KeyvMatrix({ endpoints }) satisfies KeyvStoreAdapter;
    await Promise.all([store.set('early', 'value'), store.disconnect()]);
    assert.equal((await client.get('keyv::early'))?.text, 'value');
  });

  test('replaces a value when the TTL is negative, and lets it expire', async () => {
    const store = new KeyvMatrix({ client });
    await store.set('negative', 'old');
    await store.set('negative', 'new', -5);
    await until({ what: 'the key has expired', withinMs: 60_000 }, async () =>
      (await store.has('negative')) ? 'no key' : '',
    );
  });

  test('keeps a Keyv 5 that has written apart from a later one, or fails the call', async () => {
    const options = { store: new KeyvMatrix({ client }), throwOnErrors: true };
    const first = new Keyv5({ ...options, namespace: 'first' });
    await first.set('key', 1);
    const second = new Keyv5({ ...options, namespace: 'second' });
    await second.set('key', 2);
    const shared = { code: 'INVALID_ARGUMENT' };
    await assert.rejects(first.clear(), shared);
    await assert.rejects(Array.fromAsync(first.iterator?.(undefined) ?? []), shared);
    await assert.rejects(options.store.get('key'), shared);
    assert.deepEqual(await Array.fromAsync(second.iterator?.(undefined) ?? []), [['key', 2]]);
    assert.deepEqual([await first.get('key'), await second.get('key')], [1, 2]);
  });

  test('stores the longest key that fits as it is, like earlier versions', async () => {
    const store = new KeyvMatrix({ client });
    const key = 'k'.repeat(KEY_BYTES_MAX - 'keyv::'.length);
    await client.put(`keyv::${key}`, 'old');
    await store.set(`${key}k`, 'new');
    assert.deepEqual(await store.getMany([key, `${key}k`]), ['old', 'new']);
  });

  test('applies a TTL that is a number in text', async () => {
    const store = new KeyvMatrix({ client });
    await store.set('text', 'value', '600000');
    assert.equal(Math.round(Number((await client.get('keyv::text'))?.ttlMs) / 600_000), 1);
    await store.set('text', 'value', '0');
    assert.equal((await client.get('keyv::text'))?.ttlMs, undefined);
  });

  test('rejects a value that is not a string, and a TTL that is not a number', async () => {
    const store = new KeyvMatrix({ client });
    const calls: unknown[][] = [
      ['key', Buffer.of(0xff)],
      ['key', 'value', Number.NaN],
      ['key', 'value', ''],
      ['key', 'value', ' '],
      ['key', 'value', '5m'],
    ];
    for (const call of calls) {
      await assert.rejects(Reflect.apply(store.set, store, call), { code: 'INVALID_ARGUMENT' });
    }
  });

  test('rejects invalid options', () => {
    for (const options of [
      undefined,
      '127.0.0.1:8080',
      { client, endpoints },
      { client: Promise.resolve(client) },
      { client, prefix: '' },
      { client, prefix: '\ud83d' },
    ]) {
      assert.throws(() => Reflect.construct(KeyvMatrix, [options]), { code: 'INVALID_ARGUMENT' });
    }
  });
});
