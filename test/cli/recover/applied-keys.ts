// Records what the surviving replicas had applied before a recovery, and checks that it is
// preserved. A key's version only increases, and so does the shard's version counter, even across
// splits.

import assert from 'node:assert/strict';
import { isKeyspaceShard } from '../../../src/lib/api/keyspace/keyspace-name.ts';
import {
  describeBytes,
  equalBytes,
  type KeyRange,
  rangeContains,
} from '../../../src/lib/kernel/bytes.ts';
import { PROPHET_SHARD } from '../../../src/lib/kernel/ids.ts';
import { readMeta } from '../../../src/node/core/shard/shard-records.ts';
import type { Engine } from '../../../src/node/core/storage/engine.ts';
import {
  dataKey,
  dataRange,
  machineStateKey,
  userKeyOf,
} from '../../../src/node/core/storage/keys.ts';
import { OverlayBatch } from '../../../src/node/core/storage/overlay-batch.ts';
import { KvMachine } from '../../../src/node/features/kv/state/kv-machine.ts';
import { decodeMachineRecord } from '../../../src/node/features/kv/state/machine-record.ts';
import { decodeValue } from '../../../src/node/features/kv/state/record.ts';
import type { NodeReport } from '../../../src/recover/node-report.ts';
import { settle } from '../../../src/recover/settle.ts';

interface Seen {
  readonly key: Uint8Array;
  readonly version: number;
  readonly where: string;
}

/** The state of a replica on its disk, or after it has applied its entire log. */
interface Outcome {
  readonly range: KeyRange;
  /** The version of its newest write. */
  readonly counter: number;
  readonly has: (key: Uint8Array) => boolean;
}

const ALL = { limit: 100_000, bytesMax: Number.MAX_SAFE_INTEGER };

export class AppliedKeys {
  readonly #seen: readonly Seen[];
  readonly #outcomes: readonly Outcome[];

  private constructor(seen: readonly Seen[], outcomes: readonly Outcome[]) {
    this.#seen = seen;
    this.#outcomes = outcomes;
  }

  static async of(
    disks: ReadonlyMap<string, Engine>,
    reports: readonly NodeReport[],
  ): Promise<AppliedKeys> {
    const seen: Seen[] = [];
    const outcomes: Outcome[] = [];
    for (const { node, replicas } of reports) {
      const engine = disks.get(node);
      assert.ok(engine);
      for (const { meta } of replicas) {
        if (meta.id === PROPHET_SHARD || isKeyspaceShard(meta)) continue;
        const where = `${node}, shard ${meta.id}`;
        const stored = await versionsIn(engine, meta);
        seen.push(...stored.map((found) => ({ ...found, where })));
        // A key may be deleted on the disk, and written again in the log.
        const has = (wanted: Uint8Array) => stored.some(({ key }) => equalBytes(key, wanted));
        outcomes.push({ range: meta, counter: storedCounter(engine, meta.id), has });
        outcomes.push(await outcomeOf(engine, meta.id));
      }
    }
    return new AppliedKeys(seen, outcomes);
  }

  /** True if a surviving replica has a later state without the key. */
  #wasDeleted(key: Uint8Array, version: number): boolean {
    return this.#outcomes.some(
      ({ range, counter, has }) => rangeContains(range, key) && counter >= version && !has(key),
    );
  }

  async assertKept(
    disks: ReadonlyMap<string, Engine>,
    after: readonly NodeReport[],
  ): Promise<void> {
    const versions = new Map<string, number>();
    for (const { node, replicas } of after) {
      const engine = disks.get(node);
      assert.ok(engine);
      for (const { meta } of replicas) {
        // Prophet's range contains the undeleted data of removed replicas.
        if (meta.id === PROPHET_SHARD) continue;
        for (const { key, version } of await versionsIn(engine, meta)) {
          const text = describeBytes(key);
          versions.set(text, Math.max(versions.get(text) ?? 0, version));
        }
      }
    }
    for (const { key, version, where } of this.#seen) {
      const text = describeBytes(key);
      const kept = versions.get(text) ?? 0;
      if (kept === 0 && this.#wasDeleted(key, version)) continue;
      assert.ok(kept >= version, `${text} had version ${version} on ${where}, now it has ${kept}`);
    }
  }
}

function storedCounter(engine: Engine, shardId: number): number {
  const key = machineStateKey(shardId);
  const record = engine.get(key);
  return record === undefined ? 0 : decodeMachineRecord(key, record).lastVersion;
}

async function outcomeOf(engine: Engine, shardId: number): Promise<Outcome> {
  const batch = new OverlayBatch(engine);
  const record = readMeta(engine, shardId);
  assert.ok(record);
  const { applier } = await settle({ engine, batch }, record);
  assert.ok(applier.machine instanceof KvMachine);
  return {
    range: applier.meta,
    counter: applier.machine.counters.lastVersion,
    has: (key) => batch.get(dataKey(key)) !== undefined,
  };
}

async function versionsIn(
  engine: Engine,
  range: KeyRange,
): Promise<readonly { readonly key: Uint8Array; readonly version: number }[]> {
  const { entries } = await engine.scan({ ...dataRange(range), ...ALL });
  return entries.map(({ key, value }) => ({
    key: userKeyOf(key),
    version: decodeValue(key, value).version,
  }));
}
