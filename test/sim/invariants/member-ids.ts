// A replica id of Prophet's group belongs permanently to one data directory, which never resumes it
// after giving it up. A reused id would count twice in a quorum, and a second cluster would start
// with the ids of the first.

import { equalBytes, toHex } from '../../../src/lib/kernel/bytes.ts';
import { PROPHET_SHARD, type ReplicaId } from '../../../src/lib/kernel/ids.ts';
import type { WriteOperation } from '../../../src/node/core/storage/engine.ts';
import { identKey } from '../../../src/node/core/storage/keys.ts';
import { decodeIdent } from '../../../src/node/integrity/disk-identity/ident.ts';
import type { WriteSeen } from './stored-machine.ts';
import { violated } from './violation.ts';

const IDENT_KEY = identKey();

export class MemberIds {
  /** The identity of each machine's current disk, which every start writes. */
  readonly #disks = new Map<string, string>();
  readonly #owners = new Map<ReplicaId, string>();

  written({ machine, before }: WriteSeen, operations: readonly WriteOperation[]): void {
    for (const operation of operations) {
      if (operation.type !== 'put' || !equalBytes(operation.key, IDENT_KEY)) continue;
      const nonce = toHex(decodeIdent(operation.value).nonce);
      this.#disks.set(machine.name, `disk ${nonce} of ${machine.name}`);
    }
    const record = before.has(PROPHET_SHARD) ? machine.shards.get(PROPHET_SHARD)?.meta : undefined;
    const disk = this.#disks.get(machine.name);
    if (record === undefined || disk === undefined) return;
    const { replicaId, state } = record;
    const owner = this.#owners.get(replicaId) ?? disk;
    this.#owners.set(replicaId, state === 'tombstone' ? 'a removed member' : owner);
    if (state === 'tombstone' || owner === disk) return;
    violated(`Replica ${replicaId} of Prophet was ${owner}, and now is on ${disk}`);
  }
}
