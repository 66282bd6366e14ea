import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { generateBytes, SeededRandom } from '../../../src/lib/kernel/random.ts';
import { LevelEngine } from '../../../src/node/core/storage/level-engine.ts';
import type { WriteCommand } from '../../../src/node/features/kv/state/commands.ts';
import { until } from '../../harness/until.ts';
import { shardMeta } from './hand-made.ts';
import { kvStore } from './kv-store.ts';

const MIB = 2 ** 20;
const VALUE_BYTES = 64 * 1024;
const KEYS = 320;

/** A store of one on a real disk. */
async function startStore(engine: LevelEngine) {
  const { store, kv } = kvStore({
    engine,
    clock: new SystemClock(),
    random: new SeededRandom(1),
    observer: NOOP_OBSERVER,
    timing: { tickMs: 10, electionTicks: 10, heartbeatTicks: 3 },
    capacityBytes: 1024 * MIB,
    limits: { logBytesMax: MIB, inflightBytesMax: MIB },
    listener: {
      onShardChanged: () => {},
      allocateIds: () => Promise.reject(new Error('Not asked')),
      onMaybeStale: () => {},
      onFatal: (error) => assert.fail(String(error)),
    },
    send: () => {},
    streamSnapshot: () => Promise.reject(new Error('Not asked')),
  });
  store.identify(1);
  await store.start();
  await store.createInitial(shardMeta(1, ['10@1']));
  await until({ what: 'the store leads', withinMs: 5000, pollMs: 5 }, () =>
    store.shard(1)?.isLeader === true ? '' : 'a leader',
  );
  return { store, kv };
}

async function bytesIn(directory: string): Promise<number> {
  let bytes = 0;
  for (const name of await readdir(directory)) {
    // LevelDB may remove a file between the two calls.
    bytes += await stat(join(directory, name)).then(
      ({ size }) => size,
      () => 0,
    );
  }
  return bytes;
}

test('lesson 16: deletes on a full disk free space', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'matrixkv-space-'));
  const engine = await LevelEngine.open({ directory, observer: NOOP_OBSERVER });
  const { store, kv } = await startStore(engine);
  try {
    const random = new SeededRandom(2);
    const command = (sequence: number, value?: Uint8Array): WriteCommand => {
      const session = { clientId: Buffer.alloc(16, 7), sequence, acknowledgedBelow: 1 };
      const header = { generation: 1, session, key: Buffer.from(`key${sequence % KEYS}`) };
      return value ? { type: 'put', ...header, value } : { type: 'delete', ...header };
    };
    const writeAll = async (from: number, value: () => Uint8Array | undefined): Promise<void> => {
      const sequences = Array.from({ length: KEYS }, (_, n) => from + n);
      const commands = sequences.map((sequence) => command(sequence, value()));
      const write = (one: WriteCommand) => kv.writes.write({ shardId: 1, command: one }, 1e12);
      await Promise.all(commands.map(write));
    };
    await writeAll(1, () => generateBytes(random, VALUE_BYTES));
    const full = await bytesIn(directory);
    assert.ok(full > 15 * MIB, `${full} bytes`);
    store.diskIsAt('full');
    await writeAll(1 + KEYS, () => undefined);
    await until({ what: 'the space is back', withinMs: 20_000 }, async () => {
      const left = await bytesIn(directory);
      return left < full / 4 ? '' : `${left} of ${full} bytes are still taken`;
    });
  } finally {
    await store.stop();
    await engine.close();
    await rm(directory, { recursive: true });
  }
});
