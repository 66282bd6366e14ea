// The number of a start: each process of a store has one that no other has. It grows from start to
// start, and part of it is chance, so that two processes that began from copies of one data
// directory differ. With the numbers of the starts before it, it tells whether a process goes on
// from another one, or from a copy.

import { MatrixError } from './errors.ts';
import { between, type Random } from './random.ts';

/** Below the count: so much is chance. The count has room for 500 million starts. */
const RANDOM_RANGE = 2 ** 24;
/** So many earlier starts are remembered. */
const EARLIER_MAX = 16;
/** More starts than there can have been on a disk that was lost, or since it was copied. */
const FORGOTTEN_MAX = 1_000_000;

export interface Start {
  readonly incarnation: number;
  /** Of the starts before it, the newest first; a few of them, and none of an older release. */
  readonly earlier: readonly number[];
  /** It was refused: the next one does not go on from it. */
  readonly isVoid?: boolean;
}

/** Of a directory that was never used. */
export const NEVER_STARTED: Start = { incarnation: 0, earlier: [] };

/** Numbers of older releases are small, and lie below all of these. */
export function nextStart({ incarnation, earlier, isVoid }: Start, random: Random): Start {
  const count = Math.floor(incarnation / RANDOM_RANGE) + 1;
  const last = incarnation === 0 || isVoid === true ? [] : [incarnation];
  return {
    incarnation: count * RANDOM_RANGE + between(random, 0, RANDOM_RANGE - 1),
    earlier: [...last, ...earlier].slice(0, EARLIER_MAX),
  };
}

/** After so many starts that nobody remembers: whose they were cannot be told any more. */
export function startAfterLoss({ incarnation }: Start): Start {
  return { incarnation: incarnation + FORGOTTEN_MAX * RANDOM_RANGE, earlier: [] };
}

/**
 * Whether a process goes on from the newest start that is known of its store. `no`: that one began
 * after the data directory of this process was copied, or left.
 */
export function continuesFrom({ incarnation, earlier }: Start, known: number): boolean {
  if (incarnation <= known) return incarnation === known;
  const oldest = earlier.at(-1);
  // What is further back than it remembers is taken for granted.
  return oldest === undefined || known < oldest || earlier.includes(known);
}

/** For the process that does not go on from the newest one. */
export function copiedStore(store: string): MatrixError {
  return new MatrixError(
    'LEFT_BEHIND',
    `Store ${store} runs on a copy of its data directory: since the copy was made the store has gone on without ` +
      'it, so that it must not take part as it is. Give the node an empty data directory, or make the copies a ' +
      'cluster of their own with `mkv recover plan --copy`',
  );
}
