// Measures and prints the start-up time and resource usage of a local cluster. This is not a test;
// run it on an idle machine. `npm run measure` runs all parts, and `npm run measure -- idle` only
// the named ones.

import { cpus, loadavg } from 'node:os';
import { performance } from 'node:perf_hooks';
import { exitProcess } from '../../src/lib/telemetry/exit-process.ts';
import { LocalCluster } from '../../test/harness/local-cluster.ts';
import { pause } from '../../test/harness/until.ts';
import { watchIdle } from '../harness/process-usage.ts';
import { median } from '../modes/compare/figures.ts';

const STARTS = 5;
const SETTLE_MS = 10_000;
const IDLE_MS = 30_000;
const MIB = 2 ** 20;

const PARTS: Readonly<Record<string, () => Promise<void>>> = {
  ready: measureReady,
  idle: () => withCluster(sayIdle),
};

function say(what: string, result: string): void {
  console.log(`${what.padEnd(46)} ${result}`);
}

function list(values: readonly number[]): string {
  return values.map((value) => Math.round(value)).join(', ');
}

/** Runs one measurement on a new cluster. */
async function withCluster(measure: (cluster: LocalCluster) => Promise<void>): Promise<void> {
  const cluster = await LocalCluster.prepare();
  try {
    await cluster.start();
    await measure(cluster);
  } finally {
    await cluster.close();
  }
}

async function measureReady(): Promise<void> {
  const fresh: number[] = [];
  const again: number[] = [];
  for (let run = 0; run < STARTS; run += 1) {
    const cluster = await LocalCluster.prepare();
    try {
      for (const times of [fresh, again]) {
        const start = performance.now();
        await cluster.start();
        times.push(performance.now() - start);
        await cluster.interrupt();
      }
    } finally {
      await cluster.close();
    }
  }
  say('time to ready, new cluster', `median ${list([median(fresh)])} ms (${list(fresh)})`);
  say('time to ready, with data', `median ${list([median(again)])} ms (${list(again)})`);
}

async function sayIdle(cluster: LocalCluster): Promise<void> {
  await pause(SETTLE_MS);
  const nodes = await watchIdle(Object.values(await cluster.pids()), IDLE_MS);
  const shares = nodes.map(({ processorShare }) => processorShare * 100);
  const total = shares.reduce((sum, share) => sum + share, 0);
  const each = shares.map((share) => share.toFixed(1)).join(', ');
  say(`CPU, ${nodes.length} idle nodes`, `${total.toFixed(1)} % of one core (${each})`);
  say('memory per idle node', `${list(nodes.map(({ residentBytes }) => residentBytes / MIB))} MiB`);
}

const asked = process.argv.slice(2);
const unknown = asked.filter((name) => PARTS[name] === undefined);
if (unknown.length > 0) {
  throw new Error(`There is no ${unknown.join()}: use any of ${Object.keys(PARTS).join(' ')}`);
}
const [first] = cpus();
say('machine', `${cpus().length} cores, ${first?.model ?? 'unknown'}, Node ${process.version}`);
say(
  'load before',
  loadavg()
    .map((value) => value.toFixed(1))
    .join(' '),
);
for (const [name, measure] of Object.entries(PARTS)) {
  if (asked.length === 0 || asked.includes(name)) await measure();
}
exitProcess(0);
