// h2spec, the conformance suite of HTTP/2 and HPACK, against both ports of a real node.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TestAuthority, writeTlsDirectory } from '../../src/lib/tls/testing/test-authority.ts';
import { PlainNodes } from '../harness/plain-nodes.ts';
import { findProgram } from '../harness/programs.ts';
import { startCommand } from '../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../harness/temporary-directory.ts';
import { eventually } from '../harness/until.ts';

const { path: h2spec = '', skip } = findProgram('h2spec');
/**
 * h2spec returns no ping, and accepts a closed connection as the response to most errors. A case
 * must therefore give up before the first ping, or the keepalive would make it pass.
 */
const TIMEOUT_SECONDS = 4;
const ALL = /146 tests, 146 passed/;
/**
 * Without TLS, nothing tells an invalid preface from an invalid HTTP/1 request. The client port
 * closes the connection as case 3.5/2 demands, but first sends status 400, which is no frame.
 */
const ALL_BUT_INVALID_PREFACE =
  /invalid connection preface.*unexpected EOF.*HTTP\/1\.1 header.*146 tests, 145 passed/s;

for (const hasTls of [false, true]) {
  test(`h2spec passes ${hasTls ? 'with' : 'without'} TLS`, { skip }, async (t) => {
    const [nodes, directory] = await Promise.all([
      PlainNodes.prepare({ nodes: 1 }),
      makeDirectory(),
    ]);
    t.after(() => Promise.all([nodes.close(), removeDirectory(directory)]));
    const authority = await TestAuthority.create();
    await writeTlsDirectory(directory, await authority.issue('matrixkv://process-test/node'));
    await nodes.start(0, ...(hasTls ? ['--tls-dir', directory] : []));
    await eventually('the node starts', () => nodes.output(0).includes('Node has started'));
    for (const [name, address] of Object.entries({
      client: nodes.url(0),
      peer: nodes.peerAddress(0),
    })) {
      await t.test(`on the ${name} port`, async () => {
        // `--strict` only adds cases.
        const flags = [
          '--strict',
          `--timeout=${TIMEOUT_SECONDS}`,
          `--port=${address.split(':').at(-1)}`,
        ];
        const run = startCommand([h2spec, ...flags, ...(hasTls ? ['--tls', '--insecure'] : [])]);
        await run.ended;
        const report = run.output().split('Failures:').at(-1) ?? '';
        const isShared = name === 'client' && !hasTls;
        assert.match(report, isShared ? ALL_BUT_INVALID_PREFACE : ALL);
      });
    }
  });
}
