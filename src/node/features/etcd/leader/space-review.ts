// The keyspaces' side of the store's admission control: what happens when the memory for the
// indexes runs short, or a disk accepts none of their data.

import { keyspaceOf } from '../../../../lib/api/keyspace/keyspace-name.ts';
import { every, type Timer } from '../../../../lib/kernel/clock.ts';
import type { StoreId } from '../../../../lib/kernel/ids.ts';
import type { ShardKind } from '../../../core/shard/model/state-machine.ts';
import { ShardAccess } from '../../../core/store/shard-access.ts';
import type { ShardService } from '../../../core/store/shard-service.ts';
import type { DiskAdmission } from '../../../core/store/space/disk-admission.ts';
import type { MemoryAdmission } from '../../../core/store/space/memory-admission.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import { etcdError } from '../etcd-error.ts';
import type { Action } from '../state/commands.ts';
import type { KeyspaceMachine } from '../state/keyspace-machine.ts';
import type { Leader } from './leader-call.ts';

export interface SpaceReviewOptions extends StoreContext {
  readonly kind: ShardKind<KeyspaceMachine>;
  readonly disk: DiskAdmission;
  readonly memory: MemoryAdmission;
}

const REVIEW_MS = 1000;
const HISTORY_REVIEW_MS = 300_000;
/** A keyspace that hovers at its limit is logged this often. */
const LOG_EVERY_MS = 60_000;
/** A keyspace is compacted early once it uses this fraction of its memory limit. */
const SHORT_PART = 0.8;
/** A keyspace loads a replacement only while it uses less than this fraction of that limit. */
const REPLACING_PART = 0.9;

/** On a vacant shard, only `create` needs memory, because any other command fails. */
export function needsMemory({ machine }: Leader, action: Action, growthBytes: number): boolean {
  return machine.isVacant ? action.case === 'create' : growthBytes > 0;
}

/** A replacement must not take the memory that the keyspace needs for its clients' writes. */
export function requireRoomToServe(
  leader: Leader,
  memory: MemoryAdmission,
  growthBytes: number,
): void {
  if (!leader.machine.isOpen) return;
  const fill = memory.fillOf(leader) + growthBytes / memory.limitOf(leader).bytes;
  if (fill >= REPLACING_PART) throw etcdError('replacementNoMemory');
}

export function isShortOfMemory(leader: Leader, memory: MemoryAdmission): boolean {
  return memory.fillOf(leader) >= SHORT_PART;
}

/** Wakes the keyspaces that may have to compact, and logs those that have no memory left. */
export class SpaceReview implements ShardService<KeyspaceMachine> {
  readonly kind: ShardKind<KeyspaceMachine>;
  readonly #options: SpaceReviewOptions;
  readonly #shards: ShardAccess<KeyspaceMachine>;
  readonly #loggedAt = new WeakMap<Leader, number>();

  constructor(options: SpaceReviewOptions) {
    this.kind = options.kind;
    this.#options = options;
    this.#shards = new ShardAccess(options.kind, options);
  }

  start(): readonly Timer[] {
    const { clock } = this.#options;
    return [
      every(clock, REVIEW_MS, () => this.#review()),
      every(clock, HISTORY_REVIEW_MS, () => this.#reviewHistories()),
    ];
  }

  /** An idle history does not grow, but it must expire, because it holds deleted values. */
  #reviewHistories(): void {
    for (const replica of this.#shards.all()) {
      const { state, revisions } = replica.machine;
      if (!replica.isLeader || state.retentionMs === 0 || state.readOnly) continue;
      const hasHistory = revisions.stored.sizeBytes > revisions.live.sizeBytes;
      // What the compacted revision has replaced stays until a later one is compacted.
      if (!hasHistory || state.compacted >= state.revision) continue;
      replica.wake(0);
      this.#options.enqueue(replica);
    }
  }

  #review(): void {
    const { disk, memory, enqueue } = this.#options;
    for (const replica of this.#shards.all()) {
      if (!replica.isLeader) continue;
      if (!isShortOfMemory(replica, memory) && !disk.rejectsData(replica)) continue;
      // In hibernation it would neither compact nor learn that a follower has room again.
      replica.wake(0);
      enqueue(replica);
      if (memory.isFull(replica) && !replica.machine.isVacant)
        this.#logFull(replica, memory.limitOf(replica).storeId);
    }
  }

  #logFull(leader: Leader, store: StoreId): void {
    const { clock, observer } = this.#options;
    const loggedAt = this.#loggedAt.get(leader);
    if (loggedAt !== undefined && clock.now() - loggedAt < LOG_EVERY_MS) return;
    this.#loggedAt.set(leader, clock.now());
    observer.log.warn(
      { keyspace: keyspaceOf(leader.meta), indexBytes: leader.machine.memoryBytes, store },
      'The keyspace rejects new data because the index memory of a store is full',
    );
  }
}
