// `connect` with addresses as people write them, right and wrong.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { describe, test } from 'node:test';
import { promisify } from 'node:util';
import { connect } from '../../../src/client/connect.ts';
import { startMemoryNode } from '../../../src/node/server/testing/memory-node.ts';
import { findFreePorts } from '../../harness/free-ports.ts';

const run = promisify(execFile);

/** It is killed then, and the test fails. */
const PROGRAM_MS_MAX = 60_000;

describe('connect()', () => {
  test('accepts the HTTP address of a node', async () => {
    const node = await startMemoryNode();
    for (const endpoint of [`127.0.0.1:${node.port}`, `http://127.0.0.1:${node.port}/`]) {
      const kv = await connect({ endpoints: [endpoint] });
      await kv.put('a', endpoint);
      assert.equal((await kv.get('a'))?.text, endpoint);
      await kv.close();
    }
    await node.close();
  });

  test('without waitForReady, fails at once if no node is reachable', async () => {
    const port = await findFreePorts(2);
    const endpoints = [`127.0.0.1:${port}`, `127.0.0.1:${port + 1}`];
    const timeoutMs = Number.POSITIVE_INFINITY;
    await assert.rejects(connect({ endpoints, timeoutMs, waitForReady: false }), {
      code: 'UNAVAILABLE',
      outcome: 'not-applied',
      text: `No node is reachable at ${endpoints.join(', ')} (connection refused)`,
    });
  });

  test('rejects an invalid address', async () => {
    for (const endpoints of [
      [],
      ['127.0.0.1'],
      ['http://127.0.0.1:8080/v1'],
      ['ftp://127.0.0.1:8080'],
      ['127.0.0.1:9080', ''],
    ]) {
      await assert.rejects(connect({ endpoints }), { code: 'INVALID_ARGUMENT' }, String(endpoints));
    }
  });

  test('rejects an invalid list of addresses', async () => {
    for (const options of [undefined, {}, { endpoints: '127.0.0.1:8080' }, { endpoints: [8080] }]) {
      const answer: Promise<unknown> = Reflect.apply(connect, undefined, [options]);
      await assert.rejects(answer, { code: 'INVALID_ARGUMENT', text: /array of addresses/ });
    }
  });

  test('lets the process exit although a server accepts the connection and never responds', async () => {
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    const address = server.address();
    assert.ok(typeof address === 'object' && address !== null);
    const program = `
      import { connect } from ${JSON.stringify(new URL('../../../src/client/connect.ts', import.meta.url))};
      const endpoints = ['127.0.0.1:${address.port}'];
      await connect({ endpoints, timeoutMs: 200 }).catch((error) => console.log(error.code));
    `;
    const options = { timeout: PROGRAM_MS_MAX };
    const { stdout } = await run(process.execPath, ['--input-type=module', '-e', program], options);
    assert.equal(stdout, 'TIMEOUT\n');
    server.close();
  });
});
