// An error that adds our advice keeps the message of the system that reported it.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { ClassicLevel } from 'classic-level';
import { readOptionalPem } from '../../../src/cli/certs/certificate-files.ts';
import { attempt } from '../../../src/cli/http/http-attempt.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { checkCredentials } from '../../../src/lib/tls/credentials.ts';
import { readTlsFiles } from '../../../src/lib/tls/directory.ts';
import { signingKeysIn } from '../../../src/lib/tls/key-set.ts';
import { keyPairProblem } from '../../../src/lib/tls/pem.ts';
import { TestAuthority } from '../../../src/lib/tls/testing/test-authority.ts';
import { trustOnly, verifyingConnector } from '../../../src/lib/wire/tcp/server-trust.ts';
import { openFailure, writeFailure } from '../../../src/node/core/storage/engine-errors.ts';
import { parseResponse, transportError } from '../../../src/operator/kube/responses.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { createSigner, startAuthNode } from '../../node/cluster/auth-node.ts';

const HOST = '127.0.0.1';
const root = await makeDirectory();
after(() => removeDirectory(root));
const other = await TestAuthority.create('other');
const node = await startAuthNode();

async function serve(listener: RequestListener): Promise<number> {
  const server = createServer(listener);
  await once(server.listen(0, HOST), 'listening');
  after(() => server.close().closeAllConnections());
  return (server.address() as AddressInfo).port;
}

test("a failed handshake has OpenSSL's reason", async () => {
  const dial = verifyingConnector(trustOnly(other.cert), new SystemClock());
  const { signal } = new AbortController();
  await assert.rejects(dial({ host: HOST, port: node.port }, signal), /SELF_SIGNED_CERT_IN_CHAIN/);
  const port = await serve(() => {});
  await assert.rejects(dial({ host: HOST, port }, signal), /accept TLS.*wrong version number/);
  const { body } = await node.https('/v1/kv', {
    files: await other.issue('matrixkv://demo/admin'),
  });
  assert.match(body, /not a trusted authority.*UNABLE_TO_VERIFY_LEAF_SIGNATURE/);
});

test("an unreadable certificate or key has OpenSSL's reason", async () => {
  const files = await other.issue('matrixkv://demo/node');
  const owner = { clusterId: 'demo', name: 'node0', wallMs: Date.now() };
  for (const field of ['cert', 'key'] as const) {
    const corrupt = { ...files, [field]: files[field].replace(/\n.*\n/, '\n') };
    await assert.rejects(checkCredentials(corrupt, owner), /\(error:\w+:.* routines:/);
    assert.match(keyPairProblem(corrupt, { cert: 'a', key: 'b' }) ?? '', /\(error:\w+:/);
  }
});

test("a rejected token has jose's reason", async () => {
  const reasonFor = async (token: string): Promise<string> =>
    (await node.https('/v1/kv', { token })).body;
  const forged = await (await createSigner('first')).sign();
  assert.match(await reasonFor(forged), /not signed by a key.*signature verification failed/);
  assert.match(await reasonFor('a.b'), /neither an API token nor a JWT.*Invalid Compact JWS/);
  assert.match(await reasonFor(await node.signer.sign({ iat: 'now' })), /claim must be a number/);
  await assert.rejects(signingKeysIn('{"keys":1}'), /JSON Web Key Set malformed/);
  await assert.rejects(signingKeysIn('secret'), ({ message }) => !message.includes('secret'));
});

test("a file that cannot be read has the file system's reason", async () => {
  const file = join(root, 'file');
  await writeFile(file, '');
  await assert.rejects(readTlsFiles(file), /must name a directory.*ENOTDIR: not a directory/);
  await assert.rejects(readOptionalPem(file, 'ca.crt'), /ENOTDIR: not a directory/);
});

test("a storage failure has LevelDB's reason", async () => {
  const directory = join(root, 'db');
  await mkdir(directory);
  const holder = new ClassicLevel(directory);
  await holder.open();
  const locked = await new ClassicLevel(directory).open().catch((error: unknown) => error);
  await holder.close();
  assert.match(openFailure(directory, locked).text, /another process.*IO error: lock .*LOCK/);
  assert.match(writeFailure(directory, locked).text, /IO error: lock/);
  const quota = new Error('IO error: 000003.log: Disk quota exceeded');
  assert.match(openFailure(directory, quota).text, /disk is full.*Disk quota exceeded/);
});

test("mkv quotes a proxy's error page, and the reason for a broken connection", async () => {
  const textFrom = async (listener: RequestListener): Promise<string> => {
    const endpoint = `http://${HOST}:${await serve(listener)}`;
    const limits = { timeoutMs: 60_000, totalMs: 60_000 };
    const result = await attempt({ method: 'GET', path: '/' }, { endpoint, ...limits });
    return 'error' in result ? result.error.text : '';
  };
  const page = `no healthy\r\n\u001b[2Jupstream ${'x'.repeat(9000)}`;
  const text = await textFrom((_, response) => response.writeHead(503).end(page));
  assert.match(text, /status 503 .*: no healthy \[2Jupstream x{100,200}\.\.\.$/);
  assert.match(await textFrom(({ socket }) => socket.end()), /broke .*hang up/);
});

test('a failed call to the API server has the reason of each address, or of the parser', () => {
  const errors = [new Error('connect ECONNREFUSED ::1:6443'), new Error('connect ETIMEDOUT')];
  assert.equal(
    transportError('GET /', new AggregateError(errors)).message,
    'GET / failed: connect ECONNREFUSED ::1:6443; connect ETIMEDOUT',
  );
  assert.throws(() => parseResponse('<html>'), /not valid JSON.*Unexpected token '<'/);
});
