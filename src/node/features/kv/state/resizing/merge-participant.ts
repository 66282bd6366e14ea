// A shard's side of a merge (ADR 0053).
//
//   source:  idle ─freeze─► frozen, until its replicas are deleted
//   target:  idle ─merge─► unconfirmed ─confirm-merge─► idle

import { equalBytes, rangeContains } from '../../../../../lib/kernel/bytes.ts';
import type { ShardMeta } from '../../../../core/shard/model/shard-meta.ts';
import type { RecordReader } from '../../../../core/storage/write-buffer.ts';
import type { SessionTable } from '../../../machine/sessions.ts';
import type { History } from '../history/history.ts';
import type { ShardValues } from '../shard-values.ts';
import type { TransactionTable } from '../transactions/transaction-table.ts';
import type { MergeCommand, MergeSource } from './maintenance-commands.ts';

export interface MergeState {
  readonly phase: 'idle' | 'frozen' | 'unconfirmed';
  /** The generation of the split that created the shard's start. 0 if no merge preceded it. */
  readonly startGeneration: number;
}

export interface MergeParticipantOptions {
  readonly values: ShardValues;
  readonly sessions: SessionTable;
  readonly table: TransactionTable;
  readonly history: History;
  /** The shard as of the entry being applied. */
  readonly meta: () => ShardMeta;
}

export class MergeParticipant {
  /** Undefined unless the shard, or one that it was split off, has taken part in a merge. */
  state: MergeState | undefined;
  readonly #options: MergeParticipantOptions;

  constructor(options: MergeParticipantOptions) {
    this.#options = options;
  }

  get phase(): MergeState['phase'] {
    return this.state?.phase ?? 'idle';
  }

  /** Whether the shard can freeze. The caller must also check for leases, which needs a scan. */
  get canFreeze(): boolean {
    const { values, table, meta } = this.#options;
    if (this.phase !== 'idle' || values.exactKeys === undefined || meta().end.length === 0)
      return false;
    return table.allLocks().length + table.allCommits().length === 0;
  }

  get #startGeneration(): number {
    return this.state?.startGeneration ?? 0;
  }

  freeze(lastVersion: number): void {
    if (this.canFreeze && lastVersion === this.#options.values.lastVersion) this.#enter('frozen');
  }

  /** The shard must be frozen. Throws CorruptRecordError. */
  toSource(flushed: RecordReader, keys: MergeSource['keys']): MergeSource {
    const { values, sessions, history, meta } = this.#options;
    const { id, start, epoch } = meta();
    return {
      shardId: id,
      start,
      generation: epoch.generation,
      startGeneration: this.#startGeneration,
      lastVersion: values.lastVersion,
      historyBytesMax: history.state.isKept ? history.state.bytesMax : 0,
      sessions: sessions.handOver(flushed),
      keys,
    };
  }

  /** The shard after the command, or the result of a command that has no effect. */
  evaluate({ generation, key, source }: MergeCommand): ShardMeta | 'done' | 'epoch-not-match' {
    const meta = this.#options.meta();
    const isAddressed = generation === meta.epoch.generation && rangeContains(meta, key);
    if (!isAddressed || this.phase === 'frozen') return 'epoch-not-match';
    const isDuplicate = !equalBytes(meta.start, key) || this.#startGeneration > source.generation;
    if (isDuplicate) return 'done';
    const epoch = { ...meta.epoch, generation: Math.max(generation, source.generation) + 1 };
    return { ...meta, start: source.start, epoch };
  }

  /** Call before the range grows. */
  absorb(source: MergeSource, flushed: RecordReader): void {
    const { values, sessions, history, meta } = this.#options;
    const { start, lastVersion, historyBytesMax, startGeneration } = source;
    if (historyBytesMax > 0) history.keep(historyBytesMax);
    values.raiseVersion(lastVersion);
    const position = values.nextVersion();
    history.addMerged({ start, end: meta().start, floor: lastVersion, position });
    sessions.absorb(source.sessions, flushed);
    // The shared cache may hold entries from a lagging local replica of the source.
    values.clearCache();
    for (const key of source.keys) values.adopt(key);
    this.state = { phase: 'unconfirmed', startGeneration };
  }

  confirm(): void {
    if (this.phase === 'unconfirmed') this.#enter('idle');
  }

  /** The state of one part of a split. Call before the range shrinks. */
  stateOfPart({ start, epoch }: ShardMeta): MergeState | undefined {
    if (this.state === undefined || equalBytes(start, this.#options.meta().start))
      return this.state;
    return { phase: 'idle', startGeneration: epoch.generation };
  }

  #enter(phase: MergeState['phase']): void {
    this.state = { phase, startGeneration: this.#startGeneration };
  }
}
