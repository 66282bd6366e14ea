// A cluster with a fixed, even placement: each node leads one shard and follows two. It is
// suspended between its turns, because idle nodes would take CPU time from the measured ones.

import { must } from '../../../src/lib/kernel/assert.ts';
import { readShards, type ShardView } from '../../../test/harness/cluster-views.ts';
import { PlainNodes } from '../../../test/harness/plain-nodes.ts';
import { until } from '../../../test/harness/until.ts';
import { moveLeaders, splitEvenly } from '../../harness/placement.ts';
import { MEMBERS, type RunningSystem } from '../../systems/bench-system.ts';
import { startMembers } from '../../systems/matrixkv.ts';

const FLAGS = ['--split-load=0', '--merge-after=0s', '--store-down-after=10h', '--log-level=warn'];
const PLACED_MS_MAX = 180_000;

export class EvenCluster implements AsyncDisposable {
  readonly #nodes: PlainNodes;
  readonly #system: RunningSystem;

  private constructor(nodes: PlainNodes, system: RunningSystem) {
    this.#nodes = nodes;
    this.#system = system;
  }

  /** The shards divide `keys` keys equally. */
  static async start(size: number, keys: number): Promise<EvenCluster> {
    const nodes = await PlainNodes.prepare({ nodes: size, flags: FLAGS });
    const cluster = new EvenCluster(nodes, await startMembers(nodes, size));
    try {
      await splitEvenly(nodes.url(0), { keys, shards: size });
      cluster.#signal('SIGSTOP');
      return cluster;
    } catch (error) {
      await nodes.close();
      throw error;
    }
  }

  get size(): number {
    return this.#nodes.count;
  }

  /** Resumes the nodes for the time of `work`. */
  async run<Result>(work: (system: RunningSystem) => Promise<Result>): Promise<Result> {
    this.#signal('SIGCONT');
    const wait = { what: 'an even placement', withinMs: PLACED_MS_MAX };
    await until(wait, () => this.#place());
    const result = await work(this.#system);
    this.#signal('SIGSTOP');
    return result;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#system.close();
  }

  /** Prophet evens out the replicas, but tolerates a difference of one leader between two nodes. */
  async #place(): Promise<string> {
    const shards = await readShards(this.#nodes.url(0));
    const replicas = shards.flatMap((shard) => shard.replicas);
    const byStore = [...Map.groupBy(replicas, ({ storeId }) => storeId).values()];
    const isEven =
      byStore.length === this.size &&
      byStore.every(({ length }) => length === MEMBERS) &&
      shards.every((shard) => shard.replicas.length === MEMBERS) &&
      replicas.every(({ role }) => role === 'voter');
    if (!isEven) return JSON.stringify(shards);
    const leaders = must(chooseLeaders(shards, []), 'Even replicas allow even leaders');
    return await moveLeaders(this.#nodes.url(0), leaders);
  }

  #signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    for (let index = 0; index < this.size; index += 1) this.#nodes.signal(index, signal);
  }
}

/** Gives each shard a different store, none of which is `taken`, by backtracking. */
function chooseLeaders(
  [shard, ...others]: readonly ShardView[],
  taken: readonly number[],
): Map<ShardView, number> | undefined {
  if (shard === undefined) return new Map();
  for (const { storeId } of shard.replicas) {
    if (taken.includes(storeId)) continue;
    const leaders = chooseLeaders(others, [...taken, storeId]);
    if (leaders !== undefined) return leaders.set(shard, storeId);
  }
  return undefined;
}
