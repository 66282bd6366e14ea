// Deleted values leave the files of an idle node (ADR 0084).

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { unlessMissing } from '../../../src/node/core/storage/files.ts';
import { call } from '../../harness/http-calls.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { until } from '../../harness/until.ts';

const PATIENCE_MS = 60_000;

/** The names of the files that hold the start of any of these values. */
async function filesWith(directory: string, values: readonly Buffer[]): Promise<string[]> {
  const names: string[] = [];
  for (const name of await readdir(directory)) {
    const bytes = await unlessMissing(readFile(join(directory, name)));
    if (values.some((value) => bytes?.includes(value.subarray(0, 16)))) names.push(name);
  }
  return names;
}

test('no file keeps a deleted value, an overwritten one or a deleted keyspace', async (t) => {
  const nodes = await PlainNodes.prepare({ nodes: 1 });
  t.after(() => nodes.close());
  const restart = async (...flags: string[]): Promise<void> => {
    await nodes.killAll();
    await nodes.start(0, ...flags);
    await nodes.untilReady([0], PATIENCE_MS);
  };
  const send = async (
    method: 'GET' | 'PUT' | 'POST' | 'DELETE',
    path: string,
    body?: string,
  ): Promise<string> => {
    const headers = path.startsWith('/v3') ? { 'matrixkv-keyspace': 'tenant' } : {};
    const reply = await call(`${nodes.url(0)}${path}`, { method, headers, ...(body && { body }) });
    assert.ok(reply.status < 300, reply.body);
    return reply.body;
  };
  // Random, because LevelDB compresses. The larger size goes to a blob file.
  const randomValues = (): Buffer[] =>
    [100, 5000].map((size) => Buffer.from(randomBytes(size).toString('base64')));
  const [kept, gone] = [new Map<string, string>(), [] as Buffer[]];
  const put = async (key: string, value: Buffer): Promise<void> => {
    await send('PUT', `/v1/kv/${key}`, value.toString());
    kept.set(key, value.toString());
  };

  await restart();
  await send('POST', '/v1/keyspaces', JSON.stringify({ name: 'tenant' }));
  for (let count = 0; count < 20; count += 1)
    for (const value of randomValues()) await put(`kept${kept.size}`, value);
  for (const key of ['deleted', 'overwritten', 'tenant']) {
    for (const value of randomValues()) {
      gone.push(value);
      const body = JSON.stringify({ key: 'YQ==', value: value.toString('base64') });
      if (key === 'tenant') await send('POST', '/v3/kv/put', body);
      else await put(`${key}${value.length}`, value);
    }
  }
  const directory = join(nodes.dataDirectory(0), 'db');
  await until({ what: 'a checkpoint has the values', withinMs: PATIENCE_MS }, async () => {
    const found = await Promise.all(gone.map((value) => filesWith(directory, [value])));
    return found.every((names) => names.length > 1) ? '' : found.join(';');
  });
  for (const key of [...kept.keys()]) {
    if (key.startsWith('overwritten')) await put(key, Buffer.from('new'));
    if (key.startsWith('deleted') && kept.delete(key)) await send('DELETE', `/v1/kv/${key}`);
  }
  await send('DELETE', '/v1/keyspaces/tenant');

  await restart('--scrub-interval', '2s');
  await until({ what: 'the values are gone', withinMs: PATIENCE_MS }, async () =>
    (await filesWith(directory, gone)).join(', '),
  );
  await restart();
  for (const [key, value] of kept) assert.equal(await send('GET', `/v1/kv/${key}`), value);
});
