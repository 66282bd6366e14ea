// Measures a continuous backup of many busy keyspaces with a week of history in slow storage, with
// the real `mkv` and real nodes: how soon a restart resumes them all, and whom a prune delays.

import { performance } from 'node:perf_hooks';
import { httpChangeService } from '../../../src/cli/backup/http-changes.ts';
import { httpKeyspaceService } from '../../../src/cli/keyspace/http-keyspaces.ts';
import {
  LOCKS,
  segmentNameOf,
  timelinePrefix,
} from '../../../src/lib/backup/format/object-names.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { MKV } from '../../../test/harness/local-cluster.ts';
import { PlainNodes } from '../../../test/harness/plain-nodes.ts';
import { type Started, startProgram } from '../../../test/harness/started-processes.ts';
import { pause } from '../../../test/harness/until.ts';
import { readPeakBytes } from '../../harness/process-usage.ts';
import { Progress } from '../../harness/progress.ts';
import { MEMBERS } from '../../systems/bench-system.ts';
import { startMembers } from '../../systems/matrixkv.ts';
import { PacedWriter } from '../move/paced-writer.ts';
import { failureOf } from '../move/task-meter.ts';
import {
  addHistory,
  FULL_BACKUPS,
  SCHEDULE,
  SEGMENTS,
  SEGMENTS_PER_DAY,
} from './follow-history.ts';
import { SlowBucket } from './slow-bucket.ts';

const STORAGE_LATENCY_MS = 100;
const PUTS_PER_SECOND = 1;
/** How long the keyspaces change before each start of the follower. */
const DOWN_MS = 5000;
const POLL_MS = 20;
const CALL_MS = 60_000;

export interface FollowPlan {
  readonly keyspaces: number;
  /** The number of restarts. */
  readonly rounds: number;
}

export interface FollowCosts {
  readonly keyspaces: number;
  /** From the start of `mkv` until each keyspace has a new segment in its old timeline. */
  readonly restarts: readonly { readonly durationMs: number; readonly requests: number }[];
  readonly followerBytesMax: number;
  readonly prune: {
    readonly durationMs: number;
    readonly segments: number;
    readonly lockedMs: number;
    /** The longest time between two segments of one keyspace. */
    readonly segmentDistanceMsMax: number;
  };
  /** A backup of one keyspace without a prune, and from the moment in which one takes its lock. */
  readonly backupMs: { readonly alone: number; readonly besidePrune: number };
}

interface Bench {
  readonly bucket: SlowBucket;
  readonly nodes: PlainNodes;
  readonly names: readonly string[];
  /** By the prefix of each timeline, when its new segments arrived. */
  readonly arrivals: Map<string, number[]>;
  readonly progress: Progress;
  readonly stop: AbortSignal;
}

export async function measureFollowing(plan: FollowPlan, stop: AbortSignal): Promise<FollowCosts> {
  const progress = new Progress(plan.rounds + 3);
  const names = Array.from({ length: plan.keyspaces }, (_, index) => `tenant-${index}`);
  using bucket = await SlowBucket.start(STORAGE_LATENCY_MS);
  const nodes = await PlainNodes.prepare({ nodes: MEMBERS });
  const { close } = await startMembers(nodes);
  const bench: Bench = { bucket, nodes, names, arrivals: new Map(), progress, stop };
  const writers: PacedWriter[] = [];
  try {
    progress.step(`creating ${names.length} keyspaces and their history`);
    await createKeyspaces(bench);
    for (const [index, keyspace] of names.entries()) {
      writers.push(new PacedWriter({ url: nodes.url(index % MEMBERS), keyspace }, PUTS_PER_SECOND));
      await pause(1000 / PUTS_PER_SECOND / names.length);
    }
    return await measure(plan, bench);
  } finally {
    await Promise.all(writers.map((writer) => writer.stop()));
    progress.close();
    await close();
  }
}

/** An empty import gives a keyspace a revision that leaves room for the history below it. */
async function createKeyspaces({ bucket, nodes, names, arrivals, stop }: Bench): Promise<void> {
  const clock = new SystemClock();
  const target = { endpoints: nodes.urls() };
  const keyspaces = httpKeyspaceService(target, clock);
  const changes = httpChangeService(target, clock);
  const from = { source: 'history', revision: SEGMENTS };
  for (const name of names) {
    const limit = { deadline: clock.now() + CALL_MS, signal: stop };
    await keyspaces.create({ name, from }, limit);
    await keyspaces.open({ name, source: from.source }, limit);
    arrivals.set(timelinePrefix(addHistory(bucket, name, await changes.head(name, limit))), []);
  }
  bucket.onPut = (name) => {
    const timeline = name.slice(0, name.lastIndexOf('/') + 1);
    if (segmentNameOf(name) !== undefined) arrivals.get(timeline)?.push(performance.now());
  };
}

async function measure({ keyspaces, rounds }: FollowPlan, bench: Bench): Promise<FollowCosts> {
  const { bucket, arrivals, progress } = bench;
  const restarts: FollowCosts['restarts'][number][] = [];
  for (;;) {
    progress.step(`restarting the follower, ${restarts.length + 1} of ${rounds}`);
    await pause(DOWN_MS);
    const [start, requests] = [performance.now(), bucket.requests];
    await using follower = startMkv(bench, ['follow', `--keep=${FULL_BACKUPS - 1}`]);
    const hasResumed = (times: readonly number[]): boolean => (times.at(-1) ?? 0) > start;
    await until(() => [...arrivals.values()].every(hasResumed), { ...bench, program: follower });
    restarts.push({ durationMs: performance.now() - start, requests: bucket.requests - requests });
    if (restarts.length < rounds) continue;
    const costs = await measurePrune(bench);
    return { keyspaces, restarts, followerBytesMax: await readPeakBytes(follower.pid), ...costs };
  }
}

async function measurePrune(bench: Bench): Promise<Pick<FollowCosts, 'prune' | 'backupMs'>> {
  const { bucket, names, arrivals, progress } = bench;
  const backUp = (): Promise<number> => runMkv(bench, ['create', `--keyspace=${names[0]}`]);
  progress.step('creating a backup');
  const alone = await backUp();
  progress.step('pruning a day, and creating a backup meanwhile');
  const start = performance.now();
  await using program = startMkv(bench, ['prune', `--keep=${FULL_BACKUPS - 2}`]);
  const isLocked = (): boolean => bucket.has(`${LOCKS}prune-`);
  await until(isLocked, { ...bench, program });
  const lockedAt = performance.now();
  const [besidePrune, lockedMs, durationMs] = await Promise.all([
    backUp(),
    until(() => !isLocked(), bench).then(() => performance.now() - lockedAt),
    untilSuccess(program, bench).then(() => performance.now() - start),
  ]);
  if (bucket.deleted < names.length * (SEGMENTS_PER_DAY - 1)) {
    throw new Error(`The prune has deleted only ${bucket.deleted} segments: ${program.output()}`);
  }
  const distances = Array.from(arrivals.values(), (times) => {
    const points = [start, ...times.filter((time) => time > start), performance.now()];
    return Math.max(...points.map((time, index) => time - (points[index - 1] ?? time)));
  });
  const segmentDistanceMsMax = Math.max(...distances);
  return {
    prune: { durationMs, segments: bucket.deleted, lockedMs, segmentDistanceMsMax },
    backupMs: { alone, besidePrune },
  };
}

function startMkv({ bucket, nodes }: Bench, args: readonly string[]): Started & AsyncDisposable {
  const command = [MKV, '--endpoint', nodes.urls().join(), 'backup', ...args, bucket.url];
  const environment = { ...bucket.environment, MKV_SCHEDULE: SCHEDULE };
  const program = startProgram(command, { environment });
  const kill = async (): Promise<void> => {
    if (program.isRunning()) program.signal('SIGKILL');
    await program.ended;
  };
  return { ...program, [Symbol.asyncDispose]: kill };
}

/** Returns its duration. */
async function runMkv(bench: Bench, args: readonly string[]): Promise<number> {
  const start = performance.now();
  await using program = startMkv(bench, args);
  await untilSuccess(program, bench);
  return performance.now() - start;
}

async function untilSuccess(program: Started, bench: Bench): Promise<void> {
  await until(() => !program.isRunning(), bench);
  if ((await program.ended).code !== 0) throw failureOf(program);
}

/** Throws if the program ends first, or starts a new timeline. */
async function until(
  condition: () => boolean,
  { stop, program }: { readonly stop: AbortSignal; readonly program?: Started },
): Promise<void> {
  while (!condition()) {
    stop.throwIfAborted();
    if (program && (!program.isRunning() || /Created/.test(program.output())))
      throw failureOf(program);
    await pause(POLL_MS);
  }
}
