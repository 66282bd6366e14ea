// Actors that check the progress of calls while no node fails: under contention for hot keys, and
// beside a shard that has lost its quorum. They use keys above those of the workload.

import type { BatchEntry } from '../../../src/lib/api/kv/kv-types.ts';
import { prefixEnd, rangeContains, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { between } from '../../../src/lib/kernel/random.ts';
import { violated } from '../invariants/violation.ts';
import type { Actor, ActorContext, CreateActor } from '../simulation.ts';
import { callNode, pick } from '../watches/node-calls.ts';

type Call = Parameters<typeof callNode<unknown>>[1];

const HOT_KEYS = ['~b/1', '~b/2', '~b/3', '~b/4'];
const HOT_RANGE = { start: utf8('~b/'), end: prefixEnd(utf8('~b/')) };
/** Many Raft rounds, but less than the timeout of a lock. */
const PROMPT_MS = 900;
/** A lock times out after a second, and counts as stuck after another. */
const STUCK_MS = 2_600;
const ROUNDS = 6;

/** The oldest call wins, although younger transactions keep locking some of its keys. */
export const oldestCallWins = actorOf(async (run) => {
  const { context } = run;
  let isContended = true;
  const contenders = [...HOT_KEYS, ...HOT_KEYS].map(async (key, client) => {
    await sleep(context.clock, between(context.random, 0, 20));
    while (isContended) await callNode(context, run.batch([`~a/${client}`, key]));
  });
  const scan = { ...HOT_RANGE, limit: 10, reverse: false, keysOnly: true };
  for (let round = 0; round < ROUNDS; round += 1) {
    await sleep(context.clock, 50);
    const call = pick<Call>(context.random, [
      run.batch(HOT_KEYS),
      run.batch([...HOT_KEYS, '~c']),
      run.batch(['~c', ...HOT_KEYS]),
      (kv, call) => kv.deleteRange(HOT_RANGE, call),
      (kv, call) => kv.scan(scan, call),
    ]);
    await run.promptly('A call on hot keys starved', call);
  }
  isContended = false;
  await Promise.all(contenders);
});

/** A shard without a quorum delays only the calls on its keys, and on those that it has locked. */
export const stuckShardIsIsolated = actorOf(async (run) => {
  const { context } = run;
  const { clock, random, world } = context;
  world.cutShard((shard) => rangeContains(shard, utf8('~a')));
  const stuck = callNode(context, run.batch(['~a', '~b/stuck']));
  await sleep(clock, 100);
  const waiting = [
    run.batch(['~b/1', '~b/stuck']),
    run.batch(['~c', '~b/2', '~b/stuck']),
    run.batch(['~c', '~b/3', '~a']),
  ].map((call) => callNode(context, call, { timeoutMs: 2 * STUCK_MS }));
  await sleep(clock, STUCK_MS);
  for (let round = 0; round < ROUNDS; round += 1) {
    const call = run.batch(['~c', ...HOT_KEYS.slice(0, between(random, 1, HOT_KEYS.length))]);
    await run.promptly('A shard without a quorum delayed a call on other keys', call);
    await sleep(clock, between(random, 1, 200));
  }
  world.cutShard(undefined);
  await Promise.all([stuck, ...waiting]);
});

export class Run {
  readonly context: ActorContext;
  #writes = 0;

  constructor(context: ActorContext) {
    this.context = context;
  }

  /** Each value is unique, as the invariants require. */
  batch(keys: readonly string[]): Call {
    return (kv, call) => {
      const put = (key: string): BatchEntry => {
        this.#writes += 1;
        return { type: 'put', key: utf8(key), value: utf8(`progress ${this.#writes}`) };
      };
      return kv.batch(keys.map(put), call);
    };
  }

  async promptly(violation: string, call: Call): Promise<void> {
    const { type } = await callNode(this.context, call, { timeoutMs: PROMPT_MS });
    if (type !== 'ok') violated(violation);
  }

  split(key: string): Promise<unknown> | undefined {
    const endpoint = this.context.world.targets()[0]?.endpoint();
    return endpoint?.admin?.split(utf8(key), { deadline: endpoint.clock.now() + 10_000 });
  }

  /** Starts shards at ~a, ~b and ~c, and waits until every node writes across them. */
  async splitShards(): Promise<void> {
    const { world, clock } = this.context;
    for (const target of world.targets()) {
      const node = target.name;
      while ((await callNode(this.context, this.batch(['~a', '~b', '~c']), { node })).type !== 'ok')
        await sleep(clock, 100);
    }
    for (const key of ['~a', '~b', '~c']) await this.split(key);
    // Prophet balances the new leaders.
    await sleep(clock, 3_000);
  }
}

/** The work begins once the shards at ~a, ~b and ~c exist. */
export function actorOf(work: (run: Run) => Promise<void>): CreateActor {
  return (context): Actor => {
    const run = new Run(context);
    let isDone = false;
    const start = async (): Promise<void> => {
      await run.splitShards();
      await work(run);
      isDone = true;
    };
    return {
      start: () => void start().catch((error: unknown) => context.scheduler.fail(error)),
      leave: () => {},
      isDone: () => isDone,
    };
  };
}
