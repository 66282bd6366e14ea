// Collects the files of `mkv debug bundle`. The cluster is probably unhealthy, so each request may
// fail by itself. Only routes of the `monitor` permission are read, which return no secrets.

import { forEachConcurrently } from '../../lib/backup/tasks/task-group.ts';
import { SystemClock } from '../../lib/kernel/clock.ts';
import { messageOf } from '../../lib/kernel/error-text.ts';
import { Api } from '../http/api.ts';
import { isHttps, type Target } from '../http/endpoints.ts';
import { HttpCaller } from '../http/http-caller.ts';
import { httpKeyspaceService } from '../keyspace/http-keyspaces.ts';

export interface Bundle {
  readonly files: { readonly name: string; readonly data: string }[];
  readonly failures: { readonly name: string; readonly error: unknown }[];
}

type BundleTarget = Target & { readonly timeoutMs: number };

const CLUSTER_FILES = {
  'status.json': '/v1/cluster',
  'stores.json': '/v1/stores',
  'shards.json': '/v1/shards',
  'events.json': '/v1/events?limit=1000',
  'stats.json': '/v1/stats',
};
/** A node serves these without a quorum. */
const NODE_FILES = {
  'options.json': '/v1/options',
  'health.json': '/v1/health',
  'replicas.json': '/v1/shards?local=true',
  'metrics.txt': '/metrics',
};
/** The JSON fields that hold keys. The bundle omits them, because a key can be a secret. */
const KEY_FIELDS: ReadonlySet<string> = new Set(['start', 'end', 'hotKey']);
const CONCURRENT_NODES = 8;

export async function collectBundle(target: BundleTarget): Promise<Bundle> {
  const bundle: Bundle = { files: [], failures: [] };
  const addFile = async (name: string, read: Promise<string>): Promise<void> => {
    try {
      const text = await read;
      bundle.files.push({ name, data: name.endsWith('.json') ? withoutKeys(text) : text });
    } catch (error) {
      bundle.failures.push({ name, error });
    }
  };
  const add = (folder: string, from: BundleTarget, paths: Record<string, string>) => {
    const caller = new HttpCaller(from);
    const read = async (path: string): Promise<string> =>
      Buffer.from((await caller.call({ method: 'GET', path })).body).toString();
    const entries = Object.entries(paths);
    return Promise.all(entries.map(([file, path]) => addFile(`${folder}/${file}`, read(path))));
  };
  const [nodes] = await Promise.all([
    findNodes(target),
    add('cluster', target, CLUSTER_FILES),
    addFile('cluster/keyspaces.json', readKeyspaces(target)),
  ]);
  const tasks = { items: nodes, tasksMax: CONCURRENT_NODES, signal: undefined };
  await forEachConcurrently(tasks, async ([name, url]) => {
    await add(`nodes/${name}`, { ...target, endpoints: [url], origin: 'given' }, NODE_FILES);
  });
  return bundle;
}

export function describeFailures({ failures }: Bundle): string {
  const lines = failures.map(({ name, error }) => `${name}: ${messageOf(error)}\n`);
  return lines.sort().join('');
}

/** Unlike the plain list, the survey succeeds while a keyspace is unavailable. */
async function readKeyspaces(target: BundleTarget): Promise<string> {
  const clock = new SystemClock();
  const limit = { deadline: clock.now() + target.timeoutMs };
  return JSON.stringify(await httpKeyspaceService(target, clock).survey(limit));
}

/** The URL of each node by its name. Without a quorum, only the given endpoints are known. */
async function findNodes(target: BundleTarget): Promise<ReadonlyMap<string, string>> {
  const api = new Api(new HttpCaller(target));
  const [stores, cluster] = await Promise.all([
    api.stores().catch(() => []),
    api.cluster().catch(() => undefined),
  ]);
  const addresses = new Map<string, string>();
  // A member without a store has no registered client address. Most clusters use one port.
  const port = /:\d+$/.exec(stores[0]?.httpAddress ?? '')?.[0] ?? ':8080';
  for (const { name, address } of cluster?.prophet.members ?? [])
    addresses.set(name, address.replace(/:\d+$/, port));
  for (const { name, state, httpAddress } of stores)
    if (state !== 'removed') addresses.set(name, httpAddress);
  const scheme = target.endpoints.some(isHttps) ? 'https' : 'http';
  const nodes = new Map<string, string>();
  for (const [name, address] of addresses)
    nodes.set(encodeURIComponent(name), `${scheme}://${address}`);
  const found = new Set(nodes.values());
  for (const [at, url] of target.endpoints.entries())
    if (!found.has(url)) nodes.set(`endpoint-${at + 1}`, url);
  return nodes;
}

function withoutKeys(json: string): string {
  const omit = (field: string, value: unknown): unknown =>
    KEY_FIELDS.has(field) ? undefined : value;
  return `${JSON.stringify(JSON.parse(json), omit, 2)}\n`;
}
