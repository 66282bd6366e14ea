// Applies committed entries: commands to the state machine, and configuration changes, splits and
// merges to the shard itself. It runs synchronously inside a turn and is deterministic.

import { assert, must } from '../../../lib/kernel/assert.ts';
import { tryDecode } from '../../../lib/kernel/byte-codec.ts';
import { type EntryId, NO_ID, PROPHET_SHARD, type ReplicaId } from '../../../lib/kernel/ids.ts';
import { finish, type Slice, type Steps } from '../../../lib/kernel/steps.ts';
import type { ConfState, Entry } from '../raft/messages.ts';
import { metaAfter } from './conf-change.ts';
import { commandsOf } from './entry-batch.ts';
import { decodeHashCommand, encodeHashResult, isHashCommand } from './hash-commands.ts';
import { confStateOf, replicaById, type ShardMeta } from './model/shard-meta.ts';
import type {
  ApplyBatch,
  KindOf,
  ShardEditor,
  ShardKind,
  SplitPlan,
  SplitState,
  StateMachine,
  StateReader,
} from './model/state-machine.ts';
import type { Proposals } from './proposals.ts';
import { putMeta, putTombstone } from './shard-records.ts';
import { splitShard } from './split.ts';
import { writeCreated } from './split-apply.ts';
import type { Turn } from './turn.ts';

export interface ApplierOptions {
  readonly replicaId: ReplicaId;
  readonly meta: ShardMeta;
  readonly raft: { applyConf(conf: ConfState): void; readonly role: string };
  /** Notified after each entry is applied. */
  readonly proposals: Pick<Proposals, 'settle'>;
  readonly applied: EntryId;
  readonly kindOf: KindOf;
}

const NOTHING = [new Uint8Array(0)];
/**
 * Limits the time of one `apply`. Commands without steps can overrun the slice, and many of them in
 * a row would block the thread long enough to cause an election.
 */
const APPLY_MS_MAX = 100;

export class Applier {
  readonly #kindOf: KindOf;
  readonly #replicaId: ReplicaId;
  readonly #raft: ApplierOptions['raft'];
  readonly #proposals: ApplierOptions['proposals'];
  #meta: ShardMeta;
  #kind: ShardKind;
  #machine: StateMachine;
  #applied: EntryId;
  #isRemoved = false;
  #wantsFlush = false;
  /** While the next entry is a merge: the merged shard, and then 'admitted' after `admitMerge`. */
  #merge: ShardMeta | 'admitted' | undefined;
  /** The remaining steps of the next entry, if a turn has applied a part of it. */
  #unfinished: Steps<readonly Uint8Array[]> | undefined;
  #isBehind = false;
  readonly #batch = new CurrentBatch();

  constructor(options: ApplierOptions) {
    this.#replicaId = options.replicaId;
    this.#raft = options.raft;
    this.#proposals = options.proposals;
    this.#meta = options.meta;
    this.#applied = options.applied;
    this.#kindOf = options.kindOf;
    this.#kind = options.kindOf(options.meta);
    this.#machine = this.#kind.create(options.meta.id, () => this.#meta);
  }

  get kind(): ShardKind {
    return this.#kind;
  }

  get machine(): StateMachine {
    return this.#machine;
  }

  /** The shard metadata as of the last applied entry. */
  get meta(): ShardMeta {
    return this.#meta;
  }

  get applied(): EntryId {
    return this.#applied;
  }

  /** True once this replica has applied its own removal. It then does no further work. */
  get isRemoved(): boolean {
    return this.#isRemoved;
  }

  /** The metadata that a committed merge will produce, while `apply` waits for `admitMerge`. */
  get pendingMerge(): ShardMeta | undefined {
    return this.#merge === 'admitted' ? undefined : this.#merge;
  }

  /** Lets the pending merge proceed, once the store has cleared and claimed its range. */
  admitMerge(): void {
    assert(this.pendingMerge !== undefined, 'Only a pending merge may be admitted');
    this.#merge = 'admitted';
  }

  /** While true, an entry is partly applied and the state must not be flushed. */
  get isWithinEntry(): boolean {
    return this.#unfinished !== undefined;
  }

  /** True if the last slice has left committed entries unapplied. */
  get isBehind(): boolean {
    return this.#isBehind;
  }

  /** True if the applied state must be flushed in the current turn. */
  get wantsFlush(): boolean {
    return this.#wantsFlush || this.#meta.id === PROPHET_SHARD;
  }

  /** Loads the state machine. An uninitialised replica learns its kind from its first snapshot. */
  load(meta: ShardMeta, reader: StateReader): Promise<void> {
    const kind = this.#kindOf(meta);
    if (kind !== this.#kind) this.#machine = kind.create(meta.id, () => this.#meta);
    this.#kind = kind;
    return this.#machine.load(reader);
  }

  /** Writes the state machine's unflushed state to the batch. */
  flush(batch: ApplyBatch): void {
    assert(!this.isWithinEntry, 'A partly applied entry must not be flushed');
    this.#wantsFlush = false;
    this.#machine.flush(batch);
  }

  /** Resets the applied state after a snapshot was installed. */
  restart(meta: ShardMeta, applied: EntryId): void {
    this.#meta = meta;
    this.#applied = applied;
    this.#merge = undefined;
    this.#unfinished = undefined;
    this.#isBehind = false;
  }

  /**
   * Applies committed entries in order and settles their proposals.
   *
   * Stops after a hash command, because the turn's batch must hold the state as of that entry and
   * nothing later. Stops before a merge that is not admitted yet, and between two steps when the
   * slice is over. The caller must check `applied` to see how far it got, and pass the rest again.
   */
  apply(entries: readonly Entry[], turn: Turn, slice?: Slice): void {
    // Finish a partly applied entry alone. Otherwise every turn of a busy shard could end within an
    // entry, and none could flush.
    const due = this.isWithinEntry ? entries.slice(0, 1) : entries;
    this.#batch.target = turn.batch;
    for (const entry of due) {
      const id = { term: entry.term, index: entry.index };
      const results = this.#applyEntry(entry, id, turn) ?? this.#applyCommands(entry, id, slice);
      if (results === undefined || this.pendingMerge !== undefined) break;
      this.#machine.endEntry?.(turn.batch);
      this.#applied = id;
      this.#proposals.settle(id, results);
      if (this.#isRemoved) return;
      // Stop for a due flush: the next entry could end the turn partly applied, which prevents it.
      if (isHashWanted(entry) || (this.#wantsFlush && this.#machine.appliesInSteps)) break;
      if (slice !== undefined && slice.spentMs >= APPLY_MS_MAX) break;
    }
    this.#batch.target = undefined;
    this.#isBehind = this.isWithinEntry || due.length < entries.length;
    if (this.isWithinEntry) this.#machine.spill?.(turn.batch);
    for (const event of this.#machine.takeEvents?.() ?? []) {
      turn.effect({ type: 'event', shardId: this.#meta.id, kind: this.#kind, event });
    }
  }

  /** Applies an entry that concerns the shard itself. Returns undefined for any other. */
  #applyEntry(entry: Entry, id: EntryId, turn: Turn): readonly Uint8Array[] | undefined {
    switch (entry.kind) {
      case 'empty':
        return NOTHING;
      case 'conf':
        this.#changeMembers(entry.data, turn);
        return NOTHING;
      case 'normal':
        if (isHashCommand(entry.data)) return [this.#hash(entry.data, id, turn)];
        if (this.#machine.resizing?.handles(entry.data) === true) {
          return [this.#machine.resizing.apply(id, entry.data, this.#editor(turn))];
        }
        return undefined;
    }
  }

  /** Returns one result per command, or undefined if the slice has ended first. */
  #applyCommands(entry: Entry, id: EntryId, slice?: Slice): readonly Uint8Array[] | undefined {
    const steps = this.#unfinished ?? this.#stepsOf(entry, id);
    if (slice === undefined) return finish(steps);
    const next = slice.run(steps);
    this.#unfinished = next.done === true ? undefined : steps;
    return next.done === true ? next.value : undefined;
  }

  *#stepsOf(entry: Entry, id: EntryId): Steps<readonly Uint8Array[]> {
    const results: Uint8Array[] = [];
    for (const command of commandsOf(entry)) {
      const result = this.#machine.apply(id, command, this.#batch);
      results.push(result instanceof Uint8Array ? result : yield* result);
    }
    return results;
  }

  /** Always calls `applyConf`, even for a rejected change, as the contract of `Raft` requires. */
  #changeMembers(data: Uint8Array, turn: Turn): void {
    const meta = metaAfter(this.#meta, data) ?? this.#meta;
    this.#meta = meta;
    this.#raft.applyConf(confStateOf(meta.replicas));
    if (replicaById(meta, this.#replicaId) === undefined) {
      this.#remove(turn);
      return;
    }
    this.#putMeta(turn);
    turn.effect({ type: 'changed', shardId: meta.id });
  }

  #remove(turn: Turn): void {
    this.#isRemoved = true;
    turn.checkpoint();
    putTombstone(turn.batch, { meta: this.#meta, replicaId: this.#replicaId });
    turn.effect({ type: 'removed', shardId: this.#meta.id, meta: this.#meta });
  }

  /** Changes no state. The store computes or compares the hash after the turn. */
  #hash(data: Uint8Array, id: EntryId, turn: Turn): Uint8Array {
    const command = tryDecode(data, decodeHashCommand);
    this.#wantsFlush = true;
    if (command?.type === 'compute-hash') {
      turn.effect({ type: 'compute-hash', meta: this.#meta, index: id.index });
    } else if (command?.type === 'verify-hash') {
      const { index, hash } = command;
      turn.effect({ type: 'verify-hash', shardId: this.#meta.id, index, hash });
    }
    return encodeHashResult(id.index);
  }

  #editor(turn: Turn): ShardEditor {
    return {
      batch: turn.batch,
      split: (plan, state) => this.#split(plan, state, turn),
      merge: (merged, absorb) => this.#grow(merged, absorb, turn),
      reportChange: () => {
        this.#wantsFlush = true;
        turn.effect({ type: 'changed', shardId: this.#meta.id });
      },
    };
  }

  #split(plan: SplitPlan, state: SplitState, turn: Turn): boolean {
    const result = splitShard(this.#meta, plan);
    if (result === undefined) return false;
    // Flush now: the new shards need this data even if the next entry removes this replica.
    this.#machine.flush(turn.batch);
    const storeId = replicaById(this.#meta, this.#replicaId)?.storeId ?? NO_ID;
    const created: ShardMeta[] = [];
    for (const [position, meta] of result.created.entries()) {
      if (!writeCreated(turn, meta, storeId)) continue;
      const part = must(plan.parts[position], 'Each new shard must have a part');
      if (this.#kindOf(meta) === this.#kind) state.splitOff(meta, part);
      created.push(meta);
    }
    state.shrinkTo(result.rest);
    this.#meta = result.rest;
    this.#putMeta(turn);
    const wasLeader = this.#raft.role === 'leader';
    turn.effect({ type: 'split', parent: this.#meta.id, created, wasLeader });
    turn.effect({ type: 'changed', shardId: this.#meta.id });
    return true;
  }

  #grow(merged: ShardMeta, absorb: () => void, turn: Turn): void {
    const shardId = merged.id;
    if (this.#merge !== 'admitted') {
      this.#merge = merged;
      turn.effect({ type: 'merge-pending', shardId });
      return;
    }
    this.#merge = undefined;
    absorb();
    this.#meta = merged;
    this.#putMeta(turn);
    turn.effect({ type: 'merged', shardId });
    turn.effect({ type: 'changed', shardId });
  }

  #putMeta(turn: Turn): void {
    turn.checkpoint();
    this.#wantsFlush = true;
    putMeta(turn.batch, {
      state: 'normal',
      meta: this.#meta,
      replicaId: this.#replicaId,
      minReplicaId: this.#replicaId,
    });
  }
}

/** Forwards to the current turn's batch, because the steps of a command can span several turns. */
class CurrentBatch implements ApplyBatch {
  target: ApplyBatch | undefined;

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#target.get(key);
  }

  put(key: Uint8Array, value: Uint8Array, inLog?: boolean): void {
    this.#target.put(key, value, inLog);
  }

  delete(key: Uint8Array, inLog?: boolean): void {
    this.#target.delete(key, inLog);
  }

  get #target(): ApplyBatch {
    return must(this.target, 'A command must run within a turn');
  }
}

function isHashWanted({ kind, data }: Entry): boolean {
  return kind === 'normal' && isHashCommand(data);
}
