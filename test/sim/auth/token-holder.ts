// A user who keeps one connection to one node, and sends requests inside and outside its prefix.

import { Client } from '../../../src/client/client.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { between, fork } from '../../../src/lib/kernel/random.ts';
import type { ActorContext } from '../simulation.ts';
import type { Grant, Probe } from './grant.ts';

export interface TokenHolderOptions extends ActorContext {
  readonly node: string;
  readonly token: string;
  readonly grant: Grant;
  readonly isOver: () => boolean;
}

interface Request extends Pick<Probe, 'request' | 'isWithinPrefix'> {
  send(client: Client, prefix: string): Promise<unknown>;
}

const PAUSE_MS_MAX = 400;
const TIMEOUT_MS = 1_000;

/** The writes are deletes of absent keys, so that the workload's scans see no other keys. */
const REQUESTS: readonly Request[] = [
  { request: 'get', isWithinPrefix: true, send: (kv, prefix) => kv.get(`${prefix}a`) },
  { request: 'delete', isWithinPrefix: true, send: (kv, prefix) => kv.delete(`${prefix}a`) },
  { request: 'count', isWithinPrefix: true, send: (kv, prefix) => kv.count({ prefix }) },
  { request: 'get', isWithinPrefix: false, send: (kv, prefix) => kv.get(prefix.slice(0, -1)) },
  {
    request: 'scan',
    isWithinPrefix: false,
    send: (kv, prefix) => kv.scan({ start: prefix })[Symbol.asyncIterator]().next(),
  },
  {
    request: 'batch',
    isWithinPrefix: false,
    send: (kv, prefix) =>
      kv.batch([`${prefix}a`, `${prefix.slice(0, -1)}0`].map((key) => ({ type: 'delete', key }))),
  },
];

export function prefixOf(user: string): string {
  return `${user}/`;
}

export async function holdToken(options: TokenHolderOptions): Promise<void> {
  const { world, scheduler, clock, random, node, token, grant } = options;
  const dial = world.dialFrom(node);
  // Every address leads to the same node, so that each response can be attributed to it.
  const client = new Client(
    { clock, random: fork(random), dial: (_address, events) => dial(node, events) },
    { endpoints: [node], token, timeoutMs: TIMEOUT_MS },
  );
  while (!options.isOver()) {
    const { send, ...request } = must(REQUESTS[random.below(REQUESTS.length)], 'It is in range');
    const startedMs = scheduler.now();
    const result = await send(client, prefixOf(grant.user)).then(() => 'served' as const, resultOf);
    world.count(grant.check({ ...request, node, startedMs, result }));
    await sleep(clock, between(random, 1, PAUSE_MS_MAX));
  }
  await client.close();
}

function resultOf(error: unknown): Probe['result'] {
  if (!(error instanceof MatrixError) || error.code === 'INTERNAL') throw error;
  return ['UNAUTHENTICATED', 'PERMISSION_DENIED'].includes(error.code) ? 'denied' : 'failed';
}
