// The steps of scripted races. Their coordinators hold no data, so that each of their calls to a
// shard crosses the network, where a script can pause it.

import { must } from '../../../src/lib/kernel/assert.ts';
import { keyAfter, rangeContains, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import type { ActorContext } from '../simulation.ts';
import type { ShardCall } from '../world/lossy-transport.ts';
import { RecordedCalls, type Scan } from './recorded-calls.ts';

/** The node whose calls are paused, and the one that races with it. */
export const SLOW = { node: 'one', timeoutMs: 5_000 };
export const FAST = { node: 'two', timeoutMs: 5_000 };

/** Less than the timeout of a lock. */
const COMMIT_PAUSE_MS = 900;
const POLL_MS = 10;
const POLLS_PER_TRANSFER = 30;

export class Race {
  readonly context: ActorContext;
  readonly calls: RecordedCalls;
  /** Unused keys: two in the first shard, and one in the next. */
  readonly a: string;
  readonly afterA: string;
  readonly b: string;

  constructor(context: ActorContext, number: number) {
    this.context = context;
    this.calls = new RecordedCalls(context);
    // The keys descend, so that a split in one race does not move those of the next.
    const name = 999 - number;
    [this.a, this.afterA, this.b] = [`~a/${name}`, `~a/${name}/next`, `~b/${name}`];
  }

  sleep(ms: number): Promise<void> {
    return sleep(this.context.clock, ms);
  }

  /** The first key selects the primary. */
  put(...keys: readonly string[]): Promise<boolean> {
    const writes = keys.map((key) => this.calls.newValue(key));
    return this.calls.write(writes, FAST);
  }

  putWithTtl(key: string, ttlMs: number): Promise<boolean> {
    return this.calls.write([{ ...this.calls.newValue(key), ttlMs }], FAST);
  }

  get(key: string): Promise<boolean> {
    return this.calls.read({ keys: [key] }, FAST);
  }

  /** Reads all three keys, and calls `change` between the two shards. */
  async duringRead(change: () => Promise<unknown>): Promise<void> {
    const { a, afterA, b } = this;
    const paused = this.#pause(({ type, key }) => type === 'collect' && key === b);
    const read = this.calls.read({ scans: [scanOf(a, afterA), scanOf(b)] }, SLOW);
    await paused.reached;
    await change();
    paused.resume();
    await read;
  }

  /**
   * Writes `key` if the range is unchanged, and calls `change` once that is verified. If the change
   * passes the lock, the read that follows it proves that the commit came later.
   */
  async duringCommit(
    { scan, key }: { readonly scan: Scan; readonly key: string },
    change: () => Promise<unknown>,
  ): Promise<void> {
    const paused = this.#pause(({ type }) => type === 'commit');
    const commit = this.calls.commit({ scan, writes: [this.calls.newValue(key)] }, SLOW);
    await Promise.race([paused.reached, commit]);
    const changed = change().then(() => this.get(key));
    await Promise.race([changed, this.sleep(COMMIT_PAUSE_MS)]);
    paused.resume();
    await Promise.all([commit, changed]);
  }

  /** Resolves as soon as the node leads the key's shard, whether or not the others know it. */
  async moveLeader({ key, to }: { readonly key: string; readonly to: string }): Promise<void> {
    for (let polls = 0; ; polls += 1) {
      const { admin, call } = this.#adminOf(to);
      const { storeId } = admin;
      const shards = await admin.shards({ isLocal: true }, call);
      const shard = shards.find((one) => rangeContains(one, utf8(key)));
      if (shard?.leaderStoreId === storeId) return;
      const asked = this.#adminOf(FAST.node);
      // A transfer fails while the shard has no leader.
      if (shard !== undefined && polls % POLLS_PER_TRANSFER === 0)
        asked.admin.transferLeader({ shardId: shard.id, storeId }, asked.call).catch(() => {});
      await this.sleep(POLL_MS);
    }
  }

  async split(key: string): Promise<void> {
    const { admin, call } = this.#adminOf(FAST.node);
    await admin.split(utf8(key), call);
  }

  #pause(isPaused: (call: ShardCall) => boolean) {
    const { world } = this.context;
    const [reached, resumed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    world.delayCalls((call) => {
      if (call.from !== SLOW.node || !isPaused(call)) return undefined;
      reached.resolve();
      return resumed.promise;
    });
    return { reached: reached.promise, resume: resumed.resolve };
  }

  #adminOf(node: string) {
    const target = this.context.world.targets().find(({ name }) => name === node);
    const { admin, clock } = must(target?.endpoint(), 'The node must be running');
    const call = { deadline: clock.now() + FAST.timeoutMs };
    return { admin: must(admin, 'The node must have started'), call };
  }
}

/** The range from the first key through the last. */
export function scanOf(...keys: readonly string[]): Scan {
  const range = { start: utf8(keys[0] ?? ''), end: keyAfter(utf8(keys.at(-1) ?? '')) };
  return { keys, request: { ...range, limit: 10, reverse: false, keysOnly: false } };
}
