// The leases of one shard (ADR 0051). A lease lists the keys to delete when it ends, in any shards.
//
//   grant ─► live ─end─► ended ─(`leases.ts` deletes the keys)─► drop
//
// Renewals, bindings and the end are all in the log of this shard, which orders them.

import { LEASE_KEY_BYTES_MAX, LEASE_KEYS_MAX } from '../../../../../lib/api/kv/kv-limits.ts';
import type { LeaseId } from '../../../../../lib/api/kv/lease-id.ts';
import { toMapKey } from '../../../../../lib/kernel/bytes.ts';
import { readRecord } from '../../../../core/storage/checksum.ts';
import { leaseKey } from '../../../../core/storage/keys.ts';
import type { RecordReader, WriteBuffer } from '../../../../core/storage/write-buffer.ts';
import type { ShardClock } from '../../../machine/shard-clock.ts';
import type { CommandResult } from '../results.ts';
import type { LeasedKeys } from '../shard-command.ts';
import type { ShardValues } from '../shard-values.ts';
import { type Binding, type LeaseCommand, readBindings, writeBindings } from './expiry-commands.ts';
import type { Timers } from './timers.ts';

export interface LeaseTableOptions {
  readonly values: Pick<ShardValues, 'nextVersion'>;
  readonly records: WriteBuffer;
  readonly timers: Timers;
  readonly clock: ShardClock;
}

interface LeaseState {
  /** When the lease expires. Once it has ended: when the leader deletes any remaining keys. */
  readonly deadline: number;
  readonly ttlMs: number;
  readonly isEnded: boolean;
  /** The lease was ended by an `expire-lease` command with `isMarked`. */
  readonly isExpired?: boolean;
  readonly bindings: readonly Binding[];
}

/** Stored instead of the `isEnded` byte if `isExpired` is set. */
const EXPIRED = 2;
const SWEEP_MS = 1000;
const NOT_FOUND: CommandResult = { type: 'lease-not-found' };
const DONE: CommandResult = { type: 'done' };

export class LeaseTable {
  readonly #options: LeaseTableOptions;

  constructor(options: LeaseTableOptions) {
    this.#options = options;
  }

  apply(command: LeaseCommand, flushed: RecordReader): CommandResult {
    if (command.type === 'grant') {
      const id = { name: command.key, version: this.#options.values.nextVersion() };
      return this.#start(id, { ttlMs: command.ttlMs, bindings: [] });
    }
    const { lease: id } = command;
    const state = this.#read(id, flushed);
    if (state === undefined) return NOT_FOUND;
    switch (command.type) {
      case 'renew':
        return state.isEnded ? NOT_FOUND : this.#start(id, state);
      case 'revoke':
        return this.#end(id, state);
      case 'expire-lease':
        if (state.isEnded) return this.#end(id, state);
        if (this.#options.clock.hasPassed(state.deadline))
          return this.#end(id, { ...state, isExpired: command.isMarked === true });
        this.#options.timers.report(leaseKey(id), state.deadline);
        return DONE;
      case 'prune':
        this.#write(id, { ...state, bindings: without(state.bindings, command.bindings, exactly) });
        return DONE;
      case 'drop':
        if (state.isEnded) this.#options.timers.delete(leaseKey(id));
        return DONE;
    }
  }

  isLive(id: LeaseId, flushed: RecordReader): boolean {
    return this.#read(id, flushed)?.isEnded === false;
  }

  /** Undefined unless the lease is live. */
  bindingsOf(id: LeaseId, flushed: RecordReader): readonly Binding[] | undefined {
    const state = this.#read(id, flushed);
    return state?.isEnded === false ? state.bindings : undefined;
  }

  /** If a live lease cannot take the keys, the result lists its bindings for pruning. */
  rejectionOf({ lease, keys }: LeasedKeys, flushed: RecordReader): CommandResult | undefined {
    const state = this.#read(lease, flushed);
    if (state?.isEnded !== false) return undefined;
    const wanted = withKeys(state.bindings, keys, 0);
    const bytes = wanted.reduce((sum, { key }) => sum + key.length, 0);
    const fits = wanted.length <= LEASE_KEYS_MAX && bytes <= LEASE_KEY_BYTES_MAX;
    return fits ? undefined : { type: 'lease-full', bindings: state.bindings };
  }

  bind({ lease, keys }: LeasedKeys, version: number, flushed: RecordReader): void {
    const state = this.#read(lease, flushed);
    if (state === undefined) return;
    this.#write(lease, { ...state, bindings: withKeys(state.bindings, keys, version) });
  }

  #start(id: LeaseId, { ttlMs, bindings }: Pick<LeaseState, 'ttlMs' | 'bindings'>): CommandResult {
    const deadline = this.#options.clock.timestamp + ttlMs;
    this.#write(id, { deadline, ttlMs, isEnded: false, bindings });
    return { type: 'lease', version: id.version, ttlMs };
  }

  #end(id: LeaseId, state: LeaseState): CommandResult {
    this.#write(id, {
      ...state,
      isEnded: true,
      deadline: this.#options.clock.timestamp + SWEEP_MS,
    });
    return { type: 'lease-ended', isExpired: state.isExpired === true, bindings: state.bindings };
  }

  #read(id: LeaseId, flushed: RecordReader): LeaseState | undefined {
    const key = leaseKey(id);
    const record = this.#options.records.get(key, flushed);
    return record && readLease(key, record);
  }

  #write(id: LeaseId, { deadline, ttlMs, isEnded, isExpired, bindings }: LeaseState): void {
    this.#options.timers.set(leaseKey(id), deadline, (writer) =>
      writeBindings(writer.u64(ttlMs).u8(isExpired ? EXPIRED : Number(isEnded)), bindings),
    );
  }
}

/** Throws CorruptRecordError. */
export function readLease(key: Uint8Array, record: Uint8Array): LeaseState {
  return readRecord(key, record, (reader) => {
    const [deadline, ttlMs, end] = [reader.u64(), reader.u64(), reader.u8()];
    const bindings = readBindings(reader);
    return { deadline, ttlMs, isEnded: end > 0, isExpired: end === EXPIRED, bindings };
  });
}

/** A key's new binding replaces its old one. */
function withKeys(
  bindings: readonly Binding[],
  keys: readonly Uint8Array[],
  version: number,
): readonly Binding[] {
  const added = keys.map((key) => ({ key, version }));
  return [...without(bindings, added, ({ key }) => toMapKey(key)), ...added];
}

function without(
  bindings: readonly Binding[],
  removed: readonly Binding[],
  nameOf: (binding: Binding) => string,
): readonly Binding[] {
  const names = new Set(removed.map(nameOf));
  return bindings.filter((binding) => !names.has(nameOf(binding)));
}

/** Identifies a binding by key and version, because a stale key may have been bound again. */
export function exactly({ key, version }: Binding): string {
  return `${version}/${toMapKey(key)}`;
}
