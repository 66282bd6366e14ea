import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { encodeFile } from './checksummed-file.ts';
import { runRecover } from './program.ts';

const REPORT = encodeFile('report', {
  clusterId: 'demo',
  node: 'node0',
  storeId: 1,
  nonce: Uint8Array.of(7),
  incarnation: 3,
  replicas: [],
  damaged: [],
});

test('a report may have a BOM and CRLF', async (context) => {
  const directory = await mkdtemp(join(tmpdir(), 'matrixkv-test-'));
  context.after(() => rm(directory, { recursive: true }));
  const file = join(directory, 'node0.report');
  const said: string[] = [];
  for (const bytes of [
    Buffer.from(REPORT),
    Buffer.from(`\ufeff${REPORT.replaceAll('\n', '\r\n')}`),
  ]) {
    await writeFile(file, bytes);
    const out: string[] = [];
    const terminal = {
      out: (text: string | Uint8Array) => out.push(String(text)),
      note: (line: string) => out.push(line),
      flush: async () => undefined,
    };
    const code = await runRecover(
      ['plan', file, '--lost', 'node1, node2', '--to', join(directory, 'the.plan')],
      { terminal, ask: async () => undefined },
    );
    said.push(`${code} ${out.join('\n')}`);
  }
  assert.doesNotMatch(said[0] ?? '', /Cannot use/);
  assert.deepEqual(new Set(said), new Set([said[0]]));
});
