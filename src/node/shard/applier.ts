// Applies committed entries: commands to the state machine, and configuration changes, splits and
// merges to the shard itself. It runs synchronously inside a turn and is deterministic.

import { tryDecode } from '../../kernel/byte-codec.ts';
import { EMPTY } from '../../kernel/bytes.ts';
import type { EntryId, ReplicaId } from '../../kernel/ids.ts';
import type { ConfState, Entry } from '../raft/messages.ts';
import { metaAfter } from './conf-change.ts';
import { decodeCommand, isSplit, type SplitCommand } from '../kv/state/keys/commands.ts';
import { commandsOf } from './entry-batch.ts';
import { decodeHashCommand, encodeHashResult, isHashCommand } from './hash-commands.ts';
import type { KvMachine } from '../kv/state/kv-machine.ts';
import {
  decodeMaintenanceCommand,
  type MergeCommand,
  maintenanceTypeOf,
} from '../kv/state/resizing/maintenance-commands.ts';
import { encodeResult } from '../kv/state/results.ts';
import { confStateOf, replicaById, type ShardMeta } from './model/shard-meta.ts';
import type { ApplyBatch, StateMachine } from './model/state-machine.ts';
import type { Proposals } from './proposals.ts';
import { putMeta, putTombstone } from './shard-records.ts';
import { splitShard } from './split.ts';
import { writeCreated } from './split-apply.ts';
import type { Turn } from './turn.ts';

/** Only a shard of user data can be split. Prophet's group cannot. */
export type ReplicaMachine =
  | { readonly type: 'data'; readonly machine: KvMachine }
  | { readonly type: 'prophet'; readonly machine: StateMachine };

export interface ApplierOptions {
  readonly replicaId: ReplicaId;
  readonly meta: ShardMeta;
  readonly raft: { applyConf(conf: ConfState): void; readonly role: string };
  /** Notified after each entry is applied. */
  readonly proposals: Pick<Proposals, 'settle'>;
  readonly applied: EntryId;
  readonly machine: (meta: () => ShardMeta) => ReplicaMachine;
}

const NOTHING = [new Uint8Array(0)];

export class Applier {
  readonly machine: ReplicaMachine;
  readonly #replicaId: ReplicaId;
  readonly #raft: ApplierOptions['raft'];
  readonly #proposals: ApplierOptions['proposals'];
  #meta: ShardMeta;
  #applied: EntryId;
  #isRemoved = false;
  #wantsFlush = false;
  /** Set while the next entry is a merge: its result, until the store has admitted it. */
  #merge: ShardMeta | 'admitted' | undefined;

  constructor(options: ApplierOptions) {
    this.#replicaId = options.replicaId;
    this.#raft = options.raft;
    this.#proposals = options.proposals;
    this.#meta = options.meta;
    this.#applied = options.applied;
    this.machine = options.machine(() => this.#meta);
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

  /** The shard after the committed merge for which `apply` waits. */
  get pendingMerge(): ShardMeta | undefined {
    return this.#merge === 'admitted' ? undefined : this.#merge;
  }

  /** The store holds nothing else in the range of the pending merge, and has reserved it. */
  admitMerge(): void {
    this.#merge = 'admitted';
  }

  /** True if the applied state must be flushed in the current turn. */
  get wantsFlush(): boolean {
    return this.#wantsFlush || this.machine.type === 'prophet';
  }

  /** Writes the state machine's unflushed state to the batch. */
  flush(batch: ApplyBatch): void {
    this.#wantsFlush = false;
    this.machine.machine.flush(batch);
  }

  /** Resets the applied state after a snapshot was installed. */
  restart(meta: ShardMeta, applied: EntryId): void {
    this.#meta = meta;
    this.#applied = applied;
    this.#merge = undefined;
  }

  /**
   * Applies committed entries in order and settles their proposals.
   *
   * Stops after a hash command, because the turn's batch must hold the state as of that entry and
   * nothing later. Stops before a merge that is not admitted yet. The caller must check `applied`
   * to see how far it got.
   */
  apply(entries: readonly Entry[], turn: Turn): void {
    for (const entry of entries) {
      const id = { term: entry.term, index: entry.index };
      const results = this.#applyEntry(entry, id, turn);
      if (this.pendingMerge !== undefined) break;
      if (this.machine.type === 'data') this.machine.machine.history.endEntry(turn.batch);
      this.#applied = id;
      this.#proposals.settle(id, results);
      if (this.#isRemoved) return;
      if (isHashWanted(entry)) break;
    }
    if (this.machine.type === 'data') this.#reportChanges(this.machine.machine, turn);
  }

  #reportChanges({ transactions, history, timers }: KvMachine, turn: Turn): void {
    const shardId = this.#meta.id;
    if (transactions.takeChanged()) turn.effect({ type: 'transactions-changed', shardId });
    if (history.takeChanged()) turn.effect({ type: 'history-changed', shardId });
    const changes = timers.takeChanges();
    if (changes !== undefined) turn.effect({ type: 'timers-changed', shardId, changes });
  }

  /** Returns one result per command in the entry. */
  #applyEntry(entry: Entry, id: EntryId, turn: Turn): readonly Uint8Array[] {
    switch (entry.kind) {
      case 'empty':
        return NOTHING;
      case 'conf':
        this.#changeMembers(entry.data, turn);
        return NOTHING;
      case 'normal':
        if (isHashCommand(entry.data)) return [this.#hash(entry.data, id, turn)];
        if (this.machine.type === 'data' && isSplit(entry.data)) {
          return [this.#split(entry.data, this.machine.machine, turn)];
        }
        if (this.machine.type === 'data' && maintenanceTypeOf(entry.data) !== undefined) {
          return [this.#maintain(entry, this.machine.machine, turn)];
        }
        return commandsOf(entry).map((command) =>
          this.machine.machine.apply(id, command, turn.batch),
        );
    }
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

  #split(data: Uint8Array, machine: KvMachine, turn: Turn): Uint8Array {
    const command = decodeSplitOrUndefined(data);
    const result = command === undefined ? undefined : splitShard(this.#meta, command);
    if (command === undefined || result === undefined || machine.merges.phase !== 'idle') {
      return encodeResult({ type: 'epoch-not-match' });
    }
    // Flush now: the new shards need this data even if the next entry removes this replica.
    machine.flush(turn.batch);
    const local = replicaById(this.#meta, this.#replicaId);
    const created = writeCreated({
      parts: command.parts,
      created: result.created,
      machine,
      storeId: local?.storeId ?? 0,
      turn,
    });
    const before = machine.counters;
    const sum = (of: (part: SplitCommand['parts'][number]) => number): number =>
      command.parts.reduce((total, part) => total + of(part), 0);
    machine.shrinkTo(result.rest, {
      sizeBytes: Math.max(0, before.sizeBytes - sum((part) => part.sizeBytes)),
      keys: Math.max(0, before.keys - sum((part) => part.keys)),
    });
    machine.transactions.keepOnly(result.rest);
    this.#meta = result.rest;
    this.#putMeta(turn);
    const wasLeader = this.#raft.role === 'leader';
    turn.effect({ type: 'split', parent: this.#meta.id, created, wasLeader });
    turn.effect({ type: 'changed', shardId: this.#meta.id });
    return encodeResult({ type: 'split-done' });
  }

  #maintain(entry: Entry, machine: KvMachine, turn: Turn): Uint8Array {
    const command = tryDecode(entry.data, decodeMaintenanceCommand);
    if (command?.type === 'merge') return this.#absorb(command, machine, turn);
    if (command?.type === 'freeze') {
      // The range of a frozen replica is not swept when it is deleted, so it must be empty on disk.
      this.#wantsFlush = true;
      turn.effect({ type: 'changed', shardId: this.#meta.id });
    }
    return machine.apply(entry, entry.data, turn.batch);
  }

  #absorb(command: MergeCommand, machine: KvMachine, turn: Turn): Uint8Array {
    const merged = machine.merges.evaluate(command);
    if (typeof merged === 'string') return encodeResult({ type: merged });
    const shardId = merged.id;
    if (this.#merge !== 'admitted') {
      this.#merge = merged;
      turn.effect({ type: 'merge-pending', shardId });
      return EMPTY;
    }
    this.#merge = undefined;
    machine.absorb(command.source, turn.batch);
    this.#meta = merged;
    this.#putMeta(turn);
    turn.effect({ type: 'merged', shardId });
    turn.effect({ type: 'changed', shardId });
    return encodeResult({ type: 'done' });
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

function isHashWanted({ kind, data }: Entry): boolean {
  return kind === 'normal' && isHashCommand(data);
}

function decodeSplitOrUndefined(data: Uint8Array): SplitCommand | undefined {
  const command = tryDecode(data, decodeCommand);
  return command?.type === 'split' ? command : undefined;
}
