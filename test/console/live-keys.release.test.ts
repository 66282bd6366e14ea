// TTLs and live updates in the key browser, against one real node.

import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import type { Browser, Locator, Page, Request, Route } from 'playwright-core';
import { type Client, connect } from '../../src/client/connect.ts';
import { PlainNodes } from '../harness/plain-nodes.ts';
import { until } from '../harness/until.ts';
import {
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

const SAVED = { button: 'Save', result: /Saved as version \d+/ };
const HOUR_MS = 3_600_000;
const SCAN = /\/v1\/kv\?/;
const WATCH = /\/v1\/watch/;

describe('TTLs and live updates in the key browser', { skip, timeout: 600_000 }, () => {
  let nodes: PlainNodes;
  let kv: Client;
  let browser: Browser;
  let page: Page;
  let violations: string[];
  const watches = new Set<Request>();
  before(async () => {
    [nodes, browser] = await Promise.all([
      PlainNodes.prepare({ nodes: 1 }),
      launchBrowser(),
      buildConsole(),
    ]);
    await nodes.start(0);
    await nodes.untilReady([0], PATIENCE_MS);
    kv = await connect({ endpoints: [new URL(nodes.url(0)).host], timeoutMs: PATIENCE_MS });
    ({ page, violations } = await openTab(browser, `${nodes.url(0)}/console/`));
    page.on('request', (sent) => WATCH.test(sent.url()) && watches.add(sent));
    page.on('requestfailed', (sent) => watches.delete(sent));
    page.on('requestfinished', (sent) => watches.delete(sent));
  });
  afterEach(() => assert.deepEqual(violations.splice(0), []));
  after(async () => {
    await Promise.all([browser?.close(), kv?.close()]);
    await nodes?.close();
  });

  const list = (): Locator => card(page, 'Browse');
  const detail = (): Locator => card(page, 'Value');
  const editor = (): Locator => page.getByRole('textbox', { name: 'Value' });
  const untilState = (state: RegExp): Promise<void> => untilText(page.locator('.live'), state);

  async function open(query: { prefix: string; key?: string }): Promise<void> {
    await page.goto(`${nodes.url(0)}/console/#/keys?${new URLSearchParams(query)}`);
    if (query.key) await detail().getByText(query.key, { exact: true }).waitFor();
  }

  /** Waits until the open watches have exactly these ranges. */
  async function untilWatched(...expected: readonly string[]): Promise<void> {
    await until(
      { what: `the watches are [${expected}]`, withinMs: PATIENCE_MS, pollMs: 20 },
      () => {
        const queries = [...watches].map((sent) => new URL(sent.url()).searchParams);
        const ranges = queries.map((query) => `${query.get('start')}..${query.get('end')}`).sort();
        return String(ranges) === String(expected) ? '' : `[${ranges}]`;
      },
    );
  }

  /** A headless browser never hides a tab. */
  async function setHidden(isHidden: boolean): Promise<void> {
    await page.evaluate((value) => {
      Object.defineProperty(document, 'hidden', { value, configurable: true });
      document.dispatchEvent(new Event('visibilitychange'));
    }, isHidden);
  }

  test('shows a TTL, and keeps, sets or removes it as the editor says', async () => {
    await kv.put('ttl/a', 'one', { ttlMs: 3 * HOUR_MS - 60_000 });
    await open({ prefix: 'ttl/', key: 'ttl/a' });
    for (const view of [list(), detail()]) await untilText(view, /^TTL 2 h \d+ min$/);
    const hoursLeft = async (): Promise<number> =>
      Math.ceil(((await kv.get('ttl/a'))?.ttlMs ?? 0) / HOUR_MS);
    await click(page, 'Edit');
    await editor().fill('two');
    await confirm(page, SAVED);
    assert.equal(await hoursLeft(), 3);
    await untilText(detail(), 'two');
    await click(page, 'Edit');
    await click(page, 'Set TTL');
    await page.getByRole('textbox', { name: 'TTL' }).fill('10');
    await click(page, 'Save');
    await untilText(page.getByRole('alert'), 'Enter a TTL such as');
    await page.getByRole('textbox', { name: 'TTL' }).fill('9.9h');
    await confirm(page, SAVED);
    assert.equal(await hoursLeft(), 10);
    await untilText(detail(), 'TTL 9 h');
    await click(page, 'Edit');
    await click(page, 'No expiry');
    await untilText(page, 'Saving removes the TTL');
    await confirm(page, SAVED);
    assert.equal(await hoursLeft(), 0);
  });

  test('keeps a draft during a live update, and shows the TTL that another writer has set', async () => {
    await kv.put('draft', 'one');
    await open({ prefix: 'draft', key: 'draft' });
    await click(page, 'Edit');
    await editor().fill('mine');
    const { version } = await kv.put('draft', 'mine', { ttlMs: HOUR_MS });
    await untilText(page.locator('.key-detail'), `Version ${version}`);
    await click(page, 'Save');
    await untilText(page.getByRole('alert'), 'the key has changed');
    await untilText(page, 'Saving keeps the remaining TTL');
    await kv.delete('draft');
    await untilText(page, 'The key does not exist');
    assert.equal(await editor().inputValue(), 'mine');
    await click(page, `Overwrite version ${version}`);
    await untilText(page.getByRole('alert'), 'the key was deleted');
    await confirm(page, { ...SAVED, button: 'Create again' });
    assert.ok((await kv.get('draft'))?.ttlMs);
  });

  test('keeps the lease of a key, and warns before it detaches one', async () => {
    const lease = await kv.grant('lease/owner', { ttlMs: HOUR_MS, keepAlive: false });
    for (const key of ['lease/a', 'lease/b']) await kv.put(key, 'held', { lease });
    await open({ prefix: 'lease/', key: 'lease/b' });
    await click(page, 'Edit');
    await editor().fill('still held');
    await confirm(page, SAVED);
    await open({ prefix: 'lease/', key: 'lease/a' });
    for (const view of [list(), detail()]) await untilText(view, /^leased$/);
    await click(page, 'Edit');
    await click(page, 'No expiry');
    await untilText(page.getByRole('alert'), 'Saving detaches the key from its lease');
    await click(page, 'Save without the lease');
    await page.locator('dialog').waitFor({ state: 'detached' });
    await lease.revoke();
    await list().getByText('lease/b').waitFor({ state: 'detached' });
    assert.deepEqual(await list().locator('.key, .lifetime').allTextContents(), ['lease/a']);
  });

  test('says whether the open key has expired or was deleted', async () => {
    await kv.put('gone', 'one');
    await open({ prefix: 'gone', key: 'gone' });
    await untilState(/On$/);
    await kv.put('gone', 'two');
    await untilText(detail(), 'two');
    await kv.touch('gone', { ttlMs: 1 });
    await untilText(detail(), 'The key has expired');
    await kv.put('gone', 'three');
    await kv.delete('gone');
    await untilText(detail(), 'The key does not exist');
  });

  test('shows leases with their keys, and the holder and waiters of a lock', async () => {
    const options = { ttlMs: HOUR_MS, keepAlive: false };
    const others = await Promise.all(
      Array.from({ length: 25 }, (_, at) => kv.grant(`jobs/worker/${at + 10}`, options)),
    );
    const lock = await kv.lock('jobs/nightly', { value: '<b>host-1</b>' });
    const waiting = kv.lock('jobs/nightly', { value: 'host-2' });
    await follow(page, 'Leases');
    const [leases, lease] = [card(page, 'Leases'), card(page, 'Lease')];
    await leases.getByRole('textbox').fill('jobs/');
    await click(page, 'List');
    await leases.getByText('jobs/nightly').first().click();
    await untilText(lease, /^TTL \d+ s$/);
    await click(page, 'Show lock');
    const rows = card(page, 'Lock').locator('tbody tr');
    await untilText(rows, 'host-2');
    assert.deepEqual(await rows.allTextContents(), [
      `Holder<b>host-1</b>${lock.fencingToken}`,
      'Waiter 1host-2',
    ]);
    await click(page, 'Next');
    await untilText(leases, 'jobs/worker/34');
    await lock.release();
    await (await waiting).release();
    await untilText(lease, 'The lease has ended');
    await untilText(card(page, 'Lock'), 'The lock is free');
    await Promise.all(others.map((other) => other.revoke()));
  });

  test('shows a change between the listing and the watch, and an expiry', async () => {
    await follow(page, 'Nodes');
    const held = Promise.withResolvers<Route>();
    await page.route(WATCH, held.resolve, { times: 1 });
    await open({ prefix: 'gap/' });
    await untilText(list(), 'No key starts with this prefix');
    const route = await held.promise;
    await kv.put('gap/a', 'early');
    await route.continue();
    await untilText(list(), 'gap/a');
    await kv.put('gap/a', 'brief', { ttlMs: 1 });
    await untilText(list(), 'No key starts with this prefix');
  });

  test('watches only the visible page and the open key', async () => {
    const keys = Array.from({ length: 120 }, (_, at) => `page/${100 + at}`);
    await kv.batch(keys.map((key) => ({ type: 'put', key, value: 'old' })));
    await open({ prefix: 'page/', key: 'page/110' });
    await untilWatched('page/..page/150');
    await kv.delete('page/100');
    await untilWatched('page/..page/151');
    await click(page, 'Next');
    await untilWatched('page/110..page/110\0', 'page/151..page/201');
    await kv.put('page/110', 'new');
    await untilText(detail(), 'new');
    await click(page, 'Next');
    await untilWatched('page/110..page/110\0', 'page/201..page0');
    await follow(page, 'Nodes');
    await untilWatched();
  });

  test('merges many changes into few reads, and drops a stream of large values', async () => {
    await open({ prefix: 'busy/' });
    await untilState(/^On$/);
    let scans = 0;
    const count = (sent: Request): number => (scans += Number(SCAN.test(sent.url())));
    page.on('request', count);
    const startMs = performance.now();
    for (let turn = 0; turn < 200; turn += 1) await kv.put('busy/a', String(turn));
    const dropped = page.waitForEvent('requestfailed', (sent) => WATCH.test(sent.url()));
    for (const key of ['busy/b', 'busy/c']) await kv.put(key, Buffer.alloc(2 ** 20));
    await dropped;
    await kv.put('busy/last', '');
    await untilText(list(), 'busy/last');
    page.off('request', count);
    // The bound grows with the duration, so a slow machine passes too.
    assert.ok(scans <= 3 + (performance.now() - startMs) / 1_000, `${scans} scans`);
  });

  test('stops while the tab is hidden or the switch is off, and then catches up', async () => {
    await open({ prefix: 'pause/' });
    await untilWatched('pause/..pause0');
    await setHidden(true);
    await untilWatched();
    await kv.put('pause/hidden', '');
    await setHidden(false);
    await untilText(list(), 'pause/hidden');
    await page.getByRole('switch', { name: 'Live updates', checked: true }).click();
    await untilWatched();
    await page.reload();
    await untilText(list(), 'pause/hidden');
    await kv.put('pause/off', '');
    await page.getByRole('switch', { name: 'Live updates', checked: false }).click();
    await untilText(list(), 'pause/off');
  });

  test('can be refreshed by hand if the node rejects the watch', async () => {
    const json = { error: 'The range has too many shards', code: 'TOO_LARGE' };
    await page.route(WATCH, (route) => route.fulfill({ status: 413, json }));
    await open({ prefix: 'old/' });
    await untilState(/^Unavailable: /);
    await kv.put('old/a', '');
    await click(page, 'Refresh');
    await untilText(list(), 'old/a');
    await page.unroute(WATCH);
  });

  test('resumes after a failed read and after a crash of the node', async () => {
    await open({ prefix: 'crash/' });
    await untilState(/^On$/);
    await page.route(SCAN, (route) => route.abort());
    await kv.put('crash/a', '');
    await untilText(list(), 'The node does not respond');
    await page.unroute(SCAN);
    await untilText(list(), 'crash/a');
    await untilState(/^On$/);
    await nodes.kill(0);
    await untilState(/^(Reconnecting|Waiting)/);
    await nodes.start(0);
    await kv.put('crash/b', '');
    await untilText(list(), 'crash/b');
  });
});
