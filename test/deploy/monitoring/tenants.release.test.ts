// The dashboard Tenants and the manual's billing queries, on a Prometheus that scrapes four nodes
// with 120 keyspaces. Each test continues with the cluster that the previous one left.

import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { type Call, call } from '../../harness/http-calls.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { findProgram } from '../../harness/programs.ts';
import { Prometheus } from '../../harness/prometheus.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';
import { BILLING } from './billing-queries.ts';
import { DashboardView, type Sources } from './dashboard-view.ts';
import { installGrafanaDisplay, type Row } from './grafana-display.ts';
import { TENANT_PANELS } from './shipped-files.ts';

const WAIT = { withinMs: 180_000, pollMs: 2_000 };
const IDLE = Array.from({ length: 116 }, (_, index) => String(1000 + index));
const NAMES = [...IDLE, 'busy', 'deleted', 'frozen', 'full'];
const DATA_NODES = [1, 2, 3];
/** It has no replicas, so it forwards every call. */
const PROXY = 0;
const VALUE = btoa('v'.repeat(100_000));
/** `increase()` extrapolates by up to one scrape interval at each end of a series. */
const TOLERANCE = 0.05;

const program = findProgram('prometheus');

suite('Tenants on a real cluster', { skip: program.skip, timeout: 900_000 }, () => {
  const stack = new AsyncDisposableStack();
  let nodes: PlainNodes;
  let sources: Sources;

  before(
    async () => {
      const directory = stack.adopt(await makeDirectory(), removeDirectory);
      const display = await installGrafanaDisplay(directory);
      nodes = stack.adopt(await PlainNodes.prepare({ nodes: 4 }), (one) => one.close());
      await Promise.all(DATA_NODES.map((index) => nodes.start(index)));
      await nodes.start(PROXY, '--roles=prophet');
      await nodes.untilReady([...DATA_NODES, PROXY], WAIT.withinMs);
      for (const name of NAMES) await admin('', { name, quotaBytes: 2 ** 20 });
      const targets = nodes.urls().map((url) => new URL(url).host);
      const labels = { matrixkv_cluster: 'demo' };
      const scrapeConfigs = [{ job_name: 'nodes', static_configs: [{ targets, labels }] }];
      const prometheus = await Prometheus.start(program, { scrapeConfigs });
      stack.defer(() => prometheus.close());
      sources = { prometheus, display };
    },
    { timeout: 300_000 },
  );

  after(() => stack.disposeAsync());

  test('the table has one row for each idle keyspace', async () => {
    const idle = {
      State: 'Available (green)',
      Size: '0 B',
      Quota: '1 MiB',
      'Quota used': '0% (green)',
      'Current keys': '0',
      'Request rate': '0 req/s',
      'Bytes in': '0 B',
      'Bytes out': '0 B',
    };
    await eventually(async () => {
      const rows = await table();
      assert.deepEqual(Object.keys(rows[0] ?? {}), ['Keyspace', ...Object.keys(idle)]);
      assert.deepEqual(
        rows.toSorted((a, b) => String(a['Keyspace']).localeCompare(String(b['Keyspace']))),
        NAMES.map((Keyspace) => ({ Keyspace, ...idle })),
      );
    });
  });

  test('the bill counts traffic once, whichever node serves it', async (t) => {
    const traffic = { in: 0, out: 0 };
    const exchange = async (node: number, path: string, request: object): Promise<void> => {
      const { status, body } = await etcd('busy', { node, path, request });
      assert.equal(status, 200, body);
      traffic.in += JSON.stringify(request).length;
      traffic.out += body.length;
    };
    for (const node of nodes.urls().keys())
      await exchange(node, 'kv/put', { key: btoa(`${node}`), value: VALUE });
    await exchange(1, 'kv/range', { key: btoa('0') });
    await exchange(PROXY, 'maintenance/snapshot', {});
    await etcd('invented', { node: PROXY, path: 'kv/put', request: { key: btoa('a') } });
    await eventually(async () => {
      const [bytesIn, bytesOut] = [await billed(BILLING.bytesIn), await billed(BILLING.bytesOut)];
      assertNear(bytesIn['busy'], traffic.in);
      assertNear(bytesOut['busy'], traffic.out);
      assert.deepEqual(Object.keys(bytesOut).sort(), NAMES);
      t.diagnostic(JSON.stringify({ traffic, billed: [bytesIn['busy'], bytesOut['busy']] }));
    });
  });

  test('the table and the tiles show the state and the usage of a keyspace', async (t) => {
    for (const name of ['frozen', 'full', 'deleted'])
      await etcd(name, { node: 1, path: 'kv/put', request: { key: btoa('a'), value: VALUE } });
    await admin('/frozen/configure', { readOnly: true });
    await admin('/full/configure', { quotaBytes: 80_000 });
    await eventually(async () => {
      const rows = (await table()).filter((row) => !IDLE.includes(row['Keyspace'] ?? ''));
      assert.deepEqual(rows.map((row) => Object.values(row).slice(0, 6).join(' | ')).sort(), [
        'busy | Available (green) | 391 KiB | 1 MiB | 38.1% (green) | 4',
        'deleted | Available (green) | 97.7 KiB | 1 MiB | 9.54% (green) | 1',
        'frozen | Read-only (orange) | 97.7 KiB | 1 MiB | 9.54% (green) | 1',
        'full | Full (red) | 97.7 KiB | 78.1 KiB | 125% (red) | 1',
      ]);
      for (const row of rows) t.diagnostic(JSON.stringify(row));
      const view = await DashboardView.open(sources, { keyspace: 'full' });
      assert.deepEqual(await view.read(['State', 'Size', 'Quota used', 'Current keys']), {
        State: 'Full (red)',
        Size: '97.7 KiB (blue)',
        'Quota used': '125% (red)',
        'Current keys': '1 (blue)',
      });
      assert.deepEqual(await view.emptyQueries(TENANT_PANELS), []);
    });
  });

  test('the bill has the stored bytes of every keyspace after its leader has stopped', async () => {
    const { sizeBytes } = JSON.parse((await call(`${nodes.url(0)}/v1/keyspaces/busy`)).body);
    const [leader] = await sources.prometheus.query('matrixkv_keyspace_keys{keyspace="busy"}');
    const node = nodes.urls().indexOf(`http://${leader?.metric['instance']}`);
    // The last 2 s stand for the 30 days.
    const stored = BILLING.stored.replace('[30d:1h]', '[2s:1s]').replace('(30 * 24)', '2');
    await nodes.stop(node);
    await eventually(async () => {
      assert.equal((await sources.prometheus.query('up == 0')).length, 1);
      const bytes = await billed(stored);
      assert.deepEqual(Object.keys(bytes).sort(), NAMES);
      assert.equal(bytes['busy'], sizeBytes);
    });
    assert.equal((await billed(BILLING.keys))['busy'], 4);
    await nodes.start(node);
    await nodes.untilReady(DATA_NODES, WAIT.withinMs);
  });

  test('a deleted keyspace has no series, and one without a leader is unavailable', async () => {
    await admin('/deleted', undefined, 'DELETE');
    await eventually(async () => {
      assert.deepEqual(await sources.prometheus.query('{keyspace="deleted"}'), []);
    });
    await Promise.all([nodes.kill(2), nodes.kill(3)]);
    await eventually(async () => {
      const rows = new Map((await table()).map((row) => [row['Keyspace'], row]));
      assert.partialDeepStrictEqual(rows.get('busy'), {
        State: 'Unavailable (red)',
        'Request rate': '0 req/s',
      });
      assert.partialDeepStrictEqual(rows.get('1000'), { State: 'Unavailable (red)' });
      assert.partialDeepStrictEqual(rows.get('deleted'), { State: '- (grey)' });
    });
  });

  async function admin(
    path: string,
    json?: object,
    method: Call['method'] = 'POST',
  ): Promise<void> {
    const sent = json && { body: JSON.stringify(json) };
    const { status, body } = await call(`${nodes.url(0)}/v1/keyspaces${path}`, { method, ...sent });
    assert.ok(status < 300, body);
  }

  function etcd(keyspace: string, sent: { node: number; path: string; request: object }) {
    return call(`${nodes.url(sent.node)}/v3/${sent.path}`, {
      method: 'POST',
      headers: { 'matrixkv-keyspace': keyspace },
      body: JSON.stringify(sent.request),
    });
  }

  async function table(): Promise<readonly Row[]> {
    return await (await DashboardView.open(sources, {})).readTable('Tenants');
  }

  async function billed(query: string): Promise<Record<string, number>> {
    const series = await sources.prometheus.query(query);
    return Object.fromEntries(series.map(({ metric, value }) => [metric['keyspace'], +value[1]]));
  }
});

async function eventually(check: () => Promise<void>): Promise<void> {
  await until({ ...WAIT, what: 'the assertions hold' }, () => check().then(() => ''));
}

function assertNear(actual: number | undefined, expected: number): void {
  assert.ok(Math.abs((actual ?? 0) / expected - 1) <= TOLERANCE, `${actual} is not ${expected}`);
}
