// Pods are told to listen on `[::]` whatever their Node supports. Both programs must also start on
// a kernel without IPv6.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { findFreePorts } from '../../harness/free-ports.ts';
import { call } from '../../harness/http-calls.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { findProgram, runProgram } from '../../harness/programs.ts';
import { startProgram } from '../../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';
import { FakeApiServer } from './fake-api-server.ts';

const OPERATOR = join(import.meta.dirname, '../../../src/operator/main.ts');
const START_MS_MAX = 40_000;

const compiler = findProgram('cc');
const skip = process.platform === 'linux' ? compiler.skip : 'LD_PRELOAD needs Linux';

suite('A host without IPv6', { skip }, () => {
  let directory = '';
  const library = (): string => join(directory, 'without-ipv6.so');

  before(async () => {
    directory = await makeDirectory();
    const source = join(import.meta.dirname, 'without-ipv6.c');
    await runProgram(compiler, ['-shared', '-fPIC', '-o', library(), source]);
  });

  after(() => removeDirectory(directory));

  test('a node serves both of its ports on IPv4', async (t) => {
    const start = { environment: { LD_PRELOAD: library() } };
    const nodes = await PlainNodes.prepare({ nodes: 1, start });
    t.after(() => nodes.close());
    const [peers, users] = [new URL(`http://${nodes.peerAddress(0)}`), new URL(nodes.url(0))];
    await nodes.start(
      0,
      '--unprotected',
      '--listen',
      `[::]:${peers.port}`,
      '--advertise',
      peers.host,
      '--http',
      `[::]:${users.port}`,
      '--http-advertise',
      users.host,
    );
    await nodes.untilReady([0], START_MS_MAX);
    const socket = connect(Number(peers.port), peers.hostname);
    await once(socket, 'connect');
    socket.destroy();
  });

  test('the operator serves its probes on IPv4', async (t) => {
    const fake = await FakeApiServer.start();
    const port = await findFreePorts(1);
    const kubeconfig = join(directory, 'kubeconfig.json');
    await writeFile(kubeconfig, JSON.stringify(kubeconfigFor(fake.url)));
    const flags = [`--http=[::]:${port}`, '--lease-namespace=kv', '--identity=first'];
    const environment = { LD_PRELOAD: library(), KUBECONFIG: kubeconfig };
    const operator = startProgram([OPERATOR, ...flags], { environment });
    t.after(async () => {
      operator.signal('SIGKILL');
      await operator.ended;
      await fake.close();
    });
    await until({ what: 'the operator is live', withinMs: START_MS_MAX }, async () => {
      if (!operator.isRunning()) return '';
      const { status } = await call(`http://127.0.0.1:${port}/livez`);
      return status === 200 ? '' : `status ${status}`;
    });
    assert.ok(operator.isRunning(), operator.output());
  });
});

function kubeconfigFor(server: string): object {
  return {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'test',
    clusters: [{ name: 'test', cluster: { server, 'insecure-skip-tls-verify': true } }],
    users: [{ name: 'test', user: { token: 'sesame' } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
  };
}
