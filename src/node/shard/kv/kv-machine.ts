// The state machine of user data: puts and deletes with preconditions, alone or in batches, each
// call applied at most once. A single write is a batch of one.
//
// The order of checks is fixed: epoch and range, session, precondition, execution. A refused
// call is not remembered in its session: it was not applied, and its retry may be. Of a batch the
// first key says whether it is meant for this shard. Whether the others lie here as well is asked
// behind the session: a batch that was applied before a split came between its keys still gets its
// answer.

import { onlyResult } from '../../../kernel/batches.ts';
import { ByteWriter, DecodeError } from '../../../kernel/byte-codec.ts';
import { type KeyRange, rangeContains, view } from '../../../kernel/bytes.ts';
import type { EntryId, ShardId } from '../../../kernel/ids.ts';
import type { BatchResult, KeyWrite, Precondition } from '../../../kernel/kv-types.ts';
import type { SessionStamp } from '../../../kernel/write-session.ts';
import { checksummedRecord, readRecord } from '../../storage/checksum.ts';
import { dataKey, machineStateKey, sessionRange } from '../../storage/keys.ts';
import type { ShardMeta } from '../model/shard-meta.ts';
import type { ApplyBatch, StateMachine, StateReader } from '../model/state-machine.ts';
import { stateRangesOf } from '../model/state-ranges.ts';
import {
  type BatchCommand,
  type Command,
  decodeCommand,
  type WriteCommand,
  writesOf,
} from './commands.ts';
import { type FastPut, readFastPut } from './fast-put.ts';
import { decodeValue } from './record.ts';
import { type CommandResult, encodeResult, encodeWritten } from './results.ts';
import { SessionTable } from './sessions.ts';
import { type UnflushedValue, UnflushedValues } from './unflushed-values.ts';
import { type ValueMetadata, ValueMetadataCache } from './value-metadata-cache.ts';

/** Replicated counters of a shard. A split gives both halves the version counter. */
export interface KvCounters {
  /** The version of the newest write; every write takes the next, and so does every batch. */
  readonly lastVersion: number;
  /** Bytes of keys and values, kept exactly at every apply. */
  readonly sizeBytes: number;
  readonly keys: number;
}

interface FoundKey {
  readonly write: KeyWrite;
  readonly current: ValueMetadata | undefined;
  readonly conditionHeld: boolean;
}

const RECORD_VERSION = 1;
const SESSION_REJECTIONS: Readonly<Record<string, CommandResult>> = {
  stale: { type: 'stale-duplicate' },
  full: { type: 'session-full' },
};

export class KvMachine implements StateMachine {
  readonly #shardId: ShardId;
  readonly #meta: () => ShardMeta;
  readonly #sessions: SessionTable;
  readonly #metadata: ValueMetadataCache;
  /** By the user's keys. */
  readonly #unflushed = new UnflushedValues();
  #lastVersion = 0;
  #sizeBytes = 0;
  #keys = 0;
  #deletedBytes = 0;
  #isDirty = false;

  /**
   * `meta` gives the shard's range and epoch as of the entry being applied; `heads` are those of
   * the store.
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

  /** What a flush would write of keys and values, or more. */
  get unflushedBytes(): number {
    return this.#unflushed.bytes;
  }

  /** What the engine does not have yet. */
  unflushed(key: Uint8Array): UnflushedValue | undefined {
    return this.#unflushed.get(key);
  }

  /** The result of a call that was applied, as far as memory has it. */
  resultOf({ clientId, sequence }: SessionStamp): Uint8Array | undefined {
    return this.#sessions.findLoaded(clientId)?.results.get(sequence);
  }

  /** What was deleted here since this was asked last: a wish to compact, lost by a restart. */
  takeDeletedBytes(): number {
    const bytes = this.#deletedBytes;
    this.#deletedBytes = 0;
    return bytes;
  }

  async load(reader: StateReader): Promise<void> {
    this.#metadata.clear();
    this.#unflushed.clear();
    const key = machineStateKey(this.#shardId);
    const record = reader.get(key);
    const state = record === undefined ? undefined : decodeMachineState(key, record);
    this.#lastVersion = state?.lastVersion ?? 0;
    this.#sizeBytes = state?.sizeBytes ?? 0;
    this.#keys = state?.keys ?? 0;
    this.#isDirty = false;
    const sessions = await reader.list(sessionRange(this.#shardId));
    this.#sessions.load(sessions, state?.floor ?? this.#sessions.floor);
  }

  apply(_id: EntryId, bytes: Uint8Array, batch: ApplyBatch): Uint8Array {
    const put = readFastPut(view(bytes));
    return (put && this.#applyPut(put, batch)) ?? this.#applyAny(bytes, batch);
  }

  /** The short way of most writes. Undefined where `#applyAny` has to look closer. */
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
    const command = decodeOrUndefined(bytes);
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

  flush(batch: ApplyBatch): void {
    if (!this.#isDirty) return;
    this.#unflushed.flush(batch, this.#metadata);
    this.#sessions.flush(batch);
    this.#writeState(this.#shardId, this.counters, batch);
    this.#isDirty = false;
  }

  /** Lets go of what can be read again when somebody writes. */
  unloadSessions(): void {
    this.#sessions.unload();
  }

  stateRanges(): readonly KeyRange[] {
    return stateRangesOf(this.#meta());
  }

  /** Gives a new shard that is split off this one its counters and a copy of the sessions. */
  splitOff(shardId: ShardId, counters: KvCounters, batch: ApplyBatch): void {
    this.#sessions.copyTo(shardId, batch);
    this.#writeState(shardId, counters, batch);
  }

  /** After a split: what is left in this shard. Persisted by the next `flush`. */
  shrinkTo(counters: Pick<KvCounters, 'sizeBytes' | 'keys'>): void {
    this.#sizeBytes = counters.sizeBytes;
    this.#keys = counters.keys;
    this.#isDirty = true;
  }

  /** After a recovery: a version that a lost write may have had is never given again (ADR 0017). */
  raiseVersion(to: number): void {
    this.#lastVersion = Math.max(this.#lastVersion, to);
    this.#isDirty = true;
  }

  /** The answer that ends the matter without executing anything, if there is one. */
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

  /** All or nothing: every precondition is judged before anything is written. */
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

  /**
   * Never below zero: after a split the two halves share what was written meanwhile by estimate.
   */
  #count(sign: 1 | -1, bytes: number): void {
    this.#keys = Math.max(0, this.#keys + sign);
    this.#sizeBytes = Math.max(0, this.#sizeBytes + sign * bytes);
  }

  #writeState(shardId: ShardId, counters: KvCounters, batch: ApplyBatch): void {
    const key = machineStateKey(shardId);
    const writer = new ByteWriter().u64(counters.lastVersion).u64(counters.sizeBytes);
    writer.u64(counters.keys).bytes(this.#sessions.floor);
    batch.put(key, checksummedRecord(RECORD_VERSION, key, writer.finish()));
  }
}

function resultOf({ type }: WriteCommand | BatchCommand, result: BatchResult): CommandResult {
  if (type === 'batch') return { type: 'batch-written', ...result };
  const { applied, existed, version } = onlyResult(result);
  return { type: 'written', applied, existed, version };
}

/** Whether a write under this precondition may go ahead. */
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

function decodeOrUndefined(bytes: Uint8Array): Command | undefined {
  try {
    return decodeCommand(bytes);
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

function decodeMachineState(
  key: Uint8Array,
  record: Uint8Array,
): KvCounters & { readonly floor: Uint8Array } {
  return readRecord(key, record, (reader) => ({
    lastVersion: reader.u64(),
    sizeBytes: reader.u64(),
    keys: reader.u64(),
    floor: reader.bytes(),
  }));
}
