// A write rejects an option that would restrict it and that it does not apply.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inspect } from 'node:util';
import type { Client } from '../../../src/client/client.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { NodeCluster } from '../../node/cluster/node-cluster.ts';

type Call = readonly [method: keyof Client, ...args: unknown[]];

const ABSENT = { type: 'absent' };
const PUT = { type: 'put', key: 'a', value: 'new' };

async function start() {
  const cluster = await NodeCluster.start(1);
  const kv = cluster.client('client', ['n1']);
  await cluster.run(5000);
  await cluster.settle(kv.put('a', 'old', { ttlMs: 3_600_000 }));
  const item = must(await cluster.settle(kv.get('a')), 'The key exists');
  const lease = await cluster.settle(kv.grant('l', { ttlMs: 3_600_000, keepAlive: false }));
  const call = ([method, ...args]: Call): Promise<unknown> =>
    cluster.settle(Reflect.apply(kv[method], kv, args));
  return { cluster, kv, item, lease, call };
}

test('every writing method rejects a restriction that it would ignore', async () => {
  const { cluster, kv, item, lease, call } = await start();
  const conditions: readonly object[] = [
    ...['if', 'If-Match', 'ifVersion', 'only_if', 'onylIf', 'version', 'expectedVersion'].map(
      (name) => ({ [name]: 7 }),
    ),
    { version: 0, onlyIf: undefined },
    { ifNotExists: true },
    { precondition: ABSENT },
    { NX: true },
    { absent: true },
    { overwrite: false },
    { dryRun: true },
    { dry_run: 1 },
    { ttl: 60 },
    { expiresIn: '1h' },
    { leaseId: lease.id },
    { onlyIf: { type: 'present', version: 7 } },
    { onlyIf: { type: 'present', value: 'other' } },
    { onlyIf: { type: 'version', version: item.version, key: 'b' } },
  ];
  const calls: Call[] = conditions.flatMap((fields): Call[] => [
    ['put', 'a', 'new', fields],
    ['put', 'a', 'new', {}, fields],
    ['delete', 'a', fields],
    ['compareAndSet', 'a', { version: item.version, value: 'new' }, fields],
    ['batch', [{ ...PUT, ...fields }]],
    ['batch', [{ type: 'delete', key: 'a', ...fields }]],
    ['batch', [PUT], fields],
    ['transaction', () => {}, fields],
    ['putMany', [['a', 'new']], fields],
    [
      'putMany',
      [
        ['b', 'new'],
        ['a', 'new', fields],
      ],
    ],
    ['deleteMany', ['a'], fields],
    ['deleteRange', { prefix: 'a', ...fields }],
    ['deleteRange', { prefix: 'a' }, fields],
  ]);
  const inRange = [
    { limit: 0 },
    { maxKeys: 1 },
    { suffix: 'x' },
    { filter: () => false },
    { lt: 'a' },
  ];
  calls.push(
    ...inRange.map((fields): Call => ['deleteRange', { prefix: 'a', ...fields }]),
    ...['stop', 'upperBound', 'through', 'maxKey'].map(
      (name): Call => ['deleteRange', { start: 'a', [name]: 'a' }],
    ),
    ...['since', 'lowerBound', 'min'].map(
      (name): Call => ['deleteRange', { end: 'z', [name]: 'b' }],
    ),
    ...[1, 'b', { end: 'a' }].map((second): Call => ['deleteRange', { start: 'a' }, second]),
    ...[ABSENT, 'absent', 'NX', 5000, '5s'].map((third): Call => ['put', 'a', 'new', third]),
    ['delete', 'a', 7],
    ['delete', 'a', { lease }],
    ['batch', [{ ...item, type: 'put', value: 'new' }]],
    ['batch', [{ type: 'put', key: item.key, value: Buffer.from('new'), version: item.version }]],
    ['batch', [PUT], { ttlMs: 1000 }],
    ['batch', [PUT], [{ type: 'check', key: 'a', onlyIf: ABSENT }]],
    ['compareAndSet', 'a', { version: item.version, value: 'new', ttlMs: 1000 }],
    ['grant', 'l', { ttlMs: 1000, keepalive: false }],
    ['renew', lease, { ttlMs: 1000 }],
    ['revoke', lease, { dryRun: true }],
    ['lock', 'b', { lease }],
    ['lock', 'b', { wait: false }],
  );
  for (const one of calls) {
    await assert.rejects(call(one), { code: 'INVALID_ARGUMENT' }, inspect(one, { depth: 4 }));
  }
  assert.equal(await cluster.settle(kv.count()), 1);
  assert.equal((await cluster.settle(kv.get('a')))?.version, item.version);
  assert.equal(lease.signal.aborted, false);
});

test('a write accepts harmless fields, and an item or event that is passed back', async () => {
  const { cluster, kv, item, call } = await start();
  const own = { id: 7, note: 'x', version: '1.2.0', expires: new Date(0), dryRun: false };
  const watch = kv.watch({ key: 'a', initial: true });
  const { value: event } = await cluster.settle(watch[Symbol.asyncIterator]().next());
  const calls: readonly Call[] = [
    ['put', 'a', 'new', { ...own, limit: 10, onlyIf: undefined, ttl: undefined }],
    ['put', 'a', 'new', item],
    ['put', 'a', 'new', { onlyIf: { type: 'version', ...item } }],
    ['put', 'a', 'new', { onlyIf: { type: 'absent', version: 0 } }],
    ['compareAndSet', 'a', { ...item, value: 'new' }],
    ['batch', [{ ...own, ...PUT }], own],
    ['batch', [{ ...item, type: 'put', key: 'copy' }]],
    ['batch', [{ ...item, type: 'delete' }]],
    ['batch', [{ ...PUT, version: 7, onlyIf: { type: 'version', version: 7 } }]],
    ['batch', [event]],
    ['delete', 'a', 0, ['a']],
    ['delete', '7', '7', new Set(['7'])],
    ['deleteMany', ['a'], 0, [['a']]],
    ['deleteRange', { prefix: 'a', env: 'test' }, 0, []],
    ['deleteRange', { ...own, prefix: 'a', keysOnly: true, limit: undefined }, { timeoutMs: 1 }],
  ];
  for (const one of calls) await assert.doesNotReject(call(one), inspect(one, { depth: 4 }));
});
