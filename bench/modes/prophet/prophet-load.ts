// Measures Prophet's leader in one process, with simulated stores and simulated time. The figures
// include the protobuf codecs of the heartbeats, but no sockets and no Raft.

import { must } from '../../../src/lib/kernel/assert.ts';
import * as wire from '../../../src/lib/wire/gen/matrixkv/v1/peer_pb.ts';
import { Admin } from '../../../src/node/features/admin/admin.ts';
import { adminRoutes } from '../../../src/node/features/admin/server/admin-routes.ts';
import { AddressBook } from '../../../src/node/prophet/client/address-book.ts';
import { serviceThrough } from '../../../src/node/prophet/client/prophet-calls.ts';
import * as codec from '../../../src/node/prophet/client/prophet-codec.ts';
import { LargeCluster } from '../../../src/node/prophet/testing/large-cluster.ts';
import { LATER } from '../../../src/node/prophet/testing/prophet-world.ts';
import { NO_METER } from '../../../src/node/server/request-metrics.ts';
import { Query } from '../../../src/node/server/routes/input/query.ts';
import { openAccess } from '../../../src/node/server/testing/open-access.ts';
import { Progress } from '../../harness/progress.ts';
import { StepMeter } from './step-meter.ts';

export interface ClusterSize {
  readonly stores: number;
  readonly shards: number;
}

export interface Cost {
  /** CPU time per simulated second, or of the one request. */
  readonly ms: number;
  readonly longestStepMs: number;
}

export interface ProphetLoad extends ClusterSize {
  readonly steady: Cost;
  readonly newLeader: Cost;
  readonly listing: Cost;
  readonly repair: Cost;
  readonly unevenZones: Cost;
}

export const PROPHET_SIZES: readonly ClusterSize[] = [
  { stores: 10, shards: 1_000 },
  { stores: 100, shards: 10_000 },
  { stores: 300, shards: 100_000 },
];

/** Every shard reports once in this time. */
const MEASURED_SECONDS = 10;
const WARM_UP_SECONDS = 3;
/** The fixture's Prophet marks a store as down after this time. */
const DOWN_SECONDS = 20;
const LOST_STORE = 1;

export async function measureProphet(
  sizes: readonly ClusterSize[],
  stop: AbortSignal,
): Promise<readonly ProphetLoad[]> {
  const progress = new Progress(sizes.length);
  const loads: ProphetLoad[] = [];
  for (const size of sizes) {
    stop.throwIfAborted();
    progress.step(`${size.stores} stores, ${size.shards} shards`);
    const even = await measureEvenZones(size);
    const uneven = await start(size, Math.floor(size.stores / 4));
    loads.push({ ...size, ...even, unevenZones: await measure(uneven, MEASURED_SECONDS) });
  }
  progress.close();
  return loads;
}

async function measureEvenZones(
  size: ClusterSize,
): Promise<Omit<ProphetLoad, keyof ClusterSize | 'unevenZones'>> {
  const cluster = await start(size, Math.floor(size.stores / 3));
  const steady = await measure(cluster, MEASURED_SECONDS);
  cluster.electProphet();
  const newLeader = await measure(cluster, MEASURED_SECONDS);
  const listing = await measureListing(cluster);

  cluster.loseStore(LOST_STORE);
  const held = cluster.replicasOn(LOST_STORE);
  const detection = await measure(cluster, DOWN_SECONDS);
  const { ms, longestStepMs } = await measure(cluster, MEASURED_SECONDS);
  if (cluster.replicasOn(LOST_STORE) === held) throw new Error('Prophet has repaired nothing');
  const repair = { ms, longestStepMs: Math.max(longestStepMs, detection.longestStepMs) };
  return { steady, newLeader, listing, repair };
}

/** Two zones have `smallZone` stores each, and the first zone has the rest. */
async function start({ stores, shards }: ClusterSize, smallZone: number): Promise<LargeCluster> {
  const zones = [stores - 2 * smallZone, smallZone, smallZone] as const;
  const cluster = await LargeCluster.create({ zones, shards });
  await measure(cluster, WARM_UP_SECONDS);
  return cluster;
}

/** Also requests the status once a second, as an open console does. */
async function measure(cluster: LargeCluster, seconds: number): Promise<Cost> {
  const meter = new StepMeter();
  const { prophet } = cluster.setting;
  cluster.driver = {
    background: (work) => meter.measure(work),
    heartbeat: async (request) => {
      const sent = wire.StoreHeartbeatRequest.encode(codec.toHeartbeat(request));
      return await meter.measure(async () => {
        const received = codec.fromHeartbeat(wire.StoreHeartbeatRequest.decode(sent));
        const response = await prophet.storeHeartbeat(received);
        wire.StoreHeartbeatResponse.encode(codec.encodeHeartbeatResponse(response));
        return response;
      });
    },
  };
  for (let second = 0; second < seconds; second += 1) {
    await cluster.run(1);
    await meter.measure(() => prophet.cluster({}, LATER));
    await meter.measure(() => prophet.stores({}, LATER));
  }
  return { ms: meter.totalMs / seconds, longestStepMs: meter.longestMs };
}

/** `GET /v1/shards` without a limit, on the node of Prophet's leader. */
async function measureListing({ setting }: LargeCluster): Promise<Cost> {
  const meter = new StepMeter();
  const admin = new Admin({
    clock: setting.clock,
    addressBook: new AddressBook([]),
    prophet: serviceThrough(async (call, deadline) => {
      await meter.pause(); // The read barrier.
      return await call.callLocally(setting.prophet, deadline);
    }),
    nodeName: '',
    version: '',
    localStore: () => undefined,
    health: unused,
    transport: { call: unused },
    kv: { split: unused },
    reports: { events: unused, stats: unused },
  });
  const route = adminRoutes(admin).find(({ path }) => path === '/v1/shards');
  const credential = openAccess().connectionOf({}).credentialOf(undefined);
  const { path, handle } = must(route, 'The route must exist');
  await meter.measure(() =>
    handle({
      rawPath: path,
      params: {},
      query: Query.EMPTY,
      socket: {},
      headers: {},
      body: new Uint8Array(),
      context: { deadline: LATER, signal: new AbortController().signal, credential },
      meter: NO_METER,
      audit: unused,
    }),
  );
  return { ms: meter.totalMs, longestStepMs: meter.longestMs };
}

function unused(): never {
  throw new Error('Listing the shards needs only Prophet');
}
