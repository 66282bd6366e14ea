// Bounds the calls that wait for a shard without a leader, or for a stuck lock. Each of them holds
// a request slot, memory and a session stamp until its deadline, which calls on other keys need.

import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { ShardId } from '../../../lib/kernel/ids.ts';

export interface StalledCall {
  readonly bytes: number;
  /** Absent if the call waits for one key, so that the rest of its shard is available. */
  readonly shardId: ShardId | undefined;
}

export class StalledCalls {
  readonly #limits: { readonly callsMax: number; readonly bytesMax: number };
  readonly #byShard = new Map<ShardId | undefined, number>();
  #calls = 0;
  #bytes = 0;

  constructor(limits: { readonly callsMax: number; readonly bytesMax: number }) {
    this.#limits = limits;
  }

  /** True at either limit. The last admitted call may take the total above `bytesMax`. */
  get isFull(): boolean {
    return this.#calls >= this.#limits.callsMax || this.#bytes >= this.#limits.bytesMax;
  }

  /** Whether calls are waiting for the shard's leader. */
  has(shardId: ShardId): boolean {
    return this.#byShard.has(shardId);
  }

  add({ shardId, bytes }: StalledCall): void {
    this.#calls += 1;
    this.#bytes += bytes;
    this.#byShard.set(shardId, (this.#byShard.get(shardId) ?? 0) + 1);
  }

  delete({ shardId, bytes }: StalledCall): void {
    this.#calls -= 1;
    this.#bytes -= bytes;
    const left = (this.#byShard.get(shardId) ?? 0) - 1;
    if (left > 0) this.#byShard.set(shardId, left);
    else this.#byShard.delete(shardId);
  }
}

export function tooManyStalled(reason: string): MatrixError {
  return new MatrixError('OVERLOADED', `Too many calls are waiting on this node. ${reason}`);
}
