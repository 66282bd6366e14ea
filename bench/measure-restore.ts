// Measures how fast three real nodes take a restore, without the cost of reading a backup:
//
//   node bench/measure-restore.ts [--value-bytes 4096] [--mib 512] [--shards 16] [--nodes 3]

import { randomFillSync } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { encodeEntries } from '../src/backup/api/entries.ts';
import { LOAD_BYTES_MAX, SPLIT_KEYS_MAX } from '../src/backup/api/restore-service.ts';
import { httpRestoreService } from '../src/cli/backup/http-restore.ts';
import { EMPTY, utf8 } from '../src/kernel/bytes.ts';
import { SystemClock } from '../src/kernel/clock.ts';
import { PlainNodes } from '../test/process/plain-nodes.ts';

const BACKUP = 'measure';
const CONCURRENCY = 8;
const KEY_BYTES = 16;
const TICKS_PER_SECOND = 100;

const { values } = parseArgs({
  options: {
    'value-bytes': { type: 'string', default: '4096' },
    mib: { type: 'string', default: '512' },
    shards: { type: 'string', default: '16' },
    nodes: { type: 'string', default: '3' },
  },
});
const valueBytes = Number(values['value-bytes']);
const shards = Number(values.shards);
const loadsPerShard = Math.ceil(Number(values.mib) / shards);
const keysPerLoad = Math.floor(LOAD_BYTES_MAX / (8 + KEY_BYTES + valueBytes));
const clock = new SystemClock();
const soon = () => ({ deadline: clock.now() + 60_000 });

function keyOf(shard: number, index: number): Uint8Array {
  return utf8(`${String(shard).padStart(5, '0')}/${String(index).padStart(10, '0')}`);
}

/** The values are random, so that LevelDB cannot compress them. */
function loadOf(shard: number, load: number): Uint8Array {
  const noise = randomFillSync(Buffer.allocUnsafe(keysPerLoad * valueBytes));
  const entries = Array.from({ length: keysPerLoad }, (_, at) => ({
    key: keyOf(shard, load * keysPerLoad + at),
    value: noise.subarray(at * valueBytes, (at + 1) * valueBytes),
  }));
  return encodeEntries(entries);
}

/** The user and system time of the processes, from Linux's /proc. */
function cpuSeconds(pids: readonly (number | undefined)[]): number {
  const ticks = pids.flatMap(
    (pid) =>
      readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ').slice(11, 13) ?? [],
  );
  return ticks.reduce((sum, text) => sum + Number(text), 0) / TICKS_PER_SECOND;
}

const nodes = await PlainNodes.prepare({ nodes: Number(values.nodes), flags: ['--await-restore'] });
try {
  const indexes = nodes.urls().map((_, index) => index);
  const pids = (await Promise.all(indexes.map((at) => nodes.start(at)))).map(({ pid }) => pid);
  await nodes.untilReady(indexes, 60_000);
  const restore = httpRestoreService({ endpoints: nodes.urls() }, clock);
  const step = async (name: string, work: () => Promise<void>, bytes = 0): Promise<void> => {
    const [startedAt, cpuBefore] = [clock.now(), cpuSeconds(pids)];
    await work();
    const [seconds, cpu] = [(clock.now() - startedAt) / 1000, cpuSeconds(pids) - cpuBefore];
    const rate = `, ${(bytes / 1e6 / seconds).toFixed(1)} MB/s, ${((cpu * 1e9) / bytes).toFixed(1)} CPU s/GB`;
    console.log(
      `${name}: ${seconds.toFixed(2)} s, ${cpu.toFixed(2)} CPU s${bytes > 0 ? rate : ''}`,
    );
  };

  await step('begin', () => restore.begin({ backupId: BACKUP, versionFloor: 2 ** 47 }, soon()));
  await step('split', async () => {
    const keys = Array.from({ length: shards - 1 }, (_, at) => keyOf(at + 1, 0));
    while (keys.length > 0) await restore.split(BACKUP, keys.splice(0, SPLIT_KEYS_MAX), soon());
  });
  const keyCount = shards * loadsPerShard * keysPerLoad;
  let nextShard = 0;
  const loadShards = async (): Promise<void> => {
    for (let shard = nextShard++; shard < shards; shard = nextShard++) {
      for (let load = 0; load < loadsPerShard; load += 1) {
        await restore.load(BACKUP, loadOf(shard, load), soon());
      }
    }
  };
  const loadAll = async (): Promise<void> => {
    await Promise.all(Array.from({ length: CONCURRENCY }, loadShards));
  };
  await step('load', loadAll, keyCount * (KEY_BYTES + valueBytes));
  await step('count', async () => {
    let total = 0;
    for (let start: Uint8Array | undefined = EMPTY; start !== undefined; ) {
      const { count, next } = await restore.count(BACKUP, { start, end: EMPTY }, soon());
      total += count;
      start = next;
    }
    if (total !== keyCount) throw new Error(`Counted ${total} keys, expected ${keyCount}`);
  });
  await step('finish', () => restore.finish(BACKUP, soon()));
  const { stores } = await (await fetch(`${nodes.url(0)}/v1/stores`)).json();
  for (const { name, shards, leaders } of stores) {
    console.log(`${name}: ${shards} replicas, ${leaders} leaders`);
  }
} finally {
  await nodes.close();
}
