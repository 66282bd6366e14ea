// Applies the commands that split, freeze and merge a shard of keys.

import { tryDecode } from '../../../../../lib/kernel/byte-codec.ts';
import type { KeyRange } from '../../../../../lib/kernel/bytes.ts';
import type { EntryId } from '../../../../../lib/kernel/ids.ts';
import type { ShardMeta } from '../../../../core/shard/model/shard-meta.ts';
import type {
  ApplyBatch,
  Resizing,
  ShardEditor,
} from '../../../../core/shard/model/state-machine.ts';
import { dataRange, timerRange } from '../../../../core/storage/keys.ts';
import type { ShardClock } from '../../../machine/shard-clock.ts';
import { decodeSplit, isSplit } from '../../../machine/split-command.ts';
import { readTimestamped } from '../expiry/timestamped-command.ts';
import { encodeResult } from '../results.ts';
import type { ShardSize } from '../shard-counters.ts';
import type { KvCounters } from '../shard-values.ts';
import type { TransactionTable } from '../transactions/transaction-table.ts';
import {
  type MergeCommand,
  type MergeSource,
  maintenanceTypeOf,
  mergeIn,
} from './maintenance-commands.ts';
import type { MergeParticipant } from './merge-participant.ts';

/** The part of `KvMachine` that these commands change. */
export interface ResizedState {
  apply(id: EntryId, command: Uint8Array, batch: ApplyBatch): Uint8Array;
  readonly counters: KvCounters;
  readonly clock: ShardClock;
  readonly merges: MergeParticipant;
  readonly transactions: TransactionTable;
  splitOff(part: ShardMeta, counters: KvCounters, batch: ApplyBatch): void;
  shrinkTo(rest: ShardMeta, size: ShardSize): void;
  absorb(source: MergeSource, batch: ApplyBatch): void;
}

export class KvResizing implements Resizing {
  readonly #state: ResizedState;
  readonly #meta: () => ShardMeta;

  constructor(state: ResizedState, meta: () => ShardMeta) {
    this.#state = state;
    this.#meta = meta;
  }

  get isFrozen(): boolean {
    return this.#state.merges.phase === 'frozen';
  }

  handles(command: Uint8Array): boolean {
    return (
      isSplit(command) ||
      maintenanceTypeOf(readTimestamped(command)?.command ?? command) !== undefined
    );
  }

  apply(id: EntryId, bytes: Uint8Array, shard: ShardEditor): Uint8Array {
    if (isSplit(bytes)) {
      return encodeResult({ type: this.#split(bytes, shard) ? 'split-done' : 'epoch-not-match' });
    }
    const merge = mergeIn(bytes);
    if (merge !== undefined) {
      const timestamp = readTimestamped(bytes)?.timestamp;
      return encodeResult({ type: this.#merge(merge, timestamp, shard) });
    }
    // Flush now: a merge reads the keys from disk, and an empty shard is deleted without a sweep.
    if (maintenanceTypeOf(bytes) === 'freeze') shard.reportChange();
    return this.#state.apply(id, bytes, shard.batch);
  }

  sharedRanges(): readonly KeyRange[] {
    const meta = this.#meta();
    return this.#state.clock.isRunning ? [dataRange(meta), timerRange(meta)] : [dataRange(meta)];
  }

  #split(bytes: Uint8Array, shard: ShardEditor): boolean {
    const state = this.#state;
    const command = tryDecode(bytes, decodeSplit);
    if (command === undefined || state.merges.phase !== 'idle') return false;
    const before = state.counters;
    const restOf = (counter: keyof ShardSize): number =>
      Math.max(0, before[counter] - command.parts.reduce((sum, part) => sum + part[counter], 0));
    return shard.split(command, {
      splitOff: (created, { sizeBytes, keys }) => {
        state.splitOff(created, { lastVersion: before.lastVersion, sizeBytes, keys }, shard.batch);
        state.transactions.copyTo(created, shard.batch);
      },
      shrinkTo: (rest) => {
        state.shrinkTo(rest, { sizeBytes: restOf('sizeBytes'), keys: restOf('keys') });
        state.transactions.keepOnly(rest);
      },
    });
  }

  #merge(
    command: MergeCommand,
    timestamp: number | undefined,
    shard: ShardEditor,
  ): 'done' | 'epoch-not-match' {
    const merged = this.#state.merges.evaluate(command);
    if (typeof merged === 'string') return merged;
    shard.merge(merged, () => {
      if (timestamp !== undefined) this.#state.clock.advance(timestamp);
      this.#state.absorb(command.source, shard.batch);
    });
    return 'done';
  }
}
