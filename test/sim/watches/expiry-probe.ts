// Checks that a TTL or an unrenewed lease ends within a bound, also while faults repeat. A shard
// without a quorum may delay that without limit, so the bound counts only the time between two
// writes to the probe's key that both commit quickly. No other client writes that key.

import type { Lifetime } from '../../../src/lib/api/kv/kv-types.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import type { PutRequest } from '../../../src/node/features/kv/kv-service.ts';
import { violated } from '../invariants/violation.ts';
import type { ActorContext } from '../simulation.ts';
import { callNode } from './node-calls.ts';

export interface ExpiryProbe extends ActorContext {
  readonly key: string;
  readonly ttlMs: number;
  readonly isOver: () => boolean;
}

interface Expectation {
  readonly what: string;
  readonly servedMsMax: number;
  readonly lifetime?: Lifetime;
}

const PAUSE_MS = 150;
const QUICK_MS = 300;
const TIMEOUT_MS = 1_000;
/** One crash can lose almost the whole TTL, and each further one a third of the leader's time. */
const TTL_FACTOR = 2.5;
/** For scans and retries. */
const SLACK_MS = 2_000;
/** The grace period of 3 s is on the shard's clock as well. */
const GRACE_MS = 4_500;
/** A sweep that has failed, after 5 s, avoids the shard for 5 s. A new leader has its grace. */
const SWEEP_MS = 20_000;
/** The write goes through the log, but changes nothing and has no timestamp. */
const NEVER = { type: 'version', version: Number.MAX_SAFE_INTEGER } as const;

export async function probeTtls(probe: ExpiryProbe): Promise<void> {
  const { ttlMs, clock } = probe;
  const servedMsMax = TTL_FACTOR * ttlMs + SLACK_MS;
  for (; !probe.isOver(); await sleep(clock, PAUSE_MS)) {
    if ((await put(probe, { ttlMs })).type !== 'ok') continue;
    await awaitEnd(probe, { what: `A key with a TTL of ${ttlMs} ms`, servedMsMax });
  }
}

export async function probeLeases(probe: ExpiryProbe): Promise<void> {
  const { ttlMs, clock } = probe;
  const name = utf8(probe.key);
  const servedMsMax = TTL_FACTOR * ttlMs + GRACE_MS + SLACK_MS;
  for (; !probe.isOver(); await sleep(clock, PAUSE_MS)) {
    const granted = await callNode(probe, (kv, context) => kv.grant({ name, ttlMs }, context));
    if (granted.type !== 'ok') continue;
    const lifetime = { lease: granted.result.id };
    const isBound = (await put(probe, lifetime)).type === 'ok';
    await awaitEnd(probe, { what: `An unrenewed lease of ${ttlMs} ms`, servedMsMax, lifetime });
    if (isBound)
      await awaitEnd(probe, { what: 'The key of an ended lease', servedMsMax: SWEEP_MS });
  }
}

/** Waits until the lease has ended, or without one until the key is gone. */
async function awaitEnd(probe: ExpiryProbe, expected: Expectation): Promise<void> {
  const { scheduler, clock, world } = probe;
  const { what, servedMsMax, lifetime } = expected;
  let servedMs = 0;
  let wasQuick = false;
  for (; !probe.isOver(); await sleep(clock, PAUSE_MS)) {
    const sentMs = scheduler.now();
    const response = await put(probe, { ...lifetime, precondition: NEVER });
    const hasEnded =
      response.type === 'ok'
        ? lifetime === undefined && !response.result.existed
        : response.code === 'NOT_FOUND';
    if (hasEnded) {
      world.count('expiry within its bound');
      return;
    }
    const isQuick = response.type === 'ok' && scheduler.now() - sentMs <= QUICK_MS;
    if (isQuick && wasQuick) servedMs += PAUSE_MS;
    wasQuick = isQuick;
    if (servedMs > servedMsMax)
      violated(`${what} still exists after its shard has accepted writes for ${servedMs} ms`);
  }
}

function put(probe: ExpiryProbe, options: Omit<PutRequest, 'key' | 'value'>) {
  // The checker of single effects needs a different value in each write.
  const value = utf8(`p${probe.random.below(2 ** 30)}`);
  const request = { key: utf8(probe.key), value, ...options };
  return callNode(probe, (kv, context) => kv.put(request, context), { timeoutMs: TIMEOUT_MS });
}
