// The keys that one user may read and write (etcd: unifiedRangePermissions).

import { isValidPermission } from '../../../../../lib/api/keyspace/keyspace-users.ts';
import { search } from '../../../../../lib/collections/binary-search.ts';
import { must } from '../../../../../lib/kernel/assert.ts';
import { type Permission, Permission_Type } from '../../../../../lib/wire/gen/etcd/auth_pb.ts';
import { etcdError } from '../../etcd-error.ts';
import { type IndexRange, rangeOf } from '../positions.ts';

export type Access = 'read' | 'write';

export class Permissions {
  /** Sorted, and neither overlapping nor adjacent. */
  readonly #ranges: Readonly<Record<Access, readonly IndexRange[]>>;

  constructor(granted: readonly Permission[]) {
    const { READ, WRITE, READWRITE } = Permission_Type;
    const rangesOf = (type: Permission_Type): IndexRange[] =>
      merged(granted.filter(({ permType }) => permType === type || permType === READWRITE));
    this.#ranges = { read: rangesOf(READ), write: rangesOf(WRITE) };
  }

  /** As in etcd, the whole range must be granted, whichever keys it holds. */
  covers(access: Access, { start, end }: IndexRange): boolean {
    const ranges = this.#ranges[access];
    const endsBefore = (at: number): boolean => must(ranges[at], 'A range must exist').end <= start;
    const found = ranges[search(ranges.length, endsBefore)];
    return found !== undefined && found.start <= start && found.start < end && end <= found.end;
  }

  require(access: Access, range: IndexRange): void {
    if (!this.covers(access, range)) throw etcdError('permissionDenied');
  }
}

function merged(granted: readonly Permission[]): IndexRange[] {
  const ranges = granted.filter(isValidPermission).map(rangeOf);
  const result: IndexRange[] = [];
  for (const range of ranges.sort((a, b) => (a.start < b.start ? -1 : 1))) {
    const last = result.at(-1);
    if (last === undefined || last.end < range.start) result.push(range);
    else if (last.end < range.end) result[result.length - 1] = { ...last, end: range.end };
  }
  return result;
}
