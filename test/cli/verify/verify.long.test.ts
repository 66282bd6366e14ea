// `mkv verify` as a user runs it, against real nodes: one is killed meanwhile, and one run is ended
// with Ctrl-C. verify-command.long.test.ts checks what it detects.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { isObject } from '../../../src/lib/kernel/json-reader.ts';
import { leaderNameOf } from '../../harness/cluster-views.ts';
import { callJson } from '../../harness/http-calls.ts';
import { LocalCluster, mkv } from '../../harness/local-cluster.ts';
import { startProgram } from '../../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';

const MKV = fileURLToPath(new URL('../../../bin/mkv.js', import.meta.url));
const PATIENCE_MS = 30_000;

describe('mkv verify', { timeout: 110_000 }, () => {
  let cluster: LocalCluster;
  let directory: string;
  before(async () => {
    [cluster, directory] = await Promise.all([LocalCluster.prepare(), makeDirectory()]);
    await cluster.start();
  });
  after(async () => {
    await cluster.close();
    await removeDirectory(directory);
  });

  /** Keys of any run that are there. */
  async function keysThere(): Promise<number> {
    const page = await callJson(`${cluster.url(0)}/v1/kv?prefix=mkv-verify/&keysOnly=true`);
    const items = isObject(page) ? page['items'] : undefined;
    assert.ok(Array.isArray(items));
    return items.length;
  }

  test('finds a cluster linearizable although its leader is killed, and leaves no key', async () => {
    const history = join(directory, 'killed.jsonl');
    const report = join(directory, 'killed.html');
    const files = ['--history', history, '--report', report];
    const program = startProgram([
      MKV,
      'verify',
      '-e',
      cluster.url(0),
      '--duration',
      '5s',
      ...files,
    ]);
    await until({ what: 'keys of the run', withinMs: PATIENCE_MS }, async () =>
      (await keysThere()) > 0 ? '' : `only: ${program.output()}`,
    );
    const leader = await leaderNameOf(cluster.url(0), 'mkv-verify/');
    await cluster.kill(leader);
    const { code } = await program.ended;
    await cluster.local('start', leader);
    assert.equal(code, 0, program.output());
    assert.match(program.output(), /^Linearizable: /m);
    for (const path of [history, report]) assert.ok(program.output().includes(`Written: ${path}`));
    for (const url of cluster.urls()) {
      // The killed one may not have had the time to answer.
      const least = url === cluster.urlOf(leader) ? '0' : '1';
      const line = new RegExp(`^Node ${url.slice(7)}: +[${least}-9]\\d* completed`, 'm');
      assert.match(program.output(), line);
    }
    assert.equal(await keysThere(), 0);
    assert.match(await readFile(report, 'utf8'), /<svg class="availability"/);
    const again = await mkv('verify', '--check', history);
    assert.equal(again.code, 0, again.output);
  });

  test('exits on Ctrl-C with its verdict, and leaves no key', async () => {
    const program = startProgram([
      MKV,
      'verify',
      '-e',
      cluster.urls().join(','),
      '--duration',
      '1h',
    ]);
    await until({ what: 'keys of the run', withinMs: PATIENCE_MS }, async () =>
      (await keysThere()) > 0 ? '' : `only: ${program.output()}`,
    );
    program.signal('SIGINT');
    const { code } = await program.ended;
    assert.equal(code, 0, program.output());
    assert.match(program.output(), /Stopping and deleting the keys[\s\S]*^Linearizable: /m);
    assert.equal(await keysThere(), 0);
  });
});
