// Records the faults of a scenario and the states of the cluster's pods, to attribute outages to
// them. The pods of a kind cluster share this machine's clock.

import { setTimeout as pause } from 'node:timers/promises';
import { allPods } from './database.ts';
import { isReady, type Pod } from './kubernetes.ts';
import type { Outage } from './outage-log.ts';

const POLL_MS = 500;
/** A change this close to an outage may have caused it. The kubelet reports an exit late. */
const NEAR_MS = 3_000;

const faults: { readonly name: string; readonly start: number; end: number }[] = [];
const changes: { readonly at: number; readonly pod: string; readonly state: string }[] = [];
let isWatching = false;

/** Polls until the scenario's process ends. Idempotent. */
export function watchPods(): void {
  if (isWatching) return;
  isWatching = true;
  void poll();
}

/** The fault lasts until the result is disposed. */
export function noteFault(name: string): Disposable {
  const fault = { name, start: Date.now(), end: Number.POSITIVE_INFINITY };
  faults.push(fault);
  return {
    [Symbol.dispose]: () => {
      fault.end = Date.now();
    },
  };
}

/** One line for the report. Offsets count from the start of the outage. */
export function attribute(client: string, outage: Outage): string {
  const { start, end, failures, lastFailure, lagMs } = outage;
  const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;
  const earlier = changes.filter(({ at }) => at < start - NEAR_MS);
  const pods = [
    ...[...new Map(earlier.map(({ pod, state }) => [pod, state]))]
      .filter(([, state]) => state !== 'ready' && state !== 'gone')
      .map(([pod, state]) => `${pod} still ${state}`),
    ...changes
      .filter(({ at }) => at >= start - NEAR_MS && at <= end + NEAR_MS)
      .map(({ at, pod, state }) => `${pod} ${state} at ${seconds(at - start)}`),
  ];
  const during = faults.filter((one) => one.start <= end && start <= one.end);
  return [
    `outage of ${seconds(end - start)} for ${client} at ${new Date(start).toISOString()}`,
    ...during.map(({ name }) => `fault: ${name}`),
    pods.join(', ') || 'no pod changed',
    `the client itself lagged ${seconds(lagMs)}`,
    ...(failures > 0 ? [`${failures} failed, last: ${lastFailure}`] : []),
  ].join('; ');
}

async function poll(): Promise<void> {
  let known = new Map<string, string>();
  for (;;) {
    // The API server may be unreachable for a moment. The next poll catches up.
    const pods = await allPods().catch(() => undefined);
    const states = pods ? new Map(pods.map((pod) => [pod.metadata.name, stateOf(pod)])) : known;
    for (const pod of new Set([...known.keys(), ...states.keys()])) {
      const state = states.get(pod) ?? 'gone';
      if (state !== known.get(pod)) changes.push({ at: Date.now(), pod, state });
    }
    known = states;
    await pause(POLL_MS, undefined, { ref: false });
  }
}

function stateOf(pod: Pod): string {
  const [container] = pod.status.containerStatuses ?? [];
  const exit = container?.state.terminated;
  if (exit !== undefined) return `exited with ${exit.exitCode}`;
  if (pod.metadata.deletionTimestamp !== undefined) return 'terminating';
  if (isReady(pod)) return 'ready';
  return pod.status.phase === 'Pending' ? 'pending' : 'unready';
}
