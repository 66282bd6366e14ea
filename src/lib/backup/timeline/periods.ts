// Derives the periods to which a keyspace can be restored, from the names of its segments and the
// headers of its backups. It needs no key.

import {
  type ChangePosition,
  comparePositions,
  positionAfter,
} from '../../api/keyspace/change-service.ts';
import { must } from '../../kernel/assert.ts';
import type { Base } from '../format/base.ts';
import type { Mark } from '../format/manifest-scope.ts';
import { timelinePrefix } from '../format/object-names.ts';
import type { Storage } from '../location/objects.ts';
import { listSegments, type StoredSegment } from '../location/segments.ts';

/** All changes from a backup on, until the first gap. Segments of two followers overlap. */
export interface Chain {
  /** Ordered by their start. */
  readonly segments: readonly StoredSegment[];
  readonly end: ChangePosition;
  /** The first segment after the gap. */
  readonly beyond: StoredSegment | undefined;
}

export interface Period {
  readonly keyspace: string;
  /** Every time and every revision from `first` to `last` can be restored. */
  readonly first: Mark;
  readonly last: Mark;
  readonly chain: Chain;
  /** The backups that the chain continues, oldest first. */
  readonly bases: readonly Base[];
}

/** `listed` must be sorted as `listSegments` returns it. */
export function chainFrom({ revision }: Mark, listed: readonly StoredSegment[]): Chain {
  const start = positionAfter(revision);
  const segments: StoredSegment[] = [];
  let end = start;
  for (const segment of listed) {
    if (comparePositions(segment.from, end) > 0) return { segments, end, beyond: segment };
    if (comparePositions(segment.to, start) >= 0) segments.push(segment);
    if (comparePositions(segment.to, end) > 0) end = segment.to;
  }
  return { segments, end, beyond: undefined };
}

/** Yields the periods of one timeline at a time, so a caller need not hold all segments. */
export async function* findPeriods(storage: Storage, all: readonly Base[]): AsyncIterable<Period> {
  for (let bases of Map.groupBy(all, timelinePrefix).values()) {
    const listed = await listSegments(storage, must(bases[0], 'A timeline must have a backup'));
    while (bases[0] !== undefined) {
      const chain = chainFrom(bases[0], listed);
      const covered = bases.filter(({ revision }) => revision < chain.end.revision);
      if (chain.segments.length > 0) yield* periodsOf(chain, covered);
      bases = bases.slice(covered.length);
    }
  }
}

/** Splits a chain into periods wherever no marks cover the time between two segments. */
export function* periodsOf(chain: Chain, bases: readonly Base[]): Iterable<Period> {
  const { name: keyspace, revision, at } = must(bases[0], 'A chain must have a backup');
  let [first, last] = [
    { revision, at },
    { revision, at },
  ];
  for (const { firstAt, lastAt, to } of chain.segments.toSorted((a, b) => a.firstAt - b.firstAt)) {
    if (firstAt > last.at) {
      yield { keyspace, first, last, chain, bases };
      first = { revision: last.revision, at: firstAt };
    }
    last = { revision: Math.max(last.revision, to.revision - 1), at: Math.max(last.at, lastAt) };
  }
  yield { keyspace, first, last, chain, bases };
}
