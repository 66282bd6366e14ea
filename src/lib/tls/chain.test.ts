import assert from 'node:assert/strict';
import { test } from 'node:test';
import { authoritiesIn, chainIn, signingAuthorityOf } from './chain.ts';
import { DAY_MS, TestAuthority } from './testing/test-authority.ts';

const URI = 'matrixkv://demo/node';
// The names are equal, so only a signature tells the authorities apart.
const [authority, other] = await Promise.all([TestAuthority.create(), TestAuthority.create()]);
const good = await authority.issue(URI, { notAfter: Date.now() + 90 * DAY_MS });

test('chainIn() finds the root that signed a certificate, and the earliest expiry', () => {
  const [root] = authoritiesIn(authority.cert);
  const chain = chainIn({ ...good, ca: other.cert + authority.cert });
  assert.ok(typeof chain !== 'string');
  assert.deepEqual([chain.authority, chain.uris, chain.notAfter], [root, [URI], root?.notAfter]);
});

test('chainIn() explains why files are unusable', async () => {
  const { key } = await authority.issue(URI);
  for (const change of [{ key }, { key: 'corrupt' }, { cert: good.cert.slice(0, 200) }]) {
    assert.equal(chainIn({ ...good, ...change }), 'has no certificate with a matching key');
  }
  for (const ca of ['', other.cert, good.cert]) {
    assert.match(String(chainIn({ ...good, ca })), /lacks the authority/);
  }
});

test('chainIn() rejects files whose signatures would take long to check', () => {
  assert.match(String(chainIn({ ...good, ca: authority.cert.repeat(200) })), /more than 64 KiB/);
  const cert = good.cert + authority.cert.repeat(200);
  assert.match(String(chainIn({ ...good, cert })), /more than 64 KiB/);
});

test('chainIn() accepts an intermediate authority in ca.crt, but not its sibling', async () => {
  const root = await TestAuthority.inHierarchy('root');
  const team = await TestAuthority.inHierarchy('team', { parent: root });
  const sibling = await TestAuthority.inHierarchy('sibling', { parent: root });
  const files = await team.issue(URI);
  const authorityOf = (chain: string, ca: string): unknown => {
    const result = chainIn({ ...files, cert: files.cert + chain, ca });
    return typeof result === 'string' ? result : result.authority.pem;
  };
  for (const chain of ['', team.cert, team.cert + root.cert]) {
    assert.equal(authorityOf(chain, team.cert), team.cert);
    assert.match(String(authorityOf(chain, sibling.cert)), /lacks the authority/);
  }
  assert.equal(authorityOf(team.cert, team.cert + root.cert), root.cert);
  assert.equal(authorityOf('', team.cert + root.cert), team.cert);
  assert.equal(authoritiesIn(team.cert).length, 1);
});

test('a certificate that may not sign others is no authority', () => {
  assert.deepEqual(authoritiesIn(good.cert), []);
  assert.equal(signingAuthorityOf(good), undefined);
  assert.equal(signingAuthorityOf({ cert: authority.cert, key: good.key }), undefined);
});
