// The admin API, for people and the Kubernetes operator: the status of the cluster, its stores and
// shards, draining a store, splitting a shard, and transferring leadership.

import type { Shard, Split } from '../../../../lib/api/admin/cluster.ts';
import { describeKey } from '../../../../lib/api/kv/batches.ts';
import { checkKey } from '../../../../lib/api/kv/key-checks.ts';
import { invalid } from '../../../../lib/kernel/errors.ts';
import { NO_ID } from '../../../../lib/kernel/ids.ts';
import { bytesToJson } from '../../../../lib/wire/byte-json.ts';
import { KEY_BODY_BYTES_MAX } from '../../../server/limits.ts';
import { bytesFromJson } from '../../../server/routes/input/byte-text.ts';
import { checkAdminBody } from '../../../server/routes/input/ignored-restrictions.ts';
import { idField, parseFields, parseJsonObject } from '../../../server/routes/input/json-body.ts';
import { parseInteger } from '../../../server/routes/input/query.ts';
import {
  DELETE,
  GET,
  jsonResponse,
  POST,
  type RequestContext,
  type Route,
  type RouteRequest,
  type RouteResponse,
} from '../../../server/routes/route.ts';
import type { AdminService, ShardView } from '../admin-service.ts';
import {
  allShardsResponse,
  boundsToJson,
  SHARDS_PER_PAGE_MAX,
  startOfPage,
  tokenAfter,
} from './shard-list.ts';

const BODY_BYTES_MAX = 4096;

export function adminRoutes(admin: AdminService): Route[] {
  return [
    {
      ...GET,
      path: '/shards',
      permission: 'monitor',
      summary: 'Lists shards and their replicas; ?local=true for this node only',
      query: 'any',
      handle: (request) => compatShards(admin, request),
    },
    {
      ...GET,
      path: '/v1/cluster',
      permission: 'monitor',
      summary:
        'Cluster status: id, Prophet members, and the number and health of stores and shards',
      handle: async ({ context }) => jsonResponse(await admin.cluster(context)),
    },
    {
      ...GET,
      path: '/v1/stores',
      permission: 'monitor',
      summary: 'Lists all stores: address, state, size, and why a drain is blocked',
      handle: async ({ context }) => jsonResponse({ stores: await admin.stores(context) }),
    },
    {
      ...GET,
      path: '/v1/stores/{id}/safety',
      permission: 'monitor',
      summary:
        'Checks whether it is safe to restart a store or destroy its disk, and lists blockers',
      handle: async (request) =>
        jsonResponse(await admin.safety(idOf(request, 'Store id'), request.context)),
    },
    {
      ...POST,
      path: '/v1/stores/{id}/drain',
      permission: 'admin',
      summary: 'Starts draining a store: moves all its replicas to other stores',
      bodyBytesMax: BODY_BYTES_MAX,
      handle: async (request) => {
        const storeId = idOf(request, 'Store id');
        checkAdminBody(request.body);
        await admin.drain(storeId, request.context);
        // The drain is asynchronous. `GET /v1/stores` shows the progress.
        return jsonResponse({ storeId, draining: true }, 202);
      },
    },
    {
      ...DELETE,
      path: '/v1/stores/{id}/drain',
      permission: 'admin',
      summary: 'Cancels the drain and returns the store to service',
      handle: async (request) => {
        const storeId = idOf(request, 'Store id');
        await admin.cancelDrain(storeId, request.context);
        return jsonResponse({ storeId, draining: false });
      },
    },
    {
      ...GET,
      path: '/v1/shards',
      permission: 'monitor',
      summary: 'Lists shards: range, epoch, replicas, leader, size; ?local=&limit=&continue=',
      query: ['local', 'limit', 'continue'],
      handle: (request) => shards(admin, request),
    },
    {
      ...POST,
      path: '/v1/shards/split',
      permission: 'admin',
      summary: 'Splits a shard so that a shard starts at the key: {"key":"user:m"}',
      bodyBytesMax: KEY_BODY_BYTES_MAX,
      handle: (request) => split(admin, request),
    },
    {
      ...POST,
      path: '/v1/shards/{id}/leader',
      permission: 'admin',
      summary: 'Transfers the leadership of a shard to a store: {"storeId":2}',
      bodyBytesMax: BODY_BYTES_MAX,
      handle: (request) => transferLeader(admin, request),
    },
  ];
}

async function shards(
  admin: AdminService,
  { query, context }: RouteRequest,
): Promise<RouteResponse> {
  const limit = query.limit(SHARDS_PER_PAGE_MAX);
  const isLocal = query.flag('local');
  const token = query.text('continue');
  const which = { isLocal, start: token === undefined ? undefined : startOfPage(token) };
  const toJson = (shard: ShardView): Shard => shardToJson(shard, context);
  if (limit === undefined) {
    return await allShardsResponse(admin, { ...which, context, fields: {}, toJson });
  }
  const found = await admin.shards({ ...which, limit }, context);
  const end = found.length === limit ? found.at(-1)?.end : undefined;
  const hasMore = end !== undefined && end.length > 0;
  return jsonResponse({
    shards: found.map(toJson),
    ...(hasMore && { next: tokenAfter(end) }),
  });
}

/** `/shards` of the original MatrixKV. */
async function compatShards(admin: AdminService, request: RouteRequest): Promise<RouteResponse> {
  // The original treats any non-empty text as true, even "false".
  const isLocal = (request.query.text('local') ?? '') !== '';
  const { context } = request;
  const fields = { 'store-id': admin.storeId };
  return await allShardsResponse(admin, { isLocal, context, fields, toJson: compatShard });
}

/** The original fields, followed by the range and the epoch, which are new. */
function compatShard(shard: ShardView): unknown {
  return {
    'shard-id': shard.id,
    replicas: shard.replicas.map((replica) => ({
      'replica-id': replica.replicaId,
      'store-id': replica.storeId,
      role: replica.storeId === shard.leaderStoreId ? 'L' : 'F',
    })),
    ...boundsToJson(shard),
    epoch: { generation: shard.epoch.generation, 'conf-version': shard.epoch.confVersion },
  };
}

async function split(admin: AdminService, request: RouteRequest): Promise<RouteResponse> {
  const body = parseFields(request.body, ['key', 'encoding']);
  const { key } = bytesFromJson(body, ['key']);
  checkKey(key);
  request.audit({ key: describeKey(key) });
  const { shardId, leftShardId } = await admin.split(key, request.context);
  return jsonResponse({ shardId, ...(leftShardId !== NO_ID && { leftShardId }) } satisfies Split);
}

async function transferLeader(admin: AdminService, request: RouteRequest): Promise<RouteResponse> {
  const shardId = idOf(request, 'Shard id');
  const storeId = idField(parseJsonObject(request.body), 'storeId');
  checkAdminBody(request.body);
  request.audit({ storeId });
  await admin.transferLeader({ shardId, storeId }, request.context);
  return jsonResponse({ shardId, storeId });
}

function shardToJson(shard: ShardView, { credential }: RequestContext): Shard {
  const { id, epoch, replicas, leaderStoreId, sizeBytes, keys, load } = shard;
  const json = { id, epoch, replicas, leaderStoreId, sizeBytes, keys, ...boundsToJson(shard) };
  if (load === undefined) return json;
  const { reads, writes, isUnsplittable, splitObstacle, hotKey: key } = load;
  const isKeyShown = key.length > 0 && credential.mayRead(key);
  return {
    ...json,
    load: {
      readsPerSecond: reads,
      writesPerSecond: writes,
      isUnsplittable,
      ...(splitObstacle !== '' && { splitObstacle }),
      ...(isKeyShown && { hotKey: bytesToJson({ key }) }),
    },
  };
}

function idOf(request: RouteRequest, what: string): number {
  const id = parseInteger(request.params['id'] ?? '', what);
  if (id === 0) throw invalid(`${what} is 0, but ids start at 1`);
  return id;
}
