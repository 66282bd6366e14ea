// The local replicas that hold keys. Clients are kept out of a shard that awaits or undergoes a
// restore.

import { assert } from '../../../lib/kernel/assert.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { ShardKind } from '../../core/shard/model/state-machine.ts';
import type { Replica } from '../../core/shard/replica.ts';
import {
  type Address,
  type ReadOptions,
  ShardAccess,
  type ShardAccessOptions,
} from '../../core/store/shard-access.ts';
import { withTimestamp } from './state/expiry/timestamped-command.ts';
import type { KvMachine } from './state/kv-machine.ts';
import { belongsTo, isRestoring, type ShardPhase } from './state/restore/restore-state.ts';

export type KvReplica = Replica<KvMachine>;

export interface KvShardsOptions extends ShardAccessOptions {
  /** Set by `--await-restore`. It closes the shards that were never written. */
  readonly awaitsRestore: boolean;
}

export class KvShards extends ShardAccess<KvMachine> {
  readonly #awaitsRestore: boolean;

  constructor(kind: ShardKind<KvMachine>, options: KvShardsOptions) {
    super(kind, options);
    this.#awaitsRestore = options.awaitsRestore;
  }

  /** Whether clients are rejected, as far as this replica has applied its log. */
  isClosed({ machine: { phase: state } }: KvReplica): boolean {
    return isRestoring(state) || (this.#awaitsRestore && state.phase === 'unwritten');
  }

  /** `whenReadable` for a client, or for the restore of `backupId` if the address has one. */
  whenOpen<Result>(
    address: Address & { readonly backupId?: string | undefined },
    options: ReadOptions,
    read: (replica: KvReplica) => Result | Promise<Result>,
  ): Promise<Result> {
    return this.whenReadable(address, options, (replica) => {
      this.#checkOpen(replica, address.backupId);
      return read(replica);
    });
  }

  #checkOpen(replica: KvReplica, backupId: string | undefined): void {
    const state = replica.machine.phase;
    if (backupId === undefined) {
      if (this.isClosed(replica)) throw closedError(state.phase);
    } else if (!belongsTo(state, backupId)) {
      const text = `Shard ${replica.shardId} is not part of a restore of backup ${backupId}`;
      throw new MatrixError('PRECONDITION_FAILED', text);
    }
  }
}

/** The error forbids retries, which would end in a timeout that hides the explanation. */
export function closedError(phase: ShardPhase['phase']): MatrixError {
  const text =
    phase === 'unwritten'
      ? 'The cluster awaits a restore and serves no keys until then: run `mkv restore`, or restart the nodes without --await-restore'
      : 'The cluster is being restored from a backup and serves no keys until `mkv restore` has finished';
  return new MatrixError('UNAVAILABLE', text, { retry: 'no' });
}

/** Requires `hasAppliedOwnTerm`, because the clock continues from the last timestamp in the log. */
export function leaderTime(replica: KvReplica): number {
  assert(replica.hasAppliedOwnTerm, 'A leader read the clock before it had applied its log');
  return replica.machine.clock.leaderTime(replica.term);
}

export function withTime(replica: KvReplica, command: Uint8Array): Uint8Array {
  return withTimestamp(leaderTime(replica), command);
}
