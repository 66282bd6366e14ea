// Compiles and runs a program that uses got and cache-manager, first on a Map as the control and
// then on the installed Keyv adapter.

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { mustRun } from '../../chaos/tools.ts';
import type { SuiteOptions } from './compliance-suites.ts';

const PROGRAM = `
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, test } from 'node:test';
import { createCache } from 'cache-manager';
import got from 'got';
import { Keyv } from 'keyv';
import { connect } from 'matrixkv/client';
import { KeyvMatrix } from 'matrixkv/keyv';

const LARGE = 'x'.repeat(2 ** 20);
const client = await connect({ endpoints: [process.argv[2]] });
const server = createServer(({ url }, response) => {
  if (url === '/held') return server.emit('held', response);
  response.setHeader('cache-control', 'max-age=600').end(url === '/large' ? LARGE : url);
});
await once(server.listen(0, '127.0.0.1'), 'listening');
const prefixUrl = 'http://127.0.0.1:' + (server.address() as AddressInfo).port;
after(async () => {
  server.close().closeAllConnections();
  await client.close();
});

for (const open of [() => new Map(), () => new KeyvMatrix({ client, prefix: 'libraries/' })]) {
  const { name } = open().constructor;

  test(name + ': got caches a long URL and a short one beside it', async () => {
    const http = got.extend({ cache: open(), prefixUrl });
    const paths = ['x'.repeat(4100), 'short'];
    // got stores a response in the background.
    for (let round = 0; round < 1000; round++) {
      const responses = await Promise.all(paths.map((path) => http(path)));
      assert.deepEqual(responses.map(({ body }) => body.slice(1)), paths);
      if (responses.every(({ isFromCache }) => isFromCache)) return;
    }
    assert.fail('The responses were not cached');
  });

  test(name + ': got finishes a request beside a response above the value limit', async () => {
    const cache = new Keyv({ store: open() });
    const http = got.extend({ cache, prefixUrl });
    const stored = new Promise((resolve) => cache.hooks.addHandler('postSet', resolve));
    const held = http('held').text().catch(String);
    const [response] = await once(server, 'held');
    assert.equal(await http('large').text(), LARGE);
    await stored;
    response.setHeader('cache-control', 'no-store').end('done');
    assert.equal(await held, 'done');
  });

  test(name + ': cache-manager stores entries with a TTL in text', async () => {
    const cache = createCache({ stores: [new Keyv({ store: open() })], ttl: '600000' as never });
    await cache.set('a', 1);
    await cache.mset([{ key: 'b', value: 2 }]);
    await cache.wrap('c', () => 3);
    assert.deepEqual(await cache.mget(['a', 'b', 'c', 'x'.repeat(4100)]), [1, 2, 3, undefined]);
  });
}
`;

/** Throws with the output if the program does not compile or a test fails. */
export async function runKeyvLibraries(
  options: SuiteOptions & { readonly compiler: string },
): Promise<void> {
  const { project, address, compiler } = options;
  const program = join(project, 'keyv-libraries.mts');
  const config = join(project, 'tsconfig.keyv-libraries.json');
  const compilerOptions = { strict: true, skipLibCheck: true, module: 'nodenext', types: ['node'] };
  await writeFile(program, PROGRAM);
  await writeFile(config, JSON.stringify({ compilerOptions, files: [program] }));
  // With this variable of the test runner, the program would report in a binary format.
  await mustRun(['env', '-u', 'NODE_TEST_CONTEXT', process.execPath, program, address]);
  await mustRun([process.execPath, compiler, '--project', config, '--noEmit']);
}
