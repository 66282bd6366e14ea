// Compares the hashes of a shard's replicas. A replica counts as wrong only if it differs from a
// majority of the voters, whatever the cause.

import { toHex } from '../../../lib/kernel/bytes.ts';
import type { ReplicaId } from '../../../lib/kernel/ids.ts';

export interface ReplicaHash {
  readonly replicaId: ReplicaId;
  readonly isVoter: boolean;
  /** Undefined if the replica reported no hash. */
  readonly hash: Uint8Array | undefined;
}

export type HashVerdict =
  | { readonly type: 'equal' }
  /** The reported hashes match, but some replicas did not report. */
  | { readonly type: 'incomplete' }
  | {
      readonly type: 'different';
      /** Each replica's hash in hexadecimal, for the log. */
      readonly hashes: Readonly<Record<ReplicaId, string>>;
      /** The hash of a majority of the voters, or undefined if no majority agrees. */
      readonly majority: Uint8Array | undefined;
    };

export function compareHashes(replicas: readonly ReplicaHash[]): HashVerdict {
  const reported = replicas.filter(({ hash }) => hash !== undefined);
  const different = new Set(reported.map(({ hash }) => nameOf(hash)));
  if (different.size <= 1) {
    return { type: reported.length === replicas.length ? 'equal' : 'incomplete' };
  }
  const hashes = Object.fromEntries(
    replicas.map(({ replicaId, hash }) => [replicaId, nameOf(hash)]),
  );
  return { type: 'different', hashes, majority: majorityOf(replicas) };
}

function majorityOf(replicas: readonly ReplicaHash[]): Uint8Array | undefined {
  const voters = replicas.filter(({ isVoter }) => isVoter);
  return voters.find(({ hash }) => {
    if (hash === undefined) return false;
    const same = voters.filter((other) => nameOf(other.hash) === nameOf(hash));
    return same.length > voters.length / 2;
  })?.hash;
}

function nameOf(hash: Uint8Array | undefined): string {
  return hash === undefined ? 'not reported' : toHex(hash);
}
