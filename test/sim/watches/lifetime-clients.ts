// The clients that write keys with TTLs and leases. They often act at the very end of a term, where
// their call races with the expiry.

import {
  KEY_BYTES_MAX,
  LEASE_KEY_BYTES_MAX,
  LEASE_TTL_MS_MIN,
} from '../../../src/lib/api/kv/kv-limits.ts';
import type { LeaseId } from '../../../src/lib/api/kv/lease-id.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { between, chance, type Random } from '../../../src/lib/kernel/random.ts';
import type { ActorContext } from '../simulation.ts';
import type { LifetimeKeys } from './lifetime-keys.ts';
import { Term } from './lifetimes.ts';
import { callNode, pick } from './node-calls.ts';

export interface LifetimeClient extends ActorContext {
  readonly calls: LifetimeKeys;
  /** The keys that this client mostly writes. */
  readonly own: readonly string[];
  readonly all: readonly string[];
  readonly isOver: () => boolean;
}

/** The longest TTL of a key or a lease. */
export const TERM_MS_MAX = 2_000;
const PAUSE_MS_MAX = 400;
const READ_PAUSE_MS_MAX = 100;
/** A racing call is sent at most this long before or after the end of the term. */
const RACE_MS = 10;
const LEASE_STEPS_MAX = 6;
const REWRITTEN_KEYS = 6;

export async function writeTtls(client: LifetimeClient): Promise<void> {
  const { random, clock, calls, world } = client;
  while (!client.isOver()) {
    await sleep(clock, between(random, 1, PAUSE_MS_MAX));
    const keys = drawKeys(client);
    const term = drawTerm(random);
    if (chance(random, 1, 8)) await calls.delete(pick(random, keys));
    else if ((await calls.put(keys, term)) && Number.isFinite(term.ttlMs)) {
      world.count('put with a TTL');
      if (chance(random, 1, 2)) continue;
      await sleepUntilEnd(client, term);
      await calls.put(keys, drawTerm(random));
    }
  }
}

export async function readKeys(client: LifetimeClient): Promise<void> {
  const { random, clock, calls, all } = client;
  while (!client.isOver()) {
    await sleep(clock, between(random, 1, READ_PAUSE_MS_MAX));
    const keys = new Set([pick(random, all), pick(random, all)]);
    if (chance(random, 1, 3)) await calls.check([...keys]);
    else await calls.get(pick(random, all));
  }
}

export async function holdLeases(client: LifetimeClient): Promise<void> {
  while (!client.isOver()) {
    const term = await grant(client);
    if (term?.lease !== undefined) await useLease(client, term, term.lease);
  }
}

/** A put into a full lease prunes its rewritten keys, just as those are put under it again. */
export async function fillLeases(client: LifetimeClient): Promise<void> {
  const { random, clock, calls, all } = client;
  const length = LEASE_KEY_BYTES_MAX / KEY_BYTES_MAX + 1;
  const [extra = '', ...keys] = Array.from({ length }, (_, position) =>
    `${all[0]}/${position}`.padEnd(KEY_BYTES_MAX, '.'),
  );
  const rewritten = keys.slice(0, REWRITTEN_KEYS);
  while (!client.isOver()) {
    const term = await grant(client);
    if (term?.lease === undefined) continue;
    await calls.put(keys, term);
    await calls.put(rewritten, new Term(Number.POSITIVE_INFINITY));
    const bindAgain = async (key: string): Promise<void> => {
      await sleep(clock, between(random, 0, 3 * RACE_MS));
      await calls.put([key], term);
    };
    await Promise.all([calls.put([extra], term), ...rewritten.map(bindAgain)]);
    await revoke(client, term, term.lease);
    await Promise.all(rewritten.map((key) => calls.get(key)));
  }
}

export async function grant(client: LifetimeClient): Promise<Term | undefined> {
  const { random, clock, scheduler, all } = client;
  await sleep(clock, between(random, 1, PAUSE_MS_MAX));
  // A lease is not a key, so it may have the name of one.
  const name = utf8(pick(random, all));
  const ttlMs = between(random, LEASE_TTL_MS_MIN, TERM_MS_MAX);
  const sentMs = scheduler.now();
  const response = await callNode(client, (kv, context) => kv.grant({ name, ttlMs }, context));
  if (response.type !== 'ok') return undefined;
  const term = new Term(ttlMs, response.result.id);
  term.extend(sentMs);
  term.dueMs = scheduler.now() + ttlMs;
  scheduler.record(`granted the ${term.name} for ${ttlMs} ms`);
  return term;
}

async function useLease(client: LifetimeClient, term: Term, id: LeaseId): Promise<void> {
  const { random, clock, calls, world } = client;
  const written = new Set<string>();
  const put = async (): Promise<void> => {
    const keys = drawKeys(client);
    for (const key of keys) written.add(key);
    if (await calls.put(keys, term)) world.count('put under a lease');
  };
  await put();
  for (let left = random.below(LEASE_STEPS_MAX); left > 0 && !client.isOver(); left -= 1) {
    const isRacing = chance(random, 1, 4);
    if (isRacing) await sleepUntilEnd(client, term);
    else await sleep(clock, between(random, 1, PAUSE_MS_MAX));
    if (chance(random, isRacing ? 1 : 2, 4)) await put();
    else await renew(client, term, id);
  }
  if (chance(random, 1, 4)) return;
  // The revoke then meets a lease whose keys are being deleted, or whose record is gone.
  if (chance(random, 1, 3)) await sleepUntilEnd(client, term);
  const latePut = chance(random, 1, 3) ? put() : undefined;
  await Promise.all([revoke(client, term, id), latePut]);
  await Promise.all([...written].map((key) => calls.get(key)));
  if (chance(random, 1, 3)) await (chance(random, 1, 2) ? put() : renew(client, term, id));
}

async function renew(client: LifetimeClient, term: Term, id: LeaseId): Promise<void> {
  const { scheduler, world } = client;
  const sentMs = scheduler.now();
  const { dueMs } = term;
  term.dueMs = Number.POSITIVE_INFINITY;
  const response = await callNode(client, (kv, context) => kv.renew(id, context));
  scheduler.record(`renew of the ${term.name}: ${response.type}`);
  if (response.type === 'ok') {
    term.accepted(sentMs);
    term.extend(sentMs);
    term.dueMs = Math.max(dueMs, scheduler.now() + term.ttlMs);
  } else if (response.code === 'NOT_FOUND') {
    term.ended(scheduler.now());
    world.count('renewal of an ended lease');
  }
}

export async function revoke(client: LifetimeClient, term: Term, id: LeaseId): Promise<void> {
  const { scheduler, world } = client;
  term.release(scheduler.now());
  const { type } = await callNode(client, (kv, context) => kv.revoke(id, context));
  scheduler.record(`revoke of the ${term.name}: ${type}`);
  if (type !== 'ok') return;
  term.revokedMs = scheduler.now();
  term.ended(scheduler.now());
  world.count('lease revoked');
}

export function drawTerm(random: Random): Term {
  if (chance(random, 1, 5)) return new Term(Number.POSITIVE_INFINITY);
  return new Term(between(random, 1, pick(random, [100, 500, TERM_MS_MAX])));
}

function sleepUntilEnd({ clock, scheduler, random }: LifetimeClient, term: Term): Promise<void> {
  const dueMs = Math.min(term.dueMs, term.mayEndMs + PAUSE_MS_MAX);
  return sleep(clock, Math.max(0, dueMs - scheduler.now() + between(random, -RACE_MS, RACE_MS)));
}

export function drawKeys({ random, own, all }: LifetimeClient): readonly string[] {
  const length = chance(random, 2, 3) ? 1 : 3;
  const drawKey = (): string => pick(random, chance(random, 1, 8) ? all : own);
  return [...new Set(Array.from({ length }, drawKey))];
}
