import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { alternativeNames, checkNodeIdentity, nodeUri } from './identity.ts';
import { TestAuthority } from './testing/test-authority.ts';

const authority = await TestAuthority.create();

async function certificateFor(uris: string[], changes = {}): Promise<X509Certificate> {
  return new X509Certificate((await authority.issue('', { uris, ...changes })).cert);
}

test('an issued certificate is signed by its authority and carries its names', async () => {
  const certificate = await certificateFor([nodeUri({ cluster: 'demo', name: 'n1' })]);
  assert.ok(certificate.verify(new X509Certificate(authority.cert).publicKey));
  assert.deepEqual(alternativeNames(certificate, 'DNS'), ['localhost']);
  assert.equal(certificate.checkIP('::1'), '::1');
  assert.deepEqual(checkNodeIdentity(certificate, 'demo'), {
    type: 'node',
    identity: { cluster: 'demo', name: 'n1' },
  });
});

test('a certificate stays valid after a recovery, but not for a copy of the cluster', async () => {
  const certificate = await certificateFor(['spiffe://example/a', 'matrixkv://demo/node']);
  assert.equal(checkNodeIdentity(certificate, 'demo-recovered-2').type, 'node');
  assert.equal(checkNodeIdentity(certificate, 'demo-copy-1a2b3c4d').type, 'rejected');
});

test('only exactly one node URI of this cluster identifies a node', async () => {
  for (const uris of [
    [],
    ['matrixkv://prod/node/n1'],
    ['matrixkv://demo/user/alice'],
    ['matrixkv://demo/node/n1/x'],
    ['matrixkv://demo/node', 'matrixkv://prod/node'],
    ['spiffe://example/a, URI:matrixkv://demo/node'],
    ['spiffe://example/a, URI:matrixkv://demo/node, URI:b'],
  ]) {
    const certificate = await certificateFor(uris, { commonName: 'matrixkv://demo/node' });
    const check = checkNodeIdentity(certificate, 'demo');
    assert.ok(check.type === 'rejected', uris.join());
    assert.match(check.reason, /but a node of cluster demo needs exactly one matrixkv:\/\/ URI/);
  }
});
