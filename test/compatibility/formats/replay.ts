// Applies the lagging node's logs with today's state machines, and compares the result with what
// the archive's release has stored on the other nodes. In a running cluster, a later command could
// hide a difference, such as a trim that the lagging replica proposes as a leader.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { must } from '../../../src/lib/kernel/assert.ts';
import { ByteWriter } from '../../../src/lib/kernel/byte-codec.ts';
import { compareBytes, toHex } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { readLog } from '../../../src/node/core/shard/log-store.ts';
import type { ShardMeta } from '../../../src/node/core/shard/model/shard-meta.ts';
import { encodeShardMeta } from '../../../src/node/core/shard/model/shard-meta-codec.ts';
import { type MetaRecord, readMeta } from '../../../src/node/core/shard/shard-records.ts';
import type { Engine } from '../../../src/node/core/storage/engine.ts';
import { metasRange, shardIdOfMetaKey } from '../../../src/node/core/storage/keys.ts';
import { openStorage } from '../../../src/node/core/storage/open-storage.ts';
import { OverlayBatch } from '../../../src/node/core/storage/overlay-batch.ts';
import { readPages } from '../../../src/node/core/storage/read-pages.ts';
import { stateRangesOf } from '../../../src/node/wiring/shard-kinds.ts';
import { keysIn } from '../../../src/recover/draft.ts';
import { settle } from '../../../src/recover/settle.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { unpack } from './archives.ts';
import { kindsIn } from './command-kinds.ts';
import { CURRENT_NODES, LAGGING_NODE } from './lag.ts';

const PAGE = { limit: 1000, bytesMax: 2 ** 20 };

/** Also requires that the logs hold these kinds of commands. */
export async function assertReplay(archive: string, required: readonly string[]): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const path = stack.adopt(await makeDirectory(), removeDirectory);
  unpack(archive, path);
  const open = async (node: string): Promise<Engine> => {
    const directory = join(path, node, 'db');
    const options = { directory, clock: new SystemClock(), observer: NOOP_OBSERVER };
    return stack.adopt(await openStorage(options), (engine) => engine.close());
  };
  const lagging = await open(LAGGING_NODE);
  const others = await Array.fromAsync(CURRENT_NODES, open);
  const kinds = new Set<string>();
  for (const record of await replicasOf(lagging)) {
    const { id } = record.meta;
    const { applied, entries } = await readLog(lagging, id);
    const meta = await applyLog(lagging, record);
    const found = await stateOf(lagging, meta);
    let lag = entries.filter(({ index }) => index > applied.index);
    for (const current of others) {
      const other = must(readMeta(current, id), `All nodes know shard ${id}`);
      // It has removed the source of a merge, whose keys are compared in the target.
      if (other.state === 'tombstone') continue;
      const reached = (await readLog(current, id)).applied.index;
      lag = lag.filter(({ index }) => index <= reached);
      const expected = await stateOf(current, await applyLog(current, other));
      // A diff of two whole shards can take gigabytes.
      for (let at = 0; at < Math.max(found.length, expected.length); at += 1)
        assert.equal(found[at], expected[at], `Record ${at} of shard ${id} differs`);
    }
    for (const kind of kindsIn(meta, lag)) kinds.add(kind);
  }
  const missing = required.filter((kind) => !kinds.has(kind));
  assert.deepEqual(missing, [], `The lagging node has no such commands to apply: ${missing}`);
}

/** In key order, so that the source of a merge precedes its target. */
async function replicasOf(engine: Engine): Promise<readonly MetaRecord[]> {
  const ids = await keysIn(engine, metasRange(), shardIdOfMetaKey);
  return ids
    .map((id) => must(readMeta(engine, id), 'The key has a record'))
    .filter(({ state }) => state === 'normal')
    .sort((a, b) => compareBytes(a.meta.start, b.meta.start));
}

async function applyLog(engine: Engine, record: MetaRecord): Promise<ShardMeta> {
  const batch = new OverlayBatch(engine);
  const { applier } = await settle({ engine, batch }, record);
  await engine.write(batch.operations());
  return applier.meta;
}

/** The metadata and the records, which the consistency check hashes. */
async function stateOf(engine: Engine, meta: ShardMeta): Promise<readonly string[]> {
  const records = [toHex(encodeShardMeta(new ByteWriter(), meta).finish())];
  for (const range of stateRangesOf(meta)) {
    for await (const page of readPages(engine, { ...range, ...PAGE }))
      records.push(...page.map(({ key, value }) => `${toHex(key)}: ${toHex(value)}`));
  }
  return records;
}
