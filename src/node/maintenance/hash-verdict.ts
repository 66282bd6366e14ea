// What the hashes of all replicas of a shard say together. Only a majority of the voters convicts a
// replica: if it differs from them, it is wrong, however it came to that.

import { toHex } from '../../kernel/bytes.ts';
import type { ReplicaId } from '../../kernel/ids.ts';

export interface ReplicaHash {
  readonly replicaId: ReplicaId;
  readonly isVoter: boolean;
  /** Undefined when the replica was not heard. */
  readonly hash: Uint8Array | undefined;
}

export type HashVerdict =
  | { readonly type: 'equal' }
  /** All that were heard agree, but not all were heard. */
  | { readonly type: 'incomplete' }
  | {
      readonly type: 'different';
      /** For people: replica and hash. */
      readonly hashes: Readonly<Record<ReplicaId, string>>;
      /** What most voters have; undefined when no majority agrees. */
      readonly majority: Uint8Array | undefined;
    };

export function judgeHashes(replicas: readonly ReplicaHash[]): HashVerdict {
  const heard = replicas.filter(({ hash }) => hash !== undefined);
  const different = new Set(heard.map(({ hash }) => nameOf(hash)));
  if (different.size <= 1) {
    return { type: heard.length === replicas.length ? 'equal' : 'incomplete' };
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
  return hash === undefined ? 'not heard' : toHex(hash);
}
