// Measures the CPU time that TLS and authentication add to an operation. Three clusters run side by
// side and take the load in turn, so that a machine that changes speed affects all of them alike.
// Run it on an idle Linux machine: `node bench/costs/security.ts`.

import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { type Client, connect } from '../../src/client/connect.ts';
import { TestAuthority, writeTlsDirectory } from '../../src/lib/tls/testing/test-authority.ts';
import { PlainNodes } from '../../test/harness/plain-nodes.ts';
import { startProgram } from '../../test/harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../test/harness/temporary-directory.ts';
import { until } from '../../test/harness/until.ts';
import { readProcessorSeconds } from '../harness/process-usage.ts';
import { median } from '../modes/compare/figures.ts';

const NODES = 3;
const KEYS = 5_000;
const VALUE = Buffer.alloc(128, 1);
const WARM_UP_MS = 3_000;
const ROUND_MS = 1_000;
const ROUNDS = 12;
const START_MS = 60_000;
const MKV = join(import.meta.dirname, '../../bin/mkv.js');

interface Cluster {
  readonly client: Client;
  readonly pids: readonly number[];
}

interface Load {
  readonly operation: 'put' | 'get';
  readonly calls: number;
}

const LOADS: readonly Load[] = [256, 64, 1].flatMap((calls) => [
  { operation: 'put', calls },
  { operation: 'get', calls },
]);

await using cleanup = new AsyncDisposableStack();
const tlsDirectory = cleanup.adopt(await makeDirectory(), removeDirectory);
const authority = await TestAuthority.create();
await writeTlsDirectory(tlsDirectory, await authority.issue('matrixkv://process-test/node'));

async function startCluster(mode: 'plain' | 'tls' | 'auth'): Promise<Cluster> {
  const tlsFlags = ['--tls-dir', tlsDirectory];
  const flags = { plain: [], tls: tlsFlags, auth: [...tlsFlags, '--auth'] }[mode];
  const nodes = await PlainNodes.prepare({ nodes: NODES, flags });
  cleanup.defer(() => nodes.close());
  const started = await Promise.all(nodes.urls().map((_, index) => nodes.start(index)));
  const endpoints = nodes.urls().map((url) => (mode === 'plain' ? url : toHttps(url)));
  const client = await connect({
    endpoints,
    timeoutMs: START_MS,
    ...(mode !== 'plain' && { tls: { ca: authority.cert } }),
    ...(mode === 'auth' && { token: await createToken(toHttps(nodes.url(0))) }),
  });
  cleanup.defer(() => client.close());
  await client.put('bench/ready', VALUE);
  return { client, pids: started.map(({ pid }) => pid) };
}

function toHttps(url: string): string {
  return url.replace('http:', 'https:');
}

/** The nodes' own certificate may administer the cluster. */
async function createToken(endpoint: string): Promise<string> {
  const mkv = (...words: readonly string[]) =>
    startProgram([MKV, '--endpoint', endpoint, '--tls-dir', tlsDirectory, ...words]);
  await until({ what: 'the user is created', withinMs: START_MS }, async () => {
    const add = mkv('user', 'add', 'bench', '--read', 'bench/', '--write', 'bench/');
    return (await add.ended).code === 0 ? '' : add.output();
  });
  const create = mkv('token', 'create', 'bench');
  await create.ended;
  return /mkv_\w+/.exec(create.output())?.[0] ?? '';
}

/** Of the nodes and the client together. */
async function cpuSeconds({ pids }: Cluster): Promise<number> {
  const { user, system } = process.cpuUsage();
  const nodes = await Promise.all(pids.map(readProcessorSeconds));
  return nodes.reduce((sum, seconds) => sum + seconds, (user + system) / 1e6);
}

async function secondsPerOperation(cluster: Cluster, load: Load, forMs: number): Promise<number> {
  const { client } = cluster;
  const before = await cpuSeconds(cluster);
  const end = performance.now() + forMs;
  let operations = 0;
  const work = async (): Promise<void> => {
    while (performance.now() < end) {
      const key = `bench/${operations++ % KEYS}`;
      await (load.operation === 'put' ? client.put(key, VALUE) : client.get(key));
    }
  };
  await Promise.all(Array.from({ length: load.calls }, work));
  return ((await cpuSeconds(cluster)) - before) / operations;
}

/** The cost of each cluster in each round. The order rotates from round to round. */
async function measure(clusters: readonly Cluster[], load: Load): Promise<number[][]> {
  for (const cluster of clusters) await secondsPerOperation(cluster, load, WARM_UP_MS);
  const entries = clusters.map((cluster) => ({ cluster, costs: [] as number[] }));
  for (let round = 0; round < ROUNDS; round += 1) {
    const first = round % entries.length;
    for (const { cluster, costs } of [...entries.slice(first), ...entries.slice(0, first)]) {
      costs.push(await secondsPerOperation(cluster, load, ROUND_MS));
    }
  }
  return entries.map(({ costs }) => costs);
}

function formatRatios(costs: readonly number[], baseline: readonly number[]): string {
  const ratios = costs.map((cost, round) => cost / (baseline[round] ?? Number.NaN));
  ratios.sort((a, b) => a - b);
  const [low, high] = [ratios.at(ROUNDS / 4), ratios.at(-1 - ROUNDS / 4)];
  return `${median(ratios).toFixed(2)} (${low?.toFixed(2)} to ${high?.toFixed(2)})`;
}

const clusters = [
  await startCluster('plain'),
  await startCluster('tls'),
  await startCluster('auth'),
];
console.log('CPU time per operation as a multiple of plain text: median (quartiles)');
for (const load of LOADS) {
  const [plain = [], tls = [], auth = []] = await measure(clusters, load);
  const name = `${load.operation}, ${load.calls} concurrent`.padEnd(22);
  console.log(
    `${name} TLS ${formatRatios(tls, plain)}   with a token ${formatRatios(auth, plain)}`,
  );
}
