// Measures what idle control planes cost as keyspaces and as etcds, and what a tenant that
// saturates its keyspace does to a quiet one. Each measurement has new servers.

import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { must } from '../../../src/lib/kernel/assert.ts';
import { isAlive } from '../../../test/harness/started-processes.ts';
import { readProportionalBytes, watchIdle } from '../../harness/process-usage.ts';
import { Progress } from '../../harness/progress.ts';
import type { BuiltEtcd } from '../../systems/etcd.ts';
import { MATRIXKV } from '../../systems/matrixkv.ts';
import { sum } from '../compare/figures.ts';
import {
  type ControlPlaneFigures,
  type GeneratorOptions,
  type NoiseFigures,
  startControlPlanes,
  startNoise,
} from './generators.ts';
import { type Hosts, hostInEtcds, hostInKeyspaces } from './tenant-hosts.ts';

const IDLE = { updatesPerSecond: 2 };
/** At the idle rate, one tenant has too few calls for a p99. */
const QUIET = { updatesPerSecond: 20, leaseSeconds: 5 };
/** The loads of noise.go, and their concurrent clients. */
const NOISES = {
  put: 1_000,
  range: 1_000,
  'sorted range': 30,
  'value compare': 30,
  'prefix delete': 1,
} as const;

export interface TenantsPlan {
  /** The number of idle control planes. */
  readonly tenants: number;
  /** The number of keys of the saturating tenant. */
  readonly keys: number;
  readonly seconds: number;
  readonly rounds: number;
}

/** The usage is the sum over all servers. */
export interface IdleTenants extends ControlPlaneFigures {
  readonly system: string;
  /** 1 means one full core. */
  readonly processorShare: number;
  readonly proportionalBytes: number;
  readonly residentBytes: number;
  readonly fsyncsPerSecond: number;
}

export interface QuietTenant extends ControlPlaneFigures, NoiseFigures {
  readonly load: string;
  readonly clients: number;
}

export interface TenantCosts {
  readonly idle: readonly IdleTenants[];
  readonly quiet: readonly QuietTenant[];
}

type Run = TenantsPlan & GeneratorOptions;

export async function measureTenants(
  plan: TenantsPlan,
  { etcd, stop }: { readonly etcd: BuiltEtcd; readonly stop: AbortSignal },
): Promise<TenantCosts> {
  const systems = Object.entries({
    [MATRIXKV.name]: () => hostInKeyspaces(plan.tenants),
    [etcd.name]: () => hostInEtcds(plan.tenants, { etcd, stop }),
  });
  const noises = Object.entries(NOISES).map(([load, clients]) => ({ load, clients }));
  const progress = new Progress(plan.rounds * (systems.length + noises.length));
  // After a failure, this ends the generators that still wait for their start.
  const end = new AbortController();
  const run = { ...plan, program: etcd.program, stop: AbortSignal.any([stop, end.signal]) };
  const idle: IdleTenants[] = [];
  const quiet: QuietTenant[] = [];
  try {
    for (let round = 1; round <= plan.rounds; round += 1) {
      for (const [system, host] of systems) {
        progress.step(`round ${round} of ${plan.rounds}: idle tenants on ${system}`);
        idle.push({ system, ...(await measureIdle(await host(), run)) });
      }
      for (const noise of noises) {
        progress.step(`round ${round} of ${plan.rounds}: a quiet tenant beside ${noise.load}s`);
        quiet.push(await measureQuiet(noise, run));
      }
    }
  } finally {
    end.abort();
    progress.close();
  }
  return { idle, quiet };
}

/** Closes the hosts. */
async function measureIdle(hosts: Hosts, run: Run): Promise<Omit<IdleTenants, 'system'>> {
  const { tenants, pids } = hosts;
  const { seconds, stop } = run;
  try {
    const measure = await startControlPlanes({ ...IDLE, tenants, seconds }, run);
    // Reading the metrics costs CPU time and delays calls, so the warm-up counts the fsyncs.
    const before = await hosts.readFsyncs();
    const start = performance.now();
    await sleep(seconds * 1_000, undefined, { signal: stop });
    const fsyncs = (await hosts.readFsyncs()) - before;
    const fsyncsPerSecond = (1_000 * fsyncs) / (performance.now() - start);
    const [figures, usage] = await Promise.all([measure(), watchIdle(pids, seconds * 1_000)]);
    return {
      ...figures,
      processorShare: sum(usage.map(({ processorShare }) => processorShare)),
      proportionalBytes: sum(await Promise.all(pids.map(readProportionalBytes))),
      residentBytes: sum(usage.map(({ residentBytes }) => residentBytes)),
      fsyncsPerSecond,
    };
  } finally {
    await hosts.close();
  }
}

async function measureQuiet(
  noise: Pick<QuietTenant, 'load' | 'clients'>,
  run: Run,
): Promise<QuietTenant> {
  const { keys, seconds } = run;
  const { tenants, pids, close } = await hostInKeyspaces(2);
  try {
    const tenant = must(tenants[0], 'There are two tenants');
    const measure = await startControlPlanes({ ...QUIET, tenants: tenants.slice(1), seconds }, run);
    const measureNoise = await startNoise({ ...noise, tenant, keys, seconds }, run);
    const [figures, noiseFigures] = await Promise.all([measure(), measureNoise()]);
    if (!pids.every(isAlive)) throw new Error(`A node has crashed under the ${noise.load}s`);
    return { ...noise, ...figures, ...noiseFigures };
  } finally {
    await close();
  }
}
