// A cluster in the shape that the Kubernetes operator creates: Prophet runs on its own node, and
// the data nodes have zones. Each test continues with the cluster that the previous one left.

import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import type { Browser, Page } from 'playwright-core';
import type { Shard } from '../../src/lib/api/admin/cluster.ts';
import { call } from '../harness/http-calls.ts';
import { PlainNodes } from '../harness/plain-nodes.ts';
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

describe('The console of a cluster with separate roles', { skip, timeout: 600_000 }, () => {
  let nodes: PlainNodes;
  let browser: Browser;
  let page: Page;
  let violations: string[];
  let lostPage: string;
  before(async () => {
    [nodes, browser] = await Promise.all([
      PlainNodes.prepare({ nodes: 3 }),
      launchBrowser(),
      buildConsole(),
    ]);
    await start(0, '--roles', 'prophet');
    await nodes.untilAlive(0, PATIENCE_MS);
    ({ page, violations } = await openTab(browser, `${nodes.url(0)}/console/`));
  });
  afterEach(() => assert.deepEqual(violations.splice(0), []));
  after(() => Promise.all([browser?.close(), nodes?.close()]));

  async function start(index: number, ...flags: readonly string[]): Promise<void> {
    const shared = ['--initial-prophet', `node0=${nodes.peerAddress(0)}`, '--max-replicas', '1'];
    await nodes.start(index, ...shared, ...flags);
  }

  async function stateOf(name: string): Promise<string> {
    const { stores } = JSON.parse((await call(`${nodes.url(0)}/v1/stores`)).body);
    return stores.find((store: { name: string }) => store.name === name).state;
  }

  test('shows a cluster without stores as starting', async () => {
    await untilText(page, 'The cluster is starting');
    await untilText(card(page, 'Replicas'), 'No shards yet');
  });

  test('groups the nodes by zone, and lists the node that only runs Prophet', async () => {
    await start(1, '--roles', 'data', '--labels', 'zone=west');
    await start(2, '--roles', 'data', '--labels', 'zone=east');
    await untilText(page, 'The cluster is healthy: 3 nodes are up');
    const names = await page.locator('.zone :is(h3, a)').allTextContents();
    assert.deepEqual(names, ['east', 'node2', 'west', 'node1', 'Prophet only', 'node0']);
    await follow(card(page, 'Replicas'), 'node0');
    await untilText(card(page, 'Details'), 'this node holds no data');
  });

  test('names an unavailable keyspace and its node, and lists the others', async () => {
    const names = ['a', 'b', 'c', 'd'];
    for (const name of names) {
      const body = JSON.stringify({ name });
      const created = await call(`${nodes.url(1)}/v1/keyspaces`, { method: 'POST', body });
      assert.equal(created.status, 201, created.body);
    }
    await until({ what: 'both data nodes have keyspaces', withinMs: PATIENCE_MS }, async () => {
      const { body } = await call(`${nodes.url(0)}/v1/shards`);
      const shards: Shard[] = JSON.parse(body).shards;
      const settled = shards.filter(({ keyspace, replicas }) => keyspace && replicas.length === 1);
      return new Set(settled.map(({ leaderStoreId }) => leaderStoreId)).size === 2 ? '' : body;
    });
    await nodes.kill(2);
    await page.goto(`${nodes.url(0)}/console/#/keyspaces`);
    await page
      .getByRole('row', { name: /^\w Available / })
      .first()
      .waitFor();
    await untilText(page.getByRole('alert'), /because node2 is unreachable/);
    assert.deepEqual((await page.locator('td:first-child').allTextContents()).sort(), names);
    assert.equal(await page.locator('td:nth-child(2)').first().textContent(), 'Unavailable');
    await assertAccessible(page);
    await follow(page, 'Overview');
    await untilText(page.getByRole('status'), /Requests may fail: keyspaces? \w.* unavailable/);
    const notice = page.getByRole('alert').first();
    await notice.getByRole('link').first().click();
    await untilText(page.locator('.page-header'), 'Unavailable');
    await untilText(notice, /start node2, or if the data is lost, run mkv keyspace give-up/);
    lostPage = page.url();
    await follow(notice, 'node2');
    await page.getByRole('heading', { name: 'node2' }).waitFor();
  });

  test('starts and cancels a drain', async () => {
    // Prophet does not finish the drain of a disconnected store until it is down, after 5 minutes.
    await follow(page, 'Nodes');
    await follow(page, 'node2');
    await untilText(page.locator('.page-header'), 'Disconnected');
    await click(page, 'Drain');
    await confirm(page, { button: 'Drain', result: 'node2 is draining' });
    assert.equal(await stateOf('node2'), 'draining');
    await click(page, 'Cancel drain');
    await confirm(page, { button: 'Return to service', result: 'node2 is back in service' });
    assert.notEqual(await stateOf('node2'), 'draining');
  });

  test('shows the keys of a keyspace without a reload once its node is back', async () => {
    await page.goto(lostPage);
    await untilText(page, 'No keys to show');
    await start(2, '--roles', 'data', '--labels', 'zone=east');
    await untilText(page, 'The keyspace is empty');
    assert.equal(await page.getByRole('alert').count(), 0);
  });
});
