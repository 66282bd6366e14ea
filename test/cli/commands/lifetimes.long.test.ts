// TTLs and leases in the commands of `mkv`, against a real node.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { runMkv } from '../../../src/cli/testing/run-mkv.ts';
import { MkvNode, untilOutput } from '../../harness/mkv-node.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';

const HOUR_MS = 3_600_000;

let node: MkvNode;
before(async () => {
  node = await MkvNode.start();
});
after(() => node.close());

/** The lifetime of each key, with TTLs rounded to hours. */
async function lifetimes(prefix: string, source = node): Promise<Record<string, unknown>> {
  const items: { key: string; ttlMs?: number; leased?: true }[] = JSON.parse(
    await source.ok(['scan', prefix, '-o', 'json']),
  );
  return Object.fromEntries(
    items.map(({ key, ttlMs, leased }) => {
      return [key, leased ? 'leased' : ttlMs ? Math.round(ttlMs / HOUR_MS) : 'permanent'];
    }),
  );
}

async function fill(prefix: string): Promise<string> {
  const lease = (await node.ok(['lease', 'grant', prefix, '--ttl', '1h'])).trimEnd();
  await node.ok(['set', `${prefix}leased`, 'v', '--lease', lease]);
  await node.ok(['set', `${prefix}plain`, 'v']);
  await node.ok(['set', `${prefix}ttl`, 'v', '--ttl', '2d']);
  return lease;
}

test('get and scan show the lifetime that set gave a key', async () => {
  await fill('a/');
  assert.deepEqual(await lifetimes('a/'), {
    'a/leased': 'leased',
    'a/plain': 'permanent',
    'a/ttl': 48,
  });
  for (const [key, added] of [
    ['a/leased', ['leased']],
    ['a/plain', []],
    ['a/ttl', ['ttlMs']],
  ] as const) {
    const json = JSON.parse(await node.ok(['get', key, '-o', 'json']));
    assert.deepEqual(Object.keys(json), ['key', 'value', 'version', ...added]);
    assert.equal(await node.ok(['get', key]), 'v');
  }
});

test('increment and set --keep-ttl keep a lifetime, and touch changes it', async () => {
  await fill('u/');
  assert.equal(await node.ok(['increment', 'u/n', '--ttl', '3h']), '1\n');
  assert.equal(
    await node.ok(['increment', 'u/n', '--by', '-9007199254740994', '--ttl', '9h']),
    '-9007199254740993\n',
  );
  const batch = JSON.stringify({
    writes: [{ type: 'increment', key: 'u/n', by: '9007199254740995' }],
  });
  assert.equal(
    JSON.parse(await node.ok(['batch', '-', '-o', 'json'], batch)).results[0].value,
    '2',
  );
  await node.ok(['set', 'u/leased', 'new', '--keep-ttl']);
  await node.ok(['touch', 'u/plain', '--ttl', '2h']);
  await node.ok(['touch', 'u/ttl', '--permanent']);
  const failures = [
    [2, 'increment', 'u/plain'],
    [2, 'increment', 'u/n', '--by', '1.5'],
    [2, 'touch', 'u/n'],
    [1, 'touch', 'u/none', '--ttl', '1h'],
    [1, 'touch', 'u/n', '--permanent', '--if-version', '1'],
  ] as const;
  for (const [code, ...args] of failures)
    assert.equal((await node.mkv(args)).code, code, args.join(' '));
  assert.deepEqual(await lifetimes('u/'), {
    'u/leased': 'leased',
    'u/n': 3,
    'u/plain': 2,
    'u/ttl': 'permanent',
  });
});

test('a lease takes the keys of a batch, and deletes them when it is revoked', async () => {
  const { lease } = JSON.parse(
    await node.ok(['lease', 'grant', 'b/', '--ttl', '1h', '-o', 'json']),
  );
  const writes = [
    { type: 'put', key: 'b/leased', value: 'v', lease },
    { type: 'put', key: 'b/ttl', value: 'v', ttlMs: HOUR_MS },
  ];
  await node.ok(['batch', '-'], JSON.stringify({ writes }));
  assert.equal(await node.ok(['lease', 'renew', lease]), 'OK, renewed for 1 h\n');
  assert.deepEqual(await lifetimes('b/'), { 'b/leased': 'leased', 'b/ttl': 1 });
  await node.ok(['lease', 'revoke', lease]);
  assert.deepEqual(await lifetimes('b/'), { 'b/ttl': 1 });
  await node.ok(['lease', 'revoke', lease]);
  assert.equal((await node.mkv(['lease', 'renew', lease])).code, 1);
  assert.equal((await node.mkv(['set', 'b/late', 'v', '--lease', lease])).code, 1);
});

test('lease list and lease show print leases, and lock --show the holder', async () => {
  const [lease] = [await fill('show/1/'), await fill('show/2/')];
  const listed = JSON.parse(
    await node.ok(['lease', 'list', 'show/', '--limit', '1', '-o', 'json']),
  );
  assert.deepEqual(listed, [
    { lease, name: 'show/1/', ttlMs: HOUR_MS, remainingMs: listed[0].remainingMs },
  ]);
  assert.match(
    await node.ok(['lease', 'list', 'show/']),
    /^NAME .*\n"show\/1\/" +1 h .*\n"show\/2.*\n$/,
  );
  assert.equal(await node.ok(['lease', 'list', 'none/', '-o', 'json']), '[]\n');
  assert.match(await node.ok(['lease', 'show', String(lease)]), /\nKEY\n"show\/1\/leased"\n$/);
  assert.match(await node.ok(['lock', '--show', 'show/1/leased']), /\nholder +\d+ +"v"\n$/);
  assert.equal(await node.ok(['lock', '--show', 'show/free']), 'The lock is free\n');
});

test('lease keep-alive ends with a signal, or when the lease is lost', async (t) => {
  const lease = (await node.ok(['lease', 'grant', 'alive', '--ttl', '15s'])).trimEnd();
  const keepAlive = ['lease', 'keep-alive', lease];
  const [stopped, lost] = [node.spawn(keepAlive), node.spawn(keepAlive)];
  for (const program of [stopped, lost]) t.after(() => program.signal('SIGKILL'));
  for (const program of [stopped, lost]) await untilOutput(program, /keeping the lease alive/);
  stopped.signal('SIGTERM');
  assert.equal((await stopped.ended).code, 0);
  await node.ok(['lease', 'show', lease]);
  await node.ok(['lease', 'revoke', lease]);
  assert.equal((await lost.ended).code, 10);
  assert.equal((await node.mkv(keepAlive)).code, 1);
});

test('invalid lifetimes are usage errors', async () => {
  for (const [args, message] of [
    [['set', 'k', 'v', '--ttl', '30'], /such as 30s/],
    [['set', 'k', 'v', '--ttl', '0'], /from 1ms to 3650d/],
    [['set', 'k', 'v', '--ttl', '3651d'], /from 1ms to 3650d/],
    [['set', 'k', 'v', '--lease', 'name'], /mkv lease grant/],
    [['set', 'k', 'v', '--ttl', '1s', '--lease', '1.YQ.1'], /cannot be used with/],
    [['lease', 'grant', 'k'], /required option '--ttl/],
    [['lease', 'grant', 'k', '--ttl', '999ms'], /from 1s to 1d/],
  ] as const) {
    const { code, notes } = await node.mkv(args);
    assert.equal(code, 2);
    assert.match(notes, message);
  }
  for (const field of ['"ttlMs":0', '"ttlMs":"5"', '"ttlMs":1.5', '"leased":1']) {
    const input = `{"key":"k","value":"v",${field}}\n`;
    const { code, notes } = await runMkv(['import', '--dry-run'], { input, environment: {} });
    assert.equal(code, 2);
    assert.match(notes, /Line 1 is invalid: "(ttlMs|leased)"/);
  }
});

test('export and import keep TTLs, and skip leased keys with a warning', async () => {
  await fill('c/');
  const exported = await node.mkv(['export', '--prefix', 'c/']);
  assert.match(exported.notes, /Skipped 1 leased key/);
  const scanned = await node.ok(['scan', 'c/', '-o', 'json']);
  for (const input of [exported.out, scanned]) {
    await node.ok(['delete', '--prefix', 'c/']);
    const { notes } = await node.mkv(['import'], input);
    assert.equal(notes.includes('Skipped 1 leased key'), input === scanned);
    assert.deepEqual(await lifetimes('c/'), { 'c/plain': 'permanent', 'c/ttl': 48 });
  }
});

test('a backup restores TTLs and no leased keys, completely and by prefix', async (t) => {
  const [target, directory] = await Promise.all([MkvNode.start('restored'), makeDirectory()]);
  t.after(() => Promise.all([target.close(), removeDirectory(directory)]));
  const location = join(directory, 'backups');
  await fill('d/');
  await node.ok(['backup', 'create', location]);
  await node.ok(['backup', 'verify', location]);
  const expected = { 'd/plain': 'permanent', 'd/ttl': 48 };
  await target.ok(['restore', location, '--versions-above', String(2 ** 40)]);
  assert.deepEqual(await lifetimes('d/', target), expected);
  await node.ok(['delete', '--prefix', 'd/']);
  await node.ok(['restore', location, '--prefix', 'd/']);
  assert.deepEqual(await lifetimes('d/'), expected);
});

test('a client that does not declare support for TTLs gets an error instead of a page', async () => {
  await node.ok(['set', 'e/ttl', 'v', '--ttl', '1h']);
  const created = await fetch(`${node.url}/v1/snapshots`, { method: 'POST' });
  const { id, shards } = JSON.parse(await created.text());
  const [{ shardId, storeIds }] = shards;
  const page = await fetch(`${node.url}/v1/snapshots/${id}/shards/${shardId}?store=${storeIds[0]}`);
  assert.match(await page.text(), /keys with a TTL.*use a newer mkv.*UNSUPPORTED/);
});
