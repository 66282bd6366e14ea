// Decides which appends a follower accepts when its disk is nearly full (ADR 0012). A leader learns
// of a full follower too late, and ignores a full minority, so the follower must protect itself. It
// only drops messages, which Raft tolerates.
//
// A follower that rejects new data also ignores that leader for a while. If a majority does so, it
// elects a leader without the rejected entries, which would otherwise block all deletes.

import type { SpaceAccount, SpaceUse } from '../../../../lib/kernel/cluster/disk-level.ts';
import {
  type LogIndex,
  PROPHET_SHARD,
  type ShardId,
  type Term,
} from '../../../../lib/kernel/ids.ts';
import type { AppendRequest } from '../../raft/messages.ts';
import { commandsOf } from '../../shard/entry-batch.ts';
import { emptyMeta } from '../../shard/model/shard-meta.ts';
import type { Envelope } from '../../transport/transport.ts';
import type { StoreContext } from '../store-context.ts';

export interface AppendAdmissionOptions
  extends Pick<StoreContext, 'host' | 'kindOf' | 'clock' | 'observer' | 'enqueue'> {
  readonly space: SpaceAccount;
}

interface Rejection {
  readonly at: number;
  readonly term: Term;
  /** The leader's commit index at that time. */
  readonly commit: LogIndex;
}

/** How long a full follower ignores its leader: longer than the longest election timeout. */
const IGNORE_MS = 3000;

export class AppendAdmission {
  readonly #options: AppendAdmissionOptions;
  /** The latest rejection of each shard. */
  readonly #rejections = new Map<ShardId, Rejection>();

  constructor(options: AppendAdmissionOptions) {
    this.#options = options;
  }

  /** False when the message must be dropped. */
  admits({ shardId, message }: Envelope): boolean {
    if (shardId === PROPHET_SHARD) return true;
    if (message.type !== 'append' && message.type !== 'heartbeat') return true;
    if (this.#isIgnoring(shardId, message.term)) return false;
    return message.type === 'heartbeat' || this.#admitsAppend(shardId, message);
  }

  forget(shardId: ShardId): void {
    this.#rejections.delete(shardId);
  }

  #isIgnoring(shardId: ShardId, term: Term): boolean {
    const rejection = this.#rejections.get(shardId);
    if (rejection === undefined) return false;
    const { clock, space } = this.#options;
    if (space.check('replication') === 'used') {
      return term === rejection.term && clock.now() - rejection.at < IGNORE_MS;
    }
    this.forget(shardId);
    return false;
  }

  #admitsAppend(shardId: ShardId, append: AppendRequest): boolean {
    const { space, observer } = this.#options;
    const verdict = space.check(this.#useOf(shardId, append));
    if (verdict === 'free' || !this.#addsData(shardId, append)) {
      space.charge(append.entries.reduce((sum, { data }) => sum + data.length, 0));
      return true;
    }
    observer.metrics.count('matrixkv_store_appends_dropped_total');
    if (verdict === 'used') this.#reject(shardId, append);
    return false;
  }

  #addsData(shardId: ShardId, { entries }: AppendRequest): boolean {
    const { host, kindOf } = this.#options;
    const kind = kindOf(host.get(shardId)?.meta ?? emptyMeta(shardId));
    return entries.some(
      (entry) => entry.kind === 'normal' && commandsOf(entry).some((one) => kind.addsData(one)),
    );
  }

  /**
   * Grants the higher `catch-up` limit if the leader has committed nothing since the rejection. The
   * missing entries are then bounded, and may end in deletes.
   */
  #useOf(shardId: ShardId, { commit }: AppendRequest): SpaceUse {
    return this.#rejections.get(shardId)?.commit === commit ? 'catch-up' : 'replication';
  }

  #reject(shardId: ShardId, { term, commit }: AppendRequest): void {
    const { host, clock, enqueue } = this.#options;
    const replica = host.get(shardId);
    if (replica === undefined) return;
    this.#rejections.set(shardId, { at: clock.now(), term, commit });
    // A hibernating follower's election timer is suspended.
    if (replica.isHibernating) replica.wake(0);
    enqueue(replica);
  }
}
