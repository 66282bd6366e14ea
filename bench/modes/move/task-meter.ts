// Runs a program against a cluster, and measures what it costs itself, the nodes and a neighbor.

import { performance } from 'node:perf_hooks';
import { type Started, startCommand } from '../../../test/harness/started-processes.ts';
import { pause } from '../../../test/harness/until.ts';
import { readOwnBytes, readPeakBytes } from '../../harness/process-usage.ts';
import { LatencyCounts, percentile } from '../../load/latencies.ts';
import { type Address, PacedWriter } from './paced-writer.ts';

export interface TaskCosts {
  readonly durationMs: number;
  /** The program's peak resident size. */
  readonly programBytes: number;
  /** The highest growth of a node, without mapped files. */
  readonly nodeGrowthBytes: number;
  /** A failed put counts with the time until its failure. */
  readonly neighborP99Ms: number;
  readonly neighborFailures: number;
}

export interface Meter {
  readonly pids: readonly number[];
  readonly neighbor: Address;
  readonly stop: AbortSignal;
}

const POLL_MS = 50;
const NEIGHBOR_PUTS_PER_SECOND = 20;

/** `drive` runs beside the program. Throws unless both succeed. */
export async function measureTask(
  { pids, neighbor, stop }: Meter,
  command: readonly string[],
  drive: (program: Started) => Promise<void> = () => Promise.resolve(),
): Promise<TaskCosts> {
  const readNodes = (): Promise<number[]> => Promise.all(pids.map(readOwnBytes));
  const before = await readNodes();
  await using writer = new PacedWriter(neighbor, NEIGHBOR_PUTS_PER_SECOND);
  const [start, program] = [performance.now(), startCommand(command)];
  const driven = drive(program);
  driven.catch(() => program.signal('SIGKILL'));
  let [programBytes, nodeGrowthBytes] = [Number.NaN, 0];
  while (program.isRunning()) {
    if (stop.aborted) program.signal('SIGKILL');
    // The kernel keeps the peak only until the process exits.
    programBytes = (await readPeakBytes(program.pid).catch(() => 0)) || programBytes;
    const growths = (await readNodes()).map((bytes, index) => bytes - (before[index] ?? 0));
    nodeGrowthBytes = Math.max(nodeGrowthBytes, ...growths);
    await Promise.race([pause(POLL_MS), program.ended]);
  }
  const durationMs = performance.now() - start;
  stop.throwIfAborted();
  await driven;
  if ((await program.ended).code !== 0) throw failureOf(program);
  await writer.stop();
  const latencies = new LatencyCounts();
  for (const { sentAt, endedAt } of writer.puts) latencies.add(endedAt - sentAt);
  const neighborFailures = writer.puts.filter(({ revision }) => revision === 0).length;
  const neighborP99Ms = percentile(latencies.list(), 0.99);
  return { durationMs, programBytes, nodeGrowthBytes, neighborP99Ms, neighborFailures };
}

export function failureOf(program: Started): Error {
  return new Error(`A program has failed: ${program.output()}`);
}
