import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import type { ProgressStatus } from '../raft/progress.ts';
import type { RaftStatus } from '../raft/raft.ts';
import {
  type CompactionInput,
  compactionPoint,
  isFullyReplicated,
  type LogLimits,
  shorterPoint,
} from './log-compaction.ts';

const LIMITS: LogLimits = {
  messageBytesMax: 1000,
  inflightMessagesMax: 4,
  inflightBytesMax: 1000,
  uncommittedBytesMax: 1000,
  proposeBytesMax: 1000,
  applyBytesMax: 1000,
  logEntriesMax: 100,
  logBytesMax: 10_000,
  cutEntriesMax: 1000,
  proposalsMax: 10,
  readsMax: 10,
};

interface Situation {
  readonly truncated: number;
  readonly last: number;
  readonly applied?: number;
  readonly bytes?: number;
  readonly matches?: readonly (Partial<ProgressStatus> & { readonly match: number })[];
}

function statusOf(one: Situation): RaftStatus {
  const progress = one.matches?.map((status, at): [number, ProgressStatus] => [
    at + 2,
    { state: 'replicate', isRecentlyActive: true, ...status } as ProgressStatus,
  ]);
  return {
    id: 1,
    role: progress === undefined ? 'follower' : 'leader',
    term: 1,
    vote: 1,
    leader: 1,
    conf: { voters: [1], learners: [] },
    commit: one.last,
    applied: one.applied ?? one.last,
    truncated: { term: 1, index: one.truncated },
    firstIndex: one.truncated + 1,
    lastIndex: one.last,
    logBytes: one.bytes ?? one.last - one.truncated,
    ...(progress !== undefined && { progress: new Map(progress) }),
    leaderTransferee: 0,
    pendingConf: false,
    isReadReady: true,
  };
}

/** Of a log in which all entries are equally large. */
function inputOf(one: Situation): CompactionInput {
  const length = one.last - one.truncated;
  const bytesPerEntry = (one.bytes ?? length) / length;
  const entriesWithin = (bytes: number): number =>
    Math.min(length, Math.floor(bytes / bytesPerEntry));
  return { held: [], limits: LIMITS, entriesWithin };
}

function pointOf(one: Situation, input: Partial<CompactionInput> = {}): number | undefined {
  return compactionPoint(statusOf(one), { ...inputOf(one), ...input });
}

test('a long log is truncated to half of its window', () => {
  assert.equal(pointOf({ truncated: 0, last: 101 }), 51);
  assert.equal(pointOf({ truncated: 1000, last: 1200 }), 1150);
});

test('a log of large entries is truncated by size', () => {
  // Entries of 1000 bytes: ten of them fill the window.
  assert.equal(pointOf({ truncated: 0, last: 20, bytes: 20_000 }), 15);
  assert.equal(pointOf({ truncated: 0, last: 2, bytes: 2_000_000 }), 2, 'larger than the window');
});

test('an empty log and one within half of its window are not truncated', () => {
  assert.equal(pointOf({ truncated: 7, last: 7, bytes: 0 }), undefined);
  assert.equal(pointOf({ truncated: 60, last: 101 }), undefined);
});

test('entries are kept for an active follower, but not for an unreachable one', () => {
  const matches = [{ match: 101 }, { match: 20 }];
  assert.equal(pointOf({ truncated: 0, last: 101, matches }), 20);
  const silent = [{ match: 101 }, { match: 20, isRecentlyActive: false }];
  assert.equal(pointOf({ truncated: 0, last: 101, matches: silent }), 51);
  const waiting = [{ match: 101 }, { match: 20, state: 'snapshot' as const }];
  assert.equal(pointOf({ truncated: 0, last: 101, matches: waiting }), 51);
  assert.equal(pointOf({ truncated: 20, last: 121, matches: [{ match: 20 }] }), undefined);
});

test('lesson 20: the log is not truncated past the index of an in-flight snapshot', () => {
  assert.equal(pointOf({ truncated: 0, last: 101 }, { held: [30, 40] }), 30);
  assert.equal(pointOf({ truncated: 30, last: 131 }, { held: [30] }), undefined);
});

test('the log keeps at most four windows for a lagging follower or a snapshot', () => {
  assert.equal(pointOf({ truncated: 0, last: 400, matches: [{ match: 0 }] }), undefined);
  assert.equal(pointOf({ truncated: 0, last: 450, matches: [{ match: 0 }] }), 50);
  assert.equal(pointOf({ truncated: 0, last: 450 }, { held: [0] }), 50);
});

test('one turn removes a bounded number of entries', () => {
  const limits = { ...LIMITS, cutEntriesMax: 10 };
  assert.equal(pointOf({ truncated: 5, last: 500 }, { limits }), 15);
});

test('under memory pressure a log is truncated to a smaller window, but not past a snapshot', () => {
  const shorter = (one: Situation, held: readonly number[] = []): number | undefined => {
    const limits = { ...LIMITS, cutEntriesMax: 1 };
    return shorterPoint(statusOf(one), { ...inputOf(one), held, limits, windowBytes: 20 });
  };
  assert.equal(shorter({ truncated: 0, last: 100 }), 90);
  assert.equal(shorter({ truncated: 90, last: 100 }), undefined);
  assert.equal(shorter({ truncated: 0, last: 100, matches: [{ match: 30 }] }), 30);
  assert.equal(shorter({ truncated: 0, last: 100, matches: [{ match: 10 }] }), 20);
  assert.equal(shorter({ truncated: 0, last: 100 }, [10]), 10);
  assert.equal(shorter({ truncated: 10, last: 100 }, [10]), undefined);
  const large = { truncated: 0, last: 100, bytes: 1e6 };
  assert.equal(shorter({ ...large, matches: [{ match: 97 }] }), 97, 'the last few are waited for');
});

test('isFullyReplicated() requires every follower, active or not, to have all entries', () => {
  const isSpare = (...matches: number[]): boolean =>
    isFullyReplicated(
      statusOf({
        truncated: 0,
        last: 9,
        matches: matches.map((match) => ({ match, isRecentlyActive: false })),
      }),
    );
  assert.equal(isSpare(9, 9), true);
  assert.equal(isSpare(9, 8), false);
  assert.equal(isFullyReplicated({ ...statusOf({ truncated: 0, last: 9 }), applied: 8 }), false);
});

test('compactionPoint() stays between the truncated index and the applied index', async () => {
  await fc.assert(
    fc.property(
      fc.nat(1000),
      fc.nat(1000),
      fc.nat(100_000),
      fc.nat(1000),
      fc.array(fc.nat(2000), { maxLength: 3 }),
      fc.array(fc.nat(2000), { maxLength: 3 }),
      (truncated, length, bytes, appliedLength, found, held) => {
        const last = truncated + length;
        const applied = truncated + Math.min(appliedLength, length);
        const matches = found.map((match) => ({ match }));
        const to = pointOf({ truncated, last, applied, bytes, matches }, { held });
        if (to === undefined) return;
        assert.ok(to > truncated && to <= applied && Number.isInteger(to), `${to}`);
      },
    ),
    { numRuns: 1000 },
  );
});
