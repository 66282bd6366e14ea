// The walk-through of docs/get-started/local-cluster.md, by clicking. Each test continues with the
// cluster that the previous one left.

import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import type { Browser, Page } from 'playwright-core';
import { layoutMap } from '../../src/console/model/map-layout.ts';
import type { Shard, Store } from '../../src/lib/api/admin/cluster.ts';
import { must } from '../../src/lib/kernel/assert.ts';
import { call } from '../harness/http-calls.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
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

describe('The console of a local cluster', { skip, timeout: 600_000 }, () => {
  let cluster: LocalCluster;
  let browser: Browser;
  let page: Page;
  let violations: string[];
  let stopped: Store;
  before(async () => {
    [cluster, browser] = await Promise.all([
      LocalCluster.prepare(),
      launchBrowser(),
      buildConsole(),
    ]);
    await cluster.start('--shard-capacity', '1KiB');
    ({ page, violations } = await openTab(browser, `${cluster.url(0)}/console/`));
  });
  afterEach(() => assert.deepEqual(violations.splice(0), []));
  after(() => Promise.all([browser?.close(), cluster?.close()]));

  async function shards(): Promise<readonly Shard[]> {
    return JSON.parse((await call(`${cluster.url(0)}/v1/shards`)).body).shards;
  }

  async function stores(): Promise<readonly Store[]> {
    return JSON.parse((await call(`${cluster.url(0)}/v1/stores`)).body).stores;
  }

  async function createKey(key: string, value: string): Promise<void> {
    await follow(page, 'Keys');
    await click(page, 'New key');
    await page.getByRole('textbox', { name: 'Key' }).fill(key);
    await page.getByRole('textbox', { name: 'Value' }).fill(value);
    await confirm(page, { button: 'Save', result: /Saved as version \d+/ });
  }

  async function openNode(name: string): Promise<void> {
    await follow(page, 'Nodes');
    await follow(card(page, /nodes/), name);
  }

  /** Counts the painted pixels of a node's strip that have the colour of a kind of cell. */
  function pixelsOf(name: string, kind: 'leader' | 'follower' | 'offline'): Promise<number> {
    return page.getByRole('img', { name }).evaluate((canvas: HTMLCanvasElement, variable) => {
      const wanted = getComputedStyle(canvas).getPropertyValue(variable).slice(1);
      const pixels = canvas.getContext('2d')?.getImageData(0, 0, canvas.width, canvas.height).data;
      const colors = new Uint8Array(pixels ?? []).toHex().match(/.{8}/g) ?? [];
      return colors.filter((color) => color === `${wanted}ff`).length;
    }, `--cell-${kind}`);
  }

  test('is at the address that the cluster prints', () => {
    assert.ok(cluster.output().includes(`Web console: ${page.url()}`), cluster.output());
  });

  test('shows a new cluster as healthy, and without keys', async () => {
    await untilText(page, 'The cluster is healthy: 4 nodes are up');
    await untilText(card(page, 'Events'), "became Prophet's leader");
    await untilText(card(page, 'Replicas'), '1 shard');
    await follow(page, 'Keys');
    await untilText(page, 'No keys');
  });

  test('writes a key that another node serves', async () => {
    await createKey('greeting', 'hello');
    assert.equal((await call(`${cluster.url(3)}/v1/kv/greeting`)).body, 'hello');
    await untilText(card(page, 'Value'), 'hello');
  });

  test('shows the throughput and latency of requests to other nodes', async () => {
    await follow(page, 'Overview');
    await until({ what: 'the charts show the writes', withinMs: PATIENCE_MS }, async () => {
      await call(`${cluster.url(2)}/v1/kv/greeting`, { method: 'PUT', body: 'hello' });
      const text = (await page.locator('.readouts').allTextContents()).join();
      return /Writes[1-9].*Write p99[\d.]+ m?s/.test(text) ? '' : text;
    });
  });

  test('animates a split on the map, and logs it', async () => {
    const isAnimated = page.locator('.mark.split').first().waitFor({ state: 'attached' });
    await call(`${cluster.url(1)}/v1/kv/big`, { method: 'PUT', body: 'x'.repeat(1500) });
    await isAnimated;
    await untilText(card(page, 'Events'), 'was split off');
    await untilText(card(page, 'Replicas'), '3 shards');
  });

  test('highlights the replicas of the shard under the pointer, and opens it on a click', async () => {
    const strip = page.getByRole('img', { name: 'node0' });
    const { pitchX } = layoutMap({
      shards: 3,
      width: must((await strip.boundingBox()) ?? undefined, 'A box').width,
    });
    const position = { x: 1.5 * pitchX, y: 10 };
    await strip.hover({ position });
    await untilText(page.getByRole('tooltip'), 'big → greeting');
    await until({ what: 'three replicas are highlighted', withinMs: PATIENCE_MS }, async () => {
      const count = await page.locator('.mark.pointed').count();
      return count === 3 ? '' : `${count} are`;
    });
    await strip.click({ position });
    await page.getByRole('heading', { name: `Shard ${(await shards())[1]?.id}` }).waitFor();
  });

  test('splits a shard at a key within its range', async () => {
    await click(page, 'Split at a key');
    await page.getByRole('textbox', { name: 'Key' }).fill('zebra');
    await click(page, 'Split');
    await untilText(page.getByRole('alert'), 'The key is outside of shard');
    await page.getByRole('textbox', { name: 'Key' }).fill('c\\xFF');
    await confirm(page, { button: 'Split', result: /Split into shards \d+ and \d+/ });
    await untilText(card(page, 'Details'), 'c\\xFF');
    assert.ok((await shards()).some(({ start }) => start === btoa('c\xff')));
  });

  test('transfers the leader of a shard', async () => {
    // Prophet may be moving the shard, in which case it rejects the transfer.
    await until({ what: 'the transfer succeeds', withinMs: PATIENCE_MS }, async () => {
      await page.keyboard.press('Escape');
      await click(page, 'Transfer leader');
      const select = page.getByRole('combobox', { name: 'New leader' });
      const [storeId] = await select.selectOption({ index: 1 });
      const response = page.waitForResponse(/\/leader$/);
      await confirm(page, { button: 'Transfer', result: /node\d leads shard/ });
      const shardId = Number(page.url().split('/').at(-1));
      assert.deepEqual(await (await response).json(), { shardId, storeId: Number(storeId) });
      return '';
    });
  });

  test('finds the shard of a key', async () => {
    await follow(page, 'Shards');
    await card(page, '4 shards').waitFor();
    await page.getByRole('textbox', { name: 'Find by key' }).fill('bird');
    await untilText(card(page, '1 shard'), 'big → c\\xFF');
  });

  test('shows a killed node as down, and its replicas moving to other nodes', async () => {
    await follow(page, 'Overview');
    await untilText(page, 'The cluster is healthy');
    const candidates = (await stores()).filter(({ name }) => name !== 'node0');
    stopped = must(candidates.toSorted((a, b) => b.shards - a.shards)[0], 'A store');
    const { name } = stopped;
    assert.equal(await pixelsOf(name, 'offline'), 0);
    assert.ok((await pixelsOf(name, 'leader')) + (await pixelsOf(name, 'follower')) > 0);
    await cluster.kill(name);
    await until(
      { what: 'its replicas are offline', withinMs: PATIENCE_MS, pollMs: 250 },
      async () => ((await pixelsOf(name, 'offline')) > 0 ? '' : 'an offline cell'),
    );
    await page.locator('.mark.added').first().waitFor({ state: 'attached' });
    await untilText(page, `The cluster is degraded: ${name} is down.`);
    await page.getByRole('img', { name: `${name}: 0 replicas` }).waitFor();
    await untilText(card(page, 'Events'), /Replaced the replica of shard \d+/);
    await untilText(card(page, 'Throughput'), `without ${name}`);
    await click(page, 'Warnings');
    await untilText(card(page, 'Events'), `(${name}) is down`);
  });

  test('shows a read-only keyspace with its remedy, and its rejected writes as errors', async () => {
    const post = (path: string, body: object) =>
      call(`${cluster.url(0)}${path}`, { method: 'POST', body: JSON.stringify(body) });
    await post('/v1/keyspaces', { name: 'default' });
    await post('/v1/keyspaces/default/configure', { readOnly: true });
    await untilText(page.getByRole('status'), 'keyspace default is read-only');
    await untilText(page.getByRole('alert'), 'mkv keyspace set default --no-read-only');
    await until({ what: 'the chart shows only errors', withinMs: PATIENCE_MS }, async () => {
      await post('/v3/kv/put', { key: btoa('rejected') });
      const text = await card(page, 'Throughput').locator('.readouts').textContent();
      return /Writes0Errors[1-9]/.test(String(text)) ? '' : String(text);
    });
    await call(`${cluster.url(0)}/v1/keyspaces/default`, { method: 'DELETE' });
    await page.getByRole('alert').waitFor({ state: 'detached' });
  });

  test('has no accessibility violations on any page', async () => {
    await assertAccessible(page);
    for (const [link, text] of [
      ['Nodes', 'Disk used'],
      ['node0', 'Last heartbeat'],
      ['Shards', 'Key range'],
      [String((await shards())[0]?.id), 'Epoch'],
    ] as const) {
      await follow(page, link);
      await untilText(page, text);
      await assertAccessible(page);
    }
  });

  test('confirms a drain by keyboard, and shows why the cluster rejects it', async () => {
    // The drain cannot finish, because the only spare store is down.
    await openNode('node0');
    await page.getByRole('heading', { name: 'node0' }).waitFor();
    for (const key of ['Tab', 'Enter']) await page.keyboard.press(key);
    await page.getByRole('dialog', { name: 'Drain node0?' }).waitFor();
    await page.keyboard.press('Escape');
    await page.locator('dialog').waitFor({ state: 'detached' });
    // The focus has returned to the button.
    await page.keyboard.press('Enter');
    await page.getByRole('dialog').waitFor();
    const response = page.waitForResponse(/\/drain$/);
    for (const key of ['Tab', 'Enter']) await page.keyboard.press(key);
    await untilText(page.getByRole('alert'), (await (await response).json()).error);
    await click(page, 'Cancel');
  });

  test('decommissions a node', async () => {
    assert.equal((await cluster.local('start', stopped.name)).code, 0);
    await follow(page, 'Overview');
    await untilText(page, 'The cluster is healthy: 4 nodes are up');
    await openNode('node3');
    await click(page, 'Drain');
    await confirm(page, { button: 'Drain', result: 'node3 is draining' });
    await untilText(page.locator('.page-header'), 'Removed');
  });

  test('does not poll while its tab is hidden', async () => {
    const { page: tab } = await openTab(browser, `${cluster.url(0)}/console/`);
    await untilText(tab, 'The cluster is healthy');
    // Headless Chromium never hides a tab.
    const setHidden = (value: boolean) =>
      tab.evaluate((isHidden) => {
        Object.defineProperty(document, 'hidden', { value: isHidden, configurable: true });
        document.dispatchEvent(new Event('visibilitychange'));
      }, value);
    await setHidden(true);
    await page.waitForRequest('**/v1/cluster');
    let polls = 0;
    tab.on('request', (request) => {
      if (request.url().endsWith('/v1/cluster')) polls += 1;
    });
    // The visible tab serves as the clock.
    for (let round = 0; round < 2; round += 1) await page.waitForRequest('**/v1/cluster');
    assert.equal(polls, 0);
    await Promise.all([tab.waitForRequest('**/v1/cluster'), setHidden(false)]);
    await tab.close();
  });

  test('says that a page, node or shard does not exist', async () => {
    for (const [path, text] of [
      ['nowhere', 'The console has no such page'],
      ['nodes/99', 'There is no node 99'],
      ['shards/99999', 'There is no shard 99999'],
    ] as const) {
      await page.goto(`${cluster.url(0)}/console/#/${path}`);
      await untilText(page, text);
    }
  });

  test('shows the health as unknown and the data as stale without Prophet or the node', async () => {
    await follow(page, 'Overview');
    await untilText(page, 'The cluster is healthy: 3 nodes are up');
    await Promise.all([cluster.kill('node1'), cluster.kill('node2')]);
    await untilText(page, 'The health is unknown: Prophet has no leader');
    await untilText(card(page, 'Replicas'), 'Stale');
    assert.equal(await page.locator('.good').count(), 0);
    await cluster.kill('node0');
    await untilText(page, 'the node that serves this console is unreachable');
    await untilText(card(page, 'Throughput'), 'Stale');
  });
});
