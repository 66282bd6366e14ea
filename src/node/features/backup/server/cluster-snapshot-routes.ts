// `/v1/snapshots` takes and reads the snapshots of the whole cluster from which `mkv backup` works.

import type { KeyspaceService } from '../../../../lib/api/keyspace/keyspace-service.ts';
import { readWithinBudget } from '../../../../lib/backup/api/page-budget.ts';
import {
  ACCEPT_KEYSPACES_HEADER,
  checkClientReads,
  DONE_SHARDS_MAX,
  encodePage,
  snapshotToJson,
} from '../../../../lib/backup/api/snapshot-codec.ts';
import {
  type ClusterSnapshotRequest,
  type ClusterSnapshotService,
  PAUSE_MS_MAX,
} from '../../../../lib/backup/api/snapshot-service.ts';
import { invalid, MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import type { JsonObject } from '../../../../lib/kernel/json-reader.ts';
import { boundOf } from '../../../server/routes/input/byte-text.ts';
import {
  allowFields,
  flagField,
  idField,
  parseJsonObject,
} from '../../../server/routes/input/json-body.ts';
import { parseInteger } from '../../../server/routes/input/query.ts';
import {
  DELETE,
  emptyResponse,
  GET,
  jsonResponse,
  noContent,
  POST,
  type Route,
  type RouteRequest,
  type RouteResponse,
  rawResponse,
} from '../../../server/routes/route.ts';

const PAUSE_MS_DEFAULT = 5000;
const SNAPSHOT_ID = /^[0-9a-f]{32}$/;
/** Large enough for `DONE_SHARDS_MAX` shard ids of 16 digits each. */
const RENEW_BYTES_MAX = 1024 * 1024;

export function clusterSnapshotRoutes(
  snapshots: ClusterSnapshotService,
  keyspaces: KeyspaceService,
): Route[] {
  return [
    {
      ...POST,
      path: '/v1/snapshots',
      permission: 'admin',
      summary: 'Takes a snapshot of all shards for a backup: {"perShard"?, "pauseMaxMs"?}',
      bodyBytesMax: 1024,
      handle: async ({ body, headers, context, audit }) => {
        const request = readRequest(objectOf(body));
        // An older `mkv` would report a backup without the keyspaces as complete.
        if (
          headers[ACCEPT_KEYSPACES_HEADER] !== 'true' &&
          (await keyspaces.list(context)).length > 0
        ) {
          const text = 'The cluster has keyspaces, which this mkv cannot back up: use a newer mkv';
          throw new MatrixError('UNSUPPORTED', text);
        }
        const snapshot = await snapshots.create(request, context);
        audit({ snapshot: snapshot.id });
        return jsonResponse(snapshotToJson(snapshot), 201);
      },
    },
    {
      ...GET,
      path: '/v1/snapshots/{id}/shards/{shard}',
      permission: 'admin',
      summary: 'Reads one binary page of a shard from a snapshot: ?store=&start=',
      query: ['store', 'start'],
      isRaw: true,
      handle: (request) => readPage(snapshots, request),
    },
    {
      ...POST,
      path: '/v1/snapshots/{id}/renew',
      permission: 'admin',
      summary: 'Extends the lease of a snapshot, and frees shards: {"doneShardIds"?}',
      bodyBytesMax: RENEW_BYTES_MAX,
      handle: async (request) => {
        const doneShardIds = readDoneShards(objectOf(request.body));
        await snapshots.renew(idOf(request), doneShardIds, request.context);
        return emptyResponse(204);
      },
    },
    {
      ...DELETE,
      path: '/v1/snapshots/{id}',
      permission: 'admin',
      summary: 'Releases a snapshot',
      handle: noContent((request) => snapshots.release(idOf(request), request.context)),
    },
  ];
}

async function readPage(
  snapshots: ClusterSnapshotService,
  request: RouteRequest,
): Promise<RouteResponse> {
  const { params, query, context } = request;
  const id = idOf(request);
  const shardId = parseInteger(params['shard'] ?? '', 'The shard id');
  const storeId = query.integer('store') ?? 0;
  if (storeId === 0) throw invalid('Parameter store must name one of the stores of the shard');
  const start = boundOf(query, 'start');
  const read = () => snapshots.read({ id, shardId, storeId, start }, context);
  const page = await readWithinBudget(read, context);
  checkClientReads(page, request.headers);
  return rawResponse(encodePage(page), { 'content-type': 'application/octet-stream' });
}

/** All fields are optional, and so is the body. */
function objectOf(body: Uint8Array): JsonObject {
  return body.length === 0 ? {} : parseJsonObject(body);
}

function readRequest(json: JsonObject): ClusterSnapshotRequest {
  allowFields(json, ['perShard', 'pauseMaxMs']);
  const pauseMaxMs = 'pauseMaxMs' in json ? idField(json, 'pauseMaxMs') : PAUSE_MS_DEFAULT;
  if (pauseMaxMs <= PAUSE_MS_MAX) return { isPerShard: flagField(json, 'perShard'), pauseMaxMs };
  throw invalid(`Field "pauseMaxMs" is ${pauseMaxMs}, expected 1 to ${PAUSE_MS_MAX}`);
}

function readDoneShards(json: JsonObject): readonly ShardId[] {
  allowFields(json, ['doneShardIds']);
  const { doneShardIds: ids = [] } = json;
  const isId = (id: unknown): boolean => Number.isSafeInteger(id) && Number(id) > 0;
  if (Array.isArray(ids) && ids.length <= DONE_SHARDS_MAX && ids.every(isId)) return ids;
  throw invalid(`Field "doneShardIds" is not a list of at most ${DONE_SHARDS_MAX} shard ids`);
}

function idOf({ params }: RouteRequest): string {
  const id = params['id'] ?? '';
  if (SNAPSHOT_ID.test(id)) return id;
  throw invalid('The snapshot id is not 32 hexadecimal digits');
}
