// One keyspace sends the most costly requests that its limits allow, while no node fails. No event
// may hold a thread for long, and a quiet keyspace must be served promptly and keep its lease.

import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { between, fork } from '../../../src/lib/kernel/random.ts';
import {
  Compare_CompareTarget,
  KV,
  Lease,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  type RequestOpInit,
} from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { TTL_SECONDS_MIN } from '../../../src/node/features/etcd/etcd-limits.ts';
import { InvariantViolation, violated } from '../invariants/violation.ts';
import type { Actor, ActorContext } from '../simulation.ts';
import { administer, callEtcd, type Ending, type EtcdClient } from './etcd-calls.ts';
import { chargeThreadTime, stopCharging } from './thread-time.ts';

const { range, put, txn, deleteRange } = KV.methods;
const THREAD_MS_MAX = 100;
/** A put has four hops, each of which may wait for a slice. */
const PROMPT_MS = 500;
const TIMEOUT_MS = 10_000;
const KEYS = 2_400;
const VALUE = utf8('v');
const SMALL = { key: utf8('k'), rangeEnd: utf8('l') };
const LARGE_KEYS = Array.from({ length: 12 }, (_, number) => utf8(`large-${number}`));
const LARGE_VALUE = new Uint8Array(1024 * 1024);

const times = <Item>(length: number, item: (at: number) => Item): Item[] =>
  Array.from({ length }, (_, at) => item(at));
const putOf = (value: object): RequestOpInit => ({ request: { case: 'requestPut', value } });
const compare = times(3, () => ({
  ...SMALL,
  target: Compare_CompareTarget.VALUE,
  targetUnion: { case: 'value', value: VALUE } as const,
}));

type Attack = (client: EtcdClient) => Promise<Ending<unknown>>[];

const ATTACKS: readonly Attack[] = [
  (client) => times(8, () => callEtcd(client, txn, { compare })),
  (client) => times(2, () => callEtcd(client, txn, { compare, success: [putOf({ key: VALUE })] })),
  (client) => {
    const { MOD: sortTarget } = RangeRequest_SortTarget;
    const last = { ...SMALL, sortTarget, sortOrder: RangeRequest_SortOrder.DESCEND, limit: 1 };
    return times(100, () => callEtcd(client, range, last));
  },
  (client) => {
    const success = LARGE_KEYS.map((key) => putOf({ key, ignoreValue: true }));
    return [callEtcd(client, txn, { success })];
  },
  (client) => [callEtcd(client, deleteRange, SMALL).then(() => fill(client))],
];

export class HostileTenant implements Actor {
  readonly #context: ActorContext;
  #isDone = false;

  constructor(context: ActorContext) {
    this.#context = context;
    // An earlier run in this process may have failed while it charged.
    stopCharging();
  }

  start(): void {
    this.#run().catch((error: unknown) => this.#context.scheduler.fail(error));
  }

  leave(): void {}

  isDone(): boolean {
    return this.#isDone;
  }

  async #run(): Promise<void> {
    const { random, scheduler, world } = this.#context;
    const hostile = await createKeyspace(this.#context, 'hostile');
    const quiet = await createKeyspace(this.#context, 'quiet');
    await fill(hostile);
    for (const key of LARGE_KEYS) await callEtcd(hostile, put, { key, value: LARGE_VALUE });
    let isOver = false;
    chargeThreadTime(scheduler, (ms) => {
      const text = `A keyspace holds the thread for ${Math.round(ms)} ms`;
      if (ms > THREAD_MS_MAX) scheduler.fail(new InvariantViolation(text));
    });
    const attack = async (): Promise<void> => {
      const first = random.below(ATTACKS.length);
      for (const next of [...ATTACKS.slice(first), ...ATTACKS.slice(0, first)]) {
        for (const { type } of await Promise.all(next(hostile))) {
          if (type !== 'ok') violated('A costly request within the limits is not served');
          world.count('costly request');
        }
      }
      isOver = true;
    };
    await Promise.all([attack(), staysServed(quiet, () => isOver)]).finally(stopCharging);
    // The checks of the disks at the end take long with many records.
    await administer(hostile, (all, limit) => all.delete(hostile.keyspace, limit));
    this.#isDone = true;
  }
}

export async function createKeyspace(context: ActorContext, keyspace: string): Promise<EtcdClient> {
  const { clock, random } = context;
  const client = { ...context, random: fork(random), keyspace, timeoutMs: TIMEOUT_MS };
  for (; ; await sleep(clock, 200)) {
    const created = await administer(client, (all, limit) => all.create({ name: keyspace }, limit));
    if (created.type === 'ok' || created.failure === 'keyspaceExists') return client;
  }
}

/** Nested transactions hold more puts than a flat one. */
function fill(client: EtcdClient): Promise<Ending<unknown>> {
  const success = times(KEYS / 60, (outer): RequestOpInit => {
    const puts = times(60, (inner) => putOf({ key: utf8(`k${outer}/${inner}`), value: VALUE }));
    return { request: { case: 'requestTxn', value: txn.request.encode({ success: puts }) } };
  });
  return callEtcd(client, txn, { success });
}

async function staysServed(client: EtcdClient, isOver: () => boolean): Promise<void> {
  const { clock, random, world } = client;
  const promptly = async <Result>(call: Promise<Ending<Result>>): Promise<Result> => {
    const startedAt = clock.now();
    const ending = await call;
    const ms = Math.round(clock.now() - startedAt);
    if (ending.type !== 'ok' || ms > PROMPT_MS)
      violated(`A call of the quiet keyspace ends as ${ending.type} after ${ms} ms`);
    world.count('quiet call');
    return ending.result;
  };
  const { leaseGrant, leaseKeepAlive } = Lease.methods;
  const { ID } = await promptly(callEtcd(client, leaseGrant, { TTL: TTL_SECONDS_MIN }));
  while (!isOver()) {
    await promptly(callEtcd(client, put, { key: VALUE, value: VALUE, lease: ID }));
    await promptly(callEtcd(client, range, { key: VALUE }));
    const { TTL } = await promptly(callEtcd(client, leaseKeepAlive, { ID }));
    if (TTL === 0) violated('The quiet keyspace loses its lease');
    await sleep(clock, between(random, 1, 50));
  }
}
