// Lets a replica apply a merge once the store holds nothing else in the range that it gains. Keys
// on disk have no shard prefix, so the target would serve whatever another replica has left there.

import type { ShardId } from '../../../../lib/kernel/ids.ts';
import type { StoreContext } from '../store-context.ts';
import type { Lifecycle } from './lifecycle.ts';

export interface MergeGateOptions extends Pick<StoreContext, 'host' | 'enqueue'> {
  readonly lifecycle: Pick<Lifecycle, 'acceptSuccessor'>;
}

export class MergeGate {
  readonly #options: MergeGateOptions;
  readonly #waiting = new Set<ShardId>();

  constructor(options: MergeGateOptions) {
    this.#options = options;
  }

  /** Called when the shard's replica has paused before a committed merge entry. */
  add(shardId: ShardId): void {
    if (!this.#admit(shardId)) this.#waiting.add(shardId);
  }

  tick(): void {
    for (const shardId of this.#waiting) if (this.#admit(shardId)) this.#waiting.delete(shardId);
  }

  /** Returns false while the replica must wait. */
  #admit(shardId: ShardId): boolean {
    const { host, lifecycle, enqueue } = this.#options;
    const replica = host.get(shardId);
    const merged = replica?.pendingMerge;
    if (replica === undefined || merged === undefined) return true;
    lifecycle.acceptSuccessor(merged);
    if (host.claimOf(shardId) !== undefined) return false;
    if (host.conflict(shardId, merged) !== undefined) return false;
    host.claim(shardId, 'merge', merged);
    replica.admitMerge();
    enqueue(replica);
    return true;
  }
}
