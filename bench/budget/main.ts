// Prints what one operation costs a client and three nodes, in units that do not depend on the
// machine. All of them run in this process, on real sockets and files.
//
//   node bench/budget/main.ts [SHARDS]

import { once } from 'node:events';
import { setFlagsFromString } from 'node:v8';
import { type Client, connect } from '../../src/client/connect.ts';
import { must } from '../../src/lib/kernel/assert.ts';
import { utf8 } from '../../src/lib/kernel/bytes.ts';
import { LOAD_WINDOW_MS } from '../../src/lib/kernel/cluster/shard-load.ts';
import { numberIn, objectsIn, parseObject } from '../../src/lib/kernel/json-reader.ts';
import { exitProcess } from '../../src/lib/telemetry/exit-process.ts';
import { openStandardStreams } from '../../src/lib/telemetry/standard-streams.ts';
import { parseConfig } from '../../src/node/config/config.ts';
import { createObserver } from '../../src/node/wiring/observer.ts';
import { type Host, runNode } from '../../src/node/wiring/program.ts';
import { readShards, readStores } from '../../test/harness/cluster-views.ts';
import { call as send } from '../../test/harness/http-calls.ts';
import { PlainNodes } from '../../test/harness/plain-nodes.ts';
import { pause, until } from '../../test/harness/until.ts';
import { readMetrics } from '../harness/node-figures.ts';
import { moveLeaders, splitEvenly } from '../harness/placement.ts';
import { keyOf } from '../load/key-choice.ts';
import { MEMBERS } from '../systems/bench-system.ts';
import { createKeyspace, untilReplicated } from '../systems/matrixkv.ts';
import { type Costs, Counters, SLICES, stopClocks } from './counters.ts';
import { KeyspaceClient } from './keyspace-client.ts';

const SHARDS = Number(process.argv[2] ?? 1);
const KEYS = 1000;
/** The distance between the keys of consecutive calls, so that each of 32 has its own shard. */
const STRIDE = 31;
/** A store splits a shard after three saturated windows, and the first one is incomplete. */
const HOT_MS = 5 * LOAD_WINDOW_MS;
const VALUE = new Uint8Array(128);
const WARMUP_ROUNDS = 20;
const ROUNDS = 100;
/** Over 100 single calls, the allocated bytes vary by more than half of their tolerance. */
const CALLS_MIN = 600;
const READY_MS_MAX = 90_000;

type Operation = (kv: Client, number: number) => Promise<unknown>;

const keyFor = (number: number): string => keyOf((number * STRIDE) % KEYS);
const put: Operation = (kv, number) => kv.put(keyFor(number), VALUE);
const get: Operation = async (kv, number) => must(await kv.get(keyFor(number)), 'It exists');
const scan: Operation = async (kv, number) => {
  for await (const _ of kv.scan({ start: keyOf(number), limit: 100 }));
};
const batch: Operation = (kv, number) =>
  kv.batch(
    Array.from({ length: 16 }, (_, at) => ({ type: 'put', key: keyOf(number + at), value: VALUE })),
  );

/** With the number of calls that start together. */
const WORKLOADS: readonly (readonly [string, Operation, number])[] = [
  ['put', put, 1],
  ['put, 32 at once', put, 32],
  ['get', get, 1],
  ['get, 32 at once', get, 32],
  ['scan of 100', scan, 1],
  ['batch of 16', batch, 1],
];

// Optimized code allocates less, and when it is ready depends on the machine.
setFlagsFromString('--no-turbofan --no-maglev');
// An incremental GC would wake the event loop in every slice.
setFlagsFromString('--no-incremental-marking');
const streams = openStandardStreams();
const counters = new Counters();
const nodes = await PlainNodes.prepare({ nodes: MEMBERS });
try {
  const members = Array.from({ length: MEMBERS }, (_, index) => index);
  for (const index of members) void runHere(nodes.flagsOf(index));
  await untilReplicated(nodes, { members, withinMs: READY_MS_MAX });
  if (SHARDS === 1) await createKeyspace(nodes, 'default');
  const endpoints = members.map((index) => nodes.peerAddress(index));
  // Three unoptimized nodes share this thread, and the machine may be busy.
  const kv = await connect({ endpoints, timeoutMs: READY_MS_MAX });
  await kv.putMany(Array.from({ length: KEYS }, (_, number) => [keyOf(number), VALUE]));
  await Promise.all(nodes.urls().map(untilSettled));
  await (SHARDS === 1 ? saturate(kv) : spread(nodes.url(0)));
  const keyspace = SHARDS === 1 ? await connectToFollower() : undefined;
  stopClocks();
  const costs: Record<string, Costs> = {};
  for (const [name, operation, calls] of WORKLOADS) {
    // A single call costs the same on any number of shards.
    if (SHARDS === 1 || calls > 1) costs[name] = await measure((at) => operation(kv, at), calls);
  }
  if (keyspace !== undefined) Object.assign(costs, await measureKeyspace(keyspace));
  console.log(JSON.stringify(costs, undefined, 2));
} finally {
  await nodes.close();
}
exitProcess(0);

async function measure(call: (number: number) => Promise<unknown>, calls: number): Promise<Costs> {
  const run = (rounds: number, first = 0): Promise<void> =>
    repeat((number) => call(first * calls + number), { rounds, calls });
  await run(WARMUP_ROUNDS);
  const rounds = Math.max(ROUNDS, CALLS_MIN / calls) / SLICES;
  return await counters.measure((slice) => run(rounds, slice * rounds), rounds * calls);
}

async function measureKeyspace(etcd: KeyspaceClient): Promise<Record<string, Costs>> {
  const puts = await measure((number) => etcd.put(utf8(keyFor(number)), VALUE), 32);
  const ranges = await measure((number) => etcd.range(utf8(keyFor(number))), 32);
  const key = utf8('updated');
  let revision = await etcd.put(key, VALUE);
  const events = await etcd.watch(key);
  const update = async (): Promise<void> => {
    [revision] = await Promise.all([etcd.update(key, VALUE, revision), once(events, 'data')]);
  };
  const updates = await measure(update, 1);
  etcd.close();
  return {
    'keyspace put, 32 at once': puts,
    'keyspace range, 32 at once': ranges,
    'keyspace update with its event': updates,
  };
}

/** Two of three calls of etcd's clients reach a follower. */
async function connectToFollower(): Promise<KeyspaceClient> {
  const first = new KeyspaceClient(nodes.url(0));
  if (!(await first.isAtLeader())) return first;
  first.close();
  return new KeyspaceClient(nodes.url(1));
}

function runHere(flags: readonly string[]): Promise<void> {
  const log = { level: 'error', format: 'json', fields: {}, output: streams.stderr } as const;
  const observed = createObserver(log);
  counters.watch(observed);
  const host: Host = {
    openFilesMax: Number.POSITIVE_INFINITY,
    die: (error) => streams.exit(1, String(error)),
    hasOpened: () => {},
    stopWanted: new Promise(() => {}),
    onReloadWanted: () => {},
  };
  return runNode(parseConfig(flags, {}), { observed, host });
}

/** No timer may be needed any more: the node has the keys, and knows the cluster version. */
async function untilSettled(url: string): Promise<void> {
  await until({ what: `${url} has all keys`, withinMs: READY_MS_MAX }, async () => {
    await writeProbe(url);
    const local = await send(`${url}/v1/shards?local=true`);
    const [shard] = objectsIn(parseObject(local.body), 'shards');
    return shard !== undefined && numberIn(shard, 'keys') >= KEYS ? '' : local.body;
  });
  // A scan costs a fifth more once the keys are in LevelDB. The next checkpoint may predate them.
  const wanted = (await readCheckpoints(url)) + 2;
  await until({ what: `${url} has its keys in LevelDB`, withinMs: READY_MS_MAX }, async () => {
    await writeProbe(url);
    return (await readCheckpoints(url)) >= wanted ? '' : 'a checkpoint';
  });
}

/** No node has an idle core, so a split would only raise the costs that are measured next. */
async function saturate(kv: Client): Promise<void> {
  const endMs = performance.now() + HOT_MS;
  let number = 0;
  const read = async (): Promise<void> => {
    while (performance.now() < endMs) await get(kv, number++);
  };
  await Promise.all(Array.from({ length: 64 }, read));
}

/** The stores take turns to lead, so that every run has the same placement. */
async function spread(url: string): Promise<void> {
  await splitEvenly(url, { keys: KEYS, shards: SHARDS });
  const stores = await readStores(url);
  await until({ what: 'even leaders', withinMs: READY_MS_MAX }, async () => {
    const shards = await readShards(url);
    if (shards.length < SHARDS) return `${SHARDS - shards.length} shards`;
    const storeOf = (at: number): number => must(stores[at % MEMBERS], 'It has registered').id;
    return await moveLeaders(url, new Map(shards.map((shard, at) => [shard, storeOf(at)])));
  });
}

async function writeProbe(url: string): Promise<void> {
  const { status, body } = await send(`${url}/v1/kv/probe?ttl=1h`, { method: 'PUT', body: '' });
  if (status >= 300) throw new Error(body);
  await send(`${url}/v1/kv/probe`, { method: 'DELETE' });
}

async function readCheckpoints(url: string): Promise<number> {
  return (await readMetrics(url)).get('matrixkv_storage_checkpoint_seconds_count') ?? 0;
}

/** Waits for the slower follower after each round, which could otherwise combine two of them. */
async function repeat(
  call: (number: number) => Promise<unknown>,
  { rounds, calls }: { readonly rounds: number; readonly calls: number },
): Promise<void> {
  for (let round = 0; round < rounds; round += 1) {
    await Promise.all(Array.from({ length: calls }, (_, at) => call(round * calls + at)));
    do await pause(1);
    while (process.getActiveResourcesInfo().some((type) => /^(?:FSReq|Immediate)/.test(type)));
  }
}
