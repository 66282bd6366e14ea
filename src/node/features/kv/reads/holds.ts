// A hold briefly delays the younger writes of some keys, so that a read or a transaction that has
// met conflicts can finish. It exists only in the leader's memory, and safety never depends on it.

import { EMPTY, toMapKey } from '../../../../lib/kernel/bytes.ts';
import type { Timer } from '../../../../lib/kernel/clock.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import type { HoldOwner } from '../../../../lib/wire/gen/matrixkv/v1/reads_pb.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import type { ShardWrite, WriteHolds } from '../keys/write-requests.ts';
import { ageOf, entriesOf, type ShardCommand } from '../state/shard-command.ts';
import { matcherOf, type Selection } from './selection.ts';

export interface HoldsOptions extends Pick<StoreContext, 'clock' | 'observer'> {
  priorityTime(): number;
}

export interface Hold {
  readonly owner: HoldOwner;
  /** Whether the hold covers a key. The owner may replace this with a narrower test. */
  covers: (key: string) => boolean;
  isOver: boolean;
  /** Called when the hold ends. */
  readonly waiters: Set<() => void>;
  end(): void;
}

type Write = ShardWrite<ShardCommand>;

/** The owner id of a transaction's holds. Its start time alone identifies the transaction. */
export const TRANSACTION_OWNER = 0;

/** How long a hold lasts. It also bounds a command's total wait, as holds can overlap forever. */
export const HOLD_MS = 250;
/** Beyond these limits, a read proceeds without a hold. */
const HOLDS_PER_SHARD_MAX = 256;
const BYTES_MAX = 16 * 1024 * 1024;
const HOLD_BYTES = 1024;
const KEY_BYTES = 64;

export class Holds implements WriteHolds {
  readonly #options: HoldsOptions;
  readonly #byShard = new Map<ShardId, Set<Hold>>();
  #bytes = 0;

  constructor(options: HoldsOptions) {
    this.#options = options;
  }

  place(shardId: ShardId, wanted: Selection & { readonly owner: HoldOwner }): Hold | undefined {
    const { owner, keys, range } = wanted;
    const holds = this.#byShard.get(shardId) ?? new Set();
    const kept = range === undefined ? keys : [range.start, range.end];
    const bytes = kept.reduce((sum, key) => sum + KEY_BYTES + key.length, HOLD_BYTES);
    if (holds.size >= HOLDS_PER_SHARD_MAX || this.#bytes + bytes > BYTES_MAX) return undefined;
    const end = (): void => {
      timer.cancel();
      hold.isOver = true;
      holds.delete(hold);
      if (holds.size === 0) this.#byShard.delete(shardId);
      this.#bytes -= bytes;
      for (const wake of hold.waiters) wake();
    };
    const hold: Hold = { owner, covers: matcherOf(wanted), isOver: false, waiters: new Set(), end };
    const timer: Timer = this.#options.clock.after(HOLD_MS, end);
    this.#bytes += bytes;
    this.#byShard.set(shardId, holds.add(hold));
    return hold;
  }

  release(shardId: ShardId, { startedAt, id }: HoldOwner): void {
    for (const hold of this.#byShard.get(shardId) ?? []) {
      if (hold.owner.startedAt === startedAt && hold.owner.id === id) hold.end();
    }
  }

  delay(write: Write): Promise<Write> | undefined {
    const holds = this.#byShard.get(write.shardId);
    if (holds === undefined) return undefined;
    const { clock, observer, priorityTime } = this.#options;
    const now = clock.now();
    const { command, heldSince = now } = write;
    const leftMs = heldSince + HOLD_MS - now;
    if (leftMs < 1) return undefined;
    const age = ageOf(command) ?? write.age ?? { startedAt: priorityTime() + 1, id: EMPTY };
    const keys = changedKeysOf(command).map(toMapKey);
    const hold = [...holds].findLast(
      ({ owner, covers }) => owner.startedAt < age.startedAt && keys.some(covers),
    );
    if (hold === undefined) return undefined;
    return new Promise((resolve) => {
      const wake = (): void => {
        timer.cancel();
        hold.waiters.delete(wake);
        observer.metrics.observe('matrixkv_hold_wait_seconds', (clock.now() - now) / 1000);
        resolve({ ...write, age, heldSince });
      };
      const timer = clock.after(leftMs, wake);
      hold.waiters.add(wake);
    });
  }

  /**
   * A transaction's entries end its holds in their shard, because later writes follow them in the
   * log. Where it has only locked a range, `resolve` does.
   */
  onProposed({ shardId, command }: Write): void {
    if (this.#byShard.size === 0 || !('writes' in command || command.type === 'resolve')) return;
    const startedAt = ageOf(command)?.startedAt;
    if (startedAt !== undefined) this.release(shardId, { startedAt, id: TRANSACTION_OWNER });
  }

  clear(): void {
    for (const holds of this.#byShard.values()) for (const hold of holds) hold.end();
  }
}

/** The keys for which a hold can delay the command. Readers wait for `resolve`, so it has none. */
function changedKeysOf(command: ShardCommand): readonly Uint8Array[] {
  if (command.type === 'expire') return command.keys;
  return entriesOf(command).flatMap(({ type, key }) => (type === 'check' ? [] : [key]));
}
