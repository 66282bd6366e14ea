// Finds the keys of a lease that the caller of a revocation may not write (ADR 0045). The leader
// also reads the commands that it has not applied, and queues the revocation without yielding. A
// put is therefore either seen here, or follows the revocation in the log and fails.

import { tryDecode } from '../../../kernel/byte-codec.ts';
import { equalBytes, view } from '../../../kernel/bytes.ts';
import { isSameLease, type LeaseId } from '../../../kernel/lease-id.ts';
import { commandsOf } from '../../shard/entry-batch.ts';
import { type Binding, PENDING_VERSION } from '../state/expiry/expiry-commands.ts';
import { readTimestamped } from '../state/expiry/shard-clock.ts';
import { decodeShardCommand, leasedKeysOf } from '../state/shard-command.ts';
import { machineOf } from '../leader-time.ts';
import type { Replica } from '../../shard/replica.ts';
import type { RecordReader } from '../../storage/write-buffer.ts';

export interface Revocation {
  readonly lease: LeaseId;
  readonly writablePrefixes?: readonly Uint8Array[];
}

/** Requires `hasAppliedOwnTerm`. Throws CorruptRecordError. */
export function forbiddenBindings(
  replica: Replica,
  { lease, writablePrefixes = [] }: Revocation,
  flushed: RecordReader,
): readonly Binding[] {
  if (writablePrefixes.length === 0) return [];
  const bound = machineOf(replica).bindingsOf(lease, flushed);
  // The keys of a lease that has ended are deleted anyway.
  if (bound === undefined) return [];
  const isForbidden = ({ key }: Binding): boolean =>
    !writablePrefixes.some((prefix) => equalBytes(prefix, key.subarray(0, prefix.length)));
  const pending = pendingBindings(replica, lease).find(isForbidden);
  return pending === undefined ? bound.filter(isForbidden) : [pending];
}

function pendingBindings(replica: Replica, lease: LeaseId): readonly Binding[] {
  return (
    replica
      .unappliedData()
      // Searching the bytes is far cheaper than decoding every write of a busy shard.
      .filter((data) => view(data).includes(view(lease.name)))
      .flatMap((data) => commandsOf({ data }))
      .flatMap((bytes) => {
        const command = tryDecode(readTimestamped(bytes)?.command ?? bytes, decodeShardCommand);
        const leased = command && 'session' in command ? leasedKeysOf(command) : undefined;
        return leased && isSameLease(leased.lease, lease) ? leased.keys : [];
      })
      .map((key) => ({ key, version: PENDING_VERSION }))
  );
}
