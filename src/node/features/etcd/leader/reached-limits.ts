// The limits at which a keyspace rejects new data. Only its leader knows those of the nodes.

import type { KeyspaceLimit } from '../../../../lib/api/keyspace/keyspace-fullness.ts';
import type { DiskAdmission } from '../../../core/store/space/disk-admission.ts';
import type { MemoryAdmission } from '../../../core/store/space/memory-admission.ts';
import { LEASES_MAX } from '../etcd-limits.ts';
import type { Leader } from './leader-call.ts';

export function reachedLimits(
  leader: Leader,
  { disk, memory }: { readonly disk: DiskAdmission; readonly memory: MemoryAdmission },
): KeyspaceLimit[] {
  const { machine } = leader;
  const limits: KeyspaceLimit[] = [];
  if (!machine.isOpen && !machine.isBulkLoading) return limits;
  const { quota, index } = machine.wantedShares;
  if (quota > 1) limits.push('quota');
  if (index > 1) limits.push('index');
  if (machine.leases.size >= LEASES_MAX) limits.push('leases');
  if (memory.isFull(leader)) limits.push('memory');
  if (disk.isFull(leader)) limits.push('disk');
  else if (disk.isOverShare(leader)) limits.push('share');
  return limits;
}
