// The state machine for user data: conditional puts and deletes, single or batched, with each call
// applied at most once. A single write is treated as a batch of one.
//
// The order is fixed: check epoch and range, then session, locks and preconditions, then execute. A
// rejected call is not recorded in its session, because a retry may still apply it. For a batch,
// the range check uses only the first key. The other keys are checked after the session, so that
// the retry of an applied batch still gets its result after a split has separated its keys.

import { onlyResult } from '../../../../lib/api/kv/batches.ts';
import type { BatchEntry, BatchResult } from '../../../../lib/api/kv/kv-types.ts';
import type { LeaseId } from '../../../../lib/api/kv/lease-id.ts';
import type { Entry } from '../../../../lib/backup/api/entries.ts';
import { tryDecode } from '../../../../lib/kernel/byte-codec.ts';
import { EMPTY, equalBytes, keyAfter, rangeContains, view } from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import type { EntryId, ShardId, Term } from '../../../../lib/kernel/ids.ts';
import type { SessionStamp } from '../../../../lib/kernel/write-session.ts';
import type { ShardMeta } from '../../../core/shard/model/shard-meta.ts';
import type {
  ApplyBatch,
  Resizing,
  StateMachine,
  StateReader,
} from '../../../core/shard/model/state-machine.ts';
import { machineRange, machineStateKey, sessionRange } from '../../../core/storage/keys.ts';
import { type RecordReader, WriteBuffer } from '../../../core/storage/write-buffer.ts';
import { SessionTable } from '../../machine/sessions.ts';
import { ShardClock } from '../../machine/shard-clock.ts';
import { KIND, kindOf } from './commands.ts';
import { deleteKeys } from './delete-keys.ts';
import type { Binding } from './expiry/expiry-commands.ts';
import { expireKeys } from './expiry/key-expiry.ts';
import { LeaseTable } from './expiry/lease-table.ts';
import { type TimerChange, Timers } from './expiry/timers.ts';
import { readTimestamped, withTimestamp } from './expiry/timestamped-command.ts';
import { type FastPut, readFastPut } from './fast-put.ts';
import { History } from './history/history.ts';
import { isHistoryCommand } from './history/history-commands.ts';
import { decodeMachineRecord, encodeMachineRecord, type MachineRecord } from './machine-record.ts';
import { KvResizing } from './resizing/kv-resizing.ts';
import {
  isMaintenanceCommand,
  type MaintenanceCommand,
  type MergeSource,
} from './resizing/maintenance-commands.ts';
import { MergeParticipant } from './resizing/merge-participant.ts';
import { decodeLoad } from './restore/loaded-entries.ts';
import { LoadedRanges } from './restore/loaded-ranges.ts';
import { decodeRestoreCommand } from './restore/restore-commands.ts';
import {
  accepts,
  isRestoring,
  type RestoreState,
  type ShardPhase,
} from './restore/restore-state.ts';
import { type CommandResult, encodeResult, encodeWritten } from './results.ts';
import {
  decodeShardCommand,
  entriesOf,
  leasedKeysOf,
  routingKeyOf,
  type ShardCommand,
  type StampedCommand,
} from './shard-command.ts';
import type { Accuracy, ShardSize } from './shard-counters.ts';
import { isApplicable, type KvCounters, resultOfKey, ShardValues } from './shard-values.ts';
import { TransactionTable } from './transactions/transaction-table.ts';
import { TwoPhaseCommit } from './transactions/two-phase-commit.ts';
import { isPaddedFor } from './updates/updates.ts';
import { ValueMetadataCache } from './value-metadata-cache.ts';

/** The approximate memory of a buffered write, without its key and record. */
const WRITE_OVERHEAD_BYTES = 135;
const UNWRITTEN: ShardPhase = { phase: 'unwritten' };
const WRITTEN: ShardPhase = { phase: 'written' };
const SESSION_REJECTIONS: Readonly<Record<'stale' | 'full', CommandResult>> = {
  stale: { type: 'stale-duplicate' },
  full: { type: 'session-full' },
};

/** What applied commands have changed, for the jobs of the leader. */
export type KvEvent =
  | { readonly type: 'transactions-changed' | 'history-changed' }
  | { readonly type: 'timers-changed'; readonly changes: readonly TimerChange[] };

export interface KvMachineOptions {
  /** The cache that all shards of the store share. */
  readonly metadata?: ValueMetadataCache;
  /** Only a leader's timestamps depend on it, and never the replicated state. */
  readonly clock?: Pick<Clock, 'now'>;
}

export class KvMachine implements StateMachine {
  /** Other components read these. Only applied entries change them. */
  readonly transactions: TransactionTable;
  readonly clock: ShardClock;
  readonly timers: Timers;
  readonly history: History;
  readonly merges: MergeParticipant;
  readonly resizing: Resizing;
  readonly #shardId: ShardId;
  readonly #meta: () => ShardMeta;
  readonly #sessions: SessionTable;
  readonly #values: ShardValues;
  readonly #twoPhase: TwoPhaseCommit;
  readonly #leases: LeaseTable;
  /** The values, timers, leases and history records that were written since the last flush. */
  readonly #records = new WriteBuffer();
  readonly #loaded = new LoadedRanges();
  #restore: RestoreState | undefined;
  #isDirty = false;

  /** `meta` returns the shard's range and epoch as of the entry being applied. */
  constructor(shardId: ShardId, meta: () => ShardMeta, options: KvMachineOptions = {}) {
    const { metadata = new ValueMetadataCache(), clock: local = { now: () => 0 } } = options;
    const records = this.#records;
    this.#shardId = shardId;
    this.#meta = meta;
    this.#sessions = new SessionTable(shardId);
    this.clock = new ShardClock(local);
    this.timers = new Timers(records);
    this.history = new History({ shardId, records, position: () => this.#values.lastVersion });
    const { clock, timers, history } = this;
    this.#values = new ShardValues({ records, metadata, clock, timers, history });
    this.#leases = new LeaseTable({ values: this.#values, records, timers, clock });
    this.transactions = new TransactionTable(shardId);
    const parts = { values: this.#values, sessions: this.#sessions, table: this.transactions };
    this.#twoPhase = new TwoPhaseCommit({ ...parts, range: meta });
    this.merges = new MergeParticipant({ ...parts, history, meta });
    this.resizing = new KvResizing(this, meta);
  }

  get counters(): KvCounters {
    return this.#values.counters;
  }

  get changes(): Pick<ShardValues, 'listener' | 'lastVersion'> {
    return this.#values;
  }

  /** The raw size. Unlike `counters`, it can be negative while the leader recounts. */
  get size(): ShardSize & { readonly accuracy: Accuracy } {
    return this.#values.size;
  }

  /** The number of keys, or undefined while it is an estimate. */
  get exactKeys(): number | undefined {
    return this.#values.exactKeys;
  }

  get phase(): ShardPhase {
    return this.#restore ?? (this.#values.lastVersion === 0 ? UNWRITTEN : WRITTEN);
  }

  get isBulkLoading(): boolean {
    return isRestoring(this.#restore);
  }

  /** An upper bound on the key and value bytes that a flush would write. */
  get unflushedBytes(): number {
    return this.#records.bytes + this.#records.size * WRITE_OVERHEAD_BYTES;
  }

  /** The record under an engine key, as of the last applied entry. */
  read(key: Uint8Array, flushed: RecordReader): Uint8Array | undefined {
    return this.#records.get(key, flushed);
  }

  /** The size of the key's value as of the last applied entry, or 0 if the key is absent. */
  valueBytesOf(key: Uint8Array, flushed: RecordReader): number {
    return this.#values.metadataOf(key, flushed)?.valueBytes ?? 0;
  }

  /** The keys of a lease as of the last applied entry. Undefined unless the lease is live. */
  bindingsOf(lease: LeaseId, flushed: RecordReader): readonly Binding[] | undefined {
    return this.#leases.bindingsOf(lease, flushed);
  }

  /** The result of an applied call, if its session is in memory. */
  resultOf({ clientId, sequence }: SessionStamp): Uint8Array | undefined {
    return this.#sessions.findLoaded(clientId)?.results.get(sequence);
  }

  takeDeletedBytes(): number {
    return this.#values.takeDeletedBytes();
  }

  async load(reader: StateReader): Promise<void> {
    this.#loaded.forget();
    const key = machineStateKey(this.#shardId);
    const record = reader.get(key);
    const state = record === undefined ? undefined : decodeMachineRecord(key, record);
    this.#values.reset(state?.lastVersion ?? 0);
    this.#values.size.set(state?.size ?? { sizeBytes: 0, keys: 0 }, state?.accuracy ?? 'estimated');
    this.merges.state = state?.merge;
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
    this.#records.truncate(0);
    const listed = {
      get: (wanted: Uint8Array) => records.findLast((one) => equalBytes(one.key, wanted))?.value,
    };
    this.clock.load(this.#shardId, listed);
    this.history.load(listed);
  }

  apply(_id: EntryId, bytes: Uint8Array, batch: ApplyBatch): Uint8Array {
    const timed = readTimestamped(bytes);
    if (timed !== undefined) {
      this.clock.advance(timed.timestamp);
      this.#isDirty = true;
      if (timed.command.length === 0) return encodeResult({ type: 'done' });
    }
    const result = this.#applyCommand(timed?.command ?? bytes, batch);
    this.history.endCommand(batch);
    return result;
  }

  #applyCommand(bytes: Uint8Array, batch: ApplyBatch): Uint8Array {
    if (this.merges.phase === 'frozen') return encodeResult({ type: 'epoch-not-match' });
    if (kindOf(bytes) === KIND.restore)
      return encodeResult({ type: this.#applyRestore(bytes, batch) });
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
      return encodeResult(this.#applyWithoutSession(command, batch));
    }
    const early = this.#precheck(command, batch);
    if (early !== undefined) return early;
    const result = this.#executeAndBind(command, batch);
    const stored = resultOfDuplicates(result);
    const encoded = encodeResult(stored);
    this.#sessions.record(command.session, encoded, batch);
    this.#isDirty = true;
    return stored === result ? encoded : encodeResult(result);
  }

  #applyWithoutSession(
    command: Exclude<ShardCommand, StampedCommand>,
    batch: ApplyBatch,
  ): CommandResult {
    if (command.type === 'lock-ranges') return this.#twoPhase.lockRanges(command);
    if ('transaction' in command) return this.#twoPhase.cleanUp(command, batch);
    if (isMaintenanceCommand(command)) return this.#maintain(command);
    if (isHistoryCommand(command)) {
      this.history.apply(command, batch);
      return { type: 'done' };
    }
    if (command.type !== 'expire') return this.#leases.apply(command, batch);
    const { timers, clock, transactions: locks } = this;
    const state = { range: this.#meta(), values: this.#values, timers, clock, locks };
    return { type: 'expired', keys: expireKeys(command, state, batch) };
  }

  #maintain(command: MaintenanceCommand): CommandResult {
    // `KvResizing` applies a merge, because it changes the shard's range.
    if (command.type === 'merge') return { type: 'bad-command' };
    if (command.type === 'start-count') this.#values.size.startCount();
    if (command.type === 'finish-count') this.#values.size.finishCount(command.correction);
    if (command.type === 'freeze') this.merges.freeze(command.lastVersion);
    if (command.type === 'confirm-merge') this.merges.confirm();
    return { type: 'done' };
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
        this.history.stop();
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
    for (const entry of entries) {
      const current = areNew ? undefined : this.#values.metadataOf(entry.key, batch);
      this.#values.put(entry.key, this.#values.storedValue(entry, version), current);
    }
    return true;
  }

  flush(batch: ApplyBatch): void {
    if (!this.#isDirty) return;
    this.#sessions.flush(batch);
    this.transactions.flush(batch);
    this.history.flush(batch);
    for (const write of this.#records.truncate(0)) {
      if (write.type === 'put') batch.put(write.key, write.value);
      else batch.delete(write.key);
    }
    const { lastVersion, size } = this.#values;
    const state = { lastVersion, size, accuracy: size.accuracy, merge: this.merges.state };
    this.#writeState(this.#shardId, state, batch);
    this.#isDirty = false;
  }

  /** Frees the sessions' memory. They are reloaded on the next write. */
  hibernate(): void {
    this.#sessions.unload();
  }

  endEntry(batch: ApplyBatch): void {
    this.history.endEntry(batch);
  }

  takeEvents(): readonly KvEvent[] {
    const events: KvEvent[] = [];
    if (this.transactions.takeChanged()) events.push({ type: 'transactions-changed' });
    if (this.history.takeChanged()) events.push({ type: 'history-changed' });
    const changes = this.timers.takeChanges();
    if (changes !== undefined) events.push({ type: 'timers-changed', changes });
    return events;
  }

  /** A command that saves the shard clock. Loading the clock loses the time since its last save. */
  leaderState(term: Term): Uint8Array | undefined {
    return this.clock.isRunning ? withTimestamp(this.clock.leaderTime(term), EMPTY) : undefined;
  }

  /** Writes what a shard that is split off inherits, except for its share of the locks. */
  splitOff(part: ShardMeta, { lastVersion, ...size }: KvCounters, batch: ApplyBatch): void {
    this.#sessions.copyTo(part.id, batch);
    this.history.splitOff(part, this.#meta().end, batch);
    const accuracy = this.#values.size.accuracyAfterSplit;
    const merge = this.merges.stateOfPart(part);
    this.#writeState(part.id, { lastVersion, size, accuracy, merge }, batch);
  }

  /** Keeps what remains after a split. Call before the range shrinks. */
  shrinkTo(rest: ShardMeta, size: ShardSize): void {
    this.#values.size.set(size, this.#values.size.accuracyAfterSplit);
    this.merges.state = this.merges.stateOfPart(rest);
    this.#isDirty = true;
  }

  /** Takes over the state of a frozen shard. Call before the range grows. */
  absorb(source: MergeSource, batch: ApplyBatch): void {
    this.merges.absorb(source, batch);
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
    const areAllInRange = writes.every(({ key }) => rangeContains(meta, key));
    if (!areAllInRange) return encodeResult({ type: 'keys-apart' });
    const isOutgrown = (write: BatchEntry): boolean =>
      write.type === 'touch' &&
      !isPaddedFor(write.padding ?? 0, this.valueBytesOf(write.key, batch));
    if (writes.some(isOutgrown)) return encodeResult({ type: 'value-grown' });
    const leased = leasedKeysOf(command);
    const rejection =
      this.#twoPhase.rejectionOf(command, batch) ??
      (leased && this.#leases.rejectionOf(leased, batch));
    return rejection && encodeResult(rejection);
  }

  /** Binds keys in the step that decides their write, so that none can outlive its lease. */
  #executeAndBind(command: StampedCommand, batch: ApplyBatch): CommandResult {
    const leased = leasedKeysOf(command);
    if (leased === undefined) return this.#execute(command, batch);
    if (!this.#leases.isLive(leased.lease, batch)) return { type: 'lease-not-found' };
    const result = this.#execute(command, batch);
    if ('applied' in result && result.applied)
      this.#leases.bind(leased, this.#values.lastVersion, batch);
    return result;
  }

  #execute(command: StampedCommand, batch: ApplyBatch): CommandResult {
    switch (command.type) {
      case 'prepare':
        return this.#twoPhase.prepare(command, batch);
      case 'commit':
        return this.#twoPhase.commit(command, batch);
      case 'delete-keys':
        return {
          type: 'deleted',
          keys: deleteKeys(command, this.#values, batch),
          next: command.next,
        };
      case 'batch':
        return { type: 'batch-written', ...this.#write(command.writes, batch) };
      default:
        return { type: 'written', ...onlyResult(this.#write([command], batch)) };
    }
  }

  /** Atomic: evaluates all preconditions before it writes anything. */
  #write(writes: readonly BatchEntry[], batch: ApplyBatch): BatchResult {
    const found = this.#values.find(writes, batch);
    const applied = found.every(isApplicable);
    const version = applied ? this.#values.nextVersion() : undefined;
    if (version !== undefined) this.#values.writeAll(found, version);
    return { applied, results: found.map((one) => resultOfKey(one, version)) };
  }

  #writeState(
    shardId: ShardId,
    state: Omit<MachineRecord, 'floor' | 'restore'>,
    batch: ApplyBatch,
  ): void {
    const key = machineStateKey(shardId);
    const shared = { floor: this.#sessions.floor, restore: this.#restore };
    batch.put(key, encodeMachineRecord(key, { ...state, ...shared }));
    this.clock.writeTo(shardId, batch);
  }
}

function resultOfDuplicates(result: CommandResult): CommandResult {
  if (result.type === 'prepared') return { type: 'prepared-before' };
  // Do not store `committed`, because a duplicate may come from another transaction of the call.
  return result.type === 'committed' ? { ...result, type: 'batch-written' } : result;
}
