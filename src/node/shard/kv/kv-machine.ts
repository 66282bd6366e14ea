// The state machine for user data: conditional puts and deletes, single or batched, with each call
// applied at most once. A single write is treated as a batch of one.
//
// The order is fixed: check epoch and range, then session, locks and preconditions, then execute. A
// rejected call is not recorded in its session, because a retry may still apply it. For a batch,
// the range check uses only the first key. The other keys are checked after the session, so that
// the retry of an applied batch still gets its result after a split has separated its keys.

import type { Entry } from '../../../backup/api/entries.ts';
import { onlyResult } from '../../../kernel/batches.ts';
import { ByteWriter, tryDecode } from '../../../kernel/byte-codec.ts';
import { type KeyRange, keyAfter, rangeContains, view } from '../../../kernel/bytes.ts';
import type { EntryId, ShardId } from '../../../kernel/ids.ts';
import type { BatchEntry, BatchResult } from '../../../kernel/kv-types.ts';
import type { SessionStamp } from '../../../kernel/write-session.ts';
import { checksummedRecord, readRecord } from '../../storage/checksum.ts';
import { machineRange, machineStateKey, sessionRange } from '../../storage/keys.ts';
import type { ShardMeta } from '../model/shard-meta.ts';
import type { ApplyBatch, StateMachine, StateReader } from '../model/state-machine.ts';
import { stateRangesOf } from '../model/state-ranges.ts';
import { type FastPut, readFastPut } from './fast-put.ts';
import { decodeLoad } from './loaded-entries.ts';
import { LoadedRanges } from './loaded-ranges.ts';
import { decodeRestoreCommand, isRestoreCommand } from './restore-commands.ts';
import {
  accepts,
  isRestoring,
  type RestoreState,
  readRestoreState,
  type ShardPhase,
  writeRestoreState,
} from './restore-state.ts';
import { type CommandResult, encodeResult, encodeWritten } from './results.ts';
import { SessionTable } from './sessions.ts';
import {
  decodeShardCommand,
  entriesOf,
  routingKeyOf,
  type StampedCommand,
} from './shard-command.ts';
import { type KvCounters, resultOfKey, ShardValues } from './shard-values.ts';
import { TransactionTable } from './transaction-table.ts';
import { TwoPhaseCommit } from './two-phase-commit.ts';
import type { UnflushedValue } from './unflushed-values.ts';
import { ValueMetadataCache } from './value-metadata-cache.ts';

const RECORD_VERSION = 1;
/** Adds the restore state. Other shards keep version 1, because older releases hash the record. */
const RESTORED_RECORD_VERSION = 2;
const UNWRITTEN: ShardPhase = { phase: 'unwritten' };
const WRITTEN: ShardPhase = { phase: 'written' };
const SESSION_REJECTIONS: Readonly<Record<'stale' | 'full', CommandResult>> = {
  stale: { type: 'stale-duplicate' },
  full: { type: 'session-full' },
};

export class KvMachine implements StateMachine {
  /** Other components read it. Only applied entries change it. */
  readonly transactions: TransactionTable;
  readonly #shardId: ShardId;
  readonly #meta: () => ShardMeta;
  readonly #sessions: SessionTable;
  readonly #values: ShardValues;
  readonly #twoPhase: TwoPhaseCommit;
  readonly #loaded = new LoadedRanges();
  #restore: RestoreState | undefined;
  #isDirty = false;

  /**
   * `meta` returns the shard's range and epoch as of the entry being applied. `metadata` is the
   * cache that all shards of the store share.
   */
  constructor(shardId: ShardId, meta: () => ShardMeta, metadata = new ValueMetadataCache()) {
    this.#shardId = shardId;
    this.#meta = meta;
    this.#sessions = new SessionTable(shardId);
    this.#values = new ShardValues(metadata);
    this.transactions = new TransactionTable(shardId);
    const parts = { values: this.#values, sessions: this.#sessions, table: this.transactions };
    this.#twoPhase = new TwoPhaseCommit({ ...parts, range: meta });
  }

  get counters(): KvCounters {
    return this.#values.counters;
  }

  get phase(): ShardPhase {
    return this.#restore ?? (this.#values.lastVersion === 0 ? UNWRITTEN : WRITTEN);
  }

  /** An upper bound on the key and value bytes that a flush would write. */
  get unflushedBytes(): number {
    return this.#values.unflushedBytes;
  }

  /** The latest write to this key, if it has not been flushed to the engine yet. */
  unflushed(key: Uint8Array): UnflushedValue | undefined {
    return this.#values.unflushed(key);
  }

  /** The result of an applied call, if its session is in memory. */
  resultOf({ clientId, sequence }: SessionStamp): Uint8Array | undefined {
    return this.#sessions.findLoaded(clientId)?.results.get(sequence);
  }

  /** The bytes deleted since the last call. A hint for compaction, which a restart loses. */
  takeDeletedBytes(): number {
    return this.#values.takeDeletedBytes();
  }

  async load(reader: StateReader): Promise<void> {
    this.#loaded.forget();
    const key = machineStateKey(this.#shardId);
    const record = reader.get(key);
    const state = record === undefined ? undefined : decodeMachineState(key, record);
    this.#values.reset(state);
    this.#restore = state?.restore;
    this.#isDirty = false;
    // One scan for all kinds of records, because a store may open thousands of shards.
    const records = await reader.list(machineRange(this.#shardId));
    const sessions = sessionRange(this.#shardId);
    this.#sessions.load(
      records.filter((one) => rangeContains(sessions, one.key)),
      state?.floor ?? this.#sessions.floor,
    );
    this.transactions.load(records);
  }

  apply(_id: EntryId, bytes: Uint8Array, batch: ApplyBatch): Uint8Array {
    if (isRestoreCommand(bytes)) return encodeResult({ type: this.#applyRestore(bytes, batch) });
    if (isRestoring(this.#restore)) return encodeResult({ type: 'restoring' });
    const put = readFastPut(view(bytes));
    return (put && this.#applyPut(put, batch)) ?? this.#applyAny(bytes, batch);
  }

  /** The fast path for unconditional puts. Returns undefined to fall back to `#applyAny`. */
  #applyPut(put: FastPut, batch: ApplyBatch): Uint8Array | undefined {
    const { generation, clientId, sequence, acknowledgedBelow, key, value } = put;
    const meta = this.#meta();
    if (generation !== meta.epoch.generation || !rangeContains(meta, key)) return undefined;
    const session = this.#sessions.findLoaded(clientId);
    if (session?.results.isNew(sequence, acknowledgedBelow) !== true) return undefined;
    if (this.transactions.isLocked(key)) return undefined;
    const current = this.#values.metadataOf(key, batch);
    const version = this.#values.nextVersion();
    this.#values.put(key, { version, value }, current);
    const result = encodeWritten({ applied: true, existed: current !== undefined, version });
    this.#sessions.remember(session, put, result);
    this.#isDirty = true;
    return result;
  }

  #applyAny(bytes: Uint8Array, batch: ApplyBatch): Uint8Array {
    const command = tryDecode(bytes, decodeShardCommand);
    if (command === undefined || command.type === 'split') {
      return encodeResult({ type: 'bad-command' });
    }
    const meta = this.#meta();
    const isInRange = rangeContains(meta, routingKeyOf(command));
    if (command.generation !== meta.epoch.generation || !isInRange) {
      return encodeResult({ type: 'epoch-not-match' });
    }
    if (!('session' in command)) {
      this.#isDirty = true;
      return encodeResult(this.#twoPhase.cleanUp(command, batch));
    }
    const early = this.#precheck(command, batch);
    if (early !== undefined) return early;
    const result = this.#execute(command, batch);
    const stored = resultOfDuplicates(result);
    const encoded = encodeResult(stored);
    this.#sessions.record(command.session, encoded, batch);
    this.#isDirty = true;
    return stored === result ? encoded : encodeResult(result);
  }

  #applyRestore(
    bytes: Uint8Array,
    batch: ApplyBatch,
  ): 'restore-done' | 'epoch-not-match' | 'bad-command' {
    const command = tryDecode(bytes, decodeRestoreCommand);
    if (command === undefined) return 'bad-command';
    if (command.generation !== this.#meta().epoch.generation) return 'epoch-not-match';
    if (!accepts(this.phase, command)) return 'restore-done';
    const { backupId } = command;
    switch (command.action) {
      case 'begin':
        this.#restore = { phase: 'begun', backupId };
        this.raiseVersion(command.versionFloor);
        break;
      case 'load': {
        const entries = tryDecode(command.entries, decodeLoad);
        if (entries === undefined || !this.#load(entries, batch)) return 'bad-command';
        this.#restore = { phase: 'loading', backupId };
        break;
      }
      case 'finish':
        this.#restore = { phase: 'finished', backupId };
        this.#loaded.forget();
        break;
      case 'abort':
        this.#restore = undefined;
        // The shard now counts as written, so that a late `begin` cannot close it again.
        this.raiseVersion(1);
    }
    this.#isDirty = true;
    return 'restore-done';
  }

  /** Stores ascending entries under one version. Returns false if one is outside the shard. */
  #load(entries: readonly Entry[], batch: ApplyBatch): boolean {
    const [first, last] = [entries[0], entries.at(-1)];
    if (first === undefined || last === undefined) return false;
    if (![first, last].every(({ key }) => rangeContains(this.#meta(), key))) return false;
    if (this.#restore?.phase === 'begun') this.#loaded.startEmpty();
    const areNew = this.#loaded.add({ start: first.key, end: keyAfter(last.key) });
    const version = this.#values.nextVersion();
    for (const { key, value } of entries) {
      const current = areNew ? undefined : this.#values.metadataOf(key, batch);
      this.#values.put(key, { version, value }, current);
    }
    return true;
  }

  flush(batch: ApplyBatch): void {
    if (!this.#isDirty) return;
    this.#values.flush(batch);
    this.#sessions.flush(batch);
    this.transactions.flush(batch);
    this.#writeState(this.#shardId, this.counters, batch);
    this.#isDirty = false;
  }

  /** Frees the sessions' memory. They are reloaded on the next write. */
  unloadSessions(): void {
    this.#sessions.unload();
  }

  stateRanges(): readonly KeyRange[] {
    return stateRangesOf(this.#meta());
  }

  /** Writes the counters, the restore state and the sessions for a shard that is split off. */
  splitOff(shardId: ShardId, counters: KvCounters, batch: ApplyBatch): void {
    this.#sessions.copyTo(shardId, batch);
    this.#writeState(shardId, counters, batch);
  }

  /** Sets the counters to what remains after a split. The next `flush` persists them. */
  shrinkTo(counters: Pick<KvCounters, 'sizeBytes' | 'keys'>): void {
    this.#values.resize(counters);
    this.#isDirty = true;
  }

  /** Skips the versions that lost writes may have used, in a recovery (ADR 0017) or restore. */
  raiseVersion(to: number): void {
    this.#values.raiseVersion(to);
    this.#isDirty = true;
  }

  /** Returns a rejection or a duplicate's stored result, or undefined if the command must run. */
  #precheck(command: StampedCommand, batch: ApplyBatch): Uint8Array | undefined {
    const check = this.#sessions.check(command.session, batch);
    if (check.type === 'duplicate') return check.result;
    if (check.type === 'expired') {
      return encodeResult({ type: 'session-expired', floor: this.#sessions.floor });
    }
    if (check.type !== 'new') return encodeResult(SESSION_REJECTIONS[check.type]);
    const meta = this.#meta();
    const writes = entriesOf(command);
    const areAllInRange =
      writes.length === 1 || writes.every(({ key }) => rangeContains(meta, key));
    if (!areAllInRange) return encodeResult({ type: 'keys-apart' });
    const rejection = this.#twoPhase.rejectionOf(command, batch);
    return rejection && encodeResult(rejection);
  }

  #execute(command: StampedCommand, batch: ApplyBatch): CommandResult {
    switch (command.type) {
      case 'prepare':
        return this.#twoPhase.prepare(command, batch);
      case 'commit':
        return this.#twoPhase.commit(command, batch);
      case 'batch':
        return { type: 'batch-written', ...this.#write(command.writes, batch) };
      default:
        return { type: 'written', ...onlyResult(this.#write([command], batch)) };
    }
  }

  /** Atomic: evaluates all preconditions before it writes anything. */
  #write(writes: readonly BatchEntry[], batch: ApplyBatch): BatchResult {
    const found = this.#values.find(writes, batch);
    const applied = found.every(({ conditionHeld }) => conditionHeld);
    const version = applied ? this.#values.nextVersion() : undefined;
    if (version !== undefined) this.#values.writeAll(found, version);
    return { applied, results: found.map((one) => resultOfKey(one, version)) };
  }

  #writeState(shardId: ShardId, counters: KvCounters, batch: ApplyBatch): void {
    const key = machineStateKey(shardId);
    const writer = new ByteWriter().u64(counters.lastVersion).u64(counters.sizeBytes);
    writer.u64(counters.keys).bytes(this.#sessions.floor);
    if (this.#restore !== undefined) writeRestoreState(writer, this.#restore);
    const version = this.#restore === undefined ? RECORD_VERSION : RESTORED_RECORD_VERSION;
    batch.put(key, checksummedRecord(version, key, writer.finish()));
  }
}

function resultOfDuplicates(result: CommandResult): CommandResult {
  if (result.type === 'prepared') return { type: 'prepared-before' };
  // The duplicate may belong to another transaction of the same call.
  return result.type === 'committed' ? { ...result, type: 'batch-written' } : result;
}

function decodeMachineState(
  key: Uint8Array,
  record: Uint8Array,
): KvCounters & { readonly floor: Uint8Array; readonly restore: RestoreState | undefined } {
  return readRecord(key, record, (reader, version) => ({
    lastVersion: reader.u64(),
    sizeBytes: reader.u64(),
    keys: reader.u64(),
    floor: reader.bytes(),
    restore: version === RESTORED_RECORD_VERSION ? readRestoreState(reader) : undefined,
  }));
}
