// The console with TLS and authentication. The tests share one cluster and run in order.
// node0 has --auth, and node1 does not.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, afterEach, before, describe, test } from 'node:test';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import type { Browser, Locator, Page, Request } from 'playwright-core';
import {
  DAY_MS,
  TestAuthority,
  writeTlsDirectory,
} from '../../src/lib/tls/testing/test-authority.ts';
import { PlainNodes } from '../harness/plain-nodes.ts';
import { findProgram } from '../harness/programs.ts';
import { startProxy } from '../harness/proxy-process.ts';
import { makeDirectory, removeDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import {
  assertAccessible,
  card,
  click,
  confirm,
  follow,
  launchBrowser,
  openTab,
  PATIENCE_MS,
  skip,
  untilText,
} from './browser.ts';
import { buildConsole } from './bundle.ts';

const CLUSTER = 'matrixkv://process-test';
const SAVED = { button: 'Save', result: /Saved as version \d+/ };
/** The browser does not know the test's authority. */
const UNVERIFIED = { ignoreHTTPSErrors: true };
const ISSUER = 'https://kubernetes.example';
const ACCOUNT = 'system:serviceaccount:shop:app';
const NGINX = { skip: findProgram('nginx').skip };
const issuerKeys = await generateKeyPair('RS256');
const authority = await TestAuthority.create();
const admin = await authority.issue(`${CLUSTER}/admin`);

describe('The console with authentication', { skip, timeout: 600_000 }, () => {
  let nodes: PlainNodes;
  let directory: string;
  let origin: string;
  let browser: Browser;
  let page: Page;
  let violations: string[];
  /** The API requests of `page` during the current test. */
  const requests: Request[] = [];
  before(async () => {
    [nodes, directory, browser] = await Promise.all([
      PlainNodes.prepare({ nodes: 2 }),
      makeDirectory(),
      launchBrowser(),
      buildConsole(),
    ]);
    // The certificate is in the last tenth of its lifetime, so the nodes warn.
    const aged = { notBefore: Date.now() - 20 * DAY_MS };
    await writeTlsDirectory(join(directory, 'tls'), await authority.issue(`${CLUSTER}/node`, aged));
    origin = nodes.url(0).replace('http', 'https');
    const keysFile = join(directory, 'keys.json');
    await writeFile(keysFile, JSON.stringify({ keys: [await exportJWK(issuerKeys.publicKey)] }));
    const accounts = [`--service-account-keys=${keysFile}`, `--service-account-issuer=${ISSUER}`];
    await start(0, '--auth', '--create-default-keyspace', ...accounts);
    await start(1, '--roles', 'data');
    await until({ what: 'the cluster accepts changes', withinMs: PATIENCE_MS }, async () => {
      assert.equal(JSON.parse(await api('GET', 'stores')).stores.length, 2);
      // If node1 joins late, node0 has protected the cluster by then, which locks node1 out.
      assert.deepEqual(JSON.parse(await api('DELETE', 'auth/protection')).pendingNodes, []);
      await grant('alice', [
        { type: 'read', prefix: 'shop/' },
        { type: 'read', prefix: 'catalog/' },
        { type: 'write', prefix: 'shop/' },
      ]);
      for (const key of ['shop/cart', 'catalog/tea', 'private']) await api('PUT', `kv/${key}`, 1);
      return '';
    });
    ({ page, violations } = await openTab(browser, `${origin}/`, UNVERIFIED));
    page.on('request', (sent) => sent.url().includes('/v1/') && requests.push(sent));
  });
  afterEach(() => {
    requests.length = 0;
    assert.deepEqual(violations.splice(0), []);
  });
  after(async () => {
    await Promise.all([browser?.close(), nodes?.close()]);
    await removeDirectory(directory);
  });

  async function start(index: number, ...flags: readonly string[]): Promise<void> {
    await nodes.start(
      index,
      '--initial-prophet',
      `node0=${nodes.peerAddress(0)}`,
      '--max-replicas',
      '1',
      '--tls-dir',
      join(directory, 'tls'),
      ...flags,
    );
  }

  async function api(method: string, path: string, body?: unknown): Promise<string> {
    const outgoing = request(`${origin}/v1/${path}`, { method, ...admin, agent: false });
    const [response]: IncomingMessage[] = await once(
      outgoing.end(JSON.stringify(body)),
      'response',
    );
    assert.ok(response);
    const content = await text(response);
    assert.ok(Number(response.statusCode) < 300, content);
    return content;
  }

  /** Each user has one role with the same name. */
  async function grant(user: string, permissions: readonly object[]): Promise<void> {
    await api('POST', `auth/roles/${user}/grant`, { permissions });
    await api('POST', `auth/users/${user}/grant`, { roles: [user] });
  }

  async function createToken(user: string): Promise<{ token: string; id: string }> {
    return JSON.parse(await api('POST', 'auth/tokens', { user }));
  }

  /** What `kubectl create token --audience` prints. */
  function accountToken(aud: string): Promise<string> {
    return new SignJWT({ iss: ISSUER, aud, sub: ACCOUNT })
      .setProtectedHeader({ alg: 'RS256' })
      .setExpirationTime('1h')
      .sign(issuerKeys.privateKey);
  }

  async function submit(token: string): Promise<void> {
    await page.getByLabel('Token').fill(token);
    await click(page, 'Sign in');
  }

  /** Returns the id of the new token. */
  async function signIn(user: string): Promise<string> {
    const { token, id } = await createToken(user);
    await submit(token);
    await untilText(page.getByRole('banner'), user);
    return id;
  }

  async function revoke(tokenId: string): Promise<void> {
    await api('DELETE', `auth/tokens/${tokenId}`);
    await pollNow();
    await page.getByLabel('Token').waitFor();
  }

  /** Saves the wait for the next poll, because the console polls when its tab becomes visible. */
  async function pollNow(): Promise<void> {
    await page.evaluate(() => document.dispatchEvent(new Event('visibilitychange')));
  }

  const editor = (): Locator => page.getByRole('textbox', { name: 'Value' });
  const sections = (): Promise<string[]> =>
    page.getByRole('navigation', { name: 'Sections' }).getByRole('link').allTextContents();
  const buttons = (tab = page): Promise<string[]> =>
    tab.locator('main :is(.actions, .key-detail > header) button').allTextContents();
  const paths = (): string[] => [...new Set(requests.map((sent) => new URL(sent.url()).pathname))];

  /** The polls of the user's permissions serve as the clock. */
  async function untilPolled(tab = page): Promise<void> {
    await tab.waitForResponse('**/v1/auth/whoami');
  }

  test('asks for a token, and shows why one is rejected', async () => {
    await untilText(page, 'mkv token create');
    await submit('two wörds');
    await untilText(page.getByRole('alert'), 'A token is one word');
    await submit('mkv_wrong');
    await untilText(page.getByRole('alert'), 'The API token is unknown');
    assert.equal(await page.evaluate(() => sessionStorage.length), 0);
    await assertAccessible(page);
  });

  test('keeps the token for the tab, and sends it only in the Authorization header', async () => {
    const { token } = await createToken('alice');
    await submit(` ${token} `);
    await untilText(page, 'catalog/tea');
    await page.reload();
    await untilText(page, 'catalog/tea');
    for (const sent of requests) {
      const { authorization, ...others } = sent.headers();
      assert.equal(authorization, `Bearer ${token}`);
      assert.ok(!JSON.stringify([others, sent.url(), page.url()]).includes(token));
    }
    assert.deepEqual(await page.context().storageState(), { cookies: [], origins: [] });
  });

  test('offers a user only the permitted prefixes and actions, and requests nothing else', async () => {
    await page.reload();
    await page.getByRole('link', { name: 'catalog/tea' }).click();
    await untilText(card(page, 'Value'), 'Version');
    assert.deepEqual(
      [await sections(), await buttons()],
      [
        ['Keys', 'Leases'],
        ['Refresh', 'New key'],
      ],
    );
    await assertAccessible(page);
    await page.goto(`${origin}/console/#/nodes`);
    await untilText(page, 'This page needs the permission monitor');
    await page.goto(`${origin}/console/#/keys?prefix=shop&key=private`);
    await untilText(card(page, 'Browse'), 'You have no permission to read this prefix');
    await untilText(card(page, 'Value'), 'You have no permission to read this key');
    await follow(page, 'shop/');
    await page.getByRole('link', { name: 'shop/cart' }).click();
    await click(page, 'Edit');
    await editor().fill('2');
    await confirm(page, SAVED);
    assert.equal(await api('GET', 'kv/shop/cart'), '2');
    await api('PUT', 'kv/shop/cart', 'live');
    await untilText(card(page, 'Value'), '"live"');
    assert.deepEqual(paths().sort(), ['/v1/auth/whoami', '/v1/batch', '/v1/kv', '/v1/watch']);
    const reads = requests.map((sent) => sent.url()).filter((url) => /v1\/(kv|watch)/.test(url));
    for (const url of reads) assert.match(url, /(prefix|start)=(shop|catalog)%2F/);
  });

  test('removes the token and all data at sign-out', async () => {
    await click(page, 'Sign out');
    await page.getByLabel('Token').waitFor();
    assert.doesNotMatch(`${page.url()} ${await page.content()}`, /alice|shop/);
    assert.equal(await page.evaluate(() => sessionStorage.length), 0);
  });

  test('keeps a draft after a revocation for the same user, but not for another', async () => {
    const first = await signIn('alice');
    await click(page, 'New key');
    await page.getByRole('textbox', { name: 'Key' }).fill('shop/draft');
    await editor().fill('unsaved');
    await revoke(first);
    await untilText(page.getByRole('alert'), 'was revoked');
    assert.doesNotMatch(await page.content(), /catalog/);
    const second = await signIn('alice');
    assert.equal(await editor().inputValue(), 'unsaved');
    assert.equal(await page.getByRole('textbox', { name: 'Key' }).inputValue(), 'shop/draft');
    await revoke(second);
    await api('POST', 'auth/users/bob/grant', { roles: [] });
    await signIn('bob');
    assert.equal(await page.locator('dialog').count(), 0);
  });

  test('follows the permissions while they are granted and revoked', async () => {
    await untilText(page, 'You have no permissions');
    assert.deepEqual(await sections(), []);
    await grant('bob', [{ type: 'monitor' }, { type: 'write', prefix: 'shop/' }]);
    await follow(page, 'Shards');
    await untilText(page, 'Key range');
    assert.deepEqual(await buttons(), []);
    await grant('bob', [{ type: 'admin' }]);
    await pollNow();
    await click(page, 'Split at a key');
    await page.getByRole('textbox', { name: 'Key', exact: true }).fill('m');
    await confirm(page, { button: 'Split', result: 'Split into shards' });
    const permissions = [{ type: 'monitor' }, { type: 'admin' }];
    await api('POST', 'auth/roles/bob/revoke', { permissions });
    await pollNow();
    await untilText(page, 'This page needs the permission monitor');
    assert.doesNotMatch(await page.content(), /process-test/);
    requests.length = 0;
    await untilPolled();
    assert.deepEqual(paths(), ['/v1/auth/whoami']);
  });

  test('lets a user who may only write create a key', async () => {
    await follow(page, 'Keys');
    await click(page, 'New key');
    await page.getByRole('textbox', { name: 'Key' }).fill('shop/cart');
    await click(page, 'Save');
    await untilText(page.getByRole('alert'), 'The key already exists');
    await page.getByRole('textbox', { name: 'Key' }).fill('shop/order');
    await confirm(page, SAVED);
    assert.ok(!paths().includes('/v1/kv'));
  });

  test('signs in with a client certificate, and stops polling in a tab with a revoked token', async () => {
    await grant('bob', [{ type: 'monitor' }]);
    await pollNow();
    await follow(page, 'Overview');
    await untilText(page, 'The cluster is healthy');
    await api('DELETE', 'auth/users/bob');
    await pollNow();
    await page.getByLabel('Token').waitFor();
    requests.length = 0;
    const { cert, key } = await authority.issue(`${CLUSTER}/monitor/carol`);
    const clientCertificates = [{ origin, cert: Buffer.from(cert), key: Buffer.from(key) }];
    const other = await openTab(browser, `${origin}/`, { ...UNVERIFIED, clientCertificates });
    await untilText(other.page, 'The cluster is healthy');
    await untilText(other.page.getByRole('banner'), 'carol');
    assert.equal(await other.page.getByRole('button', { name: 'Sign out' }).count(), 0);
    await follow(other.page, 'node0');
    await untilText(other.page, 'Last heartbeat');
    assert.deepEqual(await buttons(other.page), []);
    await untilPolled(other.page);
    assert.deepEqual([paths(), other.violations], [[], []]);
    await other.page.context().close();
  });

  test('does not ask for a token on a page without TLS', async (context) => {
    const proxy = createServer(({ url, headers }, outgoing) => {
      const forwarded = request(`${origin}${url}`, { headers, ca: admin.ca }, (response) =>
        response.pipe(outgoing.writeHead(response.statusCode ?? 502, response.headers)),
      );
      forwarded.on('error', () => outgoing.destroy()).end();
    }).listen(0, '127.0.0.1');
    context.after(() => proxy.close().closeAllConnections());
    await once(proxy, 'listening');
    const address = proxy.address();
    assert.ok(typeof address === 'object' && address !== null);
    const plain = await openTab(browser, `http://127.0.0.1:${address.port}/console/`);
    await untilText(plain.page, 'this page is not encrypted');
    assert.equal(await plain.page.locator('input').count(), 0);
    await plain.page.close();
  });

  test('shows a tenant only its own keyspace', async () => {
    for (const name of ['mine', 'theirs']) await api('POST', 'keyspaces', { name });
    await grant('tenant', [{ type: 'keyspace', name: 'mine' }]);
    await page.goto(`${origin}/console/#/`);
    await signIn('tenant');
    assert.deepEqual(await sections(), ['Keyspaces']);
    await follow(page, 'mine');
    await untilText(page, 'The keyspace is empty');
    await page.goto(`${origin}/console/#/keyspaces/theirs`);
    await untilText(page, 'You have no permission to read this keyspace');
    await untilText(page, 'mkv user grant tenant --keyspace theirs');
    assert.deepEqual(paths().sort(), ['/v1/auth/whoami', '/v1/keyspaces/mine']);
  });

  test('tells a tenant that its keyspace is full, until it is not', async () => {
    await api('POST', 'keyspaces/mine/configure', { quotaBytes: 65_536 });
    const put = request(`${origin}/v3/kv/put`, { method: 'POST', ...admin, agent: false });
    put.setHeader('matrixkv-keyspace', 'mine');
    put.end(JSON.stringify({ key: btoa('large'), value: btoa('v'.repeat(70_000)) }));
    (await once(put, 'response'))[0].resume();
    await follow(page, 'Keyspaces');
    await page.getByRole('row', { name: /^mine Full / }).waitFor();
    await follow(page, 'mine');
    await untilText(page.locator('.page-header'), 'Full');
    await untilText(page.getByRole('alert'), 'its size has reached the quota');
    await api('POST', 'keyspaces/mine/configure', { quotaBytes: 2 ** 20 });
    await untilText(page.locator('.page-header'), 'Available');
  });

  test('does not create the keyspace default for a tenant who opens it', async () => {
    await grant('tenant', [{ type: 'keyspace', name: 'default' }]);
    await follow(page, 'Keyspaces');
    await follow(page, 'default');
    await untilText(page, 'Keyspace default does not exist');
    assert.doesNotMatch(await api('GET', 'keyspaces'), /default/);
    await click(page, 'Sign out');
  });

  test("signs in with a service account's token, if its audience is the cluster", async () => {
    await api('POST', 'auth/roles/operators/grant', { permissions: [{ type: 'admin' }] });
    await api('POST', `auth/users/${ACCOUNT}/grant`, { roles: ['operators'] });
    await submit(await accountToken('https://kubernetes.default.svc'));
    await untilText(page.getByRole('alert'), /audience/);
    await submit(await accountToken('matrixkv/process-test'));
    await untilText(page.getByRole('banner'), ACCOUNT);
    await untilText(page, 'The cluster is healthy');
    await assertAccessible(page);
  });

  test('shows an administrator the state of a keyspace, and how to get its keys', async () => {
    await follow(page, 'Keyspaces');
    await follow(page, 'theirs');
    await untilText(page.locator('.page-header'), 'Available');
    await untilText(page, `Grant it with mkv user grant ${ACCOUNT} --keyspace theirs`);
    const permissions = [{ type: 'keyspace', name: 'theirs' }];
    await api('POST', 'auth/roles/operators/grant', { permissions });
    await untilText(page, 'The keyspace is empty');
    await click(page, 'Sign out');
  });

  test('works behind nginx with a path prefix, as the manual configures it', NGINX, async (t) => {
    const manual = await readFile(
      new URL('../../docs/operate/console.md', import.meta.url),
      'utf8',
    );
    const tls = join(directory, 'tls');
    const location = String(/```nginx\n(.*?)```/s.exec(manual)?.[1])
      .replace('NODE:8080', `localhost:${new URL(origin).port}`)
      .replace('/etc/matrixkv', tls);
    const { port } = await startProxy(
      t,
      'nginx',
      (free) => `
      server {
        listen 127.0.0.1:${free} ssl;
        ssl_certificate ${tls}/tls.crt;
        ssl_certificate_key ${tls}/tls.key;
        location / { return 404; }
        ${location}
      }`,
    );
    const shop = ['read', 'write'].map((type) => ({ type, prefix: 'shop/' }));
    await api('POST', 'auth/roles/operators/grant', { permissions: shop });
    const { page: tab, violations: found } = await openTab(
      browser,
      `https://127.0.0.1:${port}/matrixkv/`,
      UNVERIFIED,
    );
    t.after(() => tab.context().close());
    await tab.getByLabel('Token').fill(await accountToken('matrixkv/process-test'));
    await click(tab, 'Sign in');
    await untilText(tab, 'The cluster is healthy');
    await follow(tab, 'Keyspaces');
    await follow(tab, 'theirs');
    await untilText(tab, 'The keyspace is empty');
    await follow(tab, 'Keys');
    await click(tab, 'New key');
    await tab.getByRole('textbox', { name: 'Key' }).fill('shop/proxied');
    await confirm(tab, SAVED);
    await untilText(card(tab, 'Value'), 'shop/proxied');
    // Only a watch that nginx does not buffer delivers this.
    await api('PUT', 'kv/shop/proxied', 'live');
    await untilText(card(tab, 'Value'), '"live"');
    assert.deepEqual([new URL(tab.url()).pathname, found], ['/matrixkv/console/', []]);
  });

  test('warns about a node without authentication, and about an expiring certificate', async () => {
    await grant('alice', [{ type: 'monitor' }]);
    await signIn('alice');
    await follow(page, 'Overview');
    await untilText(page.getByRole('alert'), 'node1 is running without authentication');
    await untilText(page.getByRole('alert'), /tls check warns: .*expire/);
  });

  test('shows every section on a node without authentication', async () => {
    await nodes.kill(0);
    await page.context().close();
    ({ page, violations } = await openTab(
      browser,
      nodes.url(1).replace('http', 'https'),
      UNVERIFIED,
    ));
    await page.getByRole('link', { name: 'Shards' }).first().waitFor();
    assert.deepEqual((await sections()).slice(0, 4), ['Overview', 'Nodes', 'Shards', 'Keys']);
  });
});
