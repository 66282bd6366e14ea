// The dashboards and alerts on a real cluster under load. Each test continues with the cluster that
// the previous one left.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { dataKey } from '../../../src/node/core/storage/keys.ts';
import { openStorage } from '../../../src/node/core/storage/open-storage.ts';
import { storeIdOf } from '../../harness/cluster-views.ts';
import { call, callJson } from '../../harness/http-calls.ts';
import { findProgram } from '../../harness/programs.ts';
import { pause, until } from '../../harness/until.ts';
import { DashboardView } from './dashboard-view.ts';
import { repeat, startCoordinationLoad, startHotKey, startLoad } from './load.ts';
import { type MonitoredCluster, startMonitoredCluster } from './monitored-cluster.ts';
import { ALERT_NAMES, PANELS, TENANT_PANELS } from './shipped-files.ts';

const WAIT = { withinMs: 90_000, pollMs: 500 };
const SCRAPE_MS = 1_000;
const DEMO = { cluster: 'demo', namespace: 'kv' };
const STORED_KEYS = Array.from({ length: 100 }, (_, index) => `stored-${index}`);
/** tenants.release.test.ts checks those of the tenants. */
const TILES = PANELS.filter((panel) => panel.type === 'stat' && !TENANT_PANELS.includes(panel));
const NO_DATA = 'No data (grey)';
const COUNT = /^[1-9]\d* \(blue\)$/;
const SECONDS = /^[\d.]+ (?:µs|ms|s|mins?) \(blue\)$/;
const ANY_COUNT = /^\d+ \(blue\)$/;

type Expected = Readonly<Record<string, string | RegExp>>;

const HEALTHY: Expected = {
  Status: 'Healthy (green)',
  'Stores up': '4 (blue)',
  'Stores unreachable': '0 (green)',
  'Leaderless shards': '0 (green)',
  'Under-replicated shards': '0 (green)',
  'Corrupt replicas': '0 (green)',
  Requests: /^[1-9][\d.]* req\/s \(blue\)$/,
  'Server errors': '0% (green)',
  'Read latency, p99': SECONDS,
  'Write latency, p99': SECONDS,
  Shards: COUNT,
  Keys: '120 (blue)',
  'Data size': /^2\d\d KiB \(blue\)$/,
  'Disk space': 'OK (green)',
  'Stores draining': '0 (blue)',
  'Operations in progress': ANY_COUNT,
  'Operations finished': COUNT,
  Splits: COUNT,
  'Nodes scraped': '4 (blue)',
  'Nodes not scraped': '0 (green)',
  'Nodes not ready': '0 (green)',
  'Youngest process': SECONDS,
  Elections: COUNT,
  'Snapshots sent': COUNT,
  'Replicas quarantined': '0 (green)',
  'Hash mismatches': '0 (green)',
  'Prophet leader': 'Elected (green)',
  'Prophet members down': '0 (green)',
  'Prophet elections': ANY_COUNT,
  'Re-replication': 'Enabled (green)',
  // The operator's own cluster has no pods.
  Ready: 'False (orange)',
  Available: 'False (red)',
  Degraded: 'True (orange)',
  Progressing: 'True (blue)',
};

/** This cluster runs no `mkv backup`, so only their promtool cases fire these alerts. */
const NEED_BACKUP_PROCESSES = new Set([
  'MatrixKVContinuousBackupLagging',
  'MatrixKVBackupIncomplete',
  'MatrixKVBackupDamaged',
  'MatrixKVBackupNotVerified',
]);

const programs = { prometheus: findProgram('prometheus'), kube: findProgram('kube') };
const skip = programs.prometheus.skip || programs.kube.skip || findProgram('cc').skip;

suite('Dashboards and alerts on a real cluster', { skip, timeout: 600_000 }, () => {
  const stack = new AsyncDisposableStack();
  const fired = new Set<string>();
  let world: MonitoredCluster;
  let deleteBackup: () => Promise<unknown>;
  let deleteKeyspace: () => Promise<unknown>;

  before(
    async () => {
      world = await startMonitoredCluster(programs, stack);
      // Counters only show the splits and moves that happen after their first scrape.
      await untilShown({ Status: 'Healthy (green)', 'Nodes scraped': '4 (blue)' });
      const body = 'x'.repeat(2_500);
      for (const key of STORED_KEYS) {
        await until({ ...WAIT, what: `${key} is stored` }, async () => {
          const { status } = await call(`${world.nodes.url(0)}/v1/kv/${key}`, {
            method: 'PUT',
            body,
          });
          return status < 300 ? '' : `status ${status}`;
        });
      }
      stack.defer(await startLoad(world.nodes.url(0)));
    },
    { timeout: 300_000 },
  );

  after(() => stack.disposeAsync());

  test('every tile shows a healthy cluster, and no alert fires', async (t) => {
    assert.deepEqual(Object.keys(HEALTHY).sort(), TILES.map(({ title }) => title).sort());
    t.diagnostic(JSON.stringify(await untilShown(HEALTHY)));
    await untilResolved();
  });

  test('selecting a node filters the bars and leaves the tiles alone', async () => {
    await untilShown({ 'Replicas by node': /^(?:[1-9]\d* \(blue\)(?:, |$)){4}$/ });
    await untilShown({ ...HEALTHY, 'Replicas by node': COUNT }, { ...DEMO, node: 'node3' });
  });

  test('other clusters stay apart, also without the labels namespace and matrixkv_cluster', async () => {
    const idle = {
      Status: 'Healthy (green)',
      'Stores up': '1 (blue)',
      'Nodes scraped': '1 (blue)',
      'Nodes not scraped': '0 (green)',
      Keys: '0 (blue)',
      Requests: '0 req/s (blue)',
      'Server errors': 'No requests (grey)',
      'Write latency, p99': 'No requests (grey)',
      Available: 'No operator data (grey)',
    };
    await untilShown(idle, { cluster: 'demo', namespace: 'other' });
    await untilShown(idle, { cluster: 'edge' });
    await untilShown(idle, { cluster: '' });
  });

  test('a cluster without any data has only grey tiles and bars', async () => {
    const titles = PANELS.filter(({ type }) => type === 'stat' || type === 'bargauge').map(
      ({ title }) => title,
    );
    await untilShown(allOf(titles, /^No (?:operator )?data \(grey\)$/), { cluster: 'missing' });
  });

  test('faults of single nodes and of the operator fire their alerts', async (t) => {
    const { nodes, solo, preload, operator } = world;
    await preload.slowSyncs(0, 300);
    const write = (url: string): Promise<unknown> =>
      call(`${url}/v1/kv/load-0`, { method: 'PUT', body: 'value' });
    await nodes.stop(3);
    await deleteFromDisk(nodes.dataDirectory(3), STORED_KEYS);
    await nodes.start(3, '--max-requests=1', '--disk-crowded-percent=1');
    await operator.stop();
    const urls = [solo.url(0), ...Array.from({ length: 8 }, () => nodes.url(3))];
    const impatient = { method: 'PUT', body: 'value', headers: { 'x-timeout-ms': '50' } } as const;
    const stop = repeat(() =>
      Promise.allSettled([...urls.map(write), call(`${solo.url(0)}/v1/kv/load-1`, impatient)]),
    );
    t.after(async () => {
      operator.start();
      await preload.slowSyncs(0, 0);
      await stop();
    });
    await untilFiring([
      /^MatrixKVHashMismatch critical: .* node\d of cluster kv\/demo /,
      /^MatrixKVCorruptReplica warning: Node node3 of cluster kv\/demo /,
      /^MatrixKVDiskFilling warning: The disk of node3 of cluster kv\/demo /,
      /^MatrixKVOverloaded warning: [\d.]+% of the requests to cluster kv\/demo /,
      /^MatrixKVSlowFsync warning: .* of cluster edge is [\d.]+m?s\.$/,
      /^MatrixKVRequestsFailing critical: [\d.]+% of the requests to cluster edge /,
      /^MatrixKVOperatorNotReconciling warning: Operator system\/release /,
    ]);
    await untilShown({
      Status: 'Requests failing (red)',
      'Disk space': 'Crowded (orange)',
      'Server errors': /^[\d.]+% \(red\)$/,
      'Replicas quarantined': /^[1-9]\d* \(orange\)$/,
      'Hash mismatches': /^[1-9]\d* \(red\)$/,
      Available: 'No operator data (grey)',
    });
  });

  // The crowded node3 receives no replicas, so Prophet can neither finish a drain nor repair.
  test('a planned drain is blue', async () => {
    const url = world.nodes.url(0);
    await untilShown({ Status: 'Healthy (green)' });
    const drain = `${url}/v1/stores/${await storeIdOf(url, 'node2')}/drain`;
    const { status, body } = await call(drain, { method: 'POST' });
    assert.equal(status, 202, body);
    await untilShown({
      Status: 'Draining (blue)',
      'Stores draining': '1 (blue)',
      'Stores up': '3 (blue)',
      'Stores unreachable': '0 (green)',
      'Leaderless shards': '0 (green)',
      'Under-replicated shards': '0 (green)',
      'Server errors': '0% (green)',
    });
    await callJson(drain, { method: 'DELETE' });
  });

  test('a stopped node degrades the cluster, and a crash loop fires its alert', async (t) => {
    const { nodes, solo } = world;
    await nodes.kill(2);
    const crash = async (): Promise<void> => {
      await solo.kill(0);
      await solo.start(0);
      await solo.untilReady([0], WAIT.withinMs);
      await pause(SCRAPE_MS);
    };
    t.after(repeat(crash));
    await untilFiring([
      /^MatrixKVNodeRestarting warning: .* of cluster edge has restarted \d+ times /,
      /^MatrixKVProphetMemberDown warning: .* cannot reach 1 of its members in cluster kv\/demo\.$/,
      /^MatrixKVTargetAbsent warning: Scrapes of node2 fail in cluster kv\/demo\.$/,
      /^MatrixKVStoreDown warning: .* from 1 of the stores of cluster kv\/demo\. /,
      /^MatrixKVShardUnderReplicated warning: \d+ shards of cluster kv\/demo /,
    ]);
    await untilShown({
      Status: 'Degraded (orange)',
      'Stores up': '3 (blue)',
      'Stores unreachable': '1 (orange)',
      'Leaderless shards': '0 (green)',
      'Under-replicated shards': /^[1-9]\d* \(orange\)$/,
      'Nodes not scraped': '1 (orange)',
      'Prophet members down': '1 (orange)',
      'Prophet leader': 'Elected (green)',
    });
  });

  test("without a Prophet leader, the tiles of Prophet's view are grey", async () => {
    // The next test's alerts become pending meanwhile.
    await world.discoverNeglected(true);
    deleteBackup = await world.operator.createStaleBackup();
    deleteKeyspace = await world.operator.createUnreadyKeyspace();
    await world.nodes.kill(1);
    await untilFiring([
      /^MatrixKVProphetWithoutLeader critical: .* cluster kv\/demo\./,
      /^MatrixKVShardWithoutLeader critical: At least \d+ shards of cluster kv\/demo /,
    ]);
    const unknown = [
      'Stores up',
      'Stores unreachable',
      'Stores draining',
      'Shards',
      'Keys',
      'Data size',
      'Leaderless shards',
      'Under-replicated shards',
      'Corrupt replicas',
      'Operations in progress',
      'Re-replication',
      'Prophet members down',
    ];
    await untilShown({
      ...allOf(unknown, NO_DATA),
      Status: 'No Prophet leader (red)',
      'Prophet leader': 'None (red)',
      'Nodes not scraped': '2 (orange)',
    });
  });

  test('an expiring certificate, a stale policy or backup, and many shards fire their alerts', async () => {
    await untilFiring([
      /^MatrixKVCertificateExpiring critical: The certificate of \S+ of cluster tls\/.* expires in 23h /,
      /^MatrixKVAccessPolicyStale warning: The access policy of \S+ of cluster tls\/.* is [\d. ms]+ old\./,
      /^MatrixKVBackupStale warning: MatrixKVBackup kv\/nightly has missed /,
      /^MatrixKVKeyspaceNotReady warning: MatrixKVKeyspace kv\/tenant is not ready/,
      /^MatrixKVShardLimitNear warning: There are 90000 shards in cluster large\//,
    ]);
    await Promise.all([deleteBackup(), deleteKeyspace()]);
    await world.discoverNeglected(false);
  });

  test('a keyspace near its quota fires an alert, and a full one another', async () => {
    const { nodes } = world;
    await nodes.stop(3);
    await Promise.all([1, 2, 3].map((index) => nodes.start(index)));
    await untilShown({ Status: 'Healthy (green)', 'Disk space': 'OK (green)' });
    const post = async (path: string, body: object): Promise<void> => {
      const response = await fetch(nodes.url(0) + path, {
        method: 'POST',
        body: JSON.stringify(body),
      });
      assert.ok(response.ok, await response.text());
    };
    await post('/v1/keyspaces', { name: 'default', quotaBytes: 100_000 });
    await post('/v3/kv/put', { key: btoa('key'), value: btoa('x'.repeat(95_000)) });
    await untilFiring([
      /^MatrixKVKeyspaceFilling warning: Keyspace default of cluster kv\/demo uses 95% /,
    ]);
    await post('/v1/keyspaces/default/configure', { quotaBytes: 90_000 });
    await untilFiring([/^MatrixKVKeyspaceFull critical: Keyspace default of .* limit "quota"/]);
    await untilShown({ Status: 'Keyspace full (red)' });
    await post('/v1/keyspaces/default/configure', { quotaBytes: 1_000_000 });

    await post('/v1/keyspaces', { name: 'large' });
    for (let key = 0; key < 160; key += 1) {
      const body = JSON.stringify({ key: btoa(String(key).padEnd(4000, 'x')) });
      const headers = { 'matrixkv-keyspace': 'large' };
      await call(`${nodes.url(0)}/v3/kv/put`, { method: 'POST', headers, body });
    }
    await untilFiring([/^MatrixKVIndexMemoryFilling warning: Node node\d of cluster kv\/demo /]);
    await call(`${nodes.url(0)}/v1/keyspaces/large`, { method: 'DELETE' });
  });

  test('a hot key fires an alert', async (t) => {
    t.after(startHotKey(world.solo.url(0)));
    await untilFiring([/^MatrixKVHotShard warning: One shard of cluster edge /]);
  });

  test('every alert has fired, and all resolve when the faults end', async (t) => {
    await untilResolved();
    for (const alert of fired) t.diagnostic(alert);
    assert.deepEqual(
      new Set([...fired].map((text) => text.split(' ')[0])),
      new Set(ALERT_NAMES.filter((name) => !NEED_BACKUP_PROCESSES.has(name))),
    );
  });

  test('every query of every panel returns data', async (t) => {
    t.after(await startCoordinationLoad(world.nodes.url(0), STORED_KEYS));
    const view = await DashboardView.open(world, DEMO);
    await until({ ...WAIT, what: 'all queries return data' }, async () =>
      (await view.emptyQueries()).join('\n'),
    );
  });

  test('targets that vanish from discovery fire an alert, and leave no stale tile', async () => {
    await world.discover([0, 1, 2]);
    await untilFiring([/^MatrixKVTargetAbsent warning: .* missing from service discovery in/]);
    await world.discover([]);
    await untilFiring([/^MatrixKVTargetAbsent critical: All nodes of cluster kv\/demo /]);
    const current = TILES.filter(
      ({ targets }) => !/increase|operator_/.test(targets[0]?.expr ?? ''),
    );
    await untilShown(
      allOf(
        current.map(({ title }) => title),
        NO_DATA,
      ),
    );
  });

  /** Waits until all of these panels show the expected text and color at the same time. */
  async function untilShown(
    expected: Expected,
    selected: Record<string, string> = DEMO,
  ): Promise<object> {
    let shown: Record<string, string> = {};
    await until({ ...WAIT, what: 'the panels show the expected values' }, async () => {
      shown = await (await DashboardView.open(world, selected)).read(Object.keys(expected));
      return Object.entries(expected)
        .filter(([title, want]) => !matches(shown[title] ?? '', want))
        .map(([title, want]) => `${title} shows ${shown[title]} instead of ${want}`)
        .join('; ');
    });
    return shown;
  }

  /** Waits until each pattern has matched a firing alert, not necessarily at the same time. */
  async function untilFiring(patterns: readonly RegExp[]): Promise<void> {
    const missing = new Set(patterns);
    await until({ ...WAIT, what: 'the alerts fire' }, async () => {
      const alerts = await firingAlerts();
      for (const pattern of missing) {
        const alert = alerts.find((text) => pattern.test(text));
        if (alert === undefined) continue;
        fired.add(alert);
        missing.delete(pattern);
      }
      return missing.size === 0 ? '' : `${[...missing].join(' ')} in:\n${alerts.join('\n')}`;
    });
  }

  async function untilResolved(): Promise<void> {
    await until({ ...WAIT, what: 'no alert fires' }, async () => (await firingAlerts()).join('\n'));
  }

  async function firingAlerts(): Promise<readonly string[]> {
    const { alerts } = await world.prometheus.get<{ alerts: Alert[] }>('alerts');
    return alerts
      .filter(({ state }) => state === 'firing')
      .map(
        ({ labels, annotations }) =>
          `${labels.alertname} ${labels.severity}: ${annotations.description}`,
      );
  }
});

interface Alert {
  readonly state: string;
  readonly labels: Readonly<Record<'alertname' | 'severity', string>>;
  readonly annotations: { readonly description: string };
}

function matches(text: string, expected: string | RegExp): boolean {
  return typeof expected === 'string' ? text === expected : expected.test(text);
}

function allOf(titles: readonly string[], expected: string | RegExp): Expected {
  return Object.fromEntries(titles.map((title) => [title, expected]));
}

/** No checksum reveals a missing key, so only the consistency check finds this corruption. */
async function deleteFromDisk(dataDirectory: string, keys: readonly string[]): Promise<void> {
  const directory = join(dataDirectory, 'db');
  const engine = await openStorage({
    directory,
    clock: new SystemClock(),
    observer: NOOP_OBSERVER,
  });
  await engine.write(keys.map((key) => ({ type: 'delete', key: dataKey(Buffer.from(key)) })));
  await engine.close();
}
