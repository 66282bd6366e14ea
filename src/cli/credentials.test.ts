// What `mkv` sends to an HTTPS server for each way to give it credentials, and what it never sends.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, beforeEach, test } from 'node:test';
import type { TLSSocket } from 'node:tls';
import { TestAuthority, writeTlsDirectory } from '../lib/tls/testing/test-authority.ts';
import { findToken, findTrusted } from './credentials.ts';
import type { Environment } from './output/terminal.ts';
import { runMkv } from './testing/run-mkv.ts';

const TOKEN = `mkv_${'5a'.repeat(32)}`;
const ALICE = 'matrixkv://demo/user/alice';
const root = await mkdtemp(join(tmpdir(), 'mkv-credentials-'));
const tokenFile = join(root, 'token');
const authority = await TestAuthority.create();
const alice = await authority.issue(ALICE);
await writeTlsDirectory(root, alice);

/** The credentials of each request. */
let seen: string[] = [];
const serverTls = await authority.issue('matrixkv://demo/node');
const options = { ...serverTls, requestCert: true, rejectUnauthorized: false };
const server = createServer(options, ({ headers, socket, url }, response) => {
  const certificate = (socket as TLSSocket).getPeerX509Certificate()?.subjectAltName?.split(',')[0];
  seen.push([headers.authorization, certificate].filter(Boolean).join(' and '));
  if (url === '/v1/stores') response.writeHead(307, { location: '/v1/auth/whoami' }).end();
  else response.end('{"authEnabled":false}');
});
await once(server.listen(0, '127.0.0.1'), 'listening');
const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;

beforeEach(() => {
  seen = [];
});
after(async () => {
  server.close();
  await rm(root, { recursive: true });
});

function mkv(args: readonly string[], environment: Environment = {}) {
  return runMkv(args, {
    environment: { MKV_ENDPOINT: address, MKV_TLS_DIR: root, ...environment },
  });
}

function windows(text: string): string {
  return `\ufeff${text.replaceAll('\n', '\r\n')}`;
}

test('a token file may have a BOM, CRLF or a final newline', async () => {
  const line = `${TOKEN}\n`;
  const contents = [TOKEN, line, `\ufeff ${TOKEN}\r\n\r\n`];
  for (const content of contents) {
    await writeFile(tokenFile, content);
    assert.equal((await mkv(['whoami', '--token-file', tokenFile])).code, 0);
  }
  assert.deepEqual(seen, Array(contents.length).fill(`Bearer ${TOKEN}`));
});

test('--token-file overrides the environment, and a token overrides the certificate', async () => {
  await writeFile(tokenFile, 'file');
  await mkv(['whoami', '--token-file', tokenFile], { MKV_TOKEN: 'variable' });
  await mkv(['whoami'], { MKV_TOKEN: 'variable' });
  await mkv(['whoami'], { MKV_TOKEN_FILE: tokenFile, MKV_TOKEN: '' });
  await mkv(['whoami']);
  assert.deepEqual(seen, ['Bearer file', 'Bearer variable', 'Bearer file', `URI:${ALICE}`]);
});

test('a long command follows replaced files, and outlasts a missing one', async () => {
  await writeFile(tokenFile, 'first');
  const token = await findToken(tokenFile, {});
  await writeFile(tokenFile, 'second');
  assert.equal(await token?.(), 'second');
  await rm(tokenFile);
  assert.equal(await token?.(), 'second');
  await writeTlsDirectory(join(root, 'rotated'), alice);
  const trusted = await findTrusted(join(root, 'rotated'));
  await writeTlsDirectory(join(root, 'rotated'), { ...alice, ca: serverTls.cert });
  assert.equal(await trusted(), serverTls.cert);
});

test('a misplaced token is rejected without being sent or printed', async () => {
  await writeFile(tokenFile, `${TOKEN}\n${TOKEN}\n`);
  await writeFile(join(root, 'large'), TOKEN.repeat(2000));
  const plain = { MKV_TLS_DIR: '', MKV_TOKEN: TOKEN };
  const cases: [string[], Environment, RegExp][] = [
    [['whoami'], plain, /never sent in plain text/],
    [['get', 'a'], plain, /never sent in plain text/],
    [['verify', '-e', `https://${address},http://${address}`], plain, /never sent in plain text/],
    [['whoami'], { MKV_TOKEN: TOKEN, MKV_TOKEN_FILE: tokenFile }, /unset one/],
    [['whoami'], { MKV_TOKEN_FILE: tokenFile }, /one token and nothing else/],
    [['whoami'], { MKV_TOKEN_FILE: join(root, 'large') }, /too large/],
    [['whoami'], { MKV_TOKEN: ' ' }, /MKV_TOKEN is empty/],
    [['whoami', '--token-file', TOKEN], {}, /Cannot read the token file/],
    [['whoami', `--token=${TOKEN}`], {}, /--token-file or MKV_TOKEN/],
    [['token', 'revoke', TOKEN], {}, /not the secret/],
    [['token', 'list', TOKEN], {}, /is a token/],
  ];
  for (const [args, environment, message] of cases) {
    const { code, notes } = await mkv(args, environment);
    assert.match(notes, message);
    assert.ok(!notes.includes(TOKEN), notes);
    assert.equal(code, 2);
  }
  assert.deepEqual(seen, []);
});

test('a request with a token follows no redirect', async () => {
  const { notes } = await mkv(['stores', '--timeout', '100ms'], { MKV_TOKEN: TOKEN });
  assert.match(notes, /HTTP status 307/);
  assert.equal(seen.length, 1);
});

test('--tls-dir accepts a BOM and CRLF, and warns of a key that does not match', async () => {
  const directory = join(root, 'windows');
  await writeTlsDirectory(directory, { ...alice, key: serverTls.key });
  await writeFile(join(directory, 'ca.crt'), windows(alice.ca));
  await writeFile(join(directory, 'tls.crt'), windows(alice.cert));
  const { notes } = await mkv(['whoami', '--tls-dir', directory]);
  assert.match(notes, /without a certificate.*tls.key does not match/);
  await writeFile(join(directory, 'tls.key'), windows(alice.key));
  await mkv(['whoami', '--tls-dir', directory]);
  assert.deepEqual(seen, ['', `URI:${ALICE}`]);
  await writeFile(join(directory, 'ca.crt'), windows(alice.ca), 'utf16le');
  const rejected = await mkv(['whoami', '--tls-dir', directory]);
  assert.match(rejected.notes, /ca\.crt: it is not valid UTF-8: save it as UTF-8/);
});
