// What a store does for the keyspaces that it leads: it executes their calls, and proposes their
// housekeeping.

import { keyspaceOf } from '../../../../lib/api/keyspace/keyspace-name.ts';
import { must } from '../../../../lib/kernel/assert.ts';
import { toMapKey } from '../../../../lib/kernel/bytes.ts';
import {
  COMPACTION_MARKER_VERSION,
  SLICED_VERSION,
} from '../../../../lib/kernel/cluster/cluster-version.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import {
  type KeyspaceCommand,
  KeyspaceOutcome,
  KeyspacePhase,
  type KeyspaceResponse,
} from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { ShardKind, StateMachine } from '../../../core/shard/model/state-machine.ts';
import type { Replica } from '../../../core/shard/replica.ts';
import { ShardAccess, type ShardAddress } from '../../../core/store/shard-access.ts';
import type { ShardService } from '../../../core/store/shard-service.ts';
import type { DiskAdmission } from '../../../core/store/space/disk-admission.ts';
import type { MemoryAdmission } from '../../../core/store/space/memory-admission.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import { etcdError, failureOf } from '../etcd-error.ts';
import type { KeyspaceAddresses } from '../keyspace-addresses.ts';
import { encodeKeyspaceCommand, needsTime, SESSION_FAILURES } from '../state/commands.ts';
import { indexGrowthOf } from '../state/index-growth.ts';
import type { KeyspaceMachine } from '../state/keyspace-machine.ts';
import { decodeTransaction } from '../state/transaction.ts';
import type { ThreadShare } from '../thread-share.ts';
import { estimateCost } from './command-cost.ts';
import { isAdmittedMarker } from './compaction-marker.ts';
import { CostlyCalls } from './costly-calls.ts';
import { Housekeeping } from './housekeeping.ts';
import { KeyspaceReads, positionOf } from './keyspace-reads.ts';
import {
  type Call,
  hasReached,
  type KeyspaceCall,
  type Leader,
  type Result,
  respond,
} from './leader-call.ts';
import { reachedLimits } from './reached-limits.ts';
import { needsMemory } from './space-review.ts';
import { splitOff } from './split-off.ts';

export interface KeyspaceLeaderOptions extends StoreContext {
  readonly kind: ShardKind<KeyspaceMachine>;
  readonly addresses: KeyspaceAddresses;
  readonly disk: DiskAdmission;
  readonly memory: MemoryAdmission;
  readonly thread: ThreadShare;
  readonly clusterVersion: () => number;
}

/** How long a poll of the history waits for a change. */
export const HISTORY_WAIT_MS = 2000;

type Proposed = Pick<KeyspaceCommand, 'action'> &
  Partial<Pick<KeyspaceCommand, 'session' | 'isExempt'>>;

const HOUSEKEEPING_MS = 10_000;
/** From this size on, a retry waits for its earlier attempt instead of appending a copy. */
const LARGE_COMMAND_BYTES = 1024;

export class KeyspaceLeader implements ShardService<KeyspaceMachine> {
  readonly kind: ShardKind<KeyspaceMachine>;
  readonly addresses: KeyspaceAddresses;
  readonly #options: KeyspaceLeaderOptions;
  readonly #shards: ShardAccess<KeyspaceMachine>;
  readonly #reads: KeyspaceReads;
  /** Keeps a backlog of costly commands out of the log, where all others would wait for it. */
  readonly #costly: CostlyCalls;
  readonly #housekeeping = new WeakMap<Leader, Housekeeping>();
  /** The shards with a housekeeping command in flight. */
  readonly #working = new Set<ShardId>();
  readonly #polls = new Map<ShardId, Set<() => void>>();

  constructor(options: KeyspaceLeaderOptions) {
    this.kind = options.kind;
    this.addresses = options.addresses;
    this.#options = options;
    this.#costly = new CostlyCalls(options.clock, 'writes');
    this.#shards = new ShardAccess(options.kind, options);
    const housekeepingOf = (leader: Leader): Housekeeping => this.#housekeepingOf(leader);
    this.#reads = new KeyspaceReads({ ...options, shards: this.#shards, housekeepingOf });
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
    const {
      observer: { metrics },
      memory,
    } = this.#options;
    let [leaders, fullest] = [0, 0];
    for (const { machine, isLeader } of this.#shards.all()) {
      if (!isLeader || machine.state.phase !== KeyspacePhase.OPEN) continue;
      leaders += 1;
      fullest = Math.max(fullest, machine.shareOf(machine.revisions.charged));
    }
    metrics.gauge('matrixkv_keyspace_leaders', leaders);
    metrics.gauge('matrixkv_keyspace_quota_ratio', fullest);
    metrics.gauge('matrixkv_keyspace_index_bytes', memory.usedBytes);
    metrics.gauge('matrixkv_keyspace_index_allowance_bytes', memory.allowanceBytes);
  }

  onTick(replica: Leader): void {
    const { shardId } = replica;
    const action = this.#working.has(shardId) ? undefined : this.#housekeepingOf(replica).next();
    if (action === undefined) return;
    this.#working.add(shardId);
    const deadline = this.#options.clock.now() + HOUSEKEEPING_MS;
    // The next tick repeats a command that has failed.
    const end = (): void => void this.#working.delete(shardId);
    this.#shards.propose(replica, this.#encode(replica, { action }), deadline).then(end, end);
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
        return this.#command(value, call);
      case 'history':
        return value.lastRevision === 0 ? this.#poll(call) : this.#reads.run(call);
      case 'describe':
      case 'split': {
        // A new leader that has not applied the creation yet must not deny the keyspace.
        const skipsApply = !value && this.#shards.leaderAt(call).machine.isOpen;
        const options = { deadline: call.deadline, skipsApply };
        return this.#shards.whenReadable(call, options, (leader) => this.#describe(leader));
      }
      default:
        return this.#reads.run(call);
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

  async #command({ session, action }: KeyspaceCommand, call: Call): Promise<KeyspaceResponse> {
    if (action.case !== 'txn') return await this.#propose({ session, action }, call);
    const leader = this.#shards.leaderAt(call);
    const { index } = leader.machine.revisions;
    const transaction = decodeTransaction(action.value);
    const isExempt =
      isAdmittedMarker(transaction, index) &&
      this.#options.clusterVersion() >= COMPACTION_MARKER_VERSION;
    const command = { session, action, isExempt };
    const cost = estimateCost(transaction, index);
    const propose = (): Promise<KeyspaceResponse> => this.#propose(command, call, cost.copiedBytes);
    return await this.#costly.run({ leader, call, cost: cost.total }, propose);
  }

  async #propose(command: Proposed, call: Call, copiedBytes = 0): Promise<KeyspaceResponse> {
    const { disk, memory, enqueue } = this.#options;
    const { deadline } = call;
    const { session, action } = command;
    while (needsTime(action) && !this.#shards.leaderAt(call).hasAppliedOwnTerm)
      await this.#shards.whenReadable(call, { deadline, wantsEngine: true }, () => {});
    const leader = this.#shards.leaderAt(call);
    const bytes = this.#encode(leader, command);
    const growthBytes = command.isExempt ? 0 : indexGrowthOf(action);
    if (growthBytes > 0) {
      disk.checkNotFull(leader);
      disk.reserve(leader, bytes.length + copiedBytes);
    } else disk.checkNotExhausted(leader);
    const isCounted = needsMemory(leader, action, growthBytes);
    const release = isCounted ? memory.reserve(leader, growthBytes) : undefined;
    const isLarge = session !== undefined && bytes.length >= LARGE_COMMAND_BYTES;
    const callId = isLarge ? `${session.sequence}/${toMapKey(session.clientId)}` : undefined;
    const result = await new Promise<Uint8Array>((resolve, reject) => {
      leader.propose(bytes, { deadline, resolve, reject }, false, callId);
      enqueue(leader);
    }).finally(release);
    return respond(leader, resultOf(KeyspaceOutcome.decode(result), leader));
  }

  /** A poll of the history waits for a change first. */
  async #poll(call: Call): Promise<KeyspaceResponse> {
    const position = must(positionOf(call), 'A poll has a position');
    if (!hasReached(this.#shards.leaderAt(call), position)) await this.#nextChange(call.shardId);
    return await this.#reads.run(call);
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
    const full = leader.is(this.kind) ? reachedLimits(leader, this.#options) : [];
    const value = {
      name: keyspaceOf(meta) ?? '',
      state: machine && { ...machine.state },
      sizeBytes: machine?.revisions.charged.sizeBytes ?? 0,
      liveBytes: machine?.revisions.live.sizeBytes ?? 0,
      keys: machine?.revisions.keys ?? 0,
      leases: machine?.leases.size ?? 0,
      largestPutBytes: machine?.revisions.largestPutBytes ?? 0,
      shardId,
      leaderStoreId: this.#options.storeId(),
      appliedIndex: leader.status().commit,
      isFull: full.some((limit) => limit !== 'leases'),
      full,
      indexBytes: machine?.indexBytesOf(machine.revisions.charged),
    };
    const header = leader.is(this.kind) ? respond(leader, { case: undefined }).header : undefined;
    return { header, sizeBytes: 0, result: { case: 'description', value } };
  }

  #housekeepingOf(replica: Leader): Housekeeping {
    const known = this.#housekeeping.get(replica);
    if (known !== undefined) return known;
    const created = new Housekeeping(replica, this.#options);
    this.#housekeeping.set(replica, created);
    return created;
  }

  #encode({ machine, term }: Leader, { session, action, isExempt }: Proposed): Uint8Array {
    const timestamp = needsTime(action) ? machine.clock.leaderTime(term) : undefined;
    const isSliced = this.#options.clusterVersion() >= SLICED_VERSION;
    return encodeKeyspaceCommand({ session, timestamp, action, isSliced, isExempt });
  }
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
