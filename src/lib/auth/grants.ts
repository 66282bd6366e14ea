// The permissions of one caller, arranged so that checking a key is a binary search.

import { RangeList } from '../collections/range-list.ts';
import {
  compareBytes,
  EMPTY,
  intersectRanges,
  isEmptyRange,
  type KeyRange,
  prefixEnd,
  rangeContains,
  rangeCovers,
} from '../kernel/bytes.ts';
import type { Permission, Requirement } from './policy.ts';

export type KeyAccess = 'read' | 'write';

export class Grants {
  readonly permissions: readonly Permission[];
  /** The keyspaces that the permissions name. */
  readonly keyspaces: readonly string[];
  readonly #types: ReadonlySet<Requirement | Permission['type']>;
  readonly #keyspaces: ReadonlySet<string>;
  readonly #ranges: Readonly<Record<KeyAccess | 'any', RangeList<KeyRange>>>;

  constructor(permissions: readonly Permission[]) {
    const types = new Set<Requirement | Permission['type']>(permissions.map(({ type }) => type));
    if (types.has('admin')) types.add('monitor');
    if (types.has('read') || types.has('write')) types.add('read-or-write');
    this.permissions = permissions;
    this.#types = types.add('none').add('authenticated');
    this.#keyspaces = new Set(
      permissions.flatMap((one) => (one.type === 'keyspace' ? [one.name] : [])),
    );
    this.keyspaces = [...this.#keyspaces];
    this.#ranges = {
      read: rangesOf(permissions.filter(({ type }) => type === 'read')),
      write: rangesOf(permissions.filter(({ type }) => type === 'write')),
      any: rangesOf(permissions),
    };
  }

  satisfies(requirement: Requirement): boolean {
    return this.#types.has(requirement);
  }

  coversKeyspace(name: string): boolean {
    return this.#keyspaces.has(name);
  }

  coversKey(access: KeyAccess, key: Uint8Array): boolean {
    return this.#ranges[access].at(key) !== undefined;
  }

  prefixes(access: KeyAccess): readonly Uint8Array[] {
    return this.#ranges[access].overlapping({ start: EMPTY, end: EMPTY }).map(({ start }) => start);
  }

  /** True if the range lies within one granted prefix, or holds no key. */
  coversRange(range: KeyRange, access: KeyAccess = 'read'): boolean {
    const granted = this.#ranges[access].at(range.start);
    return granted === undefined ? isEmptyRange(range) : rangeCovers(granted, range);
  }

  /** The parts of the range that the caller may read or write, in key order. */
  clip(range: KeyRange): readonly KeyRange[] {
    if (isEmptyRange(range)) return [];
    return this.#ranges.any.overlapping(range).map((granted) => intersectRanges(granted, range));
  }
}

/** Two prefixes are either nested or disjoint, so dropping the nested ones leaves no overlap. */
function rangesOf(permissions: readonly Permission[]): RangeList<KeyRange> {
  const prefixes = permissions.flatMap((one) => ('prefix' in one ? [one.prefix] : []));
  const ranges: KeyRange[] = [];
  for (const prefix of prefixes.sort(compareBytes)) {
    const last = ranges.at(-1);
    if (last !== undefined && rangeContains(last, prefix)) continue;
    ranges.push({ start: prefix, end: prefixEnd(prefix) });
  }
  const list = new RangeList<KeyRange>();
  list.replace({ start: EMPTY, end: EMPTY }, ranges);
  return list;
}
