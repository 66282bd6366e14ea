// The state machine for user data: conditional puts and deletes, single or batched, with each call
// applied at most once. A single write is treated as a batch of one.
//
// The order is fixed: check epoch and range, then session, then preconditions, then execute. A
// rejected call is not recorded in its session, because a retry may still apply it. For a batch,
// the range check uses only the first key. The other keys are checked after the session, so that
// the retry of an applied batch still gets its result after a split has separated its keys.

import type { Entry } from '../../../backup/api/entries.ts';
import { onlyResult } from '../../../kernel/batches.ts';
import { ByteWriter, DecodeError } from '../../../kernel/byte-codec.ts';
import { type KeyRange, keyAfter, rangeContains, view } from '../../../kernel/bytes.ts';
import type { EntryId, ShardId } from '../../../kernel/ids.ts';
import type { BatchResult, KeyWrite, Precondition } from '../../../kernel/kv-types.ts';
import type { SessionStamp } from '../../../kernel/write-session.ts';
import { checksummedRecord, readRecord } from '../../storage/checksum.ts';
import { dataKey, machineStateKey, sessionRange } from '../../storage/keys.ts';
import type { ShardMeta } from '../model/shard-meta.ts';
import type { ApplyBatch, StateMachine, StateReader } from '../model/state-machine.ts';
import { stateRangesOf } from '../model/state-ranges.ts';
import { type BatchCommand, decodeCommand, type WriteCommand, writesOf } from './commands.ts';
import { type FastPut, readFastPut } from './fast-put.ts';
import { decodeLoad } from './loaded-entries.ts';
import { LoadedRanges } from './loaded-ranges.ts';
import { decodeValue } from './record.ts';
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
import { type UnflushedValue, UnflushedValues } from './unflushed-values.ts';
import { type ValueMetadata, ValueMetadataCache } from './value-metadata-cache.ts';

/** The replicated counters of a shard. All parts of a split inherit the version counter. */
export interface KvCounters {
  /** The version of the latest write. Each applied write or batch increments it. */
  readonly lastVersion: number;
  /** Total size of keys and values, updated on every apply. */
  readonly sizeBytes: number;
  readonly keys: number;
}

interface FoundKey {
  readonly write: KeyWrite;
  readonly current: ValueMetadata | undefined;
  readonly conditionHeld: boolean;
}

const RECORD_VERSION = 1;
/** Adds the restore state. Other shards keep version 1, because older releases hash the record. */
const RESTORED_RECORD_VERSION = 2;
const UNWRITTEN: ShardPhase = { phase: 'unwritten' };
const WRITTEN: ShardPhase = { phase: 'written' };
const SESSION_REJECTIONS: Readonly<Record<string, CommandResult>> = {
  stale: { type: 'stale-duplicate' },
  full: { type: 'session-full' },
};

export class KvMachine implements StateMachine {
  readonly #shardId: ShardId;
  readonly #meta: () => ShardMeta;
  readonly #sessions: SessionTable;
  readonly #metadata: ValueMetadataCache;
  /** Indexed by user key. */
  readonly #unflushed = new UnflushedValues();
  readonly #loaded = new LoadedRanges();
  #lastVersion = 0;
  #sizeBytes = 0;
  #keys = 0;
  #deletedBytes = 0;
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
    this.#metadata = metadata;
  }

  get counters(): KvCounters {
    return { lastVersion: this.#lastVersion, sizeBytes: this.#sizeBytes, keys: this.#keys };
  }

  get phase(): ShardPhase {
    return this.#restore ?? (this.#lastVersion === 0 ? UNWRITTEN : WRITTEN);
  }

  /** An upper bound on the key and value bytes that a flush would write. */
  get unflushedBytes(): number {
    return this.#unflushed.bytes;
  }

  /** The latest write to this key, if it has not been flushed to the engine yet. */
  unflushed(key: Uint8Array): UnflushedValue | undefined {
    return this.#unflushed.get(key);
  }

  /** The result of an applied call, if its session is in memory. */
  resultOf({ clientId, sequence }: SessionStamp): Uint8Array | undefined {
    return this.#sessions.findLoaded(clientId)?.results.get(sequence);
  }

  /** The bytes deleted since the last call. A hint for compaction, which a restart loses. */
  takeDeletedBytes(): number {
    const bytes = this.#deletedBytes;
    this.#deletedBytes = 0;
    return bytes;
  }

  async load(reader: StateReader): Promise<void> {
    this.#metadata.clear();
    this.#unflushed.clear();
    this.#loaded.forget();
    const key = machineStateKey(this.#shardId);
    const record = reader.get(key);
    const state = record === undefined ? undefined : decodeMachineState(key, record);
    this.#lastVersion = state?.lastVersion ?? 0;
    this.#sizeBytes = state?.sizeBytes ?? 0;
    this.#keys = state?.keys ?? 0;
    this.#restore = state?.restore;
    this.#isDirty = false;
    const sessions = await reader.list(sessionRange(this.#shardId));
    this.#sessions.load(sessions, state?.floor ?? this.#sessions.floor);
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
    const current = this.#metadataOf(key, batch);
    this.#lastVersion += 1;
    this.#put(key, value, current);
    const existed = current !== undefined;
    const result = encodeWritten({ applied: true, existed, version: this.#lastVersion });
    this.#sessions.remember(session, put, result);
    this.#isDirty = true;
    return result;
  }

  #applyAny(bytes: Uint8Array, batch: ApplyBatch): Uint8Array {
    const command = decodeOrUndefined(bytes, decodeCommand);
    if (command === undefined || command.type === 'split') {
      return encodeResult({ type: 'bad-command' });
    }
    const early = this.#precheck(command, batch);
    if (early !== undefined) return early;
    const result = encodeResult(resultOf(command, this.#execute(writesOf(command), batch)));
    this.#sessions.record(command.session, result, batch);
    this.#isDirty = true;
    return result;
  }

  #applyRestore(
    bytes: Uint8Array,
    batch: ApplyBatch,
  ): 'restore-done' | 'epoch-not-match' | 'bad-command' {
    const command = decodeOrUndefined(bytes, decodeRestoreCommand);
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
        const entries = decodeOrUndefined(command.entries, decodeLoad);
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
    this.#lastVersion += 1;
    for (const { key, value } of entries) {
      this.#put(key, value, areNew ? undefined : this.#metadataOf(key, batch));
    }
    return true;
  }

  flush(batch: ApplyBatch): void {
    if (!this.#isDirty) return;
    this.#unflushed.flush(batch, this.#metadata);
    this.#sessions.flush(batch);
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
    this.#sizeBytes = counters.sizeBytes;
    this.#keys = counters.keys;
    this.#isDirty = true;
  }

  /** Skips the versions that lost writes may have used, in a recovery (ADR 0017) or restore. */
  raiseVersion(to: number): void {
    this.#lastVersion = Math.max(this.#lastVersion, to);
    this.#isDirty = true;
  }

  /** Returns a rejection or a duplicate's stored result, or undefined if the command must run. */
  #precheck(command: WriteCommand | BatchCommand, batch: ApplyBatch): Uint8Array | undefined {
    const meta = this.#meta();
    const writes = writesOf(command);
    const isInRange = writes[0] !== undefined && rangeContains(meta, writes[0].key);
    if (command.generation !== meta.epoch.generation || !isInRange) {
      return encodeResult({ type: 'epoch-not-match' });
    }
    const check = this.#sessions.check(command.session, batch);
    if (check.type === 'new') {
      const areAllInRange =
        writes.length === 1 || writes.every(({ key }) => rangeContains(meta, key));
      return areAllInRange ? undefined : encodeResult({ type: 'keys-apart' });
    }
    if (check.type === 'duplicate') return check.result;
    if (check.type === 'expired') {
      return encodeResult({ type: 'session-expired', floor: this.#sessions.floor });
    }
    return encodeResult(SESSION_REJECTIONS[check.type] ?? { type: 'bad-command' });
  }

  /** Atomic: evaluates all preconditions before it writes anything. */
  #execute(writes: readonly KeyWrite[], batch: ApplyBatch): BatchResult {
    const found = writes.map((write): FoundKey => {
      const current = this.#metadataOf(write.key, batch);
      return { write, current, conditionHeld: holds(write.precondition, current) };
    });
    const applied = found.every(({ conditionHeld }) => conditionHeld);
    if (applied) this.#lastVersion += 1;
    const results = found.map((one) => {
      const { current, conditionHeld } = one;
      if (applied) this.#write(one);
      const version = applied ? this.#lastVersion : (current?.version ?? 0);
      return { conditionHeld, existed: current !== undefined, version };
    });
    return { applied, results };
  }

  #metadataOf(key: Uint8Array, batch: ApplyBatch): ValueMetadata | undefined {
    const unflushed = this.#unflushed.get(key);
    if (unflushed === undefined)
      return this.#metadata.get(key) ?? readMetadata(dataKey(key), batch);
    const { version, value } = unflushed;
    return value === undefined ? undefined : { version, valueBytes: value.length };
  }

  #write({ write, current }: FoundKey): void {
    const { key } = write;
    if (write.type === 'put') {
      this.#put(key, write.value, current);
    } else if (current !== undefined) {
      const freedBytes = key.length + current.valueBytes;
      this.#count(-1, freedBytes);
      this.#unflushed.set(key, { version: this.#lastVersion, value: undefined });
      this.#deletedBytes += freedBytes;
    }
  }

  #put(key: Uint8Array, value: Uint8Array, current: ValueMetadata | undefined): void {
    if (current !== undefined) this.#count(-1, key.length + current.valueBytes);
    this.#count(1, key.length + value.length);
    this.#unflushed.set(key, { version: this.#lastVersion, value });
  }

  /** Clamps at zero, because a split divides the counters by an estimate. */
  #count(sign: 1 | -1, bytes: number): void {
    this.#keys = Math.max(0, this.#keys + sign);
    this.#sizeBytes = Math.max(0, this.#sizeBytes + sign * bytes);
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

function resultOf({ type }: WriteCommand | BatchCommand, result: BatchResult): CommandResult {
  if (type === 'batch') return { type: 'batch-written', ...result };
  const { applied, existed, version } = onlyResult(result);
  return { type: 'written', applied, existed, version };
}

/** Whether the precondition holds for the current value. */
function holds(
  precondition: Precondition | undefined,
  current: ValueMetadata | undefined,
): boolean {
  switch (precondition?.type) {
    case undefined:
      return true;
    case 'absent':
      return current === undefined;
    case 'present':
      return current !== undefined;
    case 'version':
      return current?.version === precondition.version;
  }
}

function readMetadata(key: Uint8Array, batch: ApplyBatch): ValueMetadata | undefined {
  const record = batch.get(key);
  if (record === undefined) return undefined;
  const { version, value } = decodeValue(key, record);
  return { version, valueBytes: value.length };
}

function decodeOrUndefined<Value>(
  bytes: Uint8Array,
  decode: (bytes: Uint8Array) => Value,
): Value | undefined {
  try {
    return decode(bytes);
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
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
