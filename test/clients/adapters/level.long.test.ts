// The Level adapter in the cases that abstract-level's compliance suite omits. That suite runs in
// test/clients/package.

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { MatrixLevel } from '../../../src/adapters/level.ts';
import { type Client, connect, MatrixError } from '../../../src/client/connect.ts';
import { BATCH_WRITES_MAX } from '../../../src/lib/api/kv/batches.ts';
import { KEY_BYTES_MAX, VALUE_BYTES_DEFAULT } from '../../../src/lib/api/kv/kv-limits.ts';
import { findFreePorts } from '../../harness/free-ports.ts';
import { LocalCluster } from '../../harness/local-cluster.ts';

function puts(count: number, value = ''): { type: 'put'; key: string; value: string }[] {
  return Array.from({ length: count }, (_, index) => {
    return { type: 'put', key: String(index).padStart(4, '0'), value };
  });
}

describe('MatrixLevel', () => {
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

  test('iterates over and clears only its own keys, from the empty one to the highest', async () => {
    const neighbors = ['level:user', 'level:user%3Aold:', 'level:user;', 'level:users:'];
    await client.putMany(neighbors.map((key) => [key, '']));
    const db = new MatrixLevel<Buffer>('user', { client, keyEncoding: 'buffer' });
    const keys = [Buffer.of(), Buffer.alloc(KEY_BYTES_MAX - 'level:user:'.length, 0xff)];
    for (const options of [{}, { limit: 9 }, { gte: keys[0], lte: keys[1] }]) {
      await db.batch(keys.map((key) => ({ type: 'put', key, value: '' })));
      assert.deepEqual(await db.keys(options).all(), keys);
      await db.clear(options);
      const left: string[] = [];
      for await (const { name } of client.scan({ prefix: 'level:user' })) left.push(name);
      assert.deepEqual(left, neighbors);
    }
  });

  test('applies the last operation on each key of a batch', async () => {
    const db = new MatrixLevel('repeated', { client });
    await db.open();
    await db.batch().put('a', '1').del('a').del('b').put('b', '1').put('b', '2').write();
    assert.deepEqual(await db.iterator().all(), [['b', '2']]);
  });

  test('writes nothing of a batch that exceeds a limit', async () => {
    const db = new MatrixLevel('limits', { client });
    for (const batch of [
      puts(BATCH_WRITES_MAX + 1),
      puts(3, 'x'.repeat(VALUE_BYTES_DEFAULT / 2)),
      [...puts(1), { type: 'del' as const, key: 'x'.repeat(KEY_BYTES_MAX) }],
    ]) {
      await assert.rejects(db.batch(batch), { code: 'TOO_LARGE', outcome: 'not-applied' });
    }
    assert.deepEqual(await db.keys().all(), []);
  });

  test('seeks, limits and clears across the pages of a scan', async () => {
    const db = new MatrixLevel('pages', { client }).sublevel('sub');
    const all = puts(2500);
    for (let at = 0; at < all.length; at += 500) await db.batch(all.slice(at, at + 500));
    const keys = all.map(({ key }) => key).reverse();

    const iterator = db.keys({ reverse: true, limit: 1201 });
    assert.equal(await iterator.next(), '2499');
    iterator.seek('1999');
    assert.deepEqual(await iterator.all(), keys.slice(500, 1700));

    await db.clear({ reverse: true, limit: 2100 });
    assert.deepEqual(await db.keys({ reverse: true }).all(), keys.slice(2100));
  });

  test('does not report a failed iterator as finished', async () => {
    const db = new MatrixLevel('failure', { client });
    await db.put('b', '');
    const iterator = db.keys();
    iterator.seek('a'.repeat(KEY_BYTES_MAX));
    await assert.rejects(iterator.next(), { code: 'TOO_LARGE' });
    await assert.rejects(iterator.next(), { code: 'TOO_LARGE' });
    iterator.seek('a');
    assert.deepEqual(await iterator.all(), ['b']);
  });

  test('finishes its writes when it closes, and can be opened again', async () => {
    for (const options of [{ client }, { endpoints }]) {
      const db = new MatrixLevel(`reopened ${Object.keys(options)}`, options);
      await db.open();
      await Promise.all([db.put('key', 'value'), db.close()]);
      await db.open();
      assert.equal(await db.get('key'), 'value');
      await db.close();
    }
  });

  test('says why it cannot open', async () => {
    const unused = [`127.0.0.1:${await findFreePorts(1)}`];
    const db = new MatrixLevel('unreachable', { endpoints: unused, waitForReady: false });
    await assert.rejects(
      db.open(),
      ({ cause }: Error) => cause instanceof MatrixError && cause.code === 'UNAVAILABLE',
    );
  });

  test('rejects snapshots and getSync()', async () => {
    const db = new MatrixLevel('unsupported', { client });
    await db.open();
    assert.equal(db.supports.implicitSnapshots, false);
    assert.throws(() => db.snapshot(), { code: 'LEVEL_NOT_SUPPORTED' });
    assert.throws(() => db.getSync('key'), { code: 'LEVEL_NOT_SUPPORTED' });
  });

  test('rejects invalid arguments', () => {
    for (const args of [[{ client }], ['', { client }], ['db'], ['db', { client, prefix: '' }]]) {
      assert.throws(() => Reflect.construct(MatrixLevel, args), { code: 'INVALID_ARGUMENT' });
    }
  });
});
