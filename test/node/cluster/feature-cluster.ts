// A `NodeCluster` for the tests of TTLs, leases and watches. Shards start at b and c. Node n4 has
// no replicas, so its calls cross the network.

import type { Lifetime } from '../../../src/lib/api/kv/kv-types.ts';
import { prefixEnd, rangeContains, utf8, view } from '../../../src/lib/kernel/bytes.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import type { CallContext } from '../../../src/node/core/routing/call-context.ts';
import type { NodeConfig } from '../../../src/node/wiring/node-config.ts';
import { NodeCluster, type NodeClusterOptions } from './node-cluster.ts';

type Kv = ReturnType<NodeCluster['member']>['node']['kv'];

export const textOf = (bytes: Uint8Array) => view(bytes).toString();

export async function startFeatures(
  config: Partial<NodeConfig> = {},
  { nodes = 4, ...options }: NodeClusterOptions & { readonly nodes?: number } = {},
) {
  const counts = new Map<string, number>();
  const count = (name: string, by = 1) => void counts.set(name, (counts.get(name) ?? 0) + by);
  /** Every sample of the number of hibernating replicas, from any node. */
  const asleep: number[] = [];
  const gauge = (name: string, value: number) => {
    if (name === 'matrixkv_store_shards_asleep') asleep.push(value);
  };
  const roles = { isProphet: false, isData: false };
  const cluster = await NodeCluster.start(nodes, {
    observer: { ...NOOP_OBSERVER, metrics: { ...NOOP_OBSERVER.metrics, count, gauge } },
    configOf: (name) => (name === 'n4' ? { ...config, roles } : config),
    ...options,
  });
  /** Starts a call without running the cluster. */
  const begin = <Result>(work: (kv: Kv, context: CallContext) => Promise<Result>, name = 'n4') => {
    const { node, clock } = cluster.member(name);
    const result = work(node.kv, { deadline: clock.now() + 30_000 });
    result.catch(() => {}); // The test awaits it later.
    return result;
  };
  const call: typeof begin = (work, name) => cluster.settle(begin(work, name));
  const put = (key: string, value: string, lifetime: Lifetime = {}) =>
    call((kv, context) => kv.put({ key: utf8(key), value: utf8(value), ...lifetime }, context));
  const get = (key: string) => call((kv, context) => kv.get(utf8(key), context));
  const keys = async () => {
    const all = { start: utf8(''), end: utf8(''), limit: 1000, reverse: false, keysOnly: true };
    return (await call((kv, context) => kv.scan(all, context))).items.map(({ key }) => textOf(key));
  };
  const split = (key: string) =>
    call((_, context) => cluster.member('n1').node.admin.split(utf8(key), context), 'n1');
  /** Moves the leadership of every shard, or of the key's, to this node. */
  const lead = async (name: string, key?: string) => {
    const { admin } = cluster.member(name).node;
    const shards = await call((_, context) => admin.shards({ isLocal: true }, context), name);
    const wanted = shards.filter((shard) => key === undefined || rangeContains(shard, utf8(key)));
    for (const { id: shardId } of wanted) {
      await call(
        (_, context) => admin.transferLeader({ shardId, storeId: admin.storeId }, context),
        name,
      );
    }
  };
  /** The number of records on n1's disk whose keys start with this byte. */
  const records = async (prefix: number) => {
    const start = Uint8Array.of(prefix);
    const { engine } = cluster.member('n1').disk;
    const scan = engine.scan({ start, end: prefixEnd(start), limit: 1e5, bytesMax: 1e9 });
    return (await cluster.settle(scan)).entries.length;
  };
  await split('b');
  await split('c');
  await cluster.run(3000);
  return { cluster, counts, asleep, begin, call, put, get, keys, split, lead, records };
}
