// Executes the calls of a restore on the shard's leader, and keeps clients out of a shard that
// awaits or undergoes one. A step that the shard's phase does not accept is no error here: the
// coordinator learns the phase from the response, and decides what it means.

import { containsTtl } from '../../../backup/api/entries.ts';
import { tryDecode } from '../../../kernel/byte-codec.ts';
import { compareBytes, endsAfter, equalBytes } from '../../../kernel/bytes.ts';
import { MatrixError } from '../../../kernel/errors.ts';
import { entriesBefore } from '../../kv/state/restore/loaded-entries.ts';
import { encodeRestoreCommand, type RestoreChange } from '../../kv/state/restore/restore-commands.ts';
import { accepts, isRestoring, type ShardPhase } from '../../kv/state/restore/restore-state.ts';
import { decodeResult } from '../../kv/state/results.ts';
import { withTime } from '../../kv/leader-time.ts';
import type { Replica } from '../../shard/replica.ts';
import { SPLIT_PARTS_MAX } from '../../shard/split.ts';
import type { RestoreOutcome, ShardRestore } from '../../store/local-store.ts';
import type { Splitter } from '../../kv/resizing/splitter.ts';
import type { StoreContext } from '../../store/store-context.ts';
import type { WriteAdmission } from '../../store/space/disk-admission.ts';

export interface RestoreRequestsOptions extends Pick<StoreContext, 'enqueue'> {
  readonly admission: WriteAdmission;
  readonly splitter: Pick<Splitter, 'splitAt'>;
  /** Set by `--await-restore`. */
  readonly awaitsRestore: boolean;
}

/** The addressed shard. Both functions fail on a stale address or on a follower. */
export interface AddressedShard {
  leader(): Replica;
  /** Resolves after a ReadIndex round, when the replica has flushed all earlier commands. */
  upToDate(): Promise<unknown>;
}

export class RestoreRequests {
  readonly #options: RestoreRequestsOptions;

  constructor(options: RestoreRequestsOptions) {
    this.#options = options;
  }

  /** Whether clients are rejected, as far as this replica has applied its log. */
  isClosed(replica: Replica): boolean {
    return isClosed(replica, this.#options);
  }

  /** Throws unless the shard serves clients, or belongs to the restore of `backupId` if given. */
  checkOpen(replica: Replica, backupId: string | undefined): void {
    const state = phaseOf(replica);
    if (backupId === undefined) {
      if (this.isClosed(replica)) throw closedError(state.phase);
    } else if (!('backupId' in state) || state.backupId !== backupId) {
      const text = `Shard ${replica.shardId} is not part of a restore of backup ${backupId}`;
      throw new MatrixError('PRECONDITION_FAILED', text);
    }
  }

  async execute(
    { call, deadline }: ShardRestore & { readonly deadline: number },
    shard: AddressedShard,
  ): Promise<RestoreOutcome> {
    const takesEffect = (): boolean => {
      if (call.action === 'inspect') return false;
      const { meta } = shard.leader();
      if (call.action === 'finish' && !equalBytes(call.end ?? meta.end, meta.end)) return false;
      const step = call.action === 'split' ? { ...call, action: 'load' as const } : call;
      return accepts(phaseOf(shard.leader()), step);
    };
    // A new leader may not have applied the previous step yet.
    if (!takesEffect() || !shard.leader().hasAppliedOwnTerm) await shard.upToDate();
    const replica = shard.leader();
    let { end } = replica.meta;
    if (call.action !== 'inspect' && takesEffect()) {
      if (call.action === 'split') end = await this.#split(replica, call.keys);
      else await this.#propose(replica, { change: call, deadline });
    }
    return { state: phaseOf(replica), end };
  }

  /** Returns the key below which no split is missing. */
  async #split(replica: Replica, keys: readonly Uint8Array[]): Promise<Uint8Array> {
    const { start, end } = replica.meta;
    const inside = keys.filter((key) => compareBytes(key, start) > 0 && endsAfter(end, key));
    if (inside.length === 0) return end;
    // The keys are copied, because they outlive the frame that they arrived in.
    const cuts = inside.slice(0, SPLIT_PARTS_MAX).map((key) => Uint8Array.from(key));
    const attempt = await this.#options.splitter.splitAt(replica, cuts);
    if (attempt.type === 'failed') throw attempt.error;
    if (attempt.type === 'skipped') throw shardChanged(replica);
    return inside[SPLIT_PARTS_MAX] ?? end;
  }

  async #propose(
    replica: Replica,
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
    const result = await new Promise<Uint8Array>((resolve, reject) => {
      replica.propose(command, { deadline, resolve, reject });
      this.#options.enqueue(replica);
    });
    const { type } = decodeResult(result);
    if (type === 'epoch-not-match') throw shardChanged(replica);
    if (type === 'restore-done') return;
    throw new MatrixError(
      'INVALID_ARGUMENT',
      `Shard ${replica.shardId} rejected malformed entries`,
    );
  }
}

export function isClosed(
  replica: Replica,
  { awaitsRestore }: Pick<RestoreRequestsOptions, 'awaitsRestore'>,
): boolean {
  const state = phaseOf(replica);
  return isRestoring(state) || (awaitsRestore && state.phase === 'unwritten');
}

/** It is final, because a retry until the deadline would replace the explanation by a timeout. */
export function closedError(phase: ShardPhase['phase']): MatrixError {
  const text =
    phase === 'unwritten'
      ? 'The cluster awaits a restore and serves no keys until then: run `mkv restore`, or restart the nodes without --await-restore'
      : 'The cluster is being restored from a backup and serves no keys until `mkv restore` has finished';
  return new MatrixError('UNAVAILABLE', text, { retry: 'no' });
}

function phaseOf({ machine }: Replica): ShardPhase {
  return machine.type === 'data' ? machine.machine.phase : { phase: 'written' };
}

function shardChanged({ shardId }: Replica): MatrixError {
  return new MatrixError('EPOCH_NOT_MATCH', `Shard ${shardId} changed during the call`);
}
