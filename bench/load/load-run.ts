// Runs a load generator against a system, and measures the resource usage of its members.

import { must } from '../../src/lib/kernel/assert.ts';
import type { Started } from '../../test/harness/started-processes.ts';
import { until } from '../../test/harness/until.ts';
import { readProcessorSeconds, readResidentBytes } from '../harness/process-usage.ts';
import type { RunningSystem } from '../systems/bench-system.ts';
import type { KeySpace, LoadPlan, LoadResult } from './load-plan.ts';

const FILL_CLIENTS = 64;
/** Allowed on top of the warm-up: the generator must start, and members may still be busy. */
const BEGIN_MS_MAX = 60_000;
const POLL_MS = 5;

/** NaN on systems without /proc. */
export interface MemberUsage {
  /** The sum over all members, like `residentBytes`. */
  readonly cpuSeconds: number;
  /** The largest part of `cpuSeconds` that one member has used. */
  readonly busiestCpuSeconds: number;
  readonly residentBytes: number;
}

export interface LoadRun extends LoadResult {
  readonly members: MemberUsage;
}

/** Writes every key once. */
export async function fillKeys(
  system: RunningSystem,
  space: KeySpace,
  stop: AbortSignal,
): Promise<void> {
  await untilEnded(startFill(system, { ...space, firstKey: 0 }), stop);
}

/** Writes each key from `firstKey` onwards once, and returns the result. MatrixKV only. */
export async function addKeys(
  system: RunningSystem,
  added: KeySpace & { readonly firstKey: number },
  stop: AbortSignal,
): Promise<LoadResult> {
  const generator = startFill(system, added);
  await untilEnded(generator, stop);
  return resultOf(generator);
}

function startFill(
  system: RunningSystem,
  added: KeySpace & { readonly firstKey: number },
): Started {
  const kind = { operation: 'fill', getShare: 0, isZipfian: false, size: 1 } as const;
  const time = { clients: FILL_CLIENTS, warmupMs: 0, measureMs: 0 };
  return system.startLoad({ ...kind, ...time, ...added });
}

export async function runLoad(
  system: RunningSystem,
  plan: Omit<LoadPlan, 'endpoints'>,
  stop: AbortSignal,
): Promise<LoadRun> {
  const readSeconds = (): Promise<number[]> => Promise.all(system.pids.map(readProcessorSeconds));
  const generator = system.startLoad(plan);
  try {
    const [before] = await Promise.all([
      untilMeasuring(generator, plan).then(readSeconds),
      untilEnded(generator, stop),
    ]);
    const used = (await readSeconds()).map((after, index) => after - (before[index] ?? Number.NaN));
    const residentBytes = sum(await Promise.all(system.pids.map(readResidentBytes)));
    return {
      ...resultOf(generator),
      members: { cpuSeconds: sum(used), busiestCpuSeconds: Math.max(...used), residentBytes },
    };
  } finally {
    generator.signal('SIGKILL');
  }
}

export function lastLineOf(generator: Started): string {
  return must(generator.output().trimEnd().split('\n').at(-1), 'A text has a last line');
}

function resultOf(generator: Started): LoadResult {
  // The cast is safe because our own generators wrote the line.
  return JSON.parse(lastLineOf(generator)) as LoadResult;
}

/** A generator's first output marks the start of the measurement. */
async function untilMeasuring(generator: Started, { warmupMs }: { readonly warmupMs: number }) {
  const wait = { what: 'the warm-up is over', withinMs: warmupMs + BEGIN_MS_MAX, pollMs: POLL_MS };
  await until(wait, () => (generator.output() === '' && generator.isRunning() ? 'a word' : ''));
}

/** Throws if the generator fails. Kills it when `stop` is aborted. */
export async function untilEnded(generator: Started, stop: AbortSignal): Promise<void> {
  const end = (): void => generator.signal('SIGKILL');
  stop.addEventListener('abort', end);
  if (stop.aborted) end();
  const { code } = await generator.ended;
  stop.removeEventListener('abort', end);
  stop.throwIfAborted();
  if (code !== 0) throw new Error(`The load generator failed: ${generator.output()}`);
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
