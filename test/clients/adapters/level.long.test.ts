// The Level adapter in the cases that abstract-level's compliance suite omits. That suite runs in
// test/clients/package.

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { MatrixLevel } from '../../../src/adapters/level.ts';
import { type Client, connect, MatrixError } from '../../../src/client/connect.ts';
import { OpenReadSnapshot } from '../../../src/client/snapshot.ts';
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
    client = await connect({ endpoints, timeoutMs: 60_000 });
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

  test('writes a batch of the largest size', async () => {
    await new MatrixLevel('largest', { client }).batch(puts(BATCH_WRITES_MAX));
    assert.equal(await client.count({ prefix: 'level:largest:' }), BATCH_WRITES_MAX);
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
    await db.batch(all);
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
    const iterator = db.keys({ limit: 9 });
    iterator.seek('a'.repeat(KEY_BYTES_MAX));
    await assert.rejects(iterator.next(), { code: 'TOO_LARGE' });
    await assert.rejects(iterator.next(), { code: 'TOO_LARGE' });
    iterator.seek('a');
    assert.deepEqual(await iterator.all(), ['b']);
  });

  test('finishes its writes when it closes, and can be opened again', async () => {
    for (const options of [{ client }, { endpoints }, { endpoints, snapshots: true }]) {
      const db = new MatrixLevel(`reopened ${Object.keys(options)}`, options);
      await db.open();
      await Promise.all([db.get('key'), db.put('key', 'value'), db.close()]);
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

  // The compliance suite has only small databases, which the adapter copies.
  for (const [name, entries, opened] of [
    ['few entries', puts(999, 'old'), 0],
    ['many entries', puts(2100, 'old'), 1],
    ['large entries', puts(5, 'x'.repeat(1_000_000)), 1],
  ] as const) {
    test(`hides later writes from every read of ${name}`, async (t) => {
      const root = new MatrixLevel(name, { client, snapshots: true });
      const db = root.sublevel('sub');
      await Promise.all(entries.map(({ key, value }) => db.put(key, value)));
      const keys = entries.map(({ key }) => key);
      const values = entries.map(({ value }) => value);
      const { mock } = t.mock.method(client, 'snapshot');
      await db.snapshot().close();
      assert.equal(mock.callCount(), opened);

      const snapshot = db.snapshot();
      const iterator = db.values();
      const limited = db.keys({ reverse: true, limit: 2 });
      const many = db.getMany(keys);
      await Promise.all([
        db.del('0001'),
        db.put('new', ''),
        db.batch(puts(1, 'new')),
        db.clear({ gte: '0002', lte: '0003' }),
      ]);
      assert.deepEqual(await many, values);
      assert.deepEqual(await iterator.nextv(9999), values);
      iterator.seek('0001');
      assert.equal(await iterator.next(), values[1]);
      assert.equal(await limited.next(), keys.at(-1));
      limited.seek('0002');
      assert.deepEqual(await limited.all(), ['0002']);

      await db.clear({ snapshot });
      assert.deepEqual(await db.keys().all(), ['new']);
      assert.deepEqual(await db.keys({ snapshot }).all(), keys);
      (await db.get<string, Buffer>('0000', { snapshot, valueEncoding: 'buffer' }))?.fill(0);
      assert.equal(await root.get('!sub!0000', { snapshot }), values[0]);
      const [found] = await Promise.all([db.hasMany([...keys, 'new'], { snapshot }), root.close()]);
      assert.deepEqual(found, [...keys.map(() => true), false]);
      for (const { result } of mock.calls) {
        await assert.rejects(async () => (await result)?.get('key'), { code: 'SNAPSHOT_GONE' });
      }
    });
  }

  test('opens no snapshot if the first read uses up the limit', async (t) => {
    const db = new MatrixLevel('limited', { client, snapshots: true });
    await db.batch(puts(1100));
    const { mock } = t.mock.method(OpenReadSnapshot, 'open');
    assert.deepEqual(await db.keys({ reverse: true, limit: 2 }).all(), ['1099', '1098']);
    assert.equal(await db.keys({ limit: 1 }).next(), '0000');
    const undecodable = db.iterator({ limit: 1, valueEncoding: 'json' });
    await assert.rejects(undecodable.next(), { code: 'LEVEL_DECODE_ERROR' });
    undecodable.seek('1050');
    await assert.rejects(undecodable.next(), { code: 'SNAPSHOT_GONE' });
    assert.equal(mock.callCount(), 0);

    const moved = db.keys({ limit: 1, lte: 'x'.repeat(KEY_BYTES_MAX - 'level:limited:'.length) });
    moved.seek('1050');
    assert.deepEqual(await moved.all(), ['1050']);
  });

  test('writes the given bytes after an iterator has failed to open', async () => {
    const db = new MatrixLevel('delayed', { client, snapshots: true });
    await db.open();
    const iterator = db.keys({ gte: 'x'.repeat(KEY_BYTES_MAX) });
    const bytes = Buffer.from('a');
    const writing = db.put(bytes, bytes, { keyEncoding: 'buffer', valueEncoding: 'buffer' });
    bytes.fill(0);
    await writing;
    assert.equal(await db.get('a'), 'a');
    await assert.rejects(iterator.all(), { code: 'TOO_LARGE' });
  });

  test('rejects the snapshot of another database', async () => {
    const other = new MatrixLevel('other', { client, snapshots: true });
    await other.open();
    const db = new MatrixLevel('own', { client, snapshots: true });
    await assert.rejects(db.get('a', { snapshot: other.snapshot() }), { code: 'INVALID_ARGUMENT' });
    await other.close();
  });

  test('rejects explicit snapshots by default, and getSync()', async () => {
    const db = new MatrixLevel('unsupported', { client });
    await db.open();
    assert.equal(db.supports.implicitSnapshots, false);
    assert.throws(() => db.snapshot(), { code: 'LEVEL_NOT_SUPPORTED' });
    assert.throws(() => db.getSync('key'), { code: 'LEVEL_NOT_SUPPORTED' });
  });

  test('rejects invalid arguments', () => {
    for (const args of [
      [{ client }],
      ['', { client }],
      ['db'],
      ['db', { client, prefix: '' }],
      ['db', { client, snapshots: 'false' }],
    ]) {
      assert.throws(() => Reflect.construct(MatrixLevel, args), { code: 'INVALID_ARGUMENT' });
    }
  });
});
