// Prophet's interface to its own Raft group: proposals, read barriers, leadership status and
// configuration changes. The underlying replica is an ordinary replica of this store.

import { MatrixError } from '../../../lib/kernel/errors.ts';
import { NO_ID, PROPHET_SHARD, type ReplicaId } from '../../../lib/kernel/ids.ts';
import { replicaById, type ShardMeta } from '../shard/model/shard-meta.ts';
import type { GroupStatus, ReplicatedGroup } from '../shard/model/state-machine.ts';
import type { Replica } from '../shard/replica.ts';
import type { Store } from './store.ts';
import { changeMembers } from './take-step.ts';

export interface GroupMember {
  readonly replicaId: ReplicaId;
  readonly isUp: boolean;
  readonly isCaughtUp: boolean;
  readonly isLearner: boolean;
}

export interface GroupStep {
  readonly type: 'add-learner' | 'promote' | 'remove' | 'transfer-leader';
  readonly replicaId: ReplicaId;
}

export class ProphetGroup implements ReplicatedGroup {
  readonly #store: Store;
  readonly #isOwn: (replicaId: ReplicaId) => boolean;

  /** `isOwn` returns whether this data directory may still act as the given replica. */
  constructor(store: Store, isOwn: (replicaId: ReplicaId) => boolean) {
    this.#store = store;
    this.#isOwn = isOwn;
  }

  /** The id of the local replica, even a quarantined one. Undefined if there is none. */
  get replicaId(): ReplicaId | undefined {
    const corrupt = this.#store.quarantined().find(({ meta }) => meta.id === PROPHET_SHARD);
    return (this.#store.replica(PROPHET_SHARD) ?? corrupt)?.replicaId;
  }

  get isVoter(): boolean {
    const replica = this.#store.replica(PROPHET_SHARD);
    return replica !== undefined && replicaById(replica.meta, replica.replicaId)?.role === 'voter';
  }

  get leaderlessMs(): number {
    return this.#store.replica(PROPHET_SHARD)?.leaderlessMs ?? 0;
  }

  join(replicaId: ReplicaId): void {
    this.#store.lifecycle.joinProphet(replicaId);
  }

  leave(): Promise<void> {
    return this.#store.lifecycle.leaveProphet();
  }

  /** Takes the Raft configuration that removed another member. See `committedRemoval`. */
  learnRemoval(proof: ShardMeta): void {
    const replica = this.#store.replica(PROPHET_SHARD);
    if (replica === undefined || replica.isInstalling) return;
    replica.learnMembers(proof);
    this.#store.enqueue(replica);
  }

  hasPendingChange(): boolean {
    return this.#store.replica(PROPHET_SHARD)?.status().pendingConf === true;
  }

  /** Returns false if the step is currently unsafe or impossible. */
  takeStep({ type, replicaId }: GroupStep): boolean {
    const replica = this.#store.replica(PROPHET_SHARD);
    if (replica === undefined || !replica.isLeader) return false;
    const change = { epoch: replica.meta.epoch, replicaId, storeId: NO_ID };
    const isTaken =
      type === 'transfer-leader'
        ? replica.transferLeader(replicaId)
        : changeMembers(replica, { ...change, type }).type === 'taken';
    this.#store.enqueue(replica);
    return isTaken;
  }

  propose(command: Uint8Array, deadline: number): Promise<Uint8Array> {
    return this.#with((replica, resolve, reject) => {
      replica.propose(command, { deadline, resolve, reject });
    });
  }

  barrier(deadline: number): Promise<void> {
    return this.#with((replica, resolve, reject) => {
      replica.read({ deadline, resolve, reject });
    });
  }

  status(): GroupStatus {
    const replica = this.#store.replica(PROPHET_SHARD);
    if (replica === undefined || !this.#isOwn(replica.replicaId)) {
      return { isReadyLeader: false, term: 0, leader: NO_ID };
    }
    const isReadyLeader = replica.isLeader && replica.hasAppliedOwnTerm;
    return { isReadyLeader, term: replica.term, leader: replica.leader };
  }

  /** The current status of all members. Empty unless the local replica is the leader. */
  members(): readonly GroupMember[] {
    const replica = this.#store.replica(PROPHET_SHARD);
    if (replica === undefined || !replica.isLeader) return [];
    const { progress = [] } = replica.status();
    const others = [...progress].map(([replicaId, { isCaughtUp, isRecentlyActive }]) => {
      const isLearner = replicaById(replica.meta, replicaId)?.role === 'learner';
      return { replicaId, isUp: isRecentlyActive, isCaughtUp, isLearner };
    });
    return [
      { replicaId: replica.replicaId, isUp: true, isCaughtUp: true, isLearner: false },
      ...others,
    ];
  }

  #with<Value>(
    ask: (
      replica: Replica,
      resolve: (value: Value) => void,
      reject: (error: MatrixError) => void,
    ) => void,
  ): Promise<Value> {
    const replica = this.#store.replica(PROPHET_SHARD);
    if (replica === undefined) {
      return Promise.reject(
        new MatrixError('UNAVAILABLE', 'Prophet is not running on this node yet'),
      );
    }
    return new Promise((resolve, reject) => {
      ask(replica, resolve, reject);
      this.#store.enqueue(replica);
    });
  }
}
