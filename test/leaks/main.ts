// `npm run leaks`: checks that the memory of real nodes levels off under load with constant data.

import { parseArgs } from 'node:util';
import { readOwnBytes } from '../../bench/harness/process-usage.ts';
import { median } from '../../bench/modes/compare/figures.ts';
import { samplesIn, sumOf } from '../harness/metric-samples.ts';
import { pause } from '../harness/until.ts';
import { orUsageError, readNumber, UsageError } from '../harness/usage-error.ts';
import { keyspaceJobs } from './keyspace-jobs.ts';
import { repeat } from './load.ts';
import { nativeJobs } from './native-jobs.ts';
import { SecureCluster } from './secure-cluster.ts';

const HELP = `Runs native and keyspace load with constant data on three nodes, with TLS, watches and clients that
reconnect. Fails if the resident memory of a node still grows in the last third of the run. Needs Linux,
and a quiet machine: when a node has to wait for the cores, its memory peaks, and glibc keeps that memory.

  npm run leaks -- [--minutes N]    default 60; the logs fill in 20 minutes, but the block cache takes longer

Exit codes: 0 the memory has levelled off, 1 it grows or the load has failed, 2 usage error.
`;

const MIB = 2 ** 20;
const PERIODS = 12;
const SAMPLE_MS = 5_000;
/** Between the medians of two sixths of the run, a third of the run apart. */
const GROWTH_MIB_MAX = 10;
const FAILED_SHARE_MAX = 0.01;
const GAUGES = {
  heap: 'nodejs_heap_size_used_bytes',
  buffers: 'nodejs_external_memory_bytes',
  logs: 'matrixkv_raft_log_bytes',
  data: 'matrixkv_store_data_bytes',
};

/** In MiB. `resident` excludes mapped files, which the kernel reclaims. */
type Usage = Readonly<Record<string, number>>;

async function readUsage(cluster: SecureCluster, node: number): Promise<Usage> {
  const samples = samplesIn(await cluster.fetch(node, '/metrics'));
  const gauges = Object.entries(GAUGES).map(([key, name]) => [key, sumOf(samples, name) / MIB]);
  const resident = (await readOwnBytes(cluster.pids[node] ?? 0)) / MIB;
  return { resident, ...Object.fromEntries(gauges) };
}

/** Returns the samples of all nodes, and prints their medians after each period. */
async function watchUsage(cluster: SecureCluster, minutes: number): Promise<Usage[][]> {
  const columns = ['resident', ...Object.keys(GAUGES)];
  const printRow = (cells: readonly string[]) =>
    console.log(cells.map((cell) => cell.padStart(14)).join(''));
  printRow(['minute', ...columns]);
  const samplesPerPeriod = (minutes * 60_000) / PERIODS / SAMPLE_MS;
  const byNode = cluster.urls.map((): Usage[] => []);
  for (let period = 1; period <= PERIODS; period += 1) {
    for (let sample = 0; sample < samplesPerPeriod; sample += 1) {
      await Promise.all([
        pause(SAMPLE_MS),
        ...byNode.map(async (usages, node) => usages.push(await readUsage(cluster, node))),
      ]);
    }
    const recent = byNode.map((usages) => usages.slice(-samplesPerPeriod));
    const cells = columns.map((key) => recent.map((usages) => medianOf(usages, key)).join(' '));
    printRow([((minutes * period) / PERIODS).toFixed(1), ...cells]);
  }
  return byNode;
}

function medianOf(usages: readonly Usage[], key: string): number {
  return Math.round(median(usages.map((usage) => usage[key] ?? Number.NaN)));
}

function growthOf(usages: readonly Usage[]): number {
  const sixth = usages.length / 6;
  const before = medianOf(usages.slice(3 * sixth, 4 * sixth), 'resident');
  return medianOf(usages.slice(5 * sixth), 'resident') - before;
}

async function main(): Promise<void> {
  const { values } = orUsageError(() =>
    parseArgs({
      options: {
        minutes: { type: 'string', default: '60' },
        help: { type: 'boolean', short: 'h' },
      },
    }),
  );
  if (values.help === true) return console.log(HELP);
  const minutes = readNumber('minutes', values.minutes, { min: 1, max: 1_200 });
  await using cleanup = new AsyncDisposableStack();
  const cluster = await SecureCluster.start(cleanup);
  const jobs = [...(await nativeJobs(cluster, cleanup)), ...keyspaceJobs(cluster, cleanup)];
  const stop = new AbortController();
  const running = Promise.all(jobs.map((job) => repeat(job, stop.signal)));
  console.log('Medians of each node, in MiB');
  const usages = await watchUsage(cluster, minutes).finally(() => stop.abort());
  const counts = await running;
  console.table(counts);
  const growths = usages.map(growthOf);
  console.log(`Growth in the last third: ${growths.join(', ')} MiB (at most ${GROWTH_MIB_MAX})`);
  const hasRun = counts.every(({ succeeded, failed }) => failed < succeeded * FAILED_SHARE_MAX);
  if (!hasRun || !growths.every((growth) => growth <= GROWTH_MIB_MAX)) process.exitCode = 1;
}

try {
  await main();
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  console.error(error.message);
  process.exitCode = 2;
}
