import assert from 'node:assert/strict';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import {
  appendFile,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  rm,
  stat,
  writeFile,
} from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { checkNodeIdentity } from '../../lib/tls/identity.ts';
import { type Result, runMkv } from '../testing/run-mkv.ts';

const root = await mkdtemp(join(tmpdir(), 'mkv-certs-'));
after(() => rm(root, { recursive: true }));

const read = (path: string): Promise<string> => readFile(join(root, path), 'utf8');
const certificateAt = async (path: string) => new X509Certificate(await read(path));

function authority(directory: string, ...flags: string[]): Promise<Result> {
  const args = ['certs', 'authority', '--dir', join(root, directory), ...flags];
  return runMkv(args, { environment: {} });
}

/** Later flags override the defaults. */
function node(name: string, ...flags: string[]): Promise<Result> {
  const where = ['--authority', join(root, 'a'), '--dir', join(root, name)];
  const args = ['certs', 'node', name, '--cluster-id', 'demo', '--host', 'localhost', ...where];
  return runMkv([...args, ...flags], { environment: {} });
}

function assertRejected({ code, notes }: Result, message: RegExp): void {
  assert.match(notes, message);
  assert.equal(code, 2);
}

await authority('a');
await authority('b', '--days', '10');

test('a node directory has the identity, the hosts and a private key, but no ca.key', async () => {
  assert.equal((await node('n0', '--host', '10.0.0.1,[::FFFF:1.2.3.4],*.kv.test')).code, 0);
  assert.deepEqual((await readdir(join(root, 'n0'))).sort(), [
    '.gitignore',
    'ca.crt',
    'tls.crt',
    'tls.key',
  ]);
  for (const key of ['n0/tls.key', 'a/ca.key']) {
    assert.equal((await stat(join(root, key))).mode & 0o777, 0o600);
  }
  const certificate = await certificateAt('n0/tls.crt');
  assert.ok(certificate.verify((await certificateAt('n0/ca.crt')).publicKey));
  assert.ok(certificate.checkIP('10.0.0.1') && certificate.checkIP('::ffff:1.2.3.4'));
  assert.ok(certificate.checkHost('localhost') && certificate.checkHost('x.kv.test'));
  const identity = { cluster: 'demo', name: 'n0' };
  assert.deepEqual(checkNodeIdentity(certificate, 'demo'), { type: 'node', identity });
});

test('only a new directory gets a .gitignore for its key', async () => {
  assert.equal(await read('a/.gitignore'), '*.key\n');
  await mkdir(join(root, 'existing'));
  await authority('existing');
  assert.deepEqual((await readdir(join(root, 'existing'))).sort(), ['ca.crt', 'ca.key']);
});

test('a shared certificate names no node, and no certificate outlives its authority', async () => {
  const { out } = await node('*', '--authority', join(root, 'b'));
  assert.match(out, /^Issued matrixkv:\/\/demo\/node for .*when the authority expires/);
  const { validTo } = await certificateAt('b/ca.crt');
  assert.equal((await certificateAt('*/tls.crt')).validTo, validTo);
});

test('a renewal needs --force, and keeps the key unless --new-key is given', async () => {
  await node('n1');
  const [cert, key] = [await read('n1/tls.crt'), await read('n1/tls.key')];
  assertRejected(await node('n1'), /renew it with --force/);
  assert.equal(await read('n1/tls.crt'), cert);
  for (const flags of [['--force'], ['--force', '--new-key']]) {
    await node('n1', ...flags);
    assert.notEqual(await read('n1/tls.crt'), cert);
    const current = await read('n1/tls.key');
    assert.equal(current === key, flags.length === 1);
    assert.ok((await certificateAt('n1/tls.crt')).checkPrivateKey(createPrivateKey(current)));
  }
});

test('a renewal by a new authority needs it in ca.crt, and keeps both there', async () => {
  await node('n2');
  const renew = () => node('n2', '--force', '--authority', join(root, 'b'));
  assertRejected(await renew(), /does not list the authority in [^:]*: pass the current authority/);
  await appendFile(join(root, 'n2/ca.crt'), await read('b/ca.crt'));
  assert.equal((await renew()).code, 0);
  assert.equal(await read('n2/ca.crt'), (await read('a/ca.crt')) + (await read('b/ca.crt')));
  const { issuer } = await certificateAt('n2/tls.crt');
  assert.equal(issuer, (await certificateAt('b/ca.crt')).subject);
  assert.notEqual(issuer, (await certificateAt('a/ca.crt')).subject);
});

test('an authority is not overwritten, and never shares a directory with a node', async () => {
  await node('n3');
  assertRejected(await authority('a'), /ca.key exists/);
  assertRejected(await authority('n3', '--force'), /must not hold ca.key/);
  assertRejected(await node('a', '--force'), /holds an authority's key/);
});

test('bad input is rejected with a remedy', async () => {
  for (const host of ['a:8080', 'https://a', '10.0.0.256', '', 'a b', 'a.*.b', '[::1]:80']) {
    assertRejected(await node('bad', '--host', host), /without a scheme or port/);
  }
  assertRejected(await node('../x'), /Use the node's --name/);
  assertRejected(await node('bad', '--cluster-id', 'a/b'), /Use up to 64/);
  assertRejected(await node('bad', '--days', '0'), /Use an integer/);
  assertRejected(await node('bad', '--authority', root), /There is no authority/);
  await authority('c');
  await writeFile(join(root, 'c/ca.key'), await read('a/ca.key'));
  assertRejected(await node('bad', '--authority', join(root, 'c')), /is not the unencrypted/);
});

test('--tls-dir needs a ca.crt, and TLS excludes http:// endpoints', async () => {
  const status = (...flags: string[]) => runMkv(['status', ...flags], { environment: {} });
  assertRejected(await status('--tls-dir', root, '-e', '127.0.0.1:1'), /ca.crt does not exist/);
  const file = await status('--tls-dir', join(root, 'a/ca.crt'), '-e', '127.0.0.1:1');
  assert.match(file.notes, /ca.crt is not a directory: pass the directory/);
  const plain = /http:\/\/127.0.0.1:1 is plain text/;
  assertRejected(await status('--tls-dir', join(root, 'a'), '-e', 'http://127.0.0.1:1'), plain);
  const mixed = await status('-e', 'https://127.0.0.1:2,http://127.0.0.1:1');
  assert.match(mixed.notes, /No node is reachable at https:.*, http:/);
});

test('a client certificate has its identity and lifetime, and cannot serve', async () => {
  for (const [words, path, days] of [
    [['user', 'a@b.example'], 'user/a@b.example', 90],
    [['admin'], 'admin', 1],
    [['admin', 'ada'], 'admin/ada', 1],
    [['monitor'], 'monitor', 365],
  ] as const) {
    const where = ['--authority', join(root, 'a'), '--dir', join(root, words.join('-'))];
    const args = ['certs', ...words, '--cluster-id', 'demo-recovered-2', ...where];
    assert.equal((await runMkv(args, { environment: {} })).code, 0);
    const certificate = await certificateAt(`${words.join('-')}/tls.crt`);
    assert.equal(certificate.subjectAltName, `URI:matrixkv://demo/${path}`);
    assert.deepEqual(certificate.keyUsage, ['1.3.6.1.5.5.7.3.2']);
    assert.equal(Math.round((Date.parse(certificate.validTo) - Date.now()) / 86_400_000), days);
    assertRejected(await runMkv(args, { environment: {} }), /renew it with --force/);
  }
});
