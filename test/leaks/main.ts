// `npm run leaks`: checks that real nodes retain no memory for the work that they have done.

import { parseArgs } from 'node:util';
import { must } from '../../src/lib/kernel/assert.ts';
import { pause } from '../harness/until.ts';
import { orUsageError, readNumber, UsageError } from '../harness/usage-error.ts';
import { keyspaceJobs } from './keyspace-jobs.ts';
import { Load } from './load.ts';
import { nativeJobs } from './native-jobs.ts';
import { type Retained, readRetained } from './retained.ts';
import { SecureCluster } from './secure-cluster.ts';

const HELP = `Runs rounds of native and keyspace load with constant data on three nodes, with TLS, watches and clients
that reconnect. Takes heap snapshots after a warm-up and after each of two periods, and fails if the objects
or the buffers of a node grow in both periods.

  npm run leaks -- [--rounds N]    the rounds of a period; default 30, and more find smaller leaks

Exit codes: 0 no node leaks, 1 one does or the load has failed, 2 usage error.
`;

const KIB = 1024;
/** By then, every key is written and the caches are full. */
const WARM_UP_ROUNDS = 100;
/** What a node keeps for a limited time is gone by then. An unused feed lasts for up to 20 s. */
const IDLE_MS = 22_000;
/** In a period of any length, because logs and caches vary within the same bounds. */
const GROWTH_KIB_MAX = { objects: 48, buffers: 512 };
const KINDS = ['objects', 'buffers'] as const;
const FAILED_SHARE_MAX = 0.01;
const SAMPLED = 'Every node has each sample';

/** The snapshots of one node. */
type Samples = readonly [Retained, Retained, Retained];

/** A leak grows in both periods, unlike a cache that follows a new leader. */
function hasLeak(node: string, [first, second, third]: Samples): boolean {
  const leaking = KINDS.filter((kind) => {
    const growths = [second[kind] - first[kind], third[kind] - second[kind]].map(toKib);
    const max = GROWTH_KIB_MAX[kind];
    const text = `${toKib(first[kind])} KiB of ${kind} grow by ${growths.join(' and ')} KiB`;
    console.log(`${node}: ${text} (one of them may exceed ${max})`);
    return growths.every((growth) => growth > max);
  });
  if (leaking.length > 0) console.log(`${node} leaks. Most growth: ${mostGrown(first, third)}`);
  return leaking.length > 0;
}

function mostGrown(before: Retained, after: Retained): string {
  return Array.from(after.classes)
    .map(([name, bytes]) => ({ name, kib: toKib(bytes - (before.classes.get(name) ?? 0)) }))
    .sort((a, b) => b.kib - a.kib)
    .slice(0, 10)
    .map(({ name, kib }) => `${name} ${kib} KiB`)
    .join(', ');
}

function toKib(bytes: number): number {
  return Math.round(bytes / KIB);
}

async function main(): Promise<void> {
  const { values } = orUsageError(() =>
    parseArgs({
      options: {
        rounds: { type: 'string', default: '30' },
        help: { type: 'boolean', short: 'h' },
      },
    }),
  );
  if (values.help === true) return console.log(HELP);
  const rounds = readNumber('rounds', values.rounds, { min: 30, max: 100_000 });
  await using cleanup = new AsyncDisposableStack();
  const cluster = await SecureCluster.start(cleanup);
  const load = new Load([
    ...(await nativeJobs(cluster, cleanup)),
    ...keyspaceJobs(cluster, cleanup),
  ]);
  const sampleAfter = async (count: number): Promise<readonly Retained[]> => {
    await load.run(count);
    await pause(IDLE_MS);
    console.log(`Taking heap snapshots after ${load.rounds} rounds`);
    return await Promise.all(cluster.probes.map(readRetained));
  };
  const first = await sampleAfter(WARM_UP_ROUNDS);
  const [second, third] = [await sampleAfter(rounds), await sampleAfter(rounds)];
  console.table(load.counts);
  const leaks = first.map((one, node) =>
    hasLeak(`node${node}`, [one, must(second[node], SAMPLED), must(third[node], SAMPLED)]),
  );
  const hasRun = load.counts.every(
    ({ succeeded, failed }) => failed < succeeded * FAILED_SHARE_MAX,
  );
  if (!hasRun || leaks.includes(true)) process.exitCode = 1;
}

try {
  await main();
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  console.error(error.message);
  process.exitCode = 2;
}
