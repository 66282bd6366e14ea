// Executes the calls of a restore on the shard's leader. A step that the shard's phase does not
// accept is no error here: the coordinator learns the phase from the response, and decides what it
// means.

import { containsTtl } from '../../../../lib/backup/api/entries.ts';
import { tryDecode } from '../../../../lib/kernel/byte-codec.ts';
import { compareBytes, endsAfter, equalBytes } from '../../../../lib/kernel/bytes.ts';
import { invalid, MatrixError } from '../../../../lib/kernel/errors.ts';
import { nativeEnd } from '../../../../lib/kernel/native-range.ts';
import { SPLIT_PARTS_MAX } from '../../../core/shard/split.ts';
import { pointRange, type ShardAddress } from '../../../core/store/shard-access.ts';
import { type KvReplica, withTime } from '../../kv/kv-shards.ts';
import type { KvLeader } from '../../kv/leader/kv-leader.ts';
import { entriesBefore } from '../../kv/state/restore/loaded-entries.ts';
import {
  encodeRestoreCommand,
  type RestoreChange,
} from '../../kv/state/restore/restore-commands.ts';
import { accepts, type ShardPhase } from '../../kv/state/restore/restore-state.ts';
import { decodeResult } from '../../kv/state/results.ts';

export type RestoreCall =
  | Exclude<RestoreChange, { readonly action: 'finish' }>
  /** If `end` is set, only a shard that ends there finishes. */
  | { readonly action: 'finish'; readonly backupId: string; readonly end?: Uint8Array | undefined }
  | { readonly action: 'split'; readonly backupId: string; readonly keys: readonly Uint8Array[] }
  | { readonly action: 'inspect' };

export interface ShardRestore extends ShardAddress {
  /** Any key in the shard. */
  readonly key: Uint8Array;
  readonly call: RestoreCall;
}

export interface RestoreOutcome {
  /** The shard's phase after the call. */
  readonly state: ShardPhase;
  /** The call covered the keys below this one. Except after a split, it is the shard's end. */
  readonly end: Uint8Array;
  readonly lastVersion: number;
}

export type RestoreRequestsOptions = Pick<KvLeader, 'shards' | 'admission' | 'splitter'>;

export class RestoreRequests {
  readonly #options: RestoreRequestsOptions;

  constructor(options: RestoreRequestsOptions) {
    this.#options = options;
  }

  /** Runs the step if the shard's phase accepts it. Ignores keys beyond the shard. */
  async execute({ call, key, ...shard }: ShardRestore, deadline: number): Promise<RestoreOutcome> {
    const { shards } = this.#options;
    const address = { ...shard, range: pointRange(key) };
    const leader = (): KvReplica => shards.leaderAt(address);
    const takesEffect = (): boolean => {
      if (call.action === 'inspect') return false;
      const end = nativeEnd(leader().meta.end);
      if (call.action === 'finish' && !equalBytes(call.end ?? end, end)) return false;
      const step = call.action === 'split' ? { ...call, action: 'load' as const } : call;
      return accepts(leader().machine.phase, step);
    };
    // A new leader may not have applied the previous step yet.
    if (!takesEffect() || !leader().hasAppliedOwnTerm) {
      await shards.whenReadable(address, { deadline, wantsEngine: true }, () => {});
    }
    const replica = leader();
    let { end } = replica.meta;
    if (call.action !== 'inspect' && takesEffect()) {
      if (call.action === 'split') end = await this.#split(replica, call.keys);
      else await this.#propose(replica, { change: call, deadline });
    }
    const { phase, counters } = replica.machine;
    return { state: phase, end: nativeEnd(end), lastVersion: counters.lastVersion };
  }

  /** Splits at the keys in the shard. Returns the key up to which all splits are done. */
  async #split(replica: KvReplica, keys: readonly Uint8Array[]): Promise<Uint8Array> {
    const { start, end } = replica.meta;
    const inside = keys.filter((key) => compareBytes(key, start) > 0 && endsAfter(end, key));
    if (inside.length === 0) return end;
    // The keys are copied, because they outlive the frame that they arrived in.
    const cuts = inside.slice(0, SPLIT_PARTS_MAX).map((key) => Uint8Array.from(key));
    const attempt = await this.#options.splitter.splitAt(
      replica,
      cuts,
      'A restore prepares its shards',
    );
    if (attempt.type === 'failed') throw attempt.error;
    if (attempt.type === 'skipped') throw shardChanged(replica);
    return inside[SPLIT_PARTS_MAX] ?? end;
  }

  async #propose(
    replica: KvReplica,
    { change, deadline }: { readonly change: RestoreChange; readonly deadline: number },
  ): Promise<void> {
    const { end, epoch } = replica.meta;
    const own =
      change.action === 'load'
        ? { ...change, entries: entriesBefore(change.entries, end) }
        : change;
    if (own.action === 'load') this.#options.admission.checkNewData(replica, own.entries.length);
    const encoded = encodeRestoreCommand({ ...own, generation: epoch.generation });
    // The state machine rejects malformed entries.
    const hasTtls = own.action === 'load' && tryDecode(own.entries, containsTtl) === true;
    const command = hasTtls ? withTime(replica, encoded) : encoded;
    const result = await this.#options.shards.propose(replica, command, deadline);
    const { type } = decodeResult(result);
    if (type === 'epoch-not-match') throw shardChanged(replica);
    if (type === 'restore-done') return;
    throw invalid(`Shard ${replica.shardId} rejected malformed entries`);
  }
}

function shardChanged({ shardId }: KvReplica): MatrixError {
  return new MatrixError('EPOCH_NOT_MATCH', `Shard ${shardId} changed during the call`);
}
