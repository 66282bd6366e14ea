// Keeps one `ShardExpirer` for each shard that this store leads and that has ever had a timer.

import { sleep } from '../../../../lib/kernel/clock.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import { Semaphore } from '../../../../lib/kernel/semaphore.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import type { LeaderLimits } from '../leader-limits.ts';
import type { TimerChange } from '../state/expiry/timers.ts';
import { LeaseEnder, type LeaseEnderOptions } from './lease-ender.ts';
import { ShardExpirer, type ShardExpirerOptions } from './shard-expirer.ts';

export interface ExpirerOptions
  extends Pick<StoreContext, 'nextTurn'>,
    Pick<LeaseEnderOptions, 'leases'>,
    Omit<ShardExpirerOptions, 'leaseEnder' | 'scans' | 'capacity'> {
  readonly limits: Pick<LeaderLimits, 'heldTimersMax'>;
}

/** The timers in memory, divided among all shards. A shard may hold up to twice its share. */
const TIMERS_MAX = 250_000;
const TIMERS_PER_SHARD_MIN = 16;
const SCANS_MAX = 2;
/** Bounds the wait in `saveClocks`, because a store that is out of space stops its loop. */
const SAVE_MS_MAX = 500;

export class Expirer {
  readonly #options: ExpirerOptions;
  readonly #shared: ShardExpirerOptions;
  readonly #shards = new Map<ShardId, ShardExpirer>();
  #isStopped = false;

  constructor(options: ExpirerOptions) {
    const { clock, limits } = options;
    const share = (): number => Math.max(TIMERS_PER_SHARD_MIN, TIMERS_MAX / this.#shards.size);
    this.#options = options;
    this.#shared = {
      ...options,
      leaseEnder: new LeaseEnder(options),
      scans: new Semaphore({ clock, callsMax: SCANS_MAX }),
      capacity: () => Math.min(limits.heldTimersMax, share()),
    };
  }

  /** Call when the shard's leader, range or timers have changed. */
  update(shardId: ShardId, changes: readonly TimerChange[] = []): void {
    const known = this.#shards.get(shardId);
    if (known?.isCurrent === true) {
      known.update(changes);
      return;
    }
    this.forget(shardId);
    const replica = this.#options.shards.get(shardId);
    if (this.#isStopped || replica?.isLeader !== true || !replica.machine.clock.isRunning) return;
    this.#shards.set(shardId, new ShardExpirer(this.#shared, replica));
  }

  forget(shardId: ShardId): void {
    this.#shards.get(shardId)?.stop();
    this.#shards.delete(shardId);
  }

  /** Writes a timestamp to the log of each shard with timers. Call before a shutdown. */
  async saveClocks(): Promise<void> {
    const { clock, nextTurn } = this.#options;
    const saving = [...this.#shards.values()].filter((shard) => shard.saveClock());
    if (saving.length === 0) return;
    const wait = new AbortController();
    const end = (): void => wait.abort();
    nextTurn().then(end, end);
    await sleep(clock, SAVE_MS_MAX, wait.signal);
  }

  stop(): void {
    this.#isStopped = true;
    for (const shardId of this.#shards.keys()) this.forget(shardId);
  }
}
