// What a store does for its keyspaces. Any replica may serve a read. The leader also executes the
// writes, and proposes the housekeeping.

import { keyspaceOf } from '../../../../lib/api/keyspace/keyspace-name.ts';
import { must } from '../../../../lib/kernel/assert.ts';
import { POLICY_FENCE_VERSION } from '../../../../lib/kernel/cluster/cluster-version.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import { isNarrow } from '../../../../lib/kernel/native-range.ts';
import type { Random } from '../../../../lib/kernel/random.ts';
import {
  type KeyspaceCommand,
  KeyspacePhase,
  type KeyspaceResponse,
  type KeyspaceState,
} from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { ShardKind, StateMachine } from '../../../core/shard/model/state-machine.ts';
import { ShardAccess, type ShardAddress } from '../../../core/store/shard-access.ts';
import type { ShardService } from '../../../core/store/shard-service.ts';
import type { DiskAdmission } from '../../../core/store/space/disk-admission.ts';
import type { MemoryAdmission } from '../../../core/store/space/memory-admission.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import type { CatalogLink } from '../catalog/catalog-link.ts';
import { etcdError, failureOf } from '../etcd-error.ts';
import type { KeyspaceAddresses } from '../keyspace-addresses.ts';
import type { KeyspaceMachine } from '../state/keyspace-machine.ts';
import type { ThreadShare } from '../thread-share.ts';
import { describe } from './description.ts';
import { Housekeeping } from './housekeeping.ts';
import type { KeyValueCache } from './key-value-cache.ts';
import { KeyspaceReads, positionOf } from './keyspace-reads.ts';
import { KeyspaceWrites } from './keyspace-writes.ts';
import { type Call, hasReached, type KeyspaceCall, type Leader } from './leader-call.ts';
import { splitOff } from './split-off.ts';

export interface KeyspaceLeaderOptions extends StoreContext {
  readonly random: Random;
  readonly kind: ShardKind<KeyspaceMachine>;
  readonly addresses: KeyspaceAddresses;
  readonly disk: DiskAdmission;
  readonly memory: MemoryAdmission;
  readonly thread: ThreadShare;
  readonly cache: KeyValueCache;
  readonly clusterVersion: () => number;
  readonly catalog: CatalogLink;
}

/** How long a poll of the history waits for a change. */
export const HISTORY_WAIT_MS = 2000;

const HOUSEKEEPING_MS = 10_000;

export class KeyspaceLeader implements ShardService<KeyspaceMachine> {
  readonly kind: ShardKind<KeyspaceMachine>;
  readonly addresses: KeyspaceAddresses;
  readonly #options: KeyspaceLeaderOptions;
  readonly #shards: ShardAccess<KeyspaceMachine>;
  readonly #reads: KeyspaceReads;
  readonly #writes: KeyspaceWrites;
  readonly #housekeeping = new WeakMap<Leader, Housekeeping>();
  /** The shards with a housekeeping command in flight. */
  readonly #working = new Set<ShardId>();
  readonly #polls = new Map<ShardId, Set<() => void>>();

  constructor(options: KeyspaceLeaderOptions) {
    const { clock, random, flushed, enqueue, disk, memory, thread, cache, clusterVersion } =
      options;
    const shards = new ShardAccess(options.kind, options);
    const housekeepingOf = (leader: Leader): Housekeeping => this.#housekeepingOf(leader);
    this.kind = options.kind;
    this.addresses = options.addresses;
    this.#options = options;
    this.#shards = shards;
    this.#reads = new KeyspaceReads({ clock, shards, flushed, thread, cache, housekeepingOf });
    this.#writes = new KeyspaceWrites({
      clock,
      random,
      shards,
      enqueue,
      disk,
      memory,
      clusterVersion,
    });
  }

  async run(request: KeyspaceCall & ShardAddress, deadline: number): Promise<KeyspaceResponse> {
    const { catalog } = this.#options;
    const call = { ...request, deadline };
    const replica = this.#shards.get(call.shardId);
    const isOwn = replica !== undefined && keyspaceOf(replica.meta) === call.name;
    if (isOwn && !catalog.mayServe(replica))
      await catalog.confirm(this.#shards.readerAt(call), call);
    let response: KeyspaceResponse;
    try {
      response = await (isOwn ? this.#execute(call) : this.#executeAtNeighbour(call));
    } catch (error) {
      const failure = failureOf(error);
      if (failure === undefined) throw error;
      const result = { case: 'failure', value: failure } as const;
      response = {
        header: undefined,
        sizeBytes: 0,
        result,
        authTag: isOwn ? replica.machine.auth.tag : 0,
      };
    }
    // The keyspace may have a new shard by now, so a retired shard must not report it as missing.
    if (replica?.machine.state.isRetired !== true) return response;
    throw new MatrixError('SHARD_NOT_FOUND', `Shard ${call.shardId} is retired`);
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
      fullest = Math.max(fullest, machine.shareOf(machine.charged));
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
    const command = this.#writes.encode(replica, { action });
    this.#shards.propose(replica, command, deadline).then(end, end);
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

  /** A follower's polls start again, because the new leader does not send it each commit yet. */
  onLeader(shardId: ShardId): void {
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
      case 'group':
        return this.#writes.runGroup(value, call);
      case 'history':
        return value.lastRevision === 0 ? this.#poll(call) : this.#reads.run(call);
      case 'describe':
        return value ? this.#status(call) : this.#probe(call);
      case 'split':
        // The keyspace has its shard already.
        return this.#status(call);
      default:
        return this.#reads.run(call);
    }
  }

  #command(command: KeyspaceCommand, call: Call): Promise<KeyspaceResponse> {
    const { session, action, authTag, user } = command;
    switch (action.case) {
      case 'txn':
        return this.#writes.runTransaction({ session, txn: action.value, authTag, user }, call);
      case 'create':
        return this.#create(command, action.value, call);
      case 'retire':
        return this.#retire(command, call);
      default:
        return this.#writes.runCommand(command, call);
    }
  }

  #status(call: Call): Promise<KeyspaceResponse> {
    return this.#shards.whenReadable(call, { deadline: call.deadline }, (leader) =>
      describe(leader, this.#options),
    );
  }

  /** Does not wait for the commands that are being applied, unless one may create the keyspace. */
  #probe(call: Call): Promise<KeyspaceResponse> {
    const skipsApply = this.#shards.leaderAt(call).machine.isOpen;
    return this.#shards.whenReadable(call, { deadline: call.deadline, skipsApply }, (leader) =>
      describe(leader, this.#options),
    );
  }

  /** The leader asks Prophet for the name's last revision, as only it knows which shard is used. */
  async #create(
    command: KeyspaceCommand,
    state: KeyspaceState,
    call: Call,
  ): Promise<KeyspaceResponse> {
    const { catalog, clusterVersion } = this.#options;
    const leader = this.#shards.leaderAt(call);
    const last = await catalog.lastRevisionOf(call.name, call.deadline);
    const isReused = last.revision > 0 || leader.machine.state.revision > 0;
    const isFenced = isReused && clusterVersion() >= POLICY_FENCE_VERSION;
    const policyRevision = isFenced ? last.policyRevision : 0;
    const value = { ...state, revision: Math.max(state.revision, last.revision), policyRevision };
    return await this.#writes.runCommand({ ...command, action: { case: 'create', value } }, call);
  }

  /** A report makes the shard narrow, and a later one has it dropped. The caller retries. */
  async #retire(command: KeyspaceCommand, call: Call): Promise<KeyspaceResponse> {
    try {
      // A wide shard may cover a neighbor that Prophet does not know yet.
      if (isNarrow(this.#shards.leaderAt(call).meta))
        return await this.#writes.runCommand(command, call);
      throw new MatrixError('OVERLOADED', `Shard ${call.shardId} is not narrow yet`);
    } finally {
      await this.#options.catalog.report();
    }
  }

  /** Handles a keyspace without a shard. Confirms leadership first, or it could miss a split. */
  async #executeAtNeighbour(call: Call): Promise<KeyspaceResponse> {
    const { host, kindOf } = this.#options;
    const meta = host.userShard(call.shardId)?.meta;
    const shards = new ShardAccess<StateMachine>(meta ? kindOf(meta) : this.kind, this.#options);
    // A stale replica may have missed the creation of the keyspace.
    const leader = await shards.whenReadable({ ...call, isStaleRead: false }, call, (one) => one);
    if (call.call.case === 'describe') return describe(leader, this.#options);
    if (call.call.case !== 'split') throw etcdError('keyspaceNotFound');
    return await splitOff(shards.leaderAt(call), { ...this.#options, ...call });
  }

  /** A poll of the history waits for a change first. */
  async #poll(call: Call): Promise<KeyspaceResponse> {
    const position = must(positionOf(call), 'A poll has a position');
    const replica = this.#shards.readerAt(call);
    if (!replica.followsCommits)
      await this.#shards.whenReadable(
        call,
        { deadline: call.deadline, followsCommits: true },
        () => {},
      );
    if (!hasReached(replica, position)) await this.#nextChange(call.shardId);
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

  #housekeepingOf(replica: Leader): Housekeeping {
    const known = this.#housekeeping.get(replica);
    if (known !== undefined) return known;
    const created = new Housekeeping(replica, this.#options);
    this.#housekeeping.set(replica, created);
    return created;
  }
}
