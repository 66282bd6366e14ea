// Real programs whose standard output and standard error accept nothing.

import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { FakeApiServer } from '../../deploy/operator/fake-api-server.ts';
import {
  closedPipe,
  fullDevice,
  fullPipe,
  LINUX_ONLY,
  NEEDS_TERMINAL,
  redirecting,
  stoppedTerminal,
} from '../../harness/broken-outputs.ts';
import { findFreePorts } from '../../harness/free-ports.ts';
import { call } from '../../harness/http-calls.ts';
import { mkv } from '../../harness/local-cluster.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { startProgram } from '../../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';

const OPERATOR = fileURLToPath(new URL('../../../src/operator/main.ts', import.meta.url));
const MKV = fileURLToPath(new URL('../../../bin/mkv.js', import.meta.url));
const WAIT_MS = 80_000;
/** Node prints its warnings itself, not through the logger. */
const WARN = `process.on('SIGUSR2', () => process.emitWarning('A warning'));`;
const NODE_OPTIONS = `--import=data:text/javascript,${encodeURIComponent(WARN)}`;

const OUTPUTS = [
  { name: 'a full pipe', open: fullPipe, drops: false, options: LINUX_ONLY },
  { name: 'a stopped terminal', open: stoppedTerminal, drops: false, options: NEEDS_TERMINAL },
  { name: 'a closed pipe', open: closedPipe, drops: true, options: LINUX_ONLY },
  { name: '/dev/full', open: fullDevice, drops: true, options: LINUX_ONLY },
];

describe('a node', { concurrency: 2, timeout: 100_000 }, () => {
  for (const { name, open, drops, options } of OUTPUTS) {
    test(`serves and stops when it logs to ${name}`, options, async (t) => {
      await using output = await open();
      const launcher = redirecting(`${output.redirection} 2>&1`);
      const start = { launcher, environment: { NODE_OPTIONS } };
      const nodes = await PlainNodes.prepare({ nodes: 1, start });
      t.after(() => nodes.close());
      const node = await nodes.start(0);
      await nodes.untilReady([0], WAIT_MS);
      node.signal('SIGUSR2');
      const put = await call(`${nodes.url(0)}/v1/kv/a`, { method: 'PUT', body: 'b' });
      assert.equal(put.status, 201);
      const { body } = await call(`${nodes.url(0)}/metrics`);
      const dropped = Number(/^matrixkv_node_dropped_log_lines_total (\d+)$/m.exec(body)?.[1]);
      assert.equal(Math.sign(dropped), drops ? 1 : 0);
      assert.deepEqual(await nodes.stop(0), { code: 0, signal: undefined });
    });
  }

  test('keeps its exit code when it cannot write the reason', NEEDS_TERMINAL, async (t) => {
    await using output = await stoppedTerminal();
    const start = { launcher: redirecting(`${output.redirection} 2>&1`) };
    const nodes = await PlainNodes.prepare({ nodes: 1, start });
    t.after(() => nodes.close());
    const node = await nodes.start(0, '--roles', 'unknown');
    await until({ what: 'the exit', withinMs: WAIT_MS }, () => (node.isRunning() ? 'it runs' : ''));
    assert.equal((await node.ended).code, 2);
  });
});

test('the operator serves and stops when it logs to /dev/full', LINUX_ONLY, async (t) => {
  const [api, directory, port] = await Promise.all([
    FakeApiServer.start(),
    makeDirectory(),
    findFreePorts(1),
  ]);
  t.after(() => Promise.all([api.close(), removeDirectory(directory)]));
  const KUBECONFIG = await api.writeKubeconfig(directory);
  const flags = ['--http', `127.0.0.1:${port}`, '--lease-namespace', 'test', '--identity', 'one'];
  const launcher = redirecting('>/dev/full');
  const operator = startProgram([OPERATOR, ...flags], { launcher, environment: { KUBECONFIG } });
  t.after(() => operator.signal('SIGKILL'));
  await until({ what: 'a dropped line is counted', withinMs: WAIT_MS }, async () => {
    if (!operator.isRunning()) return '';
    const { body } = await call(`http://127.0.0.1:${port}/metrics`);
    return /^matrixkv_operator_dropped_log_lines_total [1-9]/m.test(body) ? '' : 'none';
  });
  operator.signal('SIGTERM');
  assert.deepEqual(await operator.ended, { code: 0, signal: undefined }, operator.output());
});

describe('mkv local', { concurrency: 2, timeout: 100_000 }, () => {
  async function startLocal(t: TestContext, redirections: string) {
    const [directory, port] = await Promise.all([makeDirectory(), findFreePorts(1)]);
    const args = [MKV, 'local', '--dir', directory, '--nodes', '1', '--port', String(port)];
    const supervisor = startProgram(args, { launcher: redirecting(redirections) });
    t.after(async () => {
      supervisor.signal('SIGKILL');
      await removeDirectory(directory);
    });
    return { supervisor, directory, url: `http://127.0.0.1:${port}` };
  }

  test('runs and stops its nodes on a stopped terminal', NEEDS_TERMINAL, async (t) => {
    await using terminal = await stoppedTerminal();
    const { supervisor, directory, url } = await startLocal(t, `${terminal.redirection} 2>&1`);
    await until({ what: 'a ready node', withinMs: WAIT_MS }, async () =>
      (await call(`${url}/readyz`)).status === 200 ? '' : 'not ready',
    );
    assert.equal((await mkv('local', 'stop', '--dir', directory)).code, 0);
    assert.deepEqual(await supervisor.ended, { code: 0, signal: undefined });
  });

  test('reports that standard output fails, and keeps running', LINUX_ONLY, async (t) => {
    const { supervisor, url } = await startLocal(t, '>/dev/full');
    await until({ what: 'the report', withinMs: WAIT_MS }, () =>
      /Cannot write to standard output: ENOSPC/.test(supervisor.output()) ? '' : 'none',
    );
    assert.equal((await call(`${url}/readyz`)).status, 200);
    supervisor.signal('SIGTERM');
    assert.deepEqual(await supervisor.ended, { code: 0, signal: undefined });
    assert.match(supervisor.output(), /Stopped\. The data stays/);
  });
});
