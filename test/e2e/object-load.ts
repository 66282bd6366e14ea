// Runs in a pod, and loads a hosted kube-apiserver: it creates, changes and deletes objects, and
// watches them. With --scale it also scales a Deployment, and with --relist its watches may expire.
// After SIGTERM it compares the acknowledged writes with the events and the stored objects, and
// prints one line of JSON.

import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { type Outage, OutageLog } from './outage-log.ts';

export interface ObjectLoadReport {
  readonly acknowledged: number;
  readonly failures: number;
  readonly lastFailure: string;
  /** The longest time for which one writer had no success. */
  readonly longestOutageMs: number;
  readonly outages: readonly Outage[];
  readonly events: number;
  /** The first of the violations. Lost writes precede all others. */
  readonly violations: readonly string[];
}

interface Item {
  readonly metadata: { readonly name: string; readonly resourceVersion: string };
  readonly items?: readonly Item[];
  readonly status?: { readonly replicas?: number };
}

/** What one watcher has seen. */
interface View {
  /** Versions by name. */
  objects: Map<string, string>;
  /** `NAME VERSION`, or `NAME deleted`. */
  readonly changes: Set<string>;
  version: string;
  /** The versions that a new list has skipped: those after the first, up to the second. */
  readonly gaps: [number, number][];
}

const NAMESPACE = '/api/v1/namespaces/default';
const DEPLOYMENTS = '/apis/apps/v1/namespaces/default/deployments';
const RETRY_MS = 250;
const CALL_MS = 30_000;
const SETTLE_MS = 60_000;
const LISTED_MAX = 10;

const [server = '', tokenFile = '', pace] = process.argv.slice(2);
const paceMs = Number(pace);
const authorization = `Bearer ${readFileSync(tokenFile, 'utf8')}`;
const report = { acknowledged: 0, failures: 0, lastFailure: '', events: 0 };
const logs: OutageLog[] = [];
const losses: string[] = [];
const violations = new Set<string>();
let isStopped = false;
process.on('SIGTERM', () => {
  isStopped = true;
});

const labels = { app: 'scaled' };
const template = { metadata: { labels }, spec: { containers: [{ name: 'app', image: 'none' }] } };
const spec = { replicas: 0, selector: { matchLabels: labels }, template };
await call(DEPLOYMENTS, { method: 'POST', body: { metadata: { name: 'scaled' }, spec } });
// The API server has no watch cache for Secrets here, so that watch is one of the keyspace itself.
const [configMaps, secrets] = [await watch('configmaps'), await watch('secrets')];
const pods = await watch('pods');
const [ofConfigMaps, ofSecrets] = await Promise.all([
  write('configmaps'),
  write('secrets'),
  process.argv.includes('--scale') ? scale() : undefined,
]);
await check('configmaps', { view: configMaps, acknowledged: ofConfigMaps });
await check('secrets', { view: secrets, acknowledged: ofSecrets });
await check('pods', { view: pods, acknowledged: [] });
const listed = [...losses, ...violations].slice(0, LISTED_MAX);
const result: ObjectLoadReport = {
  ...report,
  longestOutageMs: Math.max(...logs.map(({ longestMs }) => longestMs)),
  outages: logs.flatMap(({ outages }) => outages),
  violations: listed,
};
process.stdout.write(`${JSON.stringify(result)}\n`, () => process.exit(0));

/** Returns the acknowledged changes. No request is retried. */
async function write(plural: string): Promise<readonly string[]> {
  const acknowledged: string[] = [];
  const log = new OutageLog();
  logs.push(log);
  const send: typeof call = (path, request) => log.track(() => call(path, request));
  const succeed = (change: string): void => {
    acknowledged.push(change);
    report.acknowledged += 1;
  };
  for (let number = 0; !isStopped; number += 1) {
    const name = `object-${number}`;
    const path = `${NAMESPACE}/${plural}`;
    try {
      const { metadata } = await send(path, { method: 'POST', body: { metadata: { name } } });
      succeed(`${name} ${metadata.resourceVersion}`);
      const body = { metadata, data: { value: 'x'.repeat(1_024) } };
      const changed = await send(`${path}/${name}`, { method: 'PUT', body });
      succeed(`${name} ${changed.metadata.resourceVersion}`);
      if (isDeleted(name)) {
        await send(`${path}/${name}`, { method: 'DELETE' });
        succeed(`${name} deleted`);
      }
    } catch (error) {
      fail(error);
      // An outage lasts until the next success, so the usual pause would count as a part of it.
      await pause(Math.min(paceMs, RETRY_MS));
      continue;
    }
    await pause(paceMs);
  }
  return acknowledged;
}

/** Each step waits for the controllers, and prints a line that the scenario waits for. */
async function scale(): Promise<void> {
  for (let step = 1; !isStopped; step += 1) {
    const replicas = step % 2 === 0 ? 1 : 5;
    const body = { metadata: { name: 'scaled' }, spec: { replicas } };
    const isReached = await eventually(async () => {
      await call(`${DEPLOYMENTS}/scaled/scale`, { method: 'PUT', body });
      const { status } = await call(`${DEPLOYMENTS}/scaled`);
      return status?.replicas === replicas && pods.objects.size === replicas;
    });
    if (isReached) console.log(`Scaled ${step} times`);
    else violations.add(`The Deployment did not reach ${replicas} pods`);
    await pause(20 * paceMs);
  }
}

/** The watch resumes from its last version. */
async function watch(plural: string): Promise<View> {
  const list = await call(`${NAMESPACE}/${plural}`);
  const { resourceVersion: version } = list.metadata;
  const view: View = { objects: versionsIn(list), changes: new Set(), version, gaps: [] };
  const relist = async (): Promise<void> => {
    const again = await call(`${NAMESPACE}/${plural}`);
    const objects = versionsIn(again);
    for (const name of view.objects.keys())
      if (!objects.has(name)) view.changes.add(`${name} deleted`);
    view.gaps.push([Number(view.version), Number(again.metadata.resourceVersion)]);
    view.objects = objects;
    view.version = again.metadata.resourceVersion;
  };
  const follow = async (): Promise<void> => {
    const url = `${server}${NAMESPACE}/${plural}?watch=true&resourceVersion=${view.version}`;
    const { body } = await fetch(url, { headers: { authorization } });
    for await (const line of createInterface({ input: Readable.from(body ?? []) })) {
      const { type, object } = JSON.parse(line);
      // The API server has lost its own watch of the keyspace, and with it its history.
      if (object?.reason === 'Expired') {
        if (process.argv.includes('--relist')) return await relist();
        violations.add(`The watch of ${plural} has expired`);
      }
      if (type === undefined || type === 'ERROR') throw new Error(`Watch of ${plural}: ${line}`);
      const { name, resourceVersion } = object.metadata;
      if (Number(resourceVersion) <= Number(view.version)) violations.add(`Out of order: ${line}`);
      if (type === 'DELETED') view.objects.delete(name);
      else view.objects.set(name, resourceVersion);
      view.changes.add(`${name} ${type === 'DELETED' ? 'deleted' : resourceVersion}`);
      view.version = resourceVersion;
      report.events += 1;
    }
  };
  void (async () => {
    for (;;)
      await follow()
        .catch(fail)
        .then(() => pause(RETRY_MS));
  })();
  return view;
}

async function check(
  plural: string,
  { view, acknowledged }: { readonly view: View; readonly acknowledged: readonly string[] },
): Promise<void> {
  let stored = new Map<string, string>();
  const isEqual = await eventually(async () => {
    stored = versionsIn(await call(`${NAMESPACE}/${plural}`));
    const hasLast = acknowledged.slice(-1).every((change) => view.changes.has(change));
    return hasLast && isDeepStrictEqual(stored, view.objects);
  });
  if (!isEqual) violations.add(`The watcher of ${plural} has not reached the stored objects`);
  let written = 0;
  for (const change of acknowledged) {
    const [name = '', version] = change.split(' ');
    // A delete returns no version, and directly follows the object's last write.
    if (version !== 'deleted') written = Number(version);
    const isInGap = view.gaps.some(([after, upTo]) => after < written && written <= upTo);
    if (!isInGap && !view.changes.has(change)) violations.add(`Missed in ${plural}: ${change}`);
    const isKept =
      version === 'deleted'
        ? !stored.has(name)
        : isDeleted(name) || Number(stored.get(name)) >= Number(version);
    if (!isKept) losses.push(`Lost in ${plural}: ${change}`);
  }
}

/** The writers delete every third object. */
function isDeleted(name: string): boolean {
  return Number(name.split('-')[1]) % 3 === 0;
}

function versionsIn({ items = [] }: Item): Map<string, string> {
  return new Map(items.map(({ metadata }) => [metadata.name, metadata.resourceVersion]));
}

async function eventually(holds: () => Promise<boolean>): Promise<boolean> {
  const deadline = performance.now() + SETTLE_MS;
  while (performance.now() < deadline) {
    if (await holds().catch(fail)) return true;
    await pause(RETRY_MS);
  }
  return false;
}

async function call(
  path: string,
  { method = 'GET', body }: { readonly method?: string; readonly body?: object } = {},
): Promise<Item> {
  const response = await fetch(`${server}${path}`, {
    method,
    headers: { authorization, 'content-type': 'application/json' },
    body: body === undefined ? null : JSON.stringify(body),
    signal: AbortSignal.timeout(CALL_MS),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
  return JSON.parse(text);
}

function fail(error: unknown): false {
  report.failures += 1;
  report.lastFailure = `${new Date().toISOString()} ${error}`;
  console.error(report.lastFailure);
  return false;
}
