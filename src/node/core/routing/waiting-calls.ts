// The calls that wait for another store or for their next attempt. They are woken when the node
// learns of a new leader, because a hung leader would never reject them (ADR 0039).

import type { Clock } from '../../../lib/kernel/clock.ts';
import type { ShardId } from '../../../lib/kernel/ids.ts';
import { InFlightSet } from '../../../lib/kernel/in-flight.ts';

export interface WaitingCall {
  /** The shard of the call's last attempt. */
  readonly shardId: ShardId;
  leaderChanged(): void;
}

/** It has no index by shard, because calls are frequent and elections are rare. */
export class WaitingCalls extends InFlightSet<WaitingCall> {
  readonly #clock: Clock;
  /** The shards with a new leader. One pass over the calls serves all of them. */
  #changed = new Set<ShardId>();

  constructor(clock: Clock) {
    super();
    this.#clock = clock;
  }

  leaderChanged(shardId: ShardId): void {
    if (this.size === 0) return;
    if (this.#changed.size === 0) this.#clock.soon(() => this.#wake());
    this.#changed.add(shardId);
  }

  #wake(): void {
    const changed = this.#changed;
    this.#changed = new Set();
    for (const call of this.values()) if (changed.has(call.shardId)) call.leaderChanged();
  }
}
