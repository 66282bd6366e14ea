// The load generators of the tenants, which are tenants.go and noise.go in
// bench/systems/etcd-programs.

import { startCommand } from '../../../test/harness/started-processes.ts';
import { until } from '../../../test/harness/until.ts';
import { lastLineOf, untilEnded } from '../../load/load-run.ts';

const READY_MS_MAX = 300_000;

export interface Tenant {
  readonly endpoints: readonly string[];
  readonly keyspace: string;
}

interface ControlPlanesPlan {
  readonly tenants: readonly Tenant[];
  readonly updatesPerSecond: number;
  /** With a TTL, each tenant renews one lease through each of its endpoints. */
  readonly leaseSeconds?: number;
  readonly seconds: number;
}

interface NoisePlan {
  readonly tenant: Tenant;
  readonly load: string;
  readonly clients: number;
  readonly keys: number;
  readonly seconds: number;
}

export interface ControlPlaneFigures {
  readonly readP50Ms: number;
  readonly readP99Ms: number;
  readonly updateP50Ms: number;
  readonly updateP99Ms: number;
  readonly longestMs: number;
  readonly failures: number;
  readonly lostLeases: number;
}

export interface NoiseFigures {
  readonly servedPerSecond: number;
  readonly failedPerSecond: number;
  /** How often each error has occurred. */
  readonly errors: Readonly<Record<string, number>>;
}

/** Measures for the seconds of the generator's plan, and ends the generator. */
type Measure<Figures> = () => Promise<Figures>;

export interface GeneratorOptions {
  readonly program: string;
  /** Kills the generator. */
  readonly stop: AbortSignal;
}

/** The tenants send their requests from now on. */
export function startControlPlanes(
  plan: ControlPlanesPlan,
  options: GeneratorOptions,
): Promise<Measure<ControlPlaneFigures>> {
  return start(['tenants', JSON.stringify(plan)], options);
}

/** Resolves when the tenant has written its keys, and its load has warmed up the servers. */
export function startNoise(
  plan: NoisePlan,
  options: GeneratorOptions,
): Promise<Measure<NoiseFigures>> {
  return start(['noise', JSON.stringify(plan)], options);
}

async function start<Figures>(
  args: readonly string[],
  { program, stop }: GeneratorOptions,
): Promise<Measure<Figures>> {
  const generator = startCommand([program, ...args]);
  const ended = untilEnded(generator, stop);
  const ready = until({ what: 'the load generator is ready', withinMs: READY_MS_MAX }, () =>
    generator.output().includes('ready\n') || !generator.isRunning() ? '' : 'its report',
  );
  await Promise.race([ready, ended]);
  return async () => {
    generator.signal('SIGUSR1');
    await ended;
    // The cast is safe because our own generators wrote the line.
    return JSON.parse(lastLineOf(generator)) as Figures;
  };
}
