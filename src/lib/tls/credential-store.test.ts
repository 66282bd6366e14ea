import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { createPrivateKey } from 'node:crypto';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { type Clock, SystemClock } from '../kernel/clock.ts';
import { NOOP_OBSERVER } from '../kernel/observer.ts';
import { CredentialStore } from './credential-store.ts';
import {
  DAY_MS,
  TestAuthority,
  type TestCredentials,
  writeTlsDirectory,
} from './testing/test-authority.ts';

const URI = 'matrixkv://demo/node/node0';
const [authority, other] = await Promise.all([
  TestAuthority.create(),
  TestAuthority.create('other'),
]);
const good = await authority.issue(URI);
const root = await mkdtemp(join(tmpdir(), 'matrixkv-tls-'));
after(() => rm(root, { recursive: true }));

async function directoryWith(files: TestCredentials): Promise<string> {
  const directory = await mkdtemp(join(root, 'set-'));
  await writeTlsDirectory(directory, files);
  return directory;
}

async function open(directory: string, clock: Clock = new SystemClock()) {
  const warnings: unknown[] = [];
  const log = { ...NOOP_OBSERVER.log, warn: (fields: unknown) => warnings.push(fields) };
  const owner = { clusterId: 'demo', name: 'node0' };
  const store = await CredentialStore.open({ ...owner, directory, clock, log });
  after(() => store.close());
  return { store, warnings };
}

test('open() rejects an unusable set and names the cause', async () => {
  const encrypted = (type: 'pkcs8' | 'sec1'): string =>
    createPrivateKey(good.key)
      .export({ type, format: 'pem', cipher: 'aes-256-cbc', passphrase: 'secret' })
      .toString();
  const cases: readonly (readonly [Partial<TestCredentials>, RegExp])[] = [
    [{ cert: '' }, /tls\.crt has no certificate in PEM format/],
    [{ cert: good.key }, /tls\.crt has no certificate in PEM format/],
    [{ cert: good.cert.slice(0, 200) }, /tls\.crt has an incomplete or corrupt certificate/],
    [{ ca: good.ca + other.cert.slice(0, 200) }, /ca\.crt has an incomplete or corrupt/],
    [{ ca: good.ca.replace(/\n.*\n/, '\n') }, /ca\.crt has an incomplete or corrupt/],
    [{ key: good.key.slice(0, 100) }, /tls\.key has no complete private key/],
    [{ key: encrypted('pkcs8') }, /tls\.key is encrypted/],
    [{ key: encrypted('sec1') }, /tls\.key is encrypted/],
    [{ key: (await authority.issue(URI)).key }, /tls\.key does not match/],
    [{ ca: other.cert }, /signed by "CN=test authority", which is not a trusted authority/],
    [await authority.issue(URI, { notAfter: Date.now() - 1000 }), /Certificate expired at/],
    [await authority.issue(URI, { notBefore: Date.now() + DAY_MS / 2 }), /is not valid before/],
    [await authority.issue('matrixkv://prod/node'), /is for matrixkv:\/\/prod\/node, but/],
    [await authority.issue('matrixkv://demo/node/node1'), /node node1, but this node is node0/],
  ];
  for (const [changes, expected] of cases) {
    await assert.rejects(open(await directoryWith({ ...good, ...changes })), (error: Error) => {
      assert.match(error.message, expected);
      assert.ok(!error.message.includes(good.key.split('\n')[1] ?? ''));
      return true;
    });
  }
  await assert.rejects(open(join(root, 'absent')), /absent: tls\.crt does not exist/);
});

test('open() accepts files with a BOM, CRLF or comments', async () => {
  const encodings: readonly ((pem: string) => Buffer)[] = [
    (pem) => Buffer.from(`\ufeff${pem.replaceAll('\n', '\r\n')}`),
    (pem) => Buffer.from(`Bag Attributes\nsubject=CN = é\n${pem.trimEnd()}`),
  ];
  for (const encode of encodings) {
    const directory = await directoryWith(good);
    for (const name of ['tls.crt', 'tls.key', 'ca.crt']) {
      const path = join(directory, name);
      await writeFile(path, encode(await readFile(path, 'utf8')));
    }
    assert.equal((await open(directory)).store.current.authorities.length, 1);
  }
});

// LibreSSL, which macOS installs under this name, lacks the options that the test uses.
const opensslVersion = spawnSync('openssl', ['version'], { encoding: 'utf8' }).stdout ?? '';
const skip = /^OpenSSL [3-9]/.test(opensslVersion) ? false : 'OpenSSL 3 or newer is not in PATH';

test('open() accepts an RSA certificate from OpenSSL with its intermediate, for both purposes', {
  skip,
}, async () => {
  const cwd = await mkdtemp(join(root, 'openssl-'));
  const issue = async (name: string, options: string): Promise<string> => {
    const command = `req -x509 -config /dev/null -nodes -subj /CN=${name} -out ${name}.crt ${options}`;
    execFileSync('openssl', command.split(' '), { cwd, stdio: 'pipe' });
    return await readFile(join(cwd, `${name}.crt`), 'utf8');
  };
  const signer = '-newkey ed25519 -addext basicConstraints=critical,CA:TRUE';
  const ca = await issue('root', `${signer} -keyout root.key`);
  const middle = await issue('mid', `${signer} -keyout mid.key -CA root.crt -CAkey root.key`);
  const leaf = `-CA mid.crt -CAkey mid.key -addext subjectAltName=URI:${URI}`;
  const cert = await issue('node', `${leaf} -newkey rsa:2048 -keyout node.key`);
  const server = await issue('server', `${leaf} -key node.key -addext extendedKeyUsage=serverAuth`);
  const key = await readFile(join(cwd, 'node.key'), 'utf8');
  const openWith = async (chain: string) => open(await directoryWith({ cert: chain, key, ca }));

  await openWith(cert + middle);
  await assert.rejects(openWith(cert), /signed by "CN=mid", which is not a trusted authority/);
  await assert.rejects(openWith(middle + cert), /certificate before any intermediate/);
  await assert.rejects(openWith(server + middle), /both server and client authentication/);
});

test('reload() keeps the previous set and warns once until the files are complete', async () => {
  const directory = await directoryWith(good);
  const { store, warnings } = await open(directory);
  const first = store.current;
  await store.reload();
  assert.equal(store.current, first);

  const renewed = await authority.issue(URI, { notAfter: Date.now() + 2 * DAY_MS });
  await writeFile(join(directory, 'tls.crt'), renewed.cert);
  await store.reload();
  await store.reload();
  assert.equal(store.current, first);
  assert.match(store.problem ?? '', /tls\.key does not match/);
  assert.equal(warnings.length, 1);

  await writeFile(join(directory, 'tls.key'), renewed.key);
  await store.reload();
  assert.ok(store.current.notAfter > first.notAfter);
  assert.equal(store.problem, undefined);
});
