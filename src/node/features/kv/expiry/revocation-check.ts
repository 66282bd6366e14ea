// Finds the keys of a lease that the caller of a revocation may not write (ADR 0045). The leader
// also reads the commands that it has not applied, and queues the revocation without yielding. A
// put is therefore either seen here, or follows the revocation in the log and fails.

import { isSameLease, type LeaseId } from '../../../../lib/api/kv/lease-id.ts';
import { tryDecode } from '../../../../lib/kernel/byte-codec.ts';
import { equalBytes, view } from '../../../../lib/kernel/bytes.ts';
import { commandsOf } from '../../../core/shard/entry-batch.ts';
import type { RecordReader } from '../../../core/storage/write-buffer.ts';
import type { KvReplica } from '../kv-shards.ts';
import { type Binding, PENDING_VERSION } from '../state/expiry/expiry-commands.ts';
import { readTimestamped } from '../state/expiry/timestamped-command.ts';
import type { CommandResult } from '../state/results.ts';
import { decodeShardCommand, leasedKeysOf, type ShardCommand } from '../state/shard-command.ts';

/**
 * Returns `lease-forbidden` for a revocation that must be denied, and otherwise undefined. Requires
 * `hasAppliedOwnTerm`. Throws CorruptRecordError.
 */
export function denyRevocation(
  replica: KvReplica,
  command: ShardCommand,
  flushed: RecordReader,
): CommandResult | undefined {
  if (command.type !== 'revoke' || !command.writablePrefixes?.length) return undefined;
  const { lease, writablePrefixes } = command;
  const bound = replica.machine.bindingsOf(lease, flushed);
  // The keys of a lease that has ended are deleted anyway.
  if (bound === undefined) return undefined;
  const isForbidden = ({ key }: Binding): boolean =>
    !writablePrefixes.some((prefix) => equalBytes(prefix, key.subarray(0, prefix.length)));
  const pending = pendingBindings(replica, lease).find(isForbidden);
  const bindings = pending === undefined ? bound.filter(isForbidden) : [pending];
  return bindings.length > 0 ? { type: 'lease-forbidden', bindings } : undefined;
}

function pendingBindings(replica: KvReplica, lease: LeaseId): readonly Binding[] {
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
