// A rollout over real nodes, which run in simulated time. The operator plans from their responses,
// and asks their Prophet before each restart.

import { must } from '../../../src/lib/kernel/assert.ts';
import { MemoryState } from '../../../src/node/core/storage/testing/memory-engine.ts';
import type { ClusterStatus } from '../../../src/operator/cluster/custom-resource.ts';
import { DatabaseClient } from '../../../src/operator/database/database-client.ts';
import { checkSafety } from '../../../src/operator/execute/run-action.ts';
import { plan } from '../../../src/operator/plan/plan.ts';
import { NOW, worldOf } from '../../../src/operator/testing/test-world.ts';
import { startKeyspaces } from '../../node/cluster/keyspace-cluster.ts';

const NODES = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6', 'n7'];
const PROPHETS = NODES.slice(0, 3);
export const DATA = NODES.slice(3);
const KEYSPACES = ['a', 'b'];
const RECONCILE_MS = 6_000;
const RECONCILES_MAX = 30;

function podOf(node: string): string {
  const ordinal = PROPHETS.indexOf(node);
  return ordinal < 0 ? `demo-data-${DATA.indexOf(node)}` : `demo-prophet-${ordinal}`;
}

export async function startRollout() {
  const configOf = (name: string) => ({
    isReadyWhenReplicated: true,
    roles: { isProphet: PROPHETS.includes(name), isData: DATA.includes(name) },
  });
  const rig = await startKeyspaces({}, { nodes: NODES.length, configOf });
  const { cluster, native, create, put } = rig;
  for (const keyspace of KEYSPACES) {
    await create(keyspace);
    await put('key', 'value', { keyspace });
    await cluster.run(3_000);
  }
  const admin = () => cluster.member('n4').node.admin;
  const storeOf = (name: string): number => cluster.member(name).node.admin.storeId;
  const shards = () => native.call((_, limit) => admin().shards({ isLocal: false }, limit), 'n4');
  const holdersOf = async (shardId: number): Promise<readonly string[]> => {
    const { replicas = [] } = (await shards()).find(({ id }) => id === shardId) ?? {};
    return DATA.filter((name) => replicas.some(({ storeId }) => storeId === storeOf(name)));
  };
  const loseDisk = async (name: string): Promise<void> => {
    cluster.member(name).clock.kill();
    await cluster.killAndRestart(name, new MemoryState());
    await cluster.untilReady();
  };
  const safety = (name: string) =>
    native.call((_, limit) => admin().safety(storeOf(name), limit), 'n4');

  const respond = async (path: string): Promise<object> => {
    const limit = { deadline: cluster.member('n4').clock.now() + 3_000 };
    if (path === '/v1/cluster') return await admin().cluster(limit);
    if (path === '/v1/stores') return { stores: await admin().stores(limit) };
    return await admin().safety(Number(path.split('/')[3]), limit);
  };
  const database = new DatabaseClient(async (url) => {
    const json = JSON.stringify(await respond(new URL(url).pathname));
    return { status: 200, text: json.replaceAll(/"(n\d)"/g, (_, node) => `"${podOf(node)}"`) };
  });

  /** Returns the nodes that were not restarted, and what the rollout last waited for. */
  const rollOut = async () => {
    const outdated = new Set(NODES);
    let status: ClusterStatus = { version: '0.1.0' };
    let waitsFor = '';
    for (let round = 0; round < RECONCILES_MAX && outdated.size > 0; round += 1) {
      await cluster.run(RECONCILE_MS);
      const contact = await cluster.settle(database.view([{ host: 'n4' }], 'test'));
      const factsOf = (name: string) => ({
        isReady: cluster.member(name).node.admin.health().isReady,
        ...(outdated.has(name) && { revision: 'old' }),
      });
      const world = worldOf({
        spec: { clusterID: 'test' },
        status,
        pods: Object.fromEntries(NODES.map((name) => [podOf(name), factsOf(name)])),
        database: contact.database,
        now: NOW + Math.round(cluster.scheduler.now()),
      });
      const planned = plan(world);
      status = planned.status;
      waitsFor = status.conditions?.find(({ type }) => type === 'Progressing')?.message ?? '';
      const action = planned.actions.find((one) => one.type === 'restart-pod');
      if (action === undefined) continue;
      waitsFor = await cluster.settle(checkSafety(action, world, database));
      if (waitsFor !== '') continue;
      const name = NODES.find((one) => podOf(one) === action.pod.metadata.name);
      await cluster.restart(must(name, 'The pod has a node'));
      outdated.delete(must(name, 'The pod has a node'));
    }
    return { left: [...outdated], waitsFor };
  };
  return { ...rig, shards, holdersOf, loseDisk, safety, rollOut };
}
