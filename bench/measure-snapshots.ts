// Measures the write pause of a cluster snapshot with 1,000 shards, and the rate at which its pages
// are read over HTTP. Run it on an idle Linux machine: `node bench/measure-snapshots.ts`.

import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { decodeEntries } from '../src/backup/api/entries.ts';
import type { ClusterSnapshot, SnapshotShard } from '../src/backup/api/snapshot-service.ts';
import { httpSnapshotService } from '../src/cli/backup/http-snapshots.ts';
import { connect } from '../src/client/connect.ts';
import { keyAfter, view } from '../src/kernel/bytes.ts';
import { PlainNodes } from '../test/process/plain-nodes.ts';
import { median } from './compare/figures.ts';
import { readProcessorSeconds } from './process-usage.ts';

const NODES = 3;
const SHARDS = 1000;
const WRITERS = 64;
const READERS = 4;
const ROUNDS = 5;
const TIMEOUT_MS = 60_000;
/** A shard hibernates after 3 s without requests. */
const IDLE_MS = 6000;
const BATCH_BYTES = 128 * 1024;
const DATA_SETS = [
  { valueBytes: 4096, keys: 50_000 },
  { valueBytes: 128, keys: 400_000 },
];

await using cleanup = new AsyncDisposableStack();
const nodes = await PlainNodes.prepare({ nodes: NODES, flags: ['--log-level', 'warn'] });
cleanup.defer(() => nodes.close());
const started = await Promise.all(nodes.urls().map((_, index) => nodes.start(index)));
await nodes.untilReady([...started.keys()], TIMEOUT_MS);
const client = await connect({ endpoints: nodes.urls(), timeoutMs: TIMEOUT_MS });
cleanup.defer(() => client.close());
const snapshots = httpSnapshotService({ endpoints: nodes.urls() });

const soon = () => ({ deadline: performance.now() + TIMEOUT_MS });
const shardKey = (shard: number): string => `shard/${String(shard).padStart(4, '0')}`;

function take(): Promise<ClusterSnapshot> {
  return snapshots.create({ isPerShard: false, pauseMaxMs: 5000 }, soon());
}

async function cpuSecondsOfNodes(): Promise<number> {
  const all = await Promise.all(started.map(({ pid }) => readProcessorSeconds(pid)));
  return all.reduce((sum, seconds) => sum + seconds, 0);
}

async function split(key: string): Promise<void> {
  const url = `${nodes.url(0)}/v1/shards/split?timeout=${TIMEOUT_MS}`;
  const response = await fetch(url, { method: 'POST', body: JSON.stringify({ key }) });
  const text = await response.text();
  if (!response.ok) throw new Error(`Cannot split at ${key}: ${text}`);
}

async function splitBetween(low: number, high: number): Promise<void> {
  const middle = Math.floor((low + high) / 2);
  if (middle === low) return;
  await split(shardKey(middle));
  const halves = [() => splitBetween(low, middle), () => splitBetween(middle, high)];
  // A store runs at most 16 splits at once.
  if (high - low > SHARDS / 8) await Promise.all(halves.map((half) => half()));
  else for (const half of halves) await half();
}

async function readShard(id: string, { shardId, storeIds, start: first }: SnapshotShard) {
  let bytes = 0;
  for (let start = first, hasMore = true; hasMore; ) {
    const page = await snapshots.read({ id, shardId, storeId: storeIds[0] ?? 0, start }, soon());
    start = keyAfter(decodeEntries(page.entries).at(-1)?.key ?? start);
    bytes += page.entries.length;
    hasMore = page.hasMore;
  }
  return bytes;
}

/** Each reader has a shard of its own. */
async function measureReads({ valueBytes, keys }: (typeof DATA_SETS)[number]): Promise<void> {
  const prefixes = Array.from({ length: READERS }, (_, reader) => `data${valueBytes}/${reader}/`);
  for (const prefix of prefixes) await split(prefix);
  const batchKeys = Math.floor(BATCH_BYTES / valueBytes);
  const fill = async (prefix: string): Promise<void> => {
    for (let at = 0; at < keys / READERS; at += batchKeys) {
      const writes = Array.from({ length: batchKeys }, (_, offset) => {
        const key = `${prefix}${String(at + offset).padStart(9, '0')}`;
        return { type: 'put', key, value: randomBytes(valueBytes) } as const;
      });
      await client.batch(writes);
    }
  };
  await Promise.all(prefixes.map(fill));
  await sleep(IDLE_MS);
  const { id, shards } = await take();
  const own = shards.filter(({ start }) => view(start).toString().startsWith(`data${valueBytes}/`));
  const [cpuBefore, startedAt] = [await cpuSecondsOfNodes(), performance.now()];
  let megabytes = 0;
  for (let round = 0; round < ROUNDS; round += 1) {
    await snapshots.renew(id, [], soon());
    const sizes = await Promise.all(own.map((shard) => readShard(id, shard)));
    megabytes += sizes.reduce((sum, bytes) => sum + bytes, 0) / 1e6;
  }
  const rate = megabytes / ((performance.now() - startedAt) / 1000);
  const cpuRate = megabytes / ((await cpuSecondsOfNodes()) - cpuBefore);
  console.log(
    `values of ${valueBytes} B: ${rate.toFixed(0)} MB/s, ${cpuRate.toFixed(0)} MB per CPU second of the nodes`,
  );
  await snapshots.release(id, soon());
}

async function measurePauses(name: string, restMs: number): Promise<void> {
  const pauses: number[] = [];
  const costs: number[] = [];
  let pins = '';
  for (let round = 0; round < ROUNDS; round += 1) {
    await sleep(restMs);
    const cpuBefore = await cpuSecondsOfNodes();
    const { id, pauseMs, shards } = await take();
    costs.push((await cpuSecondsOfNodes()) - cpuBefore);
    pauses.push(pauseMs);
    pins = `${shards.flatMap(({ storeIds }) => storeIds).length} pins of ${shards.length} shards`;
    await snapshots.release(id, soon());
  }
  console.log(
    `${name}: pauses of ${pauses.join(', ')} ms; ${median(costs).toFixed(2)} CPU seconds of the nodes per snapshot; ${pins}`,
  );
}

for (const dataSet of DATA_SETS) await measureReads(dataSet);
await splitBetween(0, SHARDS);
await measurePauses('hibernating', IDLE_MS);

let isWriting = true;
let writes = 0;
const write = async (): Promise<void> => {
  while (isWriting) await client.put(shardKey(writes++ % SHARDS), randomBytes(128));
};
const writers = Array.from({ length: WRITERS }, write);
await measurePauses(`${WRITERS} writers`, 2000);
isWriting = false;
await Promise.all(writers);
console.log(`${writes} writes, none failed`);
