// Twenty kube-apiservers share three data pods. They connect in the three ways of
// docs/operate/kubernetes-keyspaces.md: from the cluster's namespace, from another namespace, and
// through one load balancer, for which a NodePort stands in.

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { must } from '../../../src/lib/kernel/assert.ts';
import { countEtcdKeys } from '../../harness/outside-clients.ts';
import { pause, until } from '../../harness/until.ts';
import { shareCpuByRequests } from '../cpu-shares.ts';
import {
  changeCluster,
  createDatabase,
  dataPods,
  deleteDatabase,
  destroyWithVolume,
  mkv,
  NAMESPACE,
  type Shard,
  type Store,
  untilWhole,
} from '../database.ts';
import { HostedControlPlane, type Tenant } from '../hosted-control-plane.ts';
import { applyKeyspace, untilKeyspaceReady } from '../keyspaces.ts';
import { apply, isReady, kubectl } from '../kubernetes.ts';
import { seconds, withEvidence } from '../load.ts';
import { killProgram } from '../machines.ts';
import type { Outage } from '../outage-log.ts';
import { exposeDatabase, outsideTls, readNodeAddress } from '../outside.ts';
import { needsMachines } from '../session.ts';
import { attribute, noteFault } from '../timeline.ts';
import { readEtcdCredentials } from '../tls-checks.ts';

const COUNT = 20;
/** More at once would starve each other, and the database. */
const BATCH_SIZE = 2;
const OTHER_NAMESPACE = 'team-a';
/** About one write per second to each control plane. */
const PACE_MS = 4_000;
/**
 * The workers offer eight cores, and the requests divide the two real ones. With less, a data pod
 * stalls for seconds when all API servers reconnect to it at once.
 */
const CPU = { database: '1200m', tenant: '30m', controllers: '15m', proxy: '200m' };
const OUTAGE_MS_MAX = 5_000;
const MEASURE_MS = 30_000;
const WAIT = { withinMs: 300_000, pollMs: 3_000 };

test('twenty control planes outlast the loss of a pod and a volume', needsMachines(), (context) =>
  withEvidence(context, async () => {
    // Even after a failure, because their pods would starve the scenarios that follow.
    context.after(deleteTenants);
    // Without a request, it would take seconds to remove a lost pod from a Service.
    const proxy = ['daemonset/kube-proxy', '-n', 'kube-system'];
    await kubectl('set', 'resources', ...proxy, `--requests=cpu=${CPU.proxy}`);
    const host = await readNodeAddress();
    await createDatabase({
      prophetPods: 1,
      dataPods: 3,
      cpu: CPU.database,
      tls: await outsideTls(host),
    });
    const port = await exposeDatabase();
    const tenants = await createTenants(`https://${host}:${port}`);
    const planes = await inBatches(tenants, HostedControlPlane.startApiServer);
    await checkIsolation(tenants, { host, port });
    await inBatches(planes, (plane) => plane.startLeaderElection({ cpu: CPU.controllers }));
    await inBatches(planes, (plane) => plane.startLoad({ paceMs: PACE_MS }));
    await shareCpuByRequests();
    await reportUsage(context);

    const restarts = await inBatches(planes, (plane) => plane.untilLeading());
    const start = Date.now();
    await killPod(await readBusiestStore());
    context.diagnostic(`the volume's replicas are back after ${seconds(await loseVolume())}`);
    await reportUsage(context);
    const end = Date.now();
    const restartsAfter = await inBatches(planes, (plane) => plane.untilLeading());

    // The loads start and finish on a saturated machine, which is no outage of the database.
    const outages = (await finishLoads(context, planes))
      .filter((outage) => outage.end >= start && outage.start <= end)
      .toSorted((a, b) => lengthOf(b) - lengthOf(a));
    for (const outage of outages.slice(0, 10))
      context.diagnostic(attribute(outage.keyspace, outage));
    const deposed = planes
      .filter((_, at) => restartsAfter[at] !== restarts[at])
      .map(({ keyspace }) => keyspace);
    context.diagnostic(`controller managers that lost their leadership: ${deposed.length}`);
    const longestMs = Math.max(0, ...outages.map(lengthOf));
    assert.ok(longestMs < OUTAGE_MS_MAX, `The longest outage took ${seconds(longestMs)}`);
    assert.deepEqual(deposed, [], 'Controller managers have lost their leadership');
  }),
);

async function deleteTenants(): Promise<void> {
  for (const namespace of [OTHER_NAMESPACE, NAMESPACE]) {
    await kubectl('delete', 'mkvkeyspace', '--all', '-n', namespace, '--timeout=120s');
  }
  await kubectl('delete', 'namespace', OTHER_NAMESPACE, '--ignore-not-found', '--timeout=120s');
  await deleteDatabase();
}

async function createTenants(loadBalancer: string): Promise<readonly Tenant[]> {
  await apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: OTHER_NAMESPACE } });
  await changeCluster({ allowedNamespaces: [{ name: OTHER_NAMESPACE, maxQuota: '256Mi' }] });
  const tenants = Array.from({ length: COUNT }, (_, index) => ({
    keyspace: `plane-${index}`,
    namespace: index % 2 === 0 ? NAMESPACE : OTHER_NAMESPACE,
    cpu: CPU.tenant,
    ...(index % 3 === 0 && { endpoint: loadBalancer }),
  }));
  for (const { keyspace, namespace } of tenants) await applyKeyspace(keyspace, namespace);
  for (const { keyspace, namespace } of tenants) await untilKeyspaceReady(keyspace, namespace);
  return tenants;
}

/** Each certificate asks for each keyspace, by the host name that selects it. */
async function checkIsolation(
  tenants: readonly Tenant[],
  address: { readonly host: string; readonly port: number },
): Promise<void> {
  for (const reader of tenants) {
    const { ca, cert, key } = await readEtcdCredentials(reader.keyspace, reader.namespace);
    for (const owner of tenants) {
      const name = `${storedNameOf(owner)}-etcd.${NAMESPACE}.svc`;
      const count = countEtcdKeys({ ...address, ca }, { name, cert, key });
      if (owner === reader) assert.ok((await count) > 0, name);
      else await assert.rejects(count, /permission denied/, `${reader.keyspace} reads ${name}`);
    }
  }
}

function storedNameOf({ keyspace, namespace }: Tenant): string {
  return namespace === NAMESPACE ? keyspace : `${namespace.length}ns-${namespace}-${keyspace}`;
}

async function readBusiestStore(): Promise<Store> {
  const stores: readonly Store[] = JSON.parse(await mkv('stores', '--output=json'));
  return must(stores.toSorted((a, b) => b.leaders - a.leaders)[0], 'The cluster has a store');
}

/** Kills the process first, so that it hands over no leadership. */
async function killPod({ name }: Store): Promise<void> {
  const find = async () => (await dataPods()).find(({ metadata }) => metadata.name === name);
  const killed = must(await find(), `${name} exists`);
  using _ = noteFault(`kill ${name}`);
  await killProgram(killed);
  await kubectl('delete', 'pod', name, '-n', NAMESPACE);
  await until({ what: `${name} is replaced`, ...WAIT }, async () => {
    const pod = await find();
    return pod !== undefined && pod.metadata.uid !== killed.metadata.uid && isReady(pod)
      ? ''
      : 'its pod';
  });
  await untilWhole(WAIT.withinMs);
}

/** Resolves with the milliseconds until all shards have three other voters. */
async function loseVolume(): Promise<number> {
  const lost = await readBusiestStore();
  using _ = noteFault(`destroy ${lost.name} with its volume`);
  await destroyWithVolume(lost.name);
  const tookMs = await until({ what: 'all replicas are replaced', ...WAIT }, async () => {
    const shards: readonly Shard[] = JSON.parse(await mkv('shards', '--output=json'));
    const thin = shards.filter(({ replicas }) => {
      const voters = replicas.filter(
        ({ role, storeId }) => role === 'voter' && storeId !== lost.id,
      );
      return voters.length !== 3;
    });
    return thin.map(({ id }) => `shard ${id}`).join(', ');
  });
  await untilWhole(WAIT.withinMs);
  return tookMs;
}

async function reportUsage(context: TestContext): Promise<void> {
  const names = (await dataPods()).map(({ metadata }) => metadata.name);
  const lines = names.map(async (name) => {
    const before = await readUsage(name);
    await pause(MEASURE_MS);
    const { at, cpuMs, peakKiB, residentKiB } = await readUsage(name);
    const cores = ((cpuMs - before.cpuMs) / (at - before.at)).toFixed(2);
    const memory = `${Math.round(residentKiB / 1024)} MiB, at most ${Math.round(peakKiB / 1024)}`;
    return `${name}: ${cores} cores, ${seconds(cpuMs)} of CPU since its start, ${memory}`;
  });
  for (const line of await Promise.all(lines)) context.diagnostic(line);
}

/** The node is process 1 of its pod. */
async function readUsage(
  pod: string,
): Promise<Record<'at' | 'cpuMs' | 'peakKiB' | 'residentKiB', number>> {
  const files = ['/proc/1/stat', '/proc/1/status'];
  const text = await kubectl('exec', '-n', NAMESPACE, pod, '--', 'cat', ...files);
  const [userTicks, systemTicks] = text.slice(text.indexOf(')')).split(' ').slice(12, 14);
  return {
    at: performance.now(),
    cpuMs: 10 * (Number(userTicks) + Number(systemTicks)),
    peakKiB: Number(/^VmHWM:\s+(\d+)/m.exec(text)?.[1]),
    residentKiB: Number(/^VmRSS:\s+(\d+)/m.exec(text)?.[1]),
  };
}

/** Reports the sums, because the details of twenty loads would fill the screen. */
async function finishLoads(
  context: TestContext,
  planes: readonly HostedControlPlane[],
): Promise<readonly (Outage & { readonly keyspace: string })[]> {
  const reports = await inBatches(planes, (plane) => plane.finishLoad({ diagnostic: () => {} }));
  const sumOf = (field: 'acknowledged' | 'events' | 'failures'): number =>
    reports.reduce((sum, report) => sum + report[field], 0);
  context.diagnostic(`checked: ${sumOf('acknowledged')} writes, ${sumOf('events')} events`);
  context.diagnostic(`failed requests: ${sumOf('failures')}`);
  return planes.flatMap(({ keyspace }, at) =>
    must(reports[at], 'Each load has a report').outages.map((outage) => ({ ...outage, keyspace })),
  );
}

function lengthOf({ start, end }: Outage): number {
  return end - start;
}

async function inBatches<Item, Result>(
  items: readonly Item[],
  start: (item: Item) => Promise<Result>,
): Promise<readonly Result[]> {
  const results: Result[] = [];
  for (let first = 0; first < items.length; first += BATCH_SIZE) {
    results.push(...(await Promise.all(items.slice(first, first + BATCH_SIZE).map(start))));
  }
  return results;
}
