// What a store does for the keyspaces that it leads: it executes their calls, and proposes their
// housekeeping.

import { keyspaceOf } from '../../../../lib/api/keyspace/keyspace-name.ts';
import type { ReadBudget } from '../../../../lib/kernel/budget.ts';
import { mapKeyBytes, toMapKey } from '../../../../lib/kernel/bytes.ts';
import { yieldToEventLoop } from '../../../../lib/kernel/clock.ts';
import { invalid, MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import { type LeaseTimeToLiveRequest, TxnRequest } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import {
  type KeyspaceCommand,
  type KeyspaceHistory,
  KeyspaceOutcome,
  KeyspacePhase,
  type KeyspaceRange,
  type KeyspaceRequest,
  type KeyspaceResponse,
} from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { ShardKind, StateMachine } from '../../../core/shard/model/state-machine.ts';
import type { Replica } from '../../../core/shard/replica.ts';
import { type Address, ShardAccess, type ShardAddress } from '../../../core/store/shard-access.ts';
import type { ShardService } from '../../../core/store/shard-service.ts';
import type { DiskAdmission } from '../../../core/store/space/disk-admission.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import { etcdError, failureOf } from '../etcd-error.ts';
import { ITEM_BYTES, PAGE_BYTES } from '../etcd-limits.ts';
import { sizeOfKey } from '../events.ts';
import { encodeKeyspaceCommand, needsTime, SESSION_FAILURES } from '../state/commands.ts';
import { after, type Position } from '../state/key-index.ts';
import { addsData } from '../state/keyspace-kind.ts';
import type { KeyspaceMachine } from '../state/keyspace-machine.ts';
import { deadlineOf } from '../state/leases.ts';
import { checkRevision, planTransaction } from '../state/plan-transaction.ts';
import { parseTransaction } from '../state/transaction.ts';
import type { UsageMeter } from '../usage/usage-meter.ts';
import { readHistoryPage } from './history-page.ts';
import { Housekeeping } from './housekeeping.ts';
import { readRangePage } from './range-page.ts';
import { splitOff } from './split-off.ts';

export interface KeyspaceLeaderOptions extends StoreContext {
  readonly kind: ShardKind<KeyspaceMachine>;
  readonly disk: DiskAdmission;
  readonly usage: UsageMeter;
}

export interface KeyspaceCall extends KeyspaceRequest, Pick<Address, 'range'> {
  /** Each result is counted immediately, because one turn may release thousands of reads. */
  readonly budget?: ReadBudget | undefined;
}

/** How long a poll of the history waits for a change. */
export const HISTORY_WAIT_MS = 2000;

type Leader = Replica<KeyspaceMachine>;
type ReadOptions = { readonly position?: Position | undefined; readonly wantsEngine?: boolean };
type Result = KeyspaceResponse['result'];
type Call = KeyspaceCall & ShardAddress & { readonly deadline: number };

const HOUSEKEEPING_MS = 10_000;
/** From this size on, a retry waits for its earlier attempt instead of appending a copy. */
const LARGE_COMMAND_BYTES = 1024;
const LEASE_KEYS_BYTES_MAX = 4 * PAGE_BYTES;

export class KeyspaceLeader implements ShardService<KeyspaceMachine> {
  readonly kind: ShardKind<KeyspaceMachine>;
  readonly #options: KeyspaceLeaderOptions;
  readonly #shards: ShardAccess<KeyspaceMachine>;
  readonly #housekeeping = new WeakMap<Leader, Housekeeping>();
  /** The shards with a housekeeping command in flight. */
  readonly #working = new Set<ShardId>();
  readonly #polls = new Map<ShardId, Set<() => void>>();

  constructor(options: KeyspaceLeaderOptions) {
    this.kind = options.kind;
    this.#options = options;
    this.#shards = new ShardAccess(options.kind, options);
  }

  async run(request: KeyspaceCall & ShardAddress, deadline: number): Promise<KeyspaceResponse> {
    const call = { ...request, deadline };
    try {
      const meta = this.#options.host.userShard(call.shardId)?.meta;
      const isOwn = meta !== undefined && keyspaceOf(meta) === call.name;
      return await (isOwn ? this.#execute(call) : this.#executeAtNeighbour(call));
    } catch (error) {
      const failure = failureOf(error);
      if (failure === undefined) throw error;
      return { header: undefined, sizeBytes: 0, result: { case: 'failure', value: failure } };
    }
  }

  publishGauges(): void {
    const { metrics } = this.#options.observer;
    let [leaders, fullest, indexBytes] = [0, 0, 0];
    for (const { machine, isLeader } of this.#shards.all()) {
      indexBytes += machine.revisions.stored.indexBytes;
      if (!isLeader || machine.state.phase !== KeyspacePhase.OPEN) continue;
      leaders += 1;
      fullest = Math.max(fullest, machine.shareOf(machine.revisions.charged));
    }
    metrics.gauge('matrixkv_keyspace_leaders', leaders);
    metrics.gauge('matrixkv_keyspace_quota_ratio', fullest);
    metrics.gauge('matrixkv_keyspace_index_bytes', indexBytes);
  }

  onTick(replica: Leader): void {
    const { shardId } = replica;
    const action = this.#working.has(shardId) ? undefined : this.#housekeepingOf(replica).next();
    if (action === undefined) return;
    this.#working.add(shardId);
    const deadline = this.#options.clock.now() + HOUSEKEEPING_MS;
    // The next tick repeats a command that has failed.
    const end = (): void => void this.#working.delete(shardId);
    const command = { session: undefined, timestamp: undefined, action };
    this.#shards.propose(replica, encode(replica, command), deadline).then(end, end);
  }

  isBusy(shardId: ShardId): boolean {
    const replica = this.#shards.get(shardId);
    return replica !== undefined && this.#housekeepingOf(replica).isBusy;
  }

  onEvent(shardId: ShardId): void {
    for (const end of this.#polls.get(shardId) ?? []) end();
  }

  onChanged(shardId: ShardId): void {
    this.onEvent(shardId);
  }

  onDropped(shardId: ShardId): void {
    this.onEvent(shardId);
  }

  stop(): void {
    for (const shardId of this.#polls.keys()) this.onEvent(shardId);
  }

  #execute(call: Call): Promise<KeyspaceResponse> {
    const { case: type, value } = call.call;
    switch (type) {
      case 'command':
        return this.#propose(value, call);
      case 'evaluate':
        return this.#read(call, ({ machine }) => {
          const transaction = parseTransaction(TxnRequest.decode(value));
          const { branches } = planTransaction(transaction, machine, this.#options.flushed);
          const { revision } = machine.state;
          const outcome = { failure: '', revision, branches, changes: [], ttlSeconds: 0 };
          return { case: 'outcome', value: outcome };
        });
      case 'range':
        return this.#range(value, call);
      case 'history':
        return this.#history(value, call);
      case 'lease':
        return this.#read(call, (leader) => timeToLive(leader, value), { wantsEngine: true });
      case 'leases':
        return this.#read(call, ({ machine }) => {
          const leases = Array.from(machine.leases.all(), ({ keys: _, ...lease }) => lease);
          return { case: 'leases', value: { leases } };
        });
      case 'describe':
      case 'split':
        return this.#shards.whenReadable(call, call, (leader) => this.#describe(leader));
      default:
        throw new MatrixError('UNSUPPORTED', 'The leader of the keyspace runs an older release');
    }
  }

  /** For a keyspace without a shard. It confirms the leadership first, or it could miss a split. */
  async #executeAtNeighbour(call: Call): Promise<KeyspaceResponse> {
    const { host, kindOf } = this.#options;
    const meta = host.userShard(call.shardId)?.meta;
    const shards = new ShardAccess<StateMachine>(meta ? kindOf(meta) : this.kind, this.#options);
    const leader = await shards.whenReadable(call, call, (replica) => replica);
    if (call.call.case === 'describe') return this.#describe(leader);
    if (call.call.case !== 'split') throw etcdError('keyspaceNotFound');
    return await splitOff(shards.leaderAt(call), { ...this.#options, ...call });
  }

  async #propose(command: KeyspaceCommand, call: Call): Promise<KeyspaceResponse> {
    const { disk, enqueue } = this.#options;
    const { deadline } = call;
    const { session, action } = command;
    while (needsTime(action) && !this.#shards.leaderAt(call).hasAppliedOwnTerm)
      await this.#shards.whenReadable(call, { deadline, wantsEngine: true }, () => {});
    const leader = this.#shards.leaderAt(call);
    const bytes = encode(leader, command);
    if (addsData(action)) {
      disk.checkNotFull(leader);
      disk.reserve(leader, bytes.length);
    } else disk.checkNotExhausted(leader);
    const isLarge = session !== undefined && bytes.length >= LARGE_COMMAND_BYTES;
    const callId = isLarge ? `${session.sequence}/${toMapKey(session.clientId)}` : undefined;
    const result = await new Promise<Uint8Array>((resolve, reject) => {
      leader.propose(bytes, { deadline, resolve, reject }, false, callId);
      enqueue(leader);
    });
    return respond(leader, resultOf(KeyspaceOutcome.decode(result), leader));
  }

  #range(query: KeyspaceRange, call: Call): Promise<KeyspaceResponse> {
    const { request, position, offset, lastKey } = query;
    if (request === undefined) throw invalid('Field request is missing');
    const read = (leader: Leader): Result => {
      const { state, revisions } = leader.machine;
      if (position === undefined) checkRevision(request.revision, state);
      else if (position.revision < state.trimmed) throw etcdError('compacted');
      else if (!hasReached(leader, position)) throw etcdError('futureRevision');
      const at = position ?? after(request.revision > 0 ? request.revision : state.revision);
      const source = { revisions, flushed: this.#options.flushed };
      const page = readRangePage({ request, position: at, offset, lastKey }, source);
      const { isLast } = page;
      this.#housekeepingOf(leader).pageRead(at.revision, { isFirst: offset === 0, isLast });
      return { case: 'range', value: page };
    };
    return this.#read(call, read, { position });
  }

  async #history(query: KeyspaceHistory, call: Call): Promise<KeyspaceResponse> {
    const { from, lastRevision, watch } = query;
    if (from === undefined) throw invalid('Field from is missing');
    const position = after(lastRevision || from.revision);
    if (lastRevision === 0 && !hasReached(this.#shards.leaderAt(call), position))
      await this.#nextChange(call.shardId);
    const read = ({ machine: { state, revisions } }: Leader): Result => {
      if (from.revision < state.trimmed)
        return { case: 'history', value: { events: [], next: from, compacted: state.compacted } };
      const last = Math.min(lastRevision || state.revision, state.revision);
      const source = { revisions, flushed: this.#options.flushed };
      const value = readHistoryPage({ from, lastRevision: last, watch }, source);
      return { case: 'history', value };
    };
    return await this.#read(call, read, { position });
  }

  /** Applied changes are committed, so a read of a `position` that is applied needs no quorum. */
  async #read(
    call: Call,
    read: (leader: Leader) => Result,
    { position, wantsEngine = false }: ReadOptions = {},
  ): Promise<KeyspaceResponse> {
    const { shardId, deadline, budget } = call;
    const readNow = (leader: Leader): KeyspaceResponse => {
      leader.machine.requireOpen();
      budget?.check();
      const result = this.#shards.checked(shardId, () => read(leader));
      const response = respond(leader, result);
      budget?.claim(response.sizeBytes);
      return response;
    };
    // Otherwise a local caller would read page after page, and block Raft's heartbeats.
    if (position !== undefined) await yieldToEventLoop(this.#options.clock);
    const leader = this.#shards.leaderAt(call);
    if (position !== undefined && hasReached(leader, position) && leader.hasAppliedOwnTerm)
      return readNow(leader);
    return await this.#shards.whenReadable(call, { deadline, wantsEngine }, readNow);
  }

  #nextChange(shardId: ShardId): Promise<void> {
    const polls = this.#polls.get(shardId) ?? new Set();
    this.#polls.set(shardId, polls);
    return new Promise((resolve) => {
      const end = (): void => {
        timer.cancel();
        polls.delete(end);
        if (polls.size === 0) this.#polls.delete(shardId);
        resolve();
      };
      const timer = this.#options.clock.after(HISTORY_WAIT_MS, end);
      polls.add(end);
    });
  }

  #describe(leader: Replica): KeyspaceResponse {
    const { shardId, meta } = leader;
    const machine = leader.is(this.kind) ? leader.machine : undefined;
    const value = {
      name: keyspaceOf(meta) ?? '',
      state: machine && { ...machine.state },
      sizeBytes: machine?.revisions.charged.sizeBytes ?? 0,
      liveBytes: machine?.revisions.live.sizeBytes ?? 0,
      keys: machine?.revisions.keys ?? 0,
      leases: machine?.leases.size ?? 0,
      shardId,
      leaderStoreId: this.#options.storeId(),
      appliedIndex: leader.status().commit,
      isFull: machine !== undefined && (machine.isFull || this.#options.disk.isFull(leader)),
    };
    const header = leader.is(this.kind) ? respond(leader, { case: undefined }).header : undefined;
    return { header, sizeBytes: 0, result: { case: 'description', value } };
  }

  #housekeepingOf(replica: Leader): Housekeeping {
    const known = this.#housekeeping.get(replica);
    if (known !== undefined) return known;
    const created = new Housekeeping(replica, this.#options.clock);
    this.#housekeeping.set(replica, created);
    return created;
  }
}

function encode({ machine, term }: Leader, command: KeyspaceCommand): Uint8Array {
  const timestamp = needsTime(command.action) ? machine.clock.leaderTime(term) : undefined;
  return encodeKeyspaceCommand({ ...command, timestamp });
}

/** True if all changes before the position are applied. */
function hasReached({ machine }: Leader, { revision, subRevision }: Position): boolean {
  return machine.state.revision >= (subRevision === 0 ? revision - 1 : revision);
}

function respond({ machine, term }: Leader, result: Result): KeyspaceResponse {
  const { id, revision } = machine.state;
  const header = { clusterId: id, memberId: 0n, revision, raftTerm: term };
  return { header, sizeBytes: sizeOfResult(result), result };
}

function sizeOfResult({ case: type, value }: Result): number {
  if (type === 'range') return value.kvs.reduce((sum, kv) => sum + sizeOfKey(kv), 0);
  if (type === 'lease') return value.keys.reduce((sum, key) => sum + ITEM_BYTES + key.length, 0);
  return type === 'leases' ? value.leases.length * ITEM_BYTES : 0;
}

function resultOf(outcome: KeyspaceOutcome, { machine }: Leader): Result {
  switch (outcome.failure) {
    case '':
      return { case: 'outcome', value: outcome };
    case SESSION_FAILURES.expired: {
      const hint = { sessionFloor: machine.sessionFloor };
      throw new MatrixError('SESSION_EXPIRED', 'The session has expired on this shard', { hint });
    }
    case SESSION_FAILURES.full:
      throw new MatrixError('OVERLOADED', 'The session has too many unacknowledged writes');
    default:
      return { case: 'failure', value: outcome.failure };
  }
}

/** An unknown lease has a TTL of -1. */
function timeToLive({ machine, term }: Leader, request: LeaseTimeToLiveRequest): Result {
  const lease = machine.leases.get(request.ID);
  const leftMs =
    lease && deadlineOf(lease, machine.state.openedAt) - machine.clock.leaderTime(term);
  const keys = request.keys ? [...(lease?.keys ?? [])] : [];
  if (keys.reduce((sum, key) => sum + key.length, keys.length * 3) > LEASE_KEYS_BYTES_MAX)
    throw etcdError('responseTooLarge');
  const value = {
    header: undefined,
    ID: request.ID,
    TTL: leftMs === undefined ? -1 : Math.max(0, Math.floor(leftMs / 1000)),
    grantedTTL: lease?.ttlSeconds ?? 0,
    keys: keys.sort().map(mapKeyBytes),
  };
  return { case: 'lease', value };
}
