// One follower applies entries far more slowly than it stores them. Its log must stay bounded, it
// must not count as caught up, and the shard must never wait for it.

import { must } from '../../../src/lib/kernel/assert.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { PROPHET_SHARD } from '../../../src/lib/kernel/ids.ts';
import { Applier } from '../../../src/node/core/shard/applier.ts';
import { readLog } from '../../../src/node/core/shard/log-store.ts';
import { violated } from '../invariants/violation.ts';
import type { Actor, ActorContext } from '../simulation.ts';
import { callNode } from '../watches/node-calls.ts';
import type { Scheduler } from '../world/scheduler.ts';
import { SimulatedClock } from '../world/simulated-clock.ts';
import type { Endpoint } from '../world/targets.ts';
import type { TargetedScenario } from './targeted-scenario.ts';

const KIB = 1024;
const WINDOW_BYTES = 256 * KIB;
const LARGE_VALUE_BYTES = 16 * KIB;
const ENTRY_MS = 100;
/** The window twice, because a report is a turn old, and what is applied but not flushed. */
const UNAPPLIED_BYTES_MAX = 4 * WINDOW_BYTES;
const PROMPT_MS = 300;
/** A failover and a transfer, in which each message waits for the slow node. */
const FAILOVER_MS = 5_000;
const KEY = utf8('~slow');
const { apply } = Applier.prototype;

export const SLOW_FOLLOWER: TargetedScenario = {
  scene: {
    keys: 1,
    clients: 1,
    pauseMsMax: 400,
    // Each turn applies one entry.
    limits: { applyBytesMax: 1, messageBytesMax: WINDOW_BYTES / 4, inflightBytesMax: WINDOW_BYTES },
    actors: [(context) => new SlowFollower(context)],
    faultsMs: 20_000,
  },
  strikes: [[]],
  gapMsMax: 20_000,
};

interface Member extends Endpoint {
  readonly name: string;
  readonly admin: NonNullable<Endpoint['admin']>;
}

class SlowFollower implements Actor {
  readonly #context: ActorContext;
  #writes = 0;
  #isDone = false;

  constructor(context: ActorContext) {
    this.#context = context;
    // An earlier run in this process may have failed while a node was slow.
    Applier.prototype.apply = apply;
  }

  start(): void {
    this.#run()
      .catch((error: unknown) => this.#context.scheduler.fail(error))
      .finally(() => {
        Applier.prototype.apply = apply;
        this.#isDone = true;
      });
  }

  leave(): void {}

  isDone(): boolean {
    return this.#isDone;
  }

  async #run(): Promise<void> {
    const { world, clock, scheduler } = this.#context;
    const { shardId, leader, slow, fast } = await this.#findRoles();
    const limit = () => ({ deadline: leader.clock.now() + 2_000 });
    slowDown(slow.clock, scheduler);

    // Small entries: the follower stores all of them, and needs seconds to apply them.
    await this.#write(leader, { count: 60, bytes: 0 });
    await sleep(clock, 2_200);
    if ((await leader.admin.safety(fast.admin.storeId, limit())).canRestart)
      violated('A follower with a backlog of seconds counts as caught up');
    const transfer = { shardId, storeId: slow.admin.storeId };
    await leader.admin.transferLeader(transfer, limit()).catch(() => {});
    await this.#write(leader, { count: 120, bytes: 0 });

    // Only the slow follower can win the election, because the other lacks an entry.
    world.inject({ type: 'crash', node: fast.name, downMs: PROMPT_MS + 10 });
    await sleep(clock, 5);
    await this.#write(leader, { count: 1, bytes: 0 });
    world.inject({ type: 'crash', node: leader.name, downMs: FAILOVER_MS });
    const restarted = must(
      world.targets().find(({ name }) => name === fast.name),
      'It exists',
    );
    while (restarted.endpoint()?.admin === undefined) await sleep(clock, 10);
    const options = { node: fast.name, timeoutMs: FAILOVER_MS };
    // A get of the client library goes to the leader, whereas the fast follower would serve others.
    const { type } = await callNode(
      this.#context,
      (kv, call) => kv.get(KEY, { ...call, onForwarded: () => {} }),
      options,
    );
    if (type !== 'ok') violated('A get waits for a backlog after the failover');

    await sleep(clock, FAILOVER_MS);
    await this.#write(fast, { count: 150, bytes: LARGE_VALUE_BYTES });
    const disk = must(world.writtenDisks().get(slow.name), 'The node has a disk');
    const { entries, applied } = await readLog(disk, shardId);
    const unapplied = entries.filter(({ index }) => index > applied.index);
    const bytes = unapplied.reduce((sum, { data }) => sum + data.length, 0);
    if (bytes > UNAPPLIED_BYTES_MAX) violated(`A follower has ${bytes} bytes of unapplied entries`);
  }

  /** Waits until the only shard has a leader that Prophet knows. */
  async #findRoles(): Promise<{ shardId: number; leader: Member; slow: Member; fast: Member }> {
    const { world, clock } = this.#context;
    while ((await callNode(this.#context, (kv, call) => kv.get(KEY, call))).type !== 'ok')
      await sleep(clock, 100);
    await sleep(clock, 1_000);
    const members = world.targets().map((target): Member => {
      const endpoint = must(target.endpoint(), 'All nodes run');
      return { ...endpoint, name: target.name, admin: must(endpoint.admin, 'All nodes serve') };
    });
    const asked = must(members[0], 'There are nodes');
    const limit = { deadline: asked.clock.now() + 1_000 };
    const shard = must((await asked.admin.shards({ isLocal: true }, limit))[0], 'There is a shard');
    const leads = ({ admin }: Member): boolean => admin.storeId === shard.leaderStoreId;
    const [slow, fast] = members.filter((member) => !leads(member));
    return {
      shardId: shard.id,
      leader: must(members.find(leads), 'The shard has a leader'),
      slow: must(slow, 'The shard has followers'),
      fast: must(fast, 'The shard has two followers'),
    };
  }

  async #write({ name }: Member, { count, bytes }: { count: number; bytes: number }) {
    for (let left = count; left > 0; left -= 1) {
      this.#writes += 1;
      const value = utf8(`slow ${this.#writes}`.padEnd(bytes));
      const { type } = await callNode(
        this.#context,
        (kv, call) => kv.put({ key: KEY, value }, call),
        { node: name, timeoutMs: PROMPT_MS },
      );
      if (type !== 'ok') violated('A slow follower delays a write');
    }
  }
}

/** Pauses the process whenever it has applied entries of a user shard. */
function slowDown(clock: unknown, scheduler: Scheduler): void {
  Applier.prototype.apply = function (this: Applier, ...args) {
    const { running } = SimulatedClock;
    if (running !== undefined && running === clock && this.meta.id !== PROPHET_SHARD) {
      running.pause();
      scheduler.after(ENTRY_MS, () => running.resume());
    }
    apply.apply(this, args);
  };
}
