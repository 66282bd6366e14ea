// An incarnation number uniquely identifies one process of a store. It increases with each start
// and has a random part, so that two processes started from copies of one data directory differ.
// Together with the numbers of earlier starts, it shows whether a process is the successor of a
// known process or runs on a copy.

import { MatrixError } from '../errors.ts';
import { between, type Random } from '../random.ts';

/** The range of the random low bits. The counter above them allows 500 million starts. */
const RANDOM_RANGE = 2 ** 24;
/** How many earlier starts are remembered. */
const EARLIER_MAX = 16;
/** More starts than a disk can have had before it was lost, or since it was copied. */
const FORGOTTEN_MAX = 1_000_000;

export interface Start {
  readonly incarnation: number;
  /** The most recent earlier incarnations, newest first. */
  readonly earlier: readonly number[];
  /** This start was rejected, so the next start does not list it as a predecessor. */
  readonly isVoid?: boolean;
}

/** The state of an unused data directory. */
export const NEVER_STARTED: Start = { incarnation: 0, earlier: [] };

/** Returns the next start. Its incarnation exceeds the small numbers that old disks may have. */
export function nextStart({ incarnation, earlier, isVoid }: Start, random: Random): Start {
  const count = Math.floor(incarnation / RANDOM_RANGE) + 1;
  const last = incarnation === 0 || isVoid === true ? [] : [incarnation];
  return {
    incarnation: count * RANDOM_RANGE + between(random, 0, RANDOM_RANGE - 1),
    earlier: [...last, ...earlier].slice(0, EARLIER_MAX),
  };
}

/**
 * Skips past any start that may have been forgotten, and drops the history, which is unreliable.
 */
export function startAfterLoss({ incarnation }: Start): Start {
  return { incarnation: incarnation + FORGOTTEN_MAX * RANDOM_RANGE, earlier: [] };
}

/**
 * Whether a process is, or succeeds, the newest known incarnation of its store. False means that
 * `known` started after this process's data directory was copied or abandoned.
 */
export function continuesFrom({ incarnation, earlier }: Start, known: number): boolean {
  if (incarnation <= known) return incarnation === known;
  const oldest = earlier.at(-1);
  // An incarnation older than the remembered history is assumed to be a predecessor.
  return oldest === undefined || known < oldest || earlier.includes(known);
}

/** The error for a process that does not succeed the newest incarnation of its store. */
export function copiedStore(store: string): MatrixError {
  return new MatrixError(
    'LEFT_BEHIND',
    `Store ${store} runs on a copy of its data directory and cannot join, because the store has been started ` +
      'from the original since the copy was made. Give the node an empty data directory, or turn the copies into ' +
      'a separate cluster with `mkv recover plan --copy`',
  );
}
