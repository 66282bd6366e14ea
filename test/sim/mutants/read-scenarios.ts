// Scenarios in which a replica has missed a write or an election, and then gets a read. Each one
// follows a script, because random faults rarely line up like this (ADR 0064, ADR 0069).

import { must } from '../../../src/lib/kernel/assert.ts';
import { rangeContains, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { between } from '../../../src/lib/kernel/random.ts';
import type { CallContext } from '../../../src/node/core/routing/call-context.ts';
import type { AdminService, ShardView } from '../../../src/node/features/admin/admin-service.ts';
import type { Fault } from '../faults/faults.ts';
import { violated } from '../invariants/violation.ts';
import { callNode } from '../watches/node-calls.ts';
import { FOUR, THREE } from '../world/topologies.ts';
import { actorOf, type Run } from './progress.ts';
import type { TargetedScenario } from './targeted-scenario.ts';

const KEY = '~b/read';
/** Enough to replace a leader, also that of a hibernating shard, and then to write. */
const FAILOVER_MS = 5_000;
const FAULT_MS = FAILOVER_MS + 1_000;
const HIBERNATE_MS = 4_000;
/** Many round trips, but much less than any timeout. */
const FORWARD_MS = 200;

/** The nodes around the shard of `KEY`. */
interface Roles {
  readonly shard: ShardView;
  readonly leader: string;
  /** The follower that takes the new write. */
  readonly successor: string;
  readonly follower: string;
}

export const READ_SCENARIOS = {
  /** A replaced leader sends no heartbeats, and reaches a follower but not its successor. */
  'stalled-leaders': scripted(async (script, { leader, successor }) => {
    script.inject({ type: 'stall-disk', node: leader, forMs: FAULT_MS });
    script.inject({ type: 'pause', node: leader, forMs: FAILOVER_MS });
    script.cut(leader, successor);
    await script.expectNewValue();
  }),
  /** The same, while the follower that it could reach restarts. */
  'restarting-voters': scripted(async (script, { leader, successor, follower }) => {
    script.inject({ type: 'pause', node: leader, forMs: FAILOVER_MS });
    script.cut(leader, successor);
    await script.expectNewValue(() => {
      script.inject({ type: 'crash', node: follower, downMs: FAULT_MS });
    });
  }),
  /** The leader of a hibernating shard is paused just after it has served a read. */
  'paused-readers': scripted(async (script) => {
    await sleep(script.clock, HIBERNATE_MS);
    const { leader } = await script.findRoles();
    await script.read();
    script.inject({ type: 'pause', node: leader, forMs: FAILOVER_MS });
    script.inject({ type: 'isolate', node: leader, forMs: FAULT_MS });
    await script.expectNewValue();
  }),
  /** A leader is paused, and does not hear that its transfer has succeeded. */
  'unheard-transfers': scripted(async (script, { shard, leader, successor }) => {
    script.inject({ type: 'one-way', from: successor, to: leader, forMs: FAULT_MS });
    const move = { shardId: shard.id, storeId: script.adminOf(successor).storeId };
    script.ask(leader, (admin, call) => admin.transferLeader(move, call)).catch(() => {});
    await sleep(script.clock, between(script.random, 5, 20));
    script.inject({ type: 'stall-disk', node: leader, forMs: FAULT_MS });
    script.inject({ type: 'pause', node: leader, forMs: FAILOVER_MS });
    await script.expectNewValue();
  }),
  /** A replaced leader reaches only a learner, whose disk hangs. */
  'lone-learners': scripted(async (script, { shard, follower }) => {
    const spare = script.spareOf(shard);
    if (spare === undefined) return;
    script.inject({ type: 'stall-disk', node: spare, forMs: 2 * FAULT_MS });
    await script.ask(follower, (admin, call) => admin.drain(admin.storeId, call));
    await sleep(script.clock, 2_000);
    await script.ask(follower, (admin, call) => admin.cancelDrain(admin.storeId, call));
    const { leader } = await script.findRoles();
    script.inject({ type: 'pause', node: leader, forMs: FAILOVER_MS });
    script.inject({ type: 'partition', nodes: [leader, spare], forMs: FAULT_MS });
    await script.expectNewValue();
  }, FOUR),
  /** A leader keeps serving reads while its disk hangs. */
  'stalled-readers': scripted((script, { leader }) => stallLeader(script, leader, leader)),
  /** The same, while a follower gets the reads. */
  'stalled-read-index': scripted((script, { leader, follower }) =>
    stallLeader(script, leader, follower),
  ),
  /** A follower gets a read while it can still reach the leader that it has replaced. */
  'replaced-read-index': scripted(async (script, { leader, successor, follower }) => {
    await script.read(follower);
    script.inject({ type: 'stall-disk', node: leader, forMs: FAULT_MS });
    script.inject({ type: 'pause', node: leader, forMs: FAILOVER_MS });
    script.cut(leader, successor);
    await Promise.all([script.write(), sleep(script.clock, FAILOVER_MS)]);
    await script.write();
    await script.read(follower);
  }),
  /** A follower does not hear of a transfer. */
  'missed-transfers': scripted(async (script, { shard, leader, successor, follower }) => {
    await script.read(follower);
    script.inject({ type: 'one-way', from: successor, to: follower, forMs: FAULT_MS });
    const move = { shardId: shard.id, storeId: script.adminOf(successor).storeId };
    script.ask(leader, (admin, call) => admin.transferLeader(move, call)).catch(() => {});
    await sleep(script.clock, 100);
    await script.write();
    await script.read(follower);
  }),
  /** The follower of a hibernating shard is paused just after it has served a read. */
  'paused-followers': scripted(async (script) => {
    await sleep(script.clock, HIBERNATE_MS);
    const { follower } = await script.findRoles();
    await script.read(follower);
    script.inject({ type: 'pause', node: follower, forMs: 1_000 });
    script.inject({ type: 'isolate', node: follower, forMs: FAULT_MS });
    await script.write();
    await script.read(follower);
  }),
  /** A follower learns of a split only while its read waits. The key is then in the new shard. */
  'missed-splits': scripted(async (script, { leader, follower }) => {
    script.inject({ type: 'clog', from: leader, to: follower, forMs: 400 });
    await script.ask(leader, (admin, call) => admin.split(utf8(`${KEY}/next`), call));
    await script.write();
    await script.read(follower);
  }),
  /** A learner that has all data gets a read, and reaches only a replaced leader. */
  'reading-learners': scripted(async (script, { shard, follower }) => {
    const spare = script.spareOf(shard);
    if (spare === undefined) return;
    await script.ask(follower, (admin, call) => admin.drain(admin.storeId, call));
    while ((await script.shardAt(spare)) === undefined) await sleep(script.clock, 5);
    await sleep(script.clock, between(script.random, 5, 30));
    const { leader } = await script.findRoles();
    script.inject({ type: 'pause', node: leader, forMs: FAILOVER_MS });
    script.inject({ type: 'partition', nodes: [leader, spare], forMs: FAULT_MS });
    // The learner follows the leader again after its next heartbeat.
    await Promise.all([script.write(), sleep(script.clock, FAILOVER_MS + 300)]);
    const cancel = script.ask(follower, (admin, call) => admin.cancelDrain(admin.storeId, call));
    await Promise.all([script.read(spare), cancel]);
  }, FOUR),
  /** A follower whose disk hangs gets reads of new values. */
  'stalled-followers': scripted(async (script, { follower }) => {
    script.inject({ type: 'stall-disk', node: follower, forMs: FAULT_MS });
    for (let round = 0; round < 10; round += 1) {
      await script.write();
      const startedAt = script.clock.now();
      await script.read(follower);
      if (script.clock.now() - startedAt > FORWARD_MS)
        violated('A follower whose disk hangs has delayed a read');
      await sleep(script.clock, 400);
    }
  }),
} satisfies Readonly<Record<string, TargetedScenario>>;

async function stallLeader(script: Script, leader: string, reader: string): Promise<void> {
  script.inject({ type: 'stall-disk', node: leader, forMs: 2 * FAULT_MS });
  let isWritten: boolean | undefined;
  const reading = (async (): Promise<void> => {
    while (isWritten === undefined)
      await Promise.all([script.read(reader), sleep(script.clock, 50)]);
  })();
  // Once the leader's node has blocked on a write, it is the readers that keep it in contact.
  await sleep(script.clock, 1_000);
  isWritten = await script.write();
  if (!isWritten) violated('A leader whose disk hangs was not replaced');
  await reading;
}

function scripted(
  play: (script: Script, roles: Roles) => Promise<void>,
  nodes: readonly string[] = THREE,
): TargetedScenario {
  const actor = actorOf(async (run) => {
    const script = new Script(run);
    await script.findRoles();
    await script.write();
    await play(script, await script.findRoles());
  });
  const faultsMs = 20_000;
  const scene = { nodes, keys: 1, clients: 1, pauseMsMax: 1_000, actors: [actor], faultsMs };
  return { scene, strikes: [[]], gapMsMax: faultsMs };
}

class Script {
  readonly clock: Run['context']['clock'];
  readonly random: Run['context']['random'];
  readonly #run: Run;
  #roles: Roles | undefined;
  #writtenVersion = 0;

  constructor(run: Run) {
    this.#run = run;
    this.clock = run.context.clock;
    this.random = run.context.random;
  }

  inject(fault: Fault): void {
    this.#run.context.world.inject(fault);
  }

  cut(one: string, other: string): void {
    this.inject({ type: 'one-way', from: one, to: other, forMs: FAULT_MS });
    this.inject({ type: 'one-way', from: other, to: one, forMs: FAULT_MS });
  }

  adminOf(name: string): AdminService {
    return must(this.#endpointOf(name)?.admin, 'The node must be running');
  }

  ask<Result>(
    name: string,
    call: (admin: AdminService, context: CallContext) => Promise<Result>,
  ): Promise<Result> {
    const now = this.#endpointOf(name)?.clock.now() ?? 0;
    return call(this.adminOf(name), { deadline: now + FAILOVER_MS });
  }

  /** The node without a replica of the shard. */
  spareOf({ replicas }: ShardView): string | undefined {
    return FOUR.find((name) => replicas.every((one) => one.storeId !== this.adminOf(name).storeId));
  }

  async shardAt(name: string): Promise<ShardView | undefined> {
    const shards = await this.ask(name, (admin, call) => admin.shards({ isLocal: true }, call));
    return shards.find((one) => rangeContains(one, utf8(KEY)));
  }

  async findRoles(): Promise<Roles> {
    const names = this.#run.context.world.targets().map(({ name }) => name);
    for (const leader of names) {
      const shard = await this.shardAt(leader);
      if (shard?.leaderStoreId !== this.adminOf(leader).storeId) continue;
      const voters = shard.replicas.filter(({ role }) => role === 'voter');
      const [successor = '', follower = ''] = names.filter(
        (name) =>
          name !== leader && voters.some((one) => one.storeId === this.adminOf(name).storeId),
      );
      this.#roles = { shard, leader, successor, follower };
      return this.#roles;
    }
    await sleep(this.clock, 100);
    return await this.findRoles();
  }

  /** Writes through the successor, and then reads through the old leader. */
  async expectNewValue(afterWrite?: () => void): Promise<void> {
    await sleep(this.clock, 1);
    await this.write();
    afterWrite?.();
    await this.read();
  }

  async write(): Promise<boolean> {
    const put = { key: utf8(KEY), value: utf8(`read ${this.clock.now()}`) };
    const options = { node: this.#roles?.successor, timeoutMs: FAILOVER_MS };
    const response = await callNode(this.#run.context, (kv, call) => kv.put(put, call), options);
    if (response.type === 'ok' && 'version' in response.result)
      this.#writtenVersion = response.result.version;
    return response.type === 'ok';
  }

  async read(node = this.#roles?.leader): Promise<void> {
    const written = this.#writtenVersion;
    const options = { node, timeoutMs: 2 * FAULT_MS };
    const get = await callNode(this.#run.context, (kv, call) => kv.get(utf8(KEY), call), options);
    if (get.type !== 'ok') return;
    const version = get.result.found ? get.result.version : 0;
    if (version < written) violated(`A read returned version ${version} after version ${written}`);
  }

  #endpointOf(name: string) {
    return this.#run.context.world
      .targets()
      .find((one) => one.name === name)
      ?.endpoint();
  }
}
