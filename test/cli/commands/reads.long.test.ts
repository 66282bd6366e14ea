// Consistent reads, snapshots and range checks over HTTP, unary gRPC and `mkv`, against a real node
// with two shards.

import assert from 'node:assert/strict';
import { appendFile, readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { runMkv } from '../../../src/cli/testing/run-mkv.ts';
import { Client } from '../../../src/client/client.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { KV } from '../../../src/lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { UnaryChannel, type UnaryMethod } from '../../../src/lib/wire/grpc/unary-channel.ts';
import { MkvNode } from '../../harness/mkv-node.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';

const node = await MkvNode.start();
after(() => node.close());
await node.ok(['shards', 'split', 'k/m']);

const put = (key: string, value = '1') => ({ type: 'put', key, value });

async function post(path: string, request: object, status = 200) {
  const body = JSON.stringify(request);
  const response = await fetch(`${node.url}/v1/${path}`, { method: 'POST', body });
  const text = await response.text();
  assert.equal(response.status, status, text);
  return text === '' ? undefined : JSON.parse(text);
}

test('HTTP reads a snapshot page by page until it is closed', async () => {
  await post('batch', { writes: [put('k/a'), put('k/z')] });
  const { snapshot } = await post('read/snapshots', { prefix: 'k/' }, 201);
  await post('batch', { writes: [put('k/a', '2'), put('k/b')] });
  const range = { prefix: 'k/', limit: 1, reverse: true };
  const { values, pages } = await post('read', { snapshot, keys: ['k/a', 'k/b'], ranges: [range] });
  assert.deepEqual([values[0].value, values[1], pages[0].items[0].key], ['1', null, 'k/z']);
  const second = await post('read', { snapshot, ranges: [{ ...range, continue: pages[0].next }] });
  assert.deepEqual(second.pages[0].items, [values[0]]);
  await post('read', { snapshot, keys: ['outside'] }, 400);
  for (const step of ['renew', 'close', 'close']) {
    await post(`read/snapshots/${step}`, { snapshot: 'x' }, 400);
    await post(`read/snapshots/${step}`, { snapshot }, 204);
  }
  await post('read/snapshots/renew', { snapshot }, 410);
  assert.equal((await post('read', { snapshot, keys: ['k/a'] }, 410)).code, 'SNAPSHOT_GONE');
});

test('HTTP rejects a malformed read', async () => {
  const ranges = [{ limit: 0 }, { prefx: 'a' }, { continue: '!' }].map((one) => ({
    ranges: [one],
  }));
  for (const wrong of [{ snapshot: '' }, { keys: ['\ud800'] }, { encoding: 'base64' }, ...ranges])
    await post('read', { keys: ['a'], ...wrong }, 400);
});

test('mkv batch applies the checks of pages until a range has changed', async () => {
  const ranges = [{ prefix: btoa('k/') }, { start: btoa('z'), end: btoa('a') }];
  const { pages } = await post('read', { ranges, encoding: 'base64' });
  const input = JSON.stringify({ writes: [pages[0].check, pages[1].check, put('k/new')] });
  assert.match(await node.ok(['batch', '-'], input), /^OK, version [1-9]/);
  const { code, notes } = await node.mkv(['batch', '-'], input);
  assert.match(notes, /write 1 failed: the range has changed/);
  assert.equal(code, 1);
});

test('unary gRPC reads a snapshot, and checks its range', async (t) => {
  const target = { address: new URL(node.url).host, secureContext: undefined };
  const channel = new UnaryChannel({ ...target, responseBytesMax: 2 ** 20 }, new SystemClock());
  t.after(() => channel.close());
  const call = <Init, Response>(method: UnaryMethod<Init, Response>, request: NoInfer<Init>) =>
    channel.call(method, { service: KV.typeName, request, headers: {}, timeoutMs: 60_000 });
  const key = utf8('k/grpc');
  const { snapshot } = await call(KV.methods.openSnapshot, {});
  for (const applied of [true, false]) {
    const { values, pages } = await call(KV.methods.read, { snapshot, keys: [key], ranges: [{}] });
    assert.equal(values[0]?.found, false);
    const check = { write: { case: 'checkRange', value: pages[0]?.check ?? {} } } as const;
    const writes = [check, { write: { case: 'put', value: { key } } } as const];
    assert.equal((await call(KV.methods.batch, { writes })).applied, applied);
  }
  await call(KV.methods.closeSnapshot, { snapshot });
  await assert.rejects(call(KV.methods.renewSnapshot, { snapshot }), /snapshot was closed/);
});

test('mkv export, and scan with --snapshot, miss a write that follows their first page', async () => {
  // The second page is prefetched, and an export flushes after 256 KiB.
  const writes = Array.from({ length: 2100 }, (_, at) => put(`s/${at}`, 'v'.repeat(300)));
  await post('batch', { writes });
  for (const command of ['scan s/ --limit 0 --keys-only --snapshot', 'export --prefix s/']) {
    const late = `s/late-${command[0]}`;
    let written: Promise<undefined> | undefined;
    const flush = () => (written ??= post('batch', { writes: [put(late)] }).then(() => undefined));
    const args = [...command.split(' '), '--endpoint', node.url];
    const { code, out, notes } = await runMkv(args, { environment: {}, output: { flush } });
    assert.deepEqual([code, out.includes('s/999'), out.includes(late)], [0, true, false], notes);
  }
  assert.match(await (await fetch(`${node.url}/metrics`)).text(), /^matrixkv_read_snapshots\S* 0/m);
});

test('export --resume shows one point in time, and rejects another cluster with the same id', async (t) => {
  const [directory, twin] = await Promise.all([makeDirectory(), MkvNode.start()]);
  t.after(() => Promise.all([removeDirectory(directory), twin.close()]));
  const file = join(directory, 'all');
  const args = ['export', file, '--prefix', 'r/'];
  const line = (key: string, value: string) => `${JSON.stringify({ key, value })}\n`;
  await post('batch', { writes: [put('r/a'), put('r/z')] });
  // The export is interrupted once it has its file, and an earlier line is added by hand.
  const { mock } = t.mock.method(Client.prototype, 'scan');
  for (const [flags, first] of [
    [[], '1'],
    [['--no-snapshot'], '0'],
  ] as const) {
    mock.mockImplementationOnce(() => assert.fail('Interrupted'));
    assert.match((await node.mkv(args)).notes, /is incomplete/);
    const [partial = ''] = (await readdir(directory)).sort();
    await appendFile(join(directory, partial), line('r/a', '0'));
    const resume = [...args, '--resume', ...flags];
    assert.match((await twin.mkv(resume)).notes, /has the keys of another cluster/);
    await node.ok(resume);
    assert.equal(await readFile(file, 'utf8'), line('r/a', first) + line('r/z', '1'));
    await rm(file);
    assert.deepEqual(await readdir(directory), []);
  }
});
