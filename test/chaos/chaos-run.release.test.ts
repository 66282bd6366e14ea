// The chaos command itself: it runs without privileges, detects stale reads, and cleans up.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { SeededRandom } from '../../src/lib/kernel/random.ts';
import { startProgram } from '../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { ChaosRun } from './chaos-run.ts';
import type { FaultKind } from './faults/fault.ts';
import { exitCodeOf } from './report.ts';
import { startStaleHttpProxy } from './stale-http-proxy.ts';
import { Surroundings } from './surroundings.ts';

const MAIN = fileURLToPath(new URL('main.ts', import.meta.url));
const SEED = 4_550;
/** All five kinds of the run without tools, in fifteen seconds. */
const PROXIES_SEED = 731;

describe('a chaos run', () => {
  const closers: (() => Promise<unknown>)[] = [];
  afterEach(async () => {
    for (const close of closers.splice(0).toReversed()) await close();
  });

  async function temporary(): Promise<string> {
    const directory = await makeDirectory();
    closers.push(() => removeDirectory(directory));
    return directory;
  }

  test('needs neither privileges nor external tools', { timeout: 240_000 }, async (t) => {
    const args = ['--duration', '15s', '--seed', String(PROXIES_SEED), '--network', 'proxies'];
    const run = startProgram([MAIN, ...args, '--faults', 'kill,pause,partition,slow-line,split'], {
      // No unshare, no mount, no compiler.
      environment: { PATH: '/nowhere' },
    });
    const { code } = await run.ended;
    t.diagnostic(run.output());
    assert.equal(code, 0, run.output());
    assert.match(run.output(), /^Network: TCP proxies on loopback/m);
  });

  test('detects a node that returns stale values', { timeout: 240_000 }, async () => {
    const kinds: readonly FaultKind[] = ['transfer'];
    const surroundings = await Surroundings.open({
      directory: await temporary(),
      nodes: 3,
      random: new SeededRandom(SEED),
      ownsNetwork: false,
      ownsMounts: false,
    });
    closers.push(() => surroundings.close({ isKept: false }));
    const honest = surroundings.places.map(({ host, httpPort }) => `http://${host}:${httpPort}`);
    const liar = await startStaleHttpProxy(honest[1] ?? '');
    closers.push(() => liar.close());
    const options = {
      durationMs: 5_000,
      seed: SEED,
      nodes: 3,
      kinds,
      isKept: false,
      ...({ network: 'proxies', history: undefined, transfers: undefined } as const),
    };
    const report = await new ChaosRun({
      options,
      surroundings,
      say: () => {},
      stop: new AbortController().signal,
      clientUrl: (url) => (url === honest[1] ? liar.url : url),
    }).run();
    assert.equal(exitCodeOf(report), 1);
    const convictions = report.findings.filter((finding) =>
      /The version of key "key-|No order of the operations/.test(finding),
    );
    assert.ok(convictions.length > 0, report.findings.join('\n'));
  });

  test('that is interrupted cleans up', { timeout: 120_000 }, async () => {
    const run = startProgram([MAIN, '--duration', '10m', '--seed', String(SEED)]);
    await until({ what: 'the cluster is ready', withinMs: 60_000 }, () =>
      run.output().includes('The cluster is ready') ? '' : `more than: ${run.output()}`,
    );
    run.signal('SIGINT');
    const { code } = await run.ended;
    assert.equal(code, 130, run.output());
    const directory = /in (\/\S+)/.exec(run.output())?.[1] ?? '';
    assert.match(directory, /matrixkv-chaos-/);
    await assert.rejects(readFile(join(directory, 'node0.log')), /ENOENT/);
  });
});
