// The key browser against one real node: untrusted and unusual data, conflicts, proxies and other
// sites.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener, request } from 'node:http';
import { after, afterEach, before, describe, type TestContext, test } from 'node:test';
import type { Browser, Locator, Page } from 'playwright-core';
import { type Client, connect } from '../../src/client/connect.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import {
  assertAccessible,
  card,
  click,
  confirm,
  follow,
  launchBrowser,
  openTab,
  skip,
  untilText,
} from './browser.ts';
import { buildConsole } from './bundle.ts';

const MARKUP = `<img src=x onerror="document.title='run'"><script>document.title='run'</script>`;
const SAVED = { button: 'Save', result: /Saved as version \d+/ };

describe('The key browser', { skip, timeout: 600_000 }, () => {
  let cluster: LocalCluster;
  let kv: Client;
  let browser: Browser;
  let page: Page;
  let violations: string[];
  before(async () => {
    [cluster, browser] = await Promise.all([
      LocalCluster.prepare(1),
      launchBrowser(),
      buildConsole(),
    ]);
    await cluster.start();
    kv = await connect({ endpoints: [`127.0.0.1:${cluster.port}`] });
    ({ page, violations } = await openTab(browser, `${cluster.url(0)}/`));
  });
  afterEach(() => assert.deepEqual(violations.splice(0), []));
  after(async () => {
    await Promise.all([browser?.close(), kv?.close()]);
    await cluster?.close();
  });

  const editor = (tab = page): Locator => tab.getByRole('textbox', { name: 'Value' });

  /** `name` is in the console's notation. */
  async function open(name: string): Promise<void> {
    await page.goto(
      `${cluster.url(0)}/console/#/keys?${new URLSearchParams({ prefix: name, key: name })}`,
    );
    await card(page, 'Value').getByText(name, { exact: true }).first().waitFor();
  }

  async function stored(key: string | Uint8Array): Promise<Buffer | undefined> {
    const item = await kv.get(key);
    return item && Buffer.from(item.value);
  }

  /** A call of the etcd API goes to the keyspace `kube`. */
  async function post(path: string, body: object): Promise<void> {
    const call = { method: 'POST', headers: { 'matrixkv-keyspace': 'kube' } };
    const response = await fetch(cluster.url(0) + path, { ...call, body: JSON.stringify(body) });
    assert.ok(response.ok, await response.text());
  }

  /** Starts a server of this test, and returns its origin. */
  async function serve(context: TestContext, listener: RequestListener): Promise<string> {
    const server = createServer(listener).listen(0, '127.0.0.1');
    context.after(() => server.close().closeAllConnections());
    await once(server, 'listening');
    const address = server.address();
    assert.ok(typeof address === 'object' && address !== null);
    return `http://127.0.0.1:${address.port}`;
  }

  test('opens when a browser visits the root', () => {
    assert.equal(page.url(), `${cluster.url(0)}/console/`);
  });

  test('lists keys by prefix and page, without their values', async () => {
    const keys = Array.from({ length: 120 }, (_, at) => `page/${String(at).padStart(3, '0')}`);
    await kv.batch([...keys, 'pages'].map((key) => ({ type: 'put', key, value: 'content' })));
    await follow(page, 'Keys');
    await page.getByRole('textbox', { name: 'Prefix' }).fill('page/');
    const response = page.waitForResponse(/prefix=page/);
    await page.keyboard.press('Enter');
    assert.doesNotMatch(await (await response).text(), /"value"/);
    const listed: string[] = [];
    for (const first of ['page/000', 'page/050', 'page/100']) {
      if (listed.length > 0) await click(page, 'Next');
      await untilText(page, first);
      listed.push(...(await card(page, 'Browse').locator('.key').allTextContents()));
    }
    assert.deepEqual(listed, keys);
    await click(page, 'Previous');
    await untilText(page, 'page/050');
  });

  test('shows markup in a key and a value as text', async () => {
    await kv.put(MARKUP, MARKUP);
    await open(MARKUP);
    assert.equal(await page.locator('pre').textContent(), MARKUP);
    await untilText(card(page, 'Browse'), MARKUP);
    assert.equal(await page.locator('main img, main script').count(), 0);
    assert.equal(await page.title(), 'Keys · MatrixKV');
  });

  test('edits and deletes keys that a URL path cannot hold', async () => {
    const names = ['.', '..', 'a/../b', 'a//b', '%2F', '?', '#', 'a+b &c'];
    const cases = [
      ...names.map((name) => [name, Buffer.from(name)] as const),
      ['\\x00\\xFF\\\\', Buffer.of(0, 255, 92)] as const,
      ['k'.repeat(4096), Buffer.alloc(4096, 'k')] as const,
    ];
    for (const [name, key] of cases) {
      await kv.put(key, 'old');
      await open(name);
      await click(page, 'Edit');
      await editor().fill('new');
      await confirm(page, SAVED);
      assert.equal(String(await stored(key)), 'new', name);
      await untilText(page.locator('pre'), 'new');
      await click(page, 'Delete');
      await confirm(page, { button: 'Delete', result: 'The key was deleted' });
      assert.equal(await stored(key), undefined, name);
      await untilText(page.locator(':focus'), 'The key does not exist');
    }
  });

  test('changes only the bytes that the user edits', async () => {
    const cases = {
      bom: [Buffer.from('\ufeffa\0\u202eb'), '!'],
      crlf: [Buffer.from('a\r\nb\r\n'), '!'],
      number: [Buffer.from('{"n":12345678901234567890, "n":1.0}'), '!'],
      empty: [Buffer.alloc(0), '!'],
      mixed: [Buffer.from('a\r\nb\nc\r'), '21'],
      binary: [Buffer.of(0xff, 0xc0, 0), '21'],
    } as const;
    for (const [key, [value, typed]] of Object.entries(cases)) {
      await kv.put(key, value);
      await open(key);
      await click(page, 'Edit');
      await editor().press('Control+End');
      await page.keyboard.type(typed);
      await confirm(page, SAVED);
      assert.deepEqual(await stored(key), Buffer.concat([value, Buffer.from('!')]), key);
    }
  });

  test('shows a value as JSON, text and hex', async () => {
    await kv.put('views', '{"n":12345678901234567890,"s":"\u202e"}');
    await open('views');
    await untilText(page, '"n": 12345678901234567890');
    await click(page, 'Text');
    await untilText(page, '{"n":12345678901234567890,"s":"\\u{202E}"}');
    await click(page, 'Hex');
    await untilText(page, '00000000 7B 22 6E 22');
  });

  test('saves a value of the maximum size, and shows why a larger one is rejected', async () => {
    const value = Buffer.alloc(2 ** 20, `${'x'.repeat(1023)}\n`);
    await kv.put('large', value);
    await open('large');
    await untilText(page, 'Only the beginning is shown');
    await click(page, 'Edit');
    await editor().press('Control+End');
    await page.keyboard.type('!');
    await click(page, 'Save');
    await untilText(page.getByRole('alert'), '1048577 bytes');
    await editor().press('Backspace');
    await editor().press('Backspace');
    await page.keyboard.type('!');
    await confirm(page, SAVED);
    assert.ok((await stored('large'))?.equals(value.fill('!', value.length - 1)));
  });

  test('keeps both texts after a conflict, and overwrites only on request', async () => {
    await kv.put('greeting', 'hello', { ttlMs: 3_600_000 });
    await open('greeting');
    await assertAccessible(page);
    await click(page, 'Edit');
    await editor().fill('mine');
    const { version } = await kv.put('greeting', 'theirs');
    await click(page, 'Save');
    await untilText(page.getByRole('alert'), 'the key has changed');
    await page.keyboard.press('Escape');
    await untilText(page.getByRole('dialog'), 'theirs');
    assert.equal(await editor().inputValue(), 'mine');
    assert.equal(String(await stored('greeting')), 'theirs');
    await assertAccessible(page);
    await confirm(page, { ...SAVED, button: `Overwrite version ${version}` });
    assert.equal(String(await stored('greeting')), 'mine');
  });

  test('closes the editor on Back, unless it holds a draft', async () => {
    await follow(page, 'Nodes');
    await follow(page, 'Keys');
    await click(page, 'New key');
    await page.goBack();
    await page.locator('dialog').waitFor({ state: 'detached' });
    await follow(page, 'Keys');
    await click(page, 'New key');
    await page.getByRole('textbox', { name: 'Key' }).fill('kept');
    await editor().fill('unsaved');
    await page.goBack();
    await untilText(page, 'Disk used');
    await confirm(page, SAVED);
    await untilText(card(page, 'Value'), 'unsaved');
  });

  test('neither deletes a changed key nor creates an existing one', async () => {
    await kv.put('guarded', 'one');
    await open('guarded');
    await click(page, 'Delete');
    await kv.put('guarded', 'two');
    await click(page.getByRole('dialog'), 'Delete');
    await untilText(page.getByRole('alert'), 'The key has changed');
    await click(page, 'Cancel');
    await click(page, 'New key');
    await click(page, 'Save');
    await untilText(page.getByRole('alert'), 'the key already exists');
    await click(page, 'Cancel');
    assert.equal(String(await stored('guarded')), 'two');
  });

  test('works behind a proxy with a path prefix, and reports a lost response as unknown', async (context) => {
    let isLosing = true;
    const proxy = await serve(context, (incoming, outgoing) => {
      const path = /^\/prefix(\/.*)/.exec(incoming.url ?? '')?.[1];
      if (path === undefined) return void outgoing.writeHead(404).end();
      const { method, headers } = incoming;
      const forwarded = request(`${cluster.url(0)}${path}`, { method, headers }, (response) => {
        if (isLosing && method === 'POST') outgoing.writeHead(502).end(response.resume() && '');
        else response.pipe(outgoing.writeHead(response.statusCode ?? 502, response.headers));
      });
      incoming.pipe(forwarded.on('error', () => outgoing.destroy()));
    });
    const tab = await openTab(browser, `${proxy}/prefix/`);
    await untilText(tab.page, 'The cluster is healthy');
    await follow(tab.page, 'Keys');
    await click(tab.page, 'New key');
    await tab.page.getByRole('textbox', { name: 'Key' }).fill('proxied');
    await editor(tab.page).fill('once');
    await click(tab.page, 'Save');
    await untilText(tab.page.getByRole('alert'), 'The outcome is unknown');
    assert.equal(String(await stored('proxied')), 'once');
    isLosing = false;
    await confirm(tab.page, { button: 'Save', result: 'already has this value' });
    assert.deepEqual(tab.violations, []);
    await tab.page.close();
  });

  test('cannot be framed or written through by another site', async (context) => {
    const site = await serve(context, (_, outgoing) => {
      outgoing.writeHead(200, { 'content-type': 'text/html' });
      outgoing.end(`<iframe src="${cluster.url(0)}/console/"></iframe>`);
    });
    const other = await openTab(browser, site);
    assert.equal(
      await other.page.frameLocator('iframe').locator('script[src="console.js"]').count(),
      0,
    );
    assert.match(other.violations.join('\n'), /frame-ancestors/);
    const url = `${cluster.url(0)}/v1/batch`;
    const body = JSON.stringify({ writes: [{ type: 'put', key: 'forged', value: '1' }] });
    const post = (tab: Page) =>
      tab.evaluate(
        async (call) => {
          await fetch(call.url, { method: 'POST', mode: 'no-cors', body: call.body });
        },
        { url, body },
      );
    await post(other.page);
    assert.equal(await stored('forged'), undefined);
    // The same request succeeds from the console's own origin.
    await post(page);
    assert.equal(String(await stored('forged')), '1');
    await other.page.close();
  });

  test('neither shows nor creates a keyspace in a cluster without one', async () => {
    const sections = page.getByRole('navigation', { name: 'Sections' }).getByRole('link');
    assert.deepEqual(await sections.allTextContents(), [
      'Overview',
      'Nodes',
      'Shards',
      'Keys',
      'Leases',
    ]);
    await page.goto(`${cluster.url(0)}/console/#/keyspaces/default`);
    await untilText(page, 'Keyspace default does not exist');
    await page.goto(`${cluster.url(0)}/console/#/keyspaces`);
    await untilText(page, 'No keyspaces');
  });

  test('lists the keyspaces, and shows their keys with revisions and leases', async () => {
    await post('/v1/keyspaces', { name: 'kube', quotaBytes: 2 ** 20 });
    const pods = Array.from({ length: 60 }, (_, at) => `/pods/${10 + at}`);
    const success = [...pods, '/secrets'].map((key) => ({ request_put: { key: btoa(key) } }));
    await post('/v3/kv/txn', { success });
    // The id is above 2^53.
    const lease = String(0x7123456789abcdefn);
    await post('/v3/lease/grant', { ID: lease, TTL: 3600 });
    await post('/v3/kv/put', { key: btoa('/pods/60'), value: btoa('k8s\0\n\xff'), lease });
    await post('/v1/keyspaces', { name: 'dns' });
    await follow(page, 'Overview');
    await untilText(card(page, 'Replicas'), 'kube');
    await follow(page, 'Keyspaces');
    const row = /^kube Available \d+ B of 1 MiB 61 1 3 \d+ [\d.]+ [\d.]+ % [\d.]+ KiB 0$/;
    await page.getByRole('row', { name: row }).waitFor();
    const names = page.locator('td:first-child');
    assert.deepEqual(await names.allTextContents(), ['dns', 'kube']);
    await click(page, 'Memory');
    await names.first().getByText('kube').waitFor();
    await assertAccessible(page);
    await follow(page, 'kube');
    await untilText(card(page, 'Browse'), '/pods/59');
    await page.getByRole('textbox', { name: 'Prefix' }).fill('/pods/6');
    await click(page, 'List');
    await follow(page, '/pods/60 v2');
    await untilText(card(page, 'Value'), '6B 38 73 00 0A FF');
    const facts = await card(page, 'Value').locator('dd').allTextContents();
    assert.deepEqual(facts, ['2', '3', '7123456789abcdef']);
    const listed = card(page, 'Browse').locator('.key');
    assert.deepEqual(await listed.allTextContents(), pods.slice(50));
    await assertAccessible(page);
    await page.goto(`${cluster.url(0)}/console/#/keyspaces/kube`);
    await click(page, 'Next');
    await untilText(card(page, 'Browse'), '/secrets');
    assert.deepEqual(await listed.allTextContents(), [...pods.slice(50), '/secrets']);
  });

  test('says that a keyspace is full, and of what', async () => {
    const body = JSON.stringify({ key: btoa('large'), value: btoa('v'.repeat(2 ** 20)) });
    const headers = { 'matrixkv-keyspace': 'kube' };
    await fetch(`${cluster.url(0)}/v3/kv/put`, { method: 'POST', headers, body });
    await follow(page, 'Overview');
    await untilText(page, 'The cluster needs attention: keyspace kube is full');
    await follow(page, 'Keyspaces');
    await page.getByRole('row', { name: /^kube Full / }).waitFor();
    await assertAccessible(page);
    await page.setViewportSize({ width: 390, height: 900 });
    await page.getByRole('cell', { name: 'Full', exact: true }).waitFor();
    await page.setViewportSize({ width: 1280, height: 900 });
    await follow(page, 'kube');
    await untilText(page.locator('.page-header'), 'Full');
    await untilText(page, 'Keyspace kube is full because its size has reached the quota');
  });

  test('stops saying so without a reload once the quota is raised', async () => {
    await post('/v1/keyspaces/kube/configure', { quotaBytes: 2 ** 23 });
    await untilText(page.locator('.page-header'), 'Available');
    assert.equal(await page.getByRole('alert').count(), 0);
  });

  test('names the limit on requests that a stored key needs', async () => {
    await post('/v1/keyspaces/kube/configure', { quotaBytes: 2 ** 23, maxRequestBytes: 2 ** 21 });
    await post('/v3/kv/put', { key: btoa('large'), value: btoa('v'.repeat(1_800_000)) });
    await post('/v1/keyspaces/kube/configure', { maxRequestBytes: 1.5 * 2 ** 20 });
    await click(page, 'Refresh');
    await untilText(page, 'mkv keyspace set kube --max-request-bytes 2MiB');
  });

  test('shows interrupted restores, and how to continue or discard them', async () => {
    const from = { source: 'keyspace dns of backup b1', revision: 7 };
    await post('/v1/keyspaces', { name: 'dns', from, replace: true });
    await post('/v1/keyspaces', { name: 'dns2', from });
    await follow(page, 'Keyspaces');
    await page.getByRole('row', { name: /^dns Replacement pending / }).waitFor();
    await page.getByRole('row', { name: /^dns2 Incomplete / }).waitFor();
    await untilText(page.getByRole('alert'), 'run it again, or mkv keyspace discard dns.');
    await follow(page, 'dns2');
    await untilText(page, 'No keys to show');
    await untilText(page.getByRole('alert'), 'has 0 keys from keyspace dns of backup b1');
    await assertAccessible(page);
  });

  test('explains a keyspace with its own users, until they are turned off', async () => {
    await post('/v1/keyspaces/dns/configure', { authEnabled: true });
    await page.goto(`${cluster.url(0)}/console/#/keyspaces/dns`);
    await untilText(page, /requires one of its etcd users: use etcdctl as mkv keyspace show dns/);
    await post('/v1/keyspaces/dns/configure', { authEnabled: false });
    await untilText(page, 'The keyspace is empty');
  });

  test('reads the keys of a keyspace again after a timeout', async () => {
    const json = { code: 14, message: 'etcdserver: request timed out' };
    await page.route('**/v3/kv/range', (route) => route.fulfill({ status: 503, json }));
    await page.goto(`${cluster.url(0)}/console/#/keyspaces/kube?key=/secrets`);
    for (const title of ['Browse', 'Value']) await untilText(card(page, title), 'timed out');
    await page.unrouteAll();
    await untilText(card(page, 'Browse'), '/pods/10');
    await untilText(card(page, 'Value'), 'Created at revision');
  });

  test('remembers the chosen theme', async () => {
    await click(page, 'Switch to the dark theme');
    await page.reload();
    await page.locator('html.dark').waitFor();
  });
});
