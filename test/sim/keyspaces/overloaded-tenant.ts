// A keyspace gets ten times as many costly calls as it can serve, while no node fails. It must keep
// its goodput and its lease, apply few writes that have failed, and never blame a missing leader.

import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import {
  Compare_CompareTarget,
  KV,
  Lease,
  Maintenance,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  type RequestOpInit,
} from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { TTL_SECONDS_MIN } from '../../../src/node/features/etcd/etcd-limits.ts';
import { GOODPUT_PART_MIN, measureGoodput } from '../clients/overload.ts';
import { InvariantViolation, violated } from '../invariants/violation.ts';
import type { Actor, ActorContext } from '../simulation.ts';
import { administer, callEtcd, type Ending, type EtcdClient } from './etcd-calls.ts';
import { createKeyspace } from './hostile-tenant.ts';
import { chargeThreadTime, showThreadTime, stopCharging } from './thread-time.ts';

const { range, txn } = KV.methods;
const KEYS = 100;
/** Each call then takes about 50 ms. */
const SLOWDOWN = 25;
const TIMEOUT_MS = 1000;
/** A call that was proposed in time may still be late. */
const LATE_WRITES_MAX = 4;
const VALUE = utf8('v');
const ALL = { key: utf8('k'), rangeEnd: utf8('l') };

const putOf = (key: string): RequestOpInit => ({
  request: { case: 'requestPut', value: { key: utf8(key), value: VALUE } },
});
const COMPARE = {
  compare: [
    { ...ALL, target: Compare_CompareTarget.VALUE, targetUnion: { case: 'value', value: VALUE } },
  ],
  success: [putOf('a')],
} as const;
const SORT = {
  ...ALL,
  sortTarget: RangeRequest_SortTarget.VALUE,
  sortOrder: RangeRequest_SortOrder.DESCEND,
  limit: 1,
};

export class OverloadedTenant implements Actor {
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
    const client = await createKeyspace(this.#context, 'overloaded');
    const success = Array.from({ length: KEYS }, (_, at) => putOf(`k${at}`));
    const before = revisionOf(await callEtcd(client, txn, { success }));
    let isOver = false;
    chargeThreadTime(client.scheduler, () => {}, SLOWDOWN);
    showThreadTime();
    const flood = async (): Promise<void> => {
      const writes = await overload(client, (one) => callEtcd(one, txn, COMPARE));
      const late = revisionOf(await callEtcd(client, range, { key: VALUE })) - before - writes;
      if (late > LATE_WRITES_MAX) violated(`An overloaded keyspace applies ${late} failed writes`);
      await overload(client, (one) => callEtcd(one, range, SORT));
      isOver = true;
    };
    await Promise.all([flood(), staysAlive(client, () => isOver)]).finally(stopCharging);
    await administer(client, (all, limit) => all.delete(client.keyspace, limit));
    this.#isDone = true;
  }
}

/** Resolves with the number of successes. */
async function overload(
  client: EtcdClient,
  send: (client: EtcdClient) => Promise<Ending<unknown>>,
): Promise<number> {
  let successes = 0;
  const call = async (timeoutMs: number): Promise<boolean> => {
    const ending = await send({ ...client, timeoutMs });
    if (ending.type === 'ok') successes += 1;
    else if (ending.transient === 'noLeader')
      client.scheduler.fail(new InvariantViolation('A busy keyspace reports no leader'));
    return ending.type === 'ok';
  };
  const load = { clock: client.clock, clients: 3, timeoutMs: TIMEOUT_MS, call };
  const { best, overloaded } = await measureGoodput(load);
  if (best === 0 || overloaded < GOODPUT_PART_MIN * best)
    violated(`An overloaded keyspace completes ${overloaded} of ${best} calls per second`);
  return successes;
}

async function staysAlive(client: EtcdClient, isOver: () => boolean): Promise<void> {
  const { leaseGrant, leaseKeepAlive } = Lease.methods;
  const granted = await callEtcd(client, leaseGrant, { TTL: TTL_SECONDS_MIN });
  if (granted.type !== 'ok') violated('The keyspace grants no lease');
  for (; !isOver(); await sleep(client.clock, 300)) {
    const [renewal, status] = await Promise.all([
      callEtcd(client, leaseKeepAlive, { ID: granted.result.ID }),
      callEtcd(client, Maintenance.methods.status, {}),
    ]);
    if (renewal.type !== 'ok' || renewal.result.TTL === 0)
      violated('An overloaded keyspace loses its lease');
    if (status.type !== 'ok' || status.result.leader === 0n)
      violated('The status of an overloaded keyspace names no leader');
  }
}

function revisionOf(ending: Ending<{ header?: { revision: number } | undefined }>): number {
  if (ending.type !== 'ok') violated('An idle keyspace does not serve a call');
  return ending.result.header?.revision ?? 0;
}
