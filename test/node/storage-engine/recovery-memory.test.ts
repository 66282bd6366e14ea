import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '../../../src/lib/kernel/assert.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { logKey } from '../../../src/node/core/storage/keys.ts';
import { LoggedEngine } from '../../../src/node/core/storage/logged-engine/logged-engine.ts';
import { recover } from '../../../src/node/core/storage/logged-engine/recovery.ts';
import { MemoryEngine, MemoryState } from '../../../src/node/core/storage/testing/memory-engine.ts';
import { PowerlessFiles } from './powerless-files.ts';

test("a quiet shard's recovered entries do not retain those of a busy shard", async () => {
  const random = new SeededRandom(1);
  const state = new MemoryState();
  const files = new PowerlessFiles(random);
  const options = () => ({
    name: 'test',
    files,
    random,
    segmentBytes: 2 ** 17,
    database: new MemoryEngine({ state }),
    onLoss: async (reason: string) => assert.fail(reason),
  });
  const put = (key: Uint8Array, bytes: number) =>
    ({ type: 'put', key, value: Buffer.alloc(bytes, key.at(-1)), inLog: true }) as const;
  const quiet = Array.from({ length: 100 }, (_, at) => put(logKey(1, at), 50));
  const engine = await LoggedEngine.open({ ...options(), clock: new SystemClock() });
  for (const [at, entry] of quiet.entries()) await engine.write([entry, put(logKey(2, at), 900)]);
  await engine.close();

  const records = [...(await recover(options())).raft.flat().from(logKey(1, 0))];
  const buffers = new Set<ArrayBufferLike>();
  for (const [at, entry] of quiet.entries()) {
    const { key, value } = must(records[at], 'The entry is in the WAL');
    assert.deepEqual(value, entry.value);
    buffers.add(key.buffer).add(value.buffer);
  }
  const retained = [...buffers].reduce((sum, { byteLength }) => sum + byteLength, 0);
  assert.ok(retained < 16_000, `The entries retain ${retained} bytes`);
});
