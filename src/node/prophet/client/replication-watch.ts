// Implements `--ready-when-replicated`: polls Prophet for the shards that lack a replica because of
// this node. Polling runs from startup until there are none, and again while a local replica is
// corrupt. A node that merely falls behind stays ready, or an overload would make all unready.

import { type Clock, every, type Timer } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { StoreId } from '../../../lib/kernel/ids.ts';
import type { ProphetService } from './prophet-calls.ts';

export interface ReplicationWatchOptions {
  readonly clock: Clock;
  readonly prophet: Pick<ProphetService, 'safety'>;
  readonly storeId: () => StoreId;
  readonly hasCorruptReplicas: () => boolean;
}

const POLL_MS = 500;
const CALL_TIMEOUT_MS = 3_000;

export class ReplicationWatch {
  readonly #options: ReplicationWatchOptions;
  #missingReplicas: number | undefined;
  #timer: Timer | undefined;
  #isPolling = false;

  constructor(options: ReplicationWatchOptions) {
    this.#options = options;
  }

  /** Undefined until Prophet has responded. */
  get missingReplicas(): number | undefined {
    return this.#missingReplicas;
  }

  start(): void {
    this.#timer = every(this.#options.clock, POLL_MS, () => void this.#poll());
  }

  close(): void {
    this.#timer?.cancel();
  }

  async #poll(): Promise<void> {
    const { clock, prophet, storeId, hasCorruptReplicas } = this.#options;
    if (this.#isPolling || (this.#missingReplicas === 0 && !hasCorruptReplicas())) return;
    this.#isPolling = true;
    try {
      const safety = await prophet.safety({ storeId: storeId() }, clock.now() + CALL_TIMEOUT_MS);
      this.#missingReplicas = safety.missingReplicas ?? 0;
    } catch (error) {
      // The last response stays valid, because nothing is repaired without Prophet.
      if (!(error instanceof MatrixError)) throw error;
    } finally {
      this.#isPolling = false;
    }
  }
}
