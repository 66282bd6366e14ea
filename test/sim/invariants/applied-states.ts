// Replicas with the same applied index have the same state (lesson 1): data, sessions, counters,
// range and members. The first replica to reach an index defines the expected state there.

import { isKeyspaceShard } from '../../../src/lib/api/keyspace/keyspace-name.ts';
import { EMPTY, rangeContains, toHex } from '../../../src/lib/kernel/bytes.ts';
import { type LogIndex, PROPHET_SHARD, type ShardId } from '../../../src/lib/kernel/ids.ts';
import { KeyspaceState } from '../../../src/lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { ShardMeta } from '../../../src/node/core/shard/model/shard-meta.ts';
import { openRecord } from '../../../src/node/core/storage/checksum.ts';
import { machineStateKey } from '../../../src/node/core/storage/keys.ts';
import { spilledRanges } from '../../../src/node/features/etcd/state/records.ts';
import type { StoredMachine, StoredShard, WriteSeen } from './stored-machine.ts';
import { violated } from './violation.ts';

/** Caches the text of each meta, because a meta is written once but compared at every index. */
const TEXTS = new WeakMap<ShardMeta, string>();

interface StateSeen {
  readonly machine: string;
  readonly records: number;
  readonly meta: string;
}

export class AppliedStates {
  readonly #byShard = new Map<ShardId, Map<LogIndex, StateSeen>>();

  written({ machine, before }: WriteSeen): void {
    for (const [shardId, old] of before) {
      const now = machine.shards.get(shardId);
      if (now?.meta?.state !== 'normal' || now.applyState === undefined) continue;
      const { index } = now.applyState.applied;
      const isSame = index === old.applyState?.applied.index && old.meta?.state === 'normal';
      if (!isSame) this.#compare(stateOf(machine, now, now.meta.meta), { shardId, index });
    }
  }

  #compare(state: StateSeen, { shardId, index }: { shardId: ShardId; index: LogIndex }): void {
    let states = this.#byShard.get(shardId);
    if (states === undefined) {
      states = new Map();
      this.#byShard.set(shardId, states);
    }
    const first = states.get(index);
    if (first === undefined) {
      states.set(index, state);
      return;
    }
    const both = `shard ${shardId} at index ${index} on ${first.machine} and ${state.machine}`;
    if (first.meta !== state.meta) {
      violated(`The metas of ${both} differ: ${first.meta} and ${state.meta}`);
    }
    if (first.records !== state.records) violated(`The states of ${both} differ`);
  }
}

function stateOf(machine: StoredMachine, shard: StoredShard, meta: ShardMeta): StateSeen {
  return {
    machine: machine.name,
    records: recordsOf(machine, shard, meta),
    meta: textOf(meta),
  };
}

function textOf(meta: ShardMeta): string {
  const known = TEXTS.get(meta);
  if (known !== undefined) return known;
  const { epoch, start, end, replicas } = meta;
  const range = `${toHex(start)}-${toHex(end)}`;
  const text = `${range} ${JSON.stringify(epoch)} ${JSON.stringify(replicas)}`;
  TEXTS.set(meta, text);
  return text;
}

function recordsOf(machine: StoredMachine, shard: StoredShard, meta: ShardMeta): number {
  if (meta.id === PROPHET_SHARD) return machine.prophet.sum;
  let sum = shard.machineRecords.sum - (isKeyspaceShard(meta) ? spilledOf(shard, meta) : 0);
  for (const { userKey, seal } of machine.data.values()) {
    if (rangeContains(meta, userKey)) sum += seal;
  }
  return sum;
}

/** The records above a keyspace's revision belong to later entries, and are compared with those. */
function spilledOf({ machineRecords, machineState }: StoredShard, { id }: ShardMeta): number {
  // A new shard has no record yet, and its first commands can spill too.
  const payload = machineState ? openRecord(machineStateKey(id), machineState).payload : EMPTY;
  const state = KeyspaceState.decode(payload);
  return spilledRanges(id, state).reduce((sum, range) => sum + machineRecords.sumWithin(range), 0);
}
