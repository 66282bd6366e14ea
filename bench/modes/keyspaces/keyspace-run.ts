// Measures keyspaces: their throughput beside etcd, the cost of idle ones, and the restart and
// re-replication of a large one.

import { call } from '../../../test/harness/http-calls.ts';
import { PlainNodes } from '../../../test/harness/plain-nodes.ts';
import { type IdleUsage, readProcessorSeconds, watchIdle } from '../../harness/process-usage.ts';
import { Progress } from '../../harness/progress.ts';
import { MEMBERS, type RunningSystem } from '../../systems/bench-system.ts';
import type { BuiltEtcd } from '../../systems/etcd.ts';
import { createKeyspace, startKeyspace, startMembers } from '../../systems/matrixkv.ts';
import { MemoryWatch } from '../grow/memory-watch.ts';
import { measureReplication, measureRestart, prepareWithSpare } from '../recover/recovery.ts';
import { untilAsleep } from '../shards/many-shards.ts';
import { runTool, startTool } from './benchmark-tool.ts';

const ONE = '--conns=1 --clients=1';
const MANY = '--conns=100 --clients=1000';
const PUT = 'put --key-size=8 --val-size=256 --sequential-keys --key-space-size=100000';
const WATCH = '--conns=10 --clients=10 watch --streams=10 --watch-per-stream=100';
/** The puts and ranges are those of etcd's performance guide, with fewer requests. */
export const WORKLOADS = {
  'put, 1 client': `${ONE} ${PUT} --total=3000`,
  'put, 1,000 clients': `${MANY} ${PUT} --total=40000`,
  'range, 1 client': `${ONE} range key --total=6000`,
  'range, 1,000 clients': `${MANY} range key --total=60000`,
  'watch, 1,000 on one key': `${WATCH} --put-total=500`,
  'watch, 1,000 on own keys': `${WATCH} --put-total=8000 --watched-key-total=1000 --key-space-size=1000 --sequential-keys`,
} as const;

export const IDLE_KEYSPACES = 100;
const IDLE_MS = 30_000;
/** With its key, a value takes a 500,000th of a GiB. */
const VALUE_BYTES = 2140;
const PUTS_PER_TRANSACTION = 100;
const LOAD = `--conns=2 --clients=16 put --val-size=${VALUE_BYTES} --key-space-size=1000 --rate=200 --total=1000000`;

export interface KeyspacesPlan {
  readonly rounds: number;
  /** The size of the large keyspace. */
  readonly dataBytes: number;
}

export interface Throughput {
  readonly system: string;
  readonly workload: string;
  readonly perSecond: number;
  /** The CPU time of all members for the workload. */
  readonly memberSeconds: number;
}

export interface LargeKeyspace {
  readonly keys: number;
  readonly restartMs: number;
  readonly replicationMs: number;
  /** The peak of the largest node, without memory-mapped files. */
  readonly memoryBytes: number;
}

export interface KeyspaceCosts {
  readonly throughput: readonly Throughput[];
  /** The usage of each node, without keyspaces and with idle ones. */
  readonly idle: readonly [readonly IdleUsage[], readonly IdleUsage[]];
  readonly large: LargeKeyspace;
}

interface Run {
  readonly tool: string;
  readonly progress: Progress;
  readonly stop: AbortSignal;
}

export async function measureKeyspaces(
  { rounds, dataBytes }: KeyspacesPlan,
  { etcd, stop }: { readonly etcd: BuiltEtcd; readonly stop: AbortSignal },
): Promise<KeyspaceCosts> {
  const progress = new Progress(2 * rounds + 4);
  const run = { tool: await etcd.buildTool(), progress, stop };
  try {
    const throughput: Throughput[] = [];
    for (let round = 1; round <= rounds; round += 1) {
      throughput.push(...(await measureThroughput('MatrixKV', await startKeyspace(), run)));
      throughput.push(...(await measureThroughput(etcd.name, await etcd.start(), run)));
    }
    return { throughput, idle: await measureIdle(run), large: await measureLarge(dataBytes, run) };
  } finally {
    progress.close();
  }
}

async function measureThroughput(
  system: string,
  { pids, endpoints, close }: RunningSystem,
  { tool, progress, stop }: Run,
): Promise<readonly Throughput[]> {
  const target = { tool, endpoints };
  const readSeconds = async (): Promise<number> =>
    (await Promise.all(pids.map(readProcessorSeconds))).reduce((sum, one) => sum + one);
  try {
    progress.step(`the throughput of ${system}`);
    const body = JSON.stringify({ key: btoa('key'), value: btoa('v'.repeat(256)) });
    await call(`${endpoints[0]}/v3/kv/put`, { method: 'POST', body });
    // Warms up the JIT compiler.
    for (const args of [PUT, 'range key']) await runTool(target, `${MANY} ${args}`, stop);
    const results: Throughput[] = [];
    for (const [workload, args] of Object.entries(WORKLOADS)) {
      const before = await readSeconds();
      const perSecond = await runTool(target, args, stop);
      results.push({ system, workload, perSecond, memberSeconds: (await readSeconds()) - before });
    }
    return results;
  } finally {
    await close();
  }
}

async function measureIdle({ progress, stop }: Run): Promise<KeyspaceCosts['idle']> {
  const nodes = await PlainNodes.prepare({ nodes: MEMBERS });
  const { pids, close } = await startMembers(nodes);
  try {
    progress.step('idle nodes without keyspaces');
    await untilAsleep(nodes, { shards: 1, stop });
    const before = await watchIdle(pids, IDLE_MS);
    progress.step(`${IDLE_KEYSPACES} idle keyspaces`);
    for (let index = 0; index < IDLE_KEYSPACES; index += 1)
      await createKeyspace(nodes, `idle-${index}`);
    await untilAsleep(nodes, { shards: IDLE_KEYSPACES, stop });
    return [before, await watchIdle(pids, IDLE_MS)];
  } finally {
    await close();
  }
}

async function measureLarge(bytes: number, { tool, progress, stop }: Run): Promise<LargeKeyspace> {
  const nodes = await prepareWithSpare();
  const { pids, endpoints, close } = await startKeyspace(nodes);
  // The last member is the one that is restarted and lost.
  const target = { tool, endpoints: endpoints.slice(0, MEMBERS - 1) };
  const memory = new MemoryWatch(pids.slice(0, MEMBERS - 1));
  const total = Math.ceil(bytes / (VALUE_BYTES + 8) / PUTS_PER_TRANSACTION);
  const keys = total * PUTS_PER_TRANSACTION;
  try {
    progress.step(`writing ${keys} keys`);
    const sizes = `--val-size=${VALUE_BYTES} --txn-ops=${PUTS_PER_TRANSACTION} --key-space-size=${keys}`;
    await runTool(target, `--conns=2 --clients=8 txn-put ${sizes} --total=${total}`, stop);
    progress.step('restarting and re-replicating under load');
    const load = startTool(target, LOAD);
    try {
      const restartMs = await measureRestart(nodes, MEMBERS - 1);
      const replicationMs = await measureReplication(nodes);
      return { keys, restartMs, replicationMs, memoryBytes: memory.bytesMax };
    } finally {
      load.signal('SIGKILL');
    }
  } finally {
    memory.close();
    await close();
  }
}
