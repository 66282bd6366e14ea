// A keyspace loses its quorum and is given up, while clients keep calling the lost nodes. These
// come back at any moment, and at first reach only each other. No call that starts after the
// give-up may reach the old keyspace, and the revisions of the name never go back (ADR 0072).

import { GIVE_UP_AFTER_MS, SERVING_LEASE_MS } from '../../../src/lib/api/keyspace/give-up.ts';
import { keyspaceOf } from '../../../src/lib/api/keyspace/keyspace-name.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { between, chance } from '../../../src/lib/kernel/random.ts';
import { KV, type ResponseHeader } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import type { Fault } from '../faults/faults.ts';
import { violated } from '../invariants/violation.ts';
import type { Actor, ActorContext } from '../simulation.ts';
import { pick } from '../watches/node-calls.ts';
import { administer, callEtcd, type Ending, type EtcdClient } from './etcd-calls.ts';

const KEY = utf8('key');
const PAUSE_MS = 400;
/** Long enough for the returned nodes to ask each other instead of Prophet. */
const CUT_OFF_MS_MAX = 12_000;
const RECLAIMED_MS = 22_000;

export class LostKeyspace implements Actor {
  readonly #client: EtcdClient;
  /** The ids of the keyspaces that were given up. */
  readonly #givenUp = new Set<bigint>();
  #id = 0n;
  #revision = 0;
  #isDone = false;

  constructor(context: ActorContext) {
    this.#client = { ...context, keyspace: 'lost' };
  }

  start(): void {
    this.#run().catch((error: unknown) => this.#client.scheduler.fail(error));
  }

  leave(): void {}

  isDone(): boolean {
    return this.#isDone;
  }

  async #run(): Promise<void> {
    const client = this.#client;
    await this.#create();
    await sleep(client.clock, 3_000);
    if (await this.#giveUp()) violated('A keyspace that serves was given up');
    await this.#loseQuorum();
    await this.#create();
    await administer(client, (all, limit) => all.delete('lost', limit));
    await sleep(client.clock, RECLAIMED_MS);
    await this.#create();
    this.#isDone = true;
  }

  async #loseQuorum(): Promise<void> {
    const { world, clock, random } = this.#client;
    const holders = await this.#holders();
    const survivor = pick(random, holders);
    const nodes = holders.filter((name) => name !== survivor);
    const lostMs = between(random, SERVING_LEASE_MS + 5_000, GIVE_UP_AFTER_MS + 8_000);
    const cutOffMs = between(random, 1, CUT_OFF_MS_MAX);
    for (const node of nodes) {
      const faults: Fault[] = [
        { type: 'crash', node, downMs: lostMs },
        { type: 'pause', node, forMs: lostMs },
        { type: 'isolate', node, forMs: lostMs },
      ];
      world.inject(pick(random, faults));
    }
    clock.after(lostMs - 1, () => world.inject({ type: 'partition', nodes, forMs: cutOffMs }));
    const untilMs = clock.now() + lostMs + cutOffMs + 3_000;
    const repeat = async (step: () => Promise<unknown>): Promise<void> => {
      while (clock.now() < untilMs) {
        await step();
        await sleep(clock, between(random, 1, PAUSE_MS));
      }
    };
    await Promise.all([
      ...holders.map((node) => repeat(() => this.#call({ ...this.#client, node }))),
      repeat(async () => this.#givenUp.size === 0 && (await this.#giveUp())),
    ]);
  }

  async #giveUp(): Promise<boolean> {
    const { type } = await administer(this.#client, (all, limit) => all.giveUp('lost', limit));
    if (type !== 'ok') return false;
    this.#client.world.count('keyspace given up');
    this.#givenUp.add(this.#id);
    return true;
  }

  /** Creates the keyspace unless it exists, and writes to it. */
  async #create(): Promise<void> {
    const client = this.#client;
    const last = this.#revision;
    const header = await this.#until(async () => {
      await administer(client, (all, limit) => all.create({ name: 'lost' }, limit));
      return await this.#call(client, { writes: true });
    });
    const { clusterId = 0n, revision = 0 } = header ?? {};
    if (revision <= last) violated(`The name goes back from revision ${last} to ${revision}`);
    this.#id = clusterId;
  }

  async #call(
    client: EtcdClient,
    { writes = chance(client.random, 1, 2) } = {},
  ): Promise<Ending<ResponseHeader | undefined>> {
    const givenUp = new Set(this.#givenUp);
    const ending = writes
      ? await callEtcd(client, KV.methods.put, { key: KEY })
      : await callEtcd(client, KV.methods.range, { key: KEY });
    if (ending.type !== 'ok') return ending;
    const { header } = ending.result;
    if (givenUp.has(header?.clusterId ?? 0n))
      violated(`${client.node} serves a keyspace that was given up`);
    this.#revision = Math.max(this.#revision, header?.revision ?? 0);
    return { type: 'ok', result: header };
  }

  async #until<Result>(call: () => Promise<Ending<Result>>): Promise<Result> {
    for (;;) {
      const ending = await call();
      if (ending.type === 'ok') return ending.result;
      await sleep(this.#client.clock, PAUSE_MS);
    }
  }

  async #holders(): Promise<readonly string[]> {
    const names: string[] = [];
    for (const { name, endpoint } of this.#client.world.targets()) {
      const shards = await endpoint()?.admin?.shards({ isLocal: true }, { deadline: Infinity });
      if (shards?.some((shard) => keyspaceOf(shard) === 'lost')) names.push(name);
    }
    return names;
  }
}
