// How clients reach the nodes: with one call that they may abandon, or through the client library.

import { Client } from '../../../src/client/client.ts';
import type { ClientLimits } from '../../../src/client/limits.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import type { ErrorCode } from '../../../src/lib/kernel/errors.ts';
import { between, fork, type Random } from '../../../src/lib/kernel/random.ts';
import type { CallContext } from '../../../src/node/core/routing/call-context.ts';
import type { KvService } from '../../../src/node/features/kv/kv-service.ts';
import { isRejection } from '../clients/rejections.ts';
import { DRIFT_PPM_MAX } from '../faults/fault-plan.ts';
import type { ActorContext } from '../simulation.ts';
import { SimulatedClock } from '../world/simulated-clock.ts';

export type Response<Result> =
  | { readonly type: 'ok'; readonly result: Result }
  | { readonly type: 'fail' | 'unknown'; readonly code?: ErrorCode };

export interface CallOptions {
  /** Defaults to a random node. */
  readonly node?: string | undefined;
  readonly timeoutMs?: number;
}

const TIMEOUT_MS_MIN = 200;
const TIMEOUT_MS_MAX = 3_000;
/** A client gives up this long after the deadline, as it would on a broken connection. */
const PATIENCE_MS = 500;

export function callNode<Result>(
  { world, clock, random }: ActorContext,
  call: (kv: KvService, context: CallContext) => Promise<Result>,
  { node, timeoutMs = between(random, TIMEOUT_MS_MIN, TIMEOUT_MS_MAX) }: CallOptions = {},
): Promise<Response<Result>> {
  const targets = world.targets().filter(({ name }) => name === (node ?? name));
  const endpoint = pick(random, targets).endpoint();
  if (endpoint?.fullKv === undefined) return Promise.resolve({ type: 'fail' });
  const response = call(endpoint.fullKv, { deadline: endpoint.clock.now() + timeoutMs }).then(
    (result) => ({ type: 'ok', result }) as const,
    responseOf,
  );
  return new Promise((resolve, reject) => {
    const timer = clock.after(timeoutMs + PATIENCE_MS, () => resolve({ type: 'unknown' }));
    response.then(resolve, reject).finally(() => timer.cancel());
  });
}

/** The application has the slowest clock, with which it trusts its leases the longest. */
export function openClient(
  { world, scheduler, random }: ActorContext,
  limits: Partial<ClientLimits> = {},
): Client {
  const machine = pick(random, world.targets()).name;
  const clock = new SimulatedClock({ scheduler, driftPpm: -DRIFT_PPM_MAX });
  const endpoints = [...new Set([machine, ...world.targets().map(({ name }) => name)])];
  const ports = { clock, random: fork(random), dial: world.dialFrom(machine) };
  return new Client(ports, { endpoints }, limits);
}

function responseOf(error: unknown): Response<never> {
  if (!isRejection(error)) throw error;
  return { type: error.outcome === 'not-applied' ? 'fail' : 'unknown', code: error.code };
}

export function pick<Item>(random: Random, items: readonly Item[]): Item {
  return must(items[random.below(items.length)], 'The index is in range');
}
